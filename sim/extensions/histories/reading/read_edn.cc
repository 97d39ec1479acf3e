// EDN as Jepsen and Knossos write histories: maps one after the other, or a vector of them. Tags
// such as #jepsen.history.Op are skipped, keywords are texts.
#include <algorithm>
#include <charconv>

#include "sim/base/json_number.h"
#include "sim/base/text.h"
#include "sim/extensions/histories/reading/operation_reader.h"

namespace ballast::history {
namespace {

// Whether the word is a number of JSON with a fraction or an exponent.
bool is_decimal(std::string_view word) {
  const auto skip_one_of = [&](std::string_view letters) {
    const bool is_there = !word.empty() && letters.contains(word.front());
    word.remove_prefix(is_there ? 1 : 0);
    return is_there;
  };
  const auto skip_digits = [&] {
    const std::size_t count = std::min(word.find_first_not_of("0123456789"), word.size());
    word.remove_prefix(count);
    return count > 0;
  };
  skip_one_of("-");
  if (!skip_digits() || word.empty() || (skip_one_of(".") && !skip_digits())) return false;
  if (!skip_one_of("eE")) return word.empty();
  skip_one_of("+-");
  return skip_digits() && word.empty();
}

// Returns the length of the valid UTF-8 prefix. Overlong forms, surrogates and code points beyond
// Unicode are invalid.
std::size_t utf8_until(std::string_view text) {
  const auto byte = [&](std::size_t i) {
    return i < text.size() ? static_cast<unsigned char>(text[i]) : 0U;
  };
  for (std::size_t at = 0; at < text.size();) {
    const unsigned first = byte(at);
    const std::size_t more = first < 0x80 ? 0 : first < 0xE0 ? 1 : first < 0xF0 ? 2 : 3;
    if ((first >= 0x80 && first < 0xC2) || first > 0xF4) return at;
    for (std::size_t i = 1; i <= more; ++i) {
      if ((byte(at + i) & 0xC0) != 0x80) return at;
    }
    const unsigned second = byte(at + 1);
    const bool overlong = (first == 0xE0 && second < 0xA0) || (first == 0xF0 && second < 0x90);
    const bool beyond = (first == 0xED && second >= 0xA0) || (first == 0xF4 && second >= 0x90);
    if (overlong || beyond) return at;
    at += more + 1;
  }
  return text.size();
}

class EdnReader {
 public:
  EdnReader(std::string_view text, OperationReader& reader, std::uint32_t number = 1)
      : text_(text), reader_(reader), number_(number) {}

  void read() {
    const std::size_t bad = utf8_until(text_);
    if (bad < text_.size()) {
      while (at_ < bad) advance();
      return complain(ErrorCode::syntax, "this is not UTF-8");
    }
    while (skip(0), at_ < text_.size()) {
      if (text_[at_] == '[' || text_[at_] == '(') {
        advance();
        read_until_close();
      } else if (text_[at_] == ']' || text_[at_] == ')') {
        return complain(ErrorCode::syntax, "a bracket that closes nothing");
      } else if (!read_operation()) {
        return;
      }
    }
  }

  // Reads the columns process, type, f and value of one operation, and ignores the rest.
  void read_columns() {
    if (utf8_until(text_) < text_.size()) return complain(ErrorCode::syntax, "this is not UTF-8");
    Datum operation{.kind = Datum::Kind::map};
    for (const std::string_view column : {"process", "type", "f", "value"}) {
      skip(0);
      if (column == "value" && at_ == text_.size()) break;
      operation.items.push_back({.kind = Datum::Kind::text, .text = std::string(column)});
      operation.items.emplace_back();
      if (!read_datum(operation.items.back(), 0)) return;
    }
    line_.clear();
    line_.number = number_;
    reader_.fill(line_, operation);
    reader_.add(line_);
  }

 private:
  // Streams the operations of a vector without building a tree of the whole.
  void read_until_close() {
    while (skip(0), at_ < text_.size()) {
      if (text_[at_] == ']' || text_[at_] == ')') {
        advance();
        return;
      }
      if (!read_operation()) return;
    }
    complain(ErrorCode::syntax, "the text ends within a vector");
  }

  bool read_operation() {
    Datum datum;
    if (!read_datum(datum, 0)) return false;
    line_.clear();
    line_.number = datum.line;
    line_.column = datum.column;
    if (datum.kind != Datum::Kind::map) {
      reader_.complain(ErrorCode::syntax, line_,
                       "an operation is a map, such as {:type :invoke, :f :read}");
      return true;
    }
    reader_.fill(line_, datum);
    reader_.add(line_);
    return true;
  }

