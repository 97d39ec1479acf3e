#include "sim/extensions/programs/line.h"

#include <array>
#include <charconv>
#include <cstring>
#include <optional>

#include "sim/base/json_parser.h"
#include "sim/history/values.h"
#include "sim/kernel/stream.h"

namespace ballast::external {
namespace {

constexpr std::size_t max_zeros = 65'536;  // a program can forge a record

using Kind = Value::Kind;

// `depth` is 1 for a member of the line itself.
bool stays_text(const Value& v, const Value& parent, std::size_t depth, Bodies bodies) {
  if (bodies == Bodies::as_text)
    return (depth == 1 && v.key == "state") || (depth == 3 && v.key == "body");
  if (v.kind < Kind::array) return false;
  return bodies == Bodies::shallow ? depth == 2 && parent.key == "body"
                                   : bodies == Bodies::members && depth == 1;
}

class LineParser final : public JsonHandler {
 public:
  LineParser(Value& root, Bodies bodies) : root_(root), bodies_(bodies) {}

  bool null() override {
    const bool is_member = !text_ && depth_ > 0 && open_[depth_ - 1]->is(Kind::object);
    if (bodies_ == Bodies::as_text && is_member) return true;
    if (begin(Kind::null) == nullptr) text_->null();
    return end();
  }
  bool boolean(bool truth) override {
    if (Value* v = begin(Kind::boolean)) {
      v->truth = truth;
    } else {
      text_->value(truth);
    }
    return end();
  }
  bool integer(std::int64_t number) override {
    if (Value* v = begin(Kind::number)) {
      v->text = std::to_string(number);
    } else {
      text_->value(number);
    }
    return end();
  }
  bool other_number(const std::string& digits) override {
    if (Value* v = begin(Kind::number)) {
      v->text = digits;
    } else {
      text_->raw(digits);
    }
    return end();
  }
  bool string(std::string& text) override {
    if (Value* v = begin(Kind::string)) {
      v->text = text;
    } else {
      text_->value(text);
    }
    return end();
  }
  bool key(std::string& name) override {
    if (text_) {
      text_->key(name);
    } else {
      key_ = name;
    }
    return true;
  }
  bool start_object() override { return open(Kind::object); }
  bool start_array() override { return open(Kind::array); }
  // The read of a set is a long list of whole numbers, which need no conversion to stay text.
  std::size_t take_elements(std::string_view rest) override {
    if (!text_) return 0;
    constexpr std::size_t max_digits = 18;
    const auto is_digit = [&](std::size_t at) {
      return at < rest.size() && rest[at] >= '0' && rest[at] <= '9';
    };
    std::string numbers;
    std::size_t taken = 0;
    while (is_digit(taken)) {
      std::size_t comma = taken + 1;
      while (rest[taken] != '0' && is_digit(comma)) ++comma;
      const std::size_t next = comma + (rest.substr(comma).starts_with(", ") ? 2 : 1);
      if (comma - taken > max_digits || !is_digit(next) || rest[comma] != ',') break;
      numbers += rest.substr(taken, comma + 1 - taken);
      taken = next;
    }
    if (taken > 0) text_->raw(std::string_view(numbers).substr(0, numbers.size() - 1));
    return taken;
  }
  bool end_object() override {
    if (text_) text_->end_object();
    --depth_;
    return end();
  }
  bool end_array() override {
    if (text_) text_->end_array();
    --depth_;
    return end();
  }
  bool parse_error(const JsonError& found) override {
    error = "a syntax error at byte " + std::to_string(found.offset);
    return false;
  }

  std::string error;

 private:
  // Adds a value to the tree. Returns null if the value goes to `text_` instead.
  Value* begin(Kind kind) {
    if (text_) return nullptr;
    Value& v = depth_ == 0 ? root_ : open_[depth_ - 1]->children.emplace_back();
    v.kind = kind;
    if (depth_ > 0 && open_[depth_ - 1]->is(Kind::object)) v.key = key_;
    if (depth_ == 0 || !stays_text(v, *open_[depth_ - 1], depth_, bodies_)) return &v;
    text_.emplace(v.text);
    text_depth_ = depth_;
    return nullptr;
  }
  bool end() {
    if (depth_ == text_depth_) text_.reset();
    return true;
  }
  bool open(Kind kind) {
    if (depth_ == open_.size()) {
      error = "over " + std::to_string(open_.size()) + " levels of nesting";
      return false;
    }
    Value* v = begin(kind);
    open_[depth_++] = v;
    if (v != nullptr) {
      v->children.reserve(5);  // enough for most effects
    } else if (kind == Kind::object) {
      text_->begin_object();
    } else {
      text_->begin_array();
    }
    return true;
  }

