#include "sim/base/json_writer.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace ballast {
namespace {

constexpr std::array<bool, 256> needs_escape = [] {
  std::array<bool, 256> table{};
  for (std::size_t c = 0; c < 0x20; ++c) table[c] = true;
  table['"'] = table['\\'] = true;
  return table;
}();

}  // namespace

// Begins the next key or value, and returns whether a comma must precede it.
[[gnu::always_inline]] inline bool JsonWriter::needs_comma() {
  const bool follows_element = !after_key_ && !first_;
  after_key_ = first_ = false;
  return follows_element;
}

[[gnu::always_inline]] inline void JsonWriter::separate() {
  const bool begins_line = style_ == Style::indented && !after_key_ && depth_ > 0;
  if (needs_comma()) out_ += ',';
  if (begins_line) line();
}

// A trace has millions of short names, and each append to a std::string costs more than copying
// one. So a short text is joined with its punctuation first. REQUIRES at most one byte of `suffix`.
[[gnu::always_inline]] inline void JsonWriter::append_string(std::string_view text,
                                                             std::string_view suffix) {
  constexpr std::size_t max_short_text = 60;
  if (text.size() <= max_short_text && style_ != Style::indented) {
    char token[max_short_text + 4];
    char* end = token;
    *end++ = ',';
    *end++ = '"';
    bool has_escape = false;
    for (const char c : text) {
      has_escape |= needs_escape[static_cast<unsigned char>(c)];
      *end++ = c;
    }
    *end++ = '"';
    if (!suffix.empty()) *end++ = suffix.front();
    if (!has_escape) {
      const char* begin = needs_comma() ? token : token + 1;
      out_.append(begin, static_cast<std::size_t>(end - begin));
      return;
    }
  }
  separate();
  quote(text);
  out_ += suffix;
}

JsonWriter& JsonWriter::key(std::string_view name) {
  append_string(name, ":");
  if (style_ == Style::indented) out_ += ' ';
  after_key_ = true;
  return *this;
}

JsonWriter& JsonWriter::value(std::string_view text) {
  append_string(text, "");
  return *this;
}

JsonWriter& JsonWriter::node(std::uint32_t number) {
  if (style_ == Style::typed) return begin_object().member(node_tag, number).end_object();
  const std::size_t begin = out_.size();
  value(number);
  if (node_places_ != nullptr) node_places_->push_back(out_[begin] == ',' ? begin + 1 : begin);
  return *this;
}

void JsonWriter::append_typed(std::string& out, std::string_view compact,
                              const std::vector<std::size_t>& node_places) {
  std::size_t copied = 0;
  for (const std::size_t place : node_places) {
    out += compact.substr(copied, place - copied);
    copied = std::min(compact.find_first_not_of("0123456789", place), compact.size());
    JsonWriter(out)
        .begin_object()
        .key(node_tag)
        .raw(compact.substr(place, copied - place))
        .end_object();
  }
  out += compact.substr(copied);
}

JsonWriter& JsonWriter::raw(std::string_view json) {
  separate();
  out_ += json;
  return *this;
}

JsonWriter& JsonWriter::open(char bracket) {
  separate();
  out_ += bracket;
  ++depth_;
  first_ = true;
  return *this;
}

JsonWriter& JsonWriter::close(char bracket) {
  --depth_;
  if (!first_) line();
  out_ += bracket;
  first_ = false;
  return *this;
}

void JsonWriter::line() {
  if (style_ != Style::indented) return;
  out_ += '\n';
  out_.append(static_cast<std::size_t>(depth_) * 2, ' ');
}

// Copies each run of unescaped characters at once; most texts are a single run.
void JsonWriter::quote(std::string_view text) {
  out_ += '"';
  std::size_t copied = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (!needs_escape[static_cast<unsigned char>(c)]) continue;
    out_.append(text, copied, i - copied);
    escape(c);
    copied = i + 1;
  }
  out_.append(text, copied);
  out_ += '"';
}

void JsonWriter::escape(char c) {
  static constexpr char hex[] = "0123456789abcdef";
  switch (c) {
    case '"':
      out_ += "\\\"";
      break;
    case '\\':
      out_ += "\\\\";
      break;
    case '\n':
      out_ += "\\n";
      break;
    case '\r':
      out_ += "\\r";
      break;
    case '\t':
      out_ += "\\t";
      break;
    default:
      out_ += "\\u00";
      out_ += hex[static_cast<unsigned char>(c) >> 4];
      out_ += hex[static_cast<unsigned char>(c) & 15];
  }
}

JsonWriter& JsonWriter::integer(std::int64_t number) {
  if (number >= 0) return integer(static_cast<std::uint64_t>(number));
  char digits[24];
  const char* end = std::to_chars(digits, digits + sizeof digits, number).ptr;
  return raw({digits, static_cast<std::size_t>(end - digits)});
}

JsonWriter& JsonWriter::integer(std::uint64_t number) {
  // Many numbers in a trace, such as nodes and terms, have one digit.
  if (number < 10) {
    separate();
    out_ += static_cast<char>('0' + number);
    return *this;
  }
  char digits[24];
  const char* end = std::to_chars(digits, digits + sizeof digits, number).ptr;
  return raw({digits, static_cast<std::size_t>(end - digits)});
}

}  // namespace ballast