  void complain(ErrorCode code, std::string sentence) {
    line_.clear();
    line_.number = number_;
    line_.column = static_cast<std::uint32_t>(at_ - line_begin_ + 1);
    reader_.complain(code, line_, std::move(sentence));
    at_ = text_.size();
  }

  void advance() {
    if (text_[at_] == '\n') {
      ++number_;
      line_begin_ = at_ + 1;
    }
    ++at_;
  }
  static bool is_blank(char c) {
    return c == ' ' || c == '\t' || c == '\r' || c == '\n' || c == ',';
  }
  // Skips blanks, comments and discarded values (#_), which may nest.
  void skip(int depth) {
    while (at_ < text_.size()) {
      const bool discard = text_.substr(at_).starts_with("#_");
      if (text_[at_] == ';') {
        while (at_ < text_.size() && text_[at_] != '\n') ++at_;
      } else if (discard) {
        at_ += 2;
        Datum ignored;
        if (!read_datum(ignored, depth + 1)) return;
      } else if (is_blank(text_[at_])) {
        advance();
      } else {
        return;
      }
    }
  }

  bool read_datum(Datum& out, int depth) {
    if (depth > deepest_value)
      return complain(ErrorCode::too_large, "values are nested too deeply"), false;
    skip(depth);
    if (at_ >= text_.size())
      return complain(ErrorCode::syntax, "the text ends within an operation"), false;
    out.line = number_;
    out.column = static_cast<std::uint32_t>(at_ - line_begin_ + 1);
    const char c = text_[at_];
    if (c == '"') return read_text(out);
    if (c == '{') return read_items(out, '}', Datum::Kind::map, depth);
    if (c == '[') return read_items(out, ']', Datum::Kind::list, depth);
    if (c == '(') return read_items(out, ')', Datum::Kind::list, depth);
    if (c == '^') {
      ++at_;  // metadata precedes its value
      Datum ignored;
      return read_datum(ignored, depth + 1) && read_datum(out, depth + 1);
    }
    if (c == '#') {
      ++at_;
      if (at_ < text_.size() && text_[at_] == '{') {
        return read_items(out, '}', Datum::Kind::set, depth);
      }
      token();  // a tag: what follows it is the value
      return read_datum(out, depth + 1);
    }
    return read_atom(out);
  }

  bool read_items(Datum& out, char close, Datum::Kind kind, int depth) {
    out.kind = kind;
    advance();
    while (skip(depth), at_ < text_.size() && text_[at_] != close) {
      out.items.emplace_back();
      if (!read_datum(out.items.back(), depth + 1)) return false;
    }
    if (at_ >= text_.size()) {
      return complain(ErrorCode::syntax, std::string("the text ends before a closing ") + close),
             false;
    }
    ++at_;
    if (kind == Datum::Kind::map && out.items.size() % 2 != 0) {
      return complain(ErrorCode::syntax, "a map with a key that has no value"), false;
    }
    return true;
  }

  bool read_text(Datum& out) {
    out.kind = Datum::Kind::text;
    for (++at_; at_ < text_.size() && text_[at_] != '"'; advance()) {
      if (text_[at_] == '\\' && at_ + 1 < text_.size()) {
        ++at_;
        const char c = text_[at_];
        if (c == 'u') {
          if (!read_letter(out.text)) return false;
          continue;
        }
        out.text += c == 'n' ? '\n' : c == 't' ? '\t' : c == 'r' ? '\r' : c;
      } else {
        out.text += text_[at_];
      }
    }
    if (at_ >= text_.size())
      return complain(ErrorCode::syntax, "the text ends within a string"), false;
    ++at_;
    return true;
  }

  // Decodes a Unicode escape to UTF-8 and stops at its last digit.
  bool read_letter(std::string& out) {
    unsigned code = 0;
    const char* begin = text_.data() + at_ + 1;
    const char* end = begin + std::min<std::size_t>(4, text_.size() - at_ - 1);
    const bool is_half =
        std::from_chars(begin, end, code, 16).ptr != begin + 4 || (code >= 0xD800 && code < 0xE000);
    if (is_half)
      return complain(ErrorCode::syntax,
                      "\\u must be followed by the four hex digits of a character"),
             false;
    const auto add = [&](unsigned bits) { out += static_cast<char>(bits); };
    if (code < 0x80) {
      add(code);
    } else if (code < 0x800) {
      add(0xC0 | (code >> 6));
      add(0x80 | (code & 0x3F));
    } else {
      add(0xE0 | (code >> 12));
      add(0x80 | ((code >> 6) & 0x3F));
      add(0x80 | (code & 0x3F));
    }
    at_ += 4;
    return true;
  }