  Value& root_;
  Bodies bodies_;
  std::array<Value*, 48> open_;  // a trace nests a body a little deeper, and allows 64 levels
  std::size_t depth_ = 0;
  std::string key_;
  std::optional<JsonWriter> text_;
  std::size_t text_depth_ = 0;
};

// These functions REQUIRE valid and compact JSON, and move `at` behind what they take.
std::string_view take_value(const char*& at) {
  const char* const start = at;
  int depth = 0;
  do {
    if (*at == '"') {
      for (++at; *(at += std::strcspn(at, "\"\\")) == '\\';) at += 2;
      ++at;
    } else if (std::string_view("[]{}").contains(*at)) {
      depth += *at == '[' || *at == '{' ? 1 : -1;
      ++at;
    } else {
      at += std::strcspn(at, depth > 0 ? "[]{}\"" : ",]}");
    }
  } while (depth > 0);
  return {start, at};
}

std::string take_string(const char*& at) {
  const std::string_view json = take_value(at);
  return json.contains('\\') ? parsed(json).text : std::string(json.substr(1, json.size() - 2));
}

Kind kind_that_begins_with(char first) {
  if (first == '{' || first == '[') return first == '{' ? Kind::object : Kind::array;
  if (first == 't' || first == 'f') return Kind::boolean;
  return first == '"' ? Kind::string : first == 'n' ? Kind::null : Kind::number;
}

void take_children(const char*& at, Value& parent, std::size_t depth, Bodies bodies) {
  const bool has_keys = parent.is(Kind::object);
  for (++at; *at != ']' && *at != '}'; at += *at == ',') {
    Value& v = parent.children.emplace_back();
    if (has_keys) {
      v.key = take_string(at);
      ++at;
    }
    v.kind = kind_that_begins_with(*at);
    if (v.is(Kind::number) || stays_text(v, parent, depth, bodies)) {
      v.text = take_value(at);
    } else if (v.is(Kind::string)) {
      v.text = take_string(at);
    } else if (v.kind >= Kind::array) {
      take_children(at, v, depth + 1, bodies);
    } else {
      v.truth = take_value(at) == "true";
    }
    if (v.is(Kind::null) && has_keys && bodies == Bodies::as_text) parent.children.pop_back();
  }
  ++at;
}

}  // namespace

Value parsed_own(std::string_view json, Bodies bodies) {
  Value object{.kind = Kind::object};
  const char* at = json.data();
  take_children(at, object, 1, bodies);
  return object;
}

std::string parse_line(std::string_view line, Value& out, Bodies bodies) {
  out = {};
  LineParser parser(out, bodies);
  parse_json_events(line, JsonComments::rejected, parser);
  return std::move(parser.error);
}

Value parsed(std::string_view json, Bodies bodies) {
  Value v;
  parse_line(json, v, bodies);
  return v;
}

const Value& get(const Value& object, std::string_view key) {
  static const Value null;
  const Value* member = object.is(Value::Kind::object) ? object.find(key) : nullptr;
  return member == nullptr ? null : *member;
}

Value take(Value& object, std::string_view key) {
  for (auto member = object.children.begin(); member != object.children.end(); ++member) {
    if (member->key != key) continue;
    Value taken = std::move(*member);
    object.children.erase(member);
    return taken;
  }
  return {};
}

void put(Value& object, std::string_view key, std::string_view json) {
  take(object, key);
  object.children.emplace_back(parsed(json)).key = key;
}

void write_bytes(JsonWriter& w, std::string_view bytes) {
  if (is_text(bytes)) {
    w.member("text", bytes);
    return;
  }
  constexpr std::size_t many = 64;
  if (const std::size_t zeros = bytes.size() - (bytes.find_last_not_of('\0') + 1);
      zeros >= many && bytes.size() <= max_zeros) {
    w.member("zeros", zeros);
    bytes.remove_suffix(zeros);
  }
  constexpr std::string_view digits = "0123456789abcdef";
  std::string hex(2 * bytes.size() + 2, '"');
  char* next = &hex[1];
  for (const char c : bytes) {
    *next++ = digits[static_cast<unsigned char>(c) / 16];
    *next++ = digits[static_cast<unsigned char>(c) % 16];
  }
  w.key("hex").raw(hex);
}

std::string bytes_in(const Value& object) {
  const std::string_view hex = get(object, "hex").text;
  if (object.find("hex") == nullptr) return get(object, "text").text;
  const auto digit = [](char c) { return (c & 15) + 9 * (c >> 6); };
  std::string bytes(hex.size() / 2, '\0');
  for (std::size_t i = 0; i < bytes.size(); ++i)
    bytes[i] = static_cast<char>(digit(hex[2 * i]) * 16 + digit(hex[2 * i + 1]));
  return bytes.append(std::min(static_cast<std::size_t>(number_at(object, "zeros")), max_zeros),
                      '\0');
}

std::optional<std::int64_t> integer_of(const Value& v) {
  constexpr std::int64_t most = history::Values::max_integer;
  const char* end = v.text.data() + v.text.size();
  std::int64_t number = 0;
  const auto [stop, error] = std::from_chars(v.text.data(), end, number);
  if (!v.is(Value::Kind::number) || error != std::errc() || stop != end) return std::nullopt;
  return number < -most || number > most ? std::nullopt : std::optional(number);
}

}  // namespace ballast::external