  std::string_view token() {
    const std::size_t begin = at_;
    // A character literal may be a bracket.
    if (text_.substr(at_).starts_with("\\")) at_ = std::min(at_ + 2, text_.size());
    while (at_ < text_.size() && !is_blank(text_[at_]) &&
           std::string_view("{}[]()\";").find(text_[at_]) == std::string_view::npos) {
      ++at_;
    }
    return text_.substr(begin, at_ - begin);
  }

  bool read_atom(Datum& out) {
    const std::string_view word = token();
    if (word.empty()) {
      return complain(ErrorCode::syntax,
                      "this is not EDN: unexpected " + in_quotes(text_.substr(at_, 1))),
             false;
    }
    if (word == "nil") return true;
    if (word == "true" || word == "false") {
      out.kind = Datum::Kind::boolean;
      out.integer = word == "true" ? 1 : 0;
      return true;
    }
    // The integers 5, +5 and 5N are equal.
    std::string_view digits = word.substr(word.size() > 1 && word[0] == '+' ? 1 : 0);
    if (digits.size() > 1 && digits.ends_with('N')) digits.remove_suffix(1);
    // So is 5.0, as in a history of JSON.
    const std::string normal = is_decimal(digits) ? normal_json_number(digits) : "";
    if (!normal.empty()) digits = normal;
    const char* end = digits.data() + digits.size();
    const auto [stop, error] = std::from_chars(digits.data(), end, out.integer);
    const bool fits = out.integer > -Values::max_integer && out.integer < Values::max_integer;
    if (error == std::errc() && stop == end && fits) {
      out.kind = Datum::Kind::integer;
      return true;
    }
    const bool is_whole =
        digits.find_first_not_of("0123456789", digits[0] == '-' ? 1 : 0) == std::string_view::npos;
    out.kind = word[0] == ':' ? Datum::Kind::text : Datum::Kind::other;
    out.text = word[0] == ':' ? word.substr(1) : is_whole || !normal.empty() ? digits : word;
    return true;
  }

  std::string_view text_;
  OperationReader& reader_;
  std::size_t at_ = 0;
  std::size_t line_begin_ = 0;
  std::uint32_t number_;
  ParsedLine line_;
};

constexpr std::string_view logger = "jepsen.util";
constexpr std::string_view blanks = " \t\r";

std::string_view trimmed(std::string_view line) {
  const std::size_t start = line.find_first_not_of(blanks);
  return start == std::string_view::npos ? std::string_view() : line.substr(start);
}

// Strips the logger's prefix from a log line.
std::string_view logged(std::string_view line) {
  const std::size_t at = line.find(logger);
  if (at == std::string_view::npos) return line;
  line = line.substr(at + logger.size());
  if (line.starts_with(":")) line.remove_prefix(1);
  line = trimmed(line);
  return line.starts_with("- ") ? trimmed(line.substr(2)) : line;
}

// Whether the second word is the type of an event.
bool is_columns(std::string_view line) {
  line = trimmed(line);
  const std::size_t end = std::min(line.find_first_of(blanks), line.size());
  const std::string_view rest = trimmed(line.substr(end));
  const std::string_view type = rest.substr(0, rest.find_first_of(blanks));
  return type == ":invoke" || type == ":ok" || type == ":fail" || type == ":info";
}

}  // namespace

bool has_columns(std::string_view text) {
  std::string_view rest = text;
  std::string_view line;
  while (!rest.empty() && trimmed(line).empty()) line = take_line(rest);
  if (is_columns(line)) return true;
  // A log may begin with anything else.
  for (std::size_t at = text.find(logger); at != std::string_view::npos;
       at = text.find(logger, at + 1)) {
    rest = text.substr(at);
    if (is_columns(logged(take_line(rest)))) return true;
  }
  return false;
}

void read_columns(std::string_view text, OperationReader& reader) {
  const bool is_log = text.contains(logger);
  for (std::uint32_t number = 1; !text.empty(); ++number) {
    const std::string_view line = take_line(text);
    if (trimmed(line).empty()) continue;
    if (is_columns(logged(line))) {
      EdnReader(logged(line), reader, number).read_columns();
    } else if (!is_log) {
      ParsedLine wrong;
      wrong.number = number;
      reader.complain(ErrorCode::syntax, wrong,
                      "a line of this history has a process, a type, an f and a value, such as 0 "
                      ":invoke :write 5");
    }
  }
}

void read_edn(std::string_view text, OperationReader& reader) { EdnReader(text, reader).read(); }

}  // namespace ballast::history
