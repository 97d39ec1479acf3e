#include "sim/scenario/json.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <utility>
#include <vector>

#include "sim/base/assert.h"
#include "sim/base/json_parser.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

// Follows the parser through the text. nlohmann/json tells what it found but not where; this walks
// over the same tokens, which the parser has accepted already, and knows line and column.
class Cursor {
 public:
  Cursor(std::string_view text, std::uint32_t source) : text_(text), at_{source, 1, 1} {}

  std::size_t offset() const { return offset_; }
  Position at() const { return at_; }
  // The next character, or zero at the end.
  char character() const { return offset_ < text_.size() ? text_[offset_] : '\0'; }

  void advance_to(std::size_t offset) {
    for (; offset_ < offset && offset_ < text_.size(); ++offset_) {
      if (text_[offset_] == '\n') {
        ++at_.line;
        at_.column = 1;
      } else if ((static_cast<unsigned char>(text_[offset_]) & 0xC0) != 0x80) {
        ++at_.column;  // columns count characters: the later bytes of one do not
      }
    }
  }
  // To the next character that is neither blank nor comment.
  void skip_blanks() {
    while (offset_ < text_.size()) {
      const std::string_view rest = text_.substr(offset_);
      if (rest.starts_with("//")) {
        advance_to(text_.find_first_of("\r\n", offset_));
      } else if (rest.starts_with("/*")) {
        const std::size_t end = text_.find("*/", offset_ + 2);
        if (end == std::string_view::npos) return;  // the parser will refuse it here
        advance_to(end + 2);
      } else if (std::string_view(" \t\r\n").contains(rest[0])) {
        advance_to(offset_ + 1);
      } else {
        return;
      }
    }
  }
  // To the token of the next value, key or bracket, past the punctuation between them.
  void skip_to_value() {
    skip_blanks();
    while (character() == ',' || character() == ':') {
      advance_to(offset_ + 1);
      skip_blanks();
    }
  }
  // Past one token, which is returned.
  std::string_view take_token() {
    const std::size_t start = offset_;
    advance_to(start + token_length());
    return text_.substr(start, offset_ - start);
  }

 private:
  std::size_t token_length() const {
    const std::string_view rest = text_.substr(offset_);
    if (rest.empty()) return 0;
    if (rest[0] == '"') {
      for (std::size_t i = 1; i < rest.size(); ++i) {
        if (rest[i] == '"') return i + 1;
        if (rest[i] == '\\') ++i;
      }
      return rest.size();
    }
    if (rest[0] == '-' || is_digit(rest[0])) return number_length(rest);
    return std::clamp<std::size_t>(rest.find_first_of(",:[]{}\"/ \t\r\n"), 1, rest.size());
  }
  static bool is_digit(char c) { return c >= '0' && c <= '9'; }
  // As far as the parser reads: in "007" the number ends after the first zero.
  static std::size_t number_length(std::string_view text) {
    std::size_t i = text[0] == '-' ? 1 : 0;
    const auto digits = [&] {
      while (i < text.size() && is_digit(text[i])) ++i;
    };
    const auto at = [&](std::string_view any) { return i < text.size() && any.contains(text[i]); };
    if (at("0")) {
      ++i;
    } else {
      digits();
    }
    if (at(".")) {
      ++i;
      digits();
    }
    if (at("eE")) {
      ++i;
      if (at("+-")) ++i;
      digits();
    }
    return i;
  }

  std::string_view text_;
  std::size_t offset_ = 0;
  Position at_;
};

// Builds the tree from the parser's events.
class Builder final : public JsonHandler {
 public:
  Builder(std::string_view text, std::uint32_t source, bool limited, Problems& problems)
      : text_(text), cursor_(text, source), limited_(limited), problems_(problems) {}

  Value take_root() { return std::move(root_); }

  bool null() override { return scalar(Value::Kind::null); }
  bool boolean(bool truth) override { return scalar(Value::Kind::boolean, truth); }
  bool integer(std::int64_t) override { return scalar(Value::Kind::number); }
  bool other_number(const std::string&) override { return scalar(Value::Kind::number); }
  bool string(std::string& text) override {
    return scalar(Value::Kind::string, false, std::move(text));
  }
  bool key(std::string& name) override {
    cursor_.skip_to_value();
    key_ = std::move(name);
    key_at_ = cursor_.at();
    cursor_.take_token();
    return true;
  }
  bool start_object() override { return open(Value::Kind::object); }
  bool start_array() override { return open(Value::Kind::array); }
  bool end_object() override {
    report_duplicates(*open_.back());
    return close();
  }
  bool end_array() override { return close(); }

  bool parse_error(const JsonError& error) override;

 private:
  bool fail(ErrorCode code, std::string sentence) {
    problems_.add(code, cursor_.at(), std::move(sentence));
    return false;
  }

  // Adds a value to what is open and leaves the cursor at its token.
  Value* append(Value::Kind kind) {
    cursor_.skip_to_value();
    SIM_ASSERT(can_start(kind, cursor_.character()), "the cursor sees the token that was parsed");
    // A result spells out the defaults of its scenario.
    const std::size_t max_values = limited_ ? json_max_values : 8 * json_max_values;
    if (++values_ > max_values) {
      fail(ErrorCode::too_large,
           "more than " + with_commas(max_values) + " values in one document");
      return nullptr;
    }
    Value* v = &root_;
    // A parent does not grow while a child of its is open, so that these pointers stay valid.
    if (!open_.empty()) v = &open_.back()->children.emplace_back();
    v->kind = kind;
    v->at = cursor_.at();
    v->key = std::exchange(key_, {});
    v->key_at = std::exchange(key_at_, {});
    return v;
  }
  // The text of a number is its token.
  bool scalar(Value::Kind kind, bool truth = false, std::string text = {}) {
    Value* v = append(kind);
    if (v == nullptr) return false;
    const std::string_view token = cursor_.take_token();
    v->truth = truth;
    v->text = kind == Value::Kind::number ? std::string(token) : std::move(text);
    return true;
  }
  bool open(Value::Kind kind) {
    Value* v = append(kind);
    if (v == nullptr) return false;
    if (open_.size() == json_max_depth) {
      return fail(ErrorCode::too_large,
                  "lists and objects nest more than " + std::to_string(json_max_depth) + " deep");
    }
    open_.push_back(v);
    cursor_.take_token();
    return true;
  }
  bool close() {
    cursor_.skip_to_value();
    cursor_.take_token();
    open_.pop_back();
    return true;
  }
  static bool can_start(Value::Kind kind, char c) {
    switch (kind) {
      case Value::Kind::null:
        return c == 'n';
      case Value::Kind::boolean:
        return c == 't' || c == 'f';
      case Value::Kind::number:
        return c == '-' || (c >= '0' && c <= '9');
      case Value::Kind::string:
        return c == '"';
      case Value::Kind::array:
        return c == '[';
      case Value::Kind::object:
        break;
    }
    return c == '{';
  }
  void report_duplicates(Value& object);
  unsigned byte_at(std::size_t offset) const { return static_cast<unsigned char>(text_[offset]); }

  std::string_view text_;
  Cursor cursor_;
  bool limited_;
  Problems& problems_;
  Value root_;
  std::vector<Value*> open_;
  std::string key_;
  Position key_at_;
  std::size_t values_ = 0;
};

// Reports and removes duplicate keys.
void Builder::report_duplicates(Value& object) {
  std::map<std::string, Position> first;
  std::erase_if(object.children, [&](const Value& child) {
    if (is_comment_key(child.key)) return false;
    const auto [before, is_new] = first.emplace(child.key, child.key_at);
    if (is_new) return false;
    problems_.add(ErrorCode::duplicate, child.key_at,
                  formatted("key {} appears twice (first at {}:{})", in_quotes(child.key),
                            before->second.line, before->second.column));
    return true;
  });
}

struct ParserComplaint {
  std::string found;     // These are the words of nlohmann/json, which has no codes for them.
  std::string expected;  // This continues the sentence in Ballast's words, or is empty.
};

// The parser's own words without what stands around them: "[json.exception.parse_error.101] parse
// error at line 1, column 8: syntax error while parsing value - unexpected '}'; last read: '{}';
// expected string literal". What was read may be anything, and the snippet shows it.
ParserComplaint complaint_in(std::string text) {
  // Each pair has their words, and then ours.
  static constexpr std::array<std::pair<std::string_view, std::string_view>, 6> expectations = {{
      {"; expected string literal", "; expected a key in double quotes"},
      {"; expected '[', '{', or a literal", "; expected a value"},
      {"; expected ']'", "; expected ',' or ']'"},
      {"; expected '}'", "; expected ',' or '}'"},
      {"; expected ':'", "; expected ':'"},
      {"; expected end of input", "; expected nothing more"},
  }};
  std::string expected;
  for (const auto& [theirs, ours] : expectations) {
    if (!text.ends_with(theirs)) continue;
    text.resize(text.size() - theirs.size());
    expected = ours;
    break;
  }
  text.erase(std::min(text.find("; last read: '"), text.size()));
  if (const std::size_t dash = text.find(" - "); dash != std::string::npos) text.erase(0, dash + 3);
  return {text, expected};
}

bool Builder::parse_error(const JsonError& error) {
  const auto [found, expected] = complaint_in(error.message);
  if (found == "unexpected end of input") {
    cursor_.advance_to(std::min(text_.size(), text_.find_last_not_of(" \t\r\n") + 1));
    return fail(ErrorCode::syntax, "not JSON: the text ends too early" + expected);
  }
  if (found.contains("missing closing '*/'")) {
    cursor_.skip_to_value();
    return fail(ErrorCode::syntax, "not JSON: a comment without an end");
  }
  std::string why = found + expected;
  if (!found.contains("unexpected") && !error.overflow) {
    // Within a token: the last character that was read is the wrong one, or in text that is not
    // UTF-8 the start of the character that it does not continue.
    std::size_t wrong = std::min(error.offset - 1, text_.size());
    if (found.contains("UTF-8")) {
      why = "this character is not UTF-8";
      std::size_t lead = wrong;
      while (lead > 0 && wrong - lead < 3 && (byte_at(lead - 1) & 0xC0) == 0x80) --lead;
      if (lead > 0 && byte_at(lead - 1) >= 0xC0) wrong = lead - 1;
    }
    cursor_.advance_to(wrong);
    return fail(ErrorCode::syntax, "not JSON: " + why);
  }
  // The token that ends where the parser stopped.
  std::string_view before;
  std::string_view token;
  Position start;
  do {
    cursor_.skip_blanks();
    start = cursor_.at();
    before = token;
    token = cursor_.take_token();
  } while (cursor_.offset() < error.offset && !token.empty());
  if (error.overflow) why = "a number this large fits no value";
  if (before == "," && (token == "}" || token == "]")) {
    why = "there is a comma before the closing '" + std::string(token) + "'";
  }
  problems_.add(ErrorCode::syntax, start, "not JSON: " + why);
  return false;
}

std::optional<Value> parse(std::string_view text, std::string_view name, bool limited,
                           Problems& problems) {
  // Errors quote no lines of a very long text, which would have to be copied.
  const bool is_long = text.size() > json_max_bytes;
  const std::uint32_t source = problems.add_source(std::string(name), is_long ? "" : text);
  const auto refuse = [&](ErrorCode code, std::size_t offset, std::string sentence) {
    Cursor place(text, source);
    place.advance_to(offset);
    problems.add(code, place.at(), std::move(sentence));
    return std::nullopt;
  };
  if (limited && is_long)
    return refuse(ErrorCode::too_large, 0,
                  formatted("the text is longer than {} MiB", json_max_bytes >> 20));
  // The parser has no good message for the next three cases.
  if (!text.empty() && static_cast<unsigned char>(text.front()) >= 0x80)
    return refuse(ErrorCode::syntax, 0, "the text is UTF-16 or no JSON; expected JSON in UTF-8");
  if (const std::size_t zero = text.find('\0'); zero != std::string_view::npos)
    return refuse(ErrorCode::syntax, zero, "this is not text: it contains a zero byte");
  Cursor cursor(text, source);
  cursor.skip_blanks();
  if (cursor.offset() == text.size())
    return refuse(ErrorCode::syntax, 0, "the text is empty; expected a JSON object");
  Builder builder(text, source, limited, problems);
  if (!parse_json_events(text, JsonComments::skipped, builder)) return std::nullopt;
  return builder.take_root();
}

// The value of an option: JSON if it is JSON, else a string.
Value option_value(std::string_view text, Position at, Problems& problems) {
  Problems found;
  std::optional<Value> parsed = parse(text, "option", true, found);
  if (!parsed) return {Value::Kind::string, false, std::string(text), {}, at, {}, at};
  for (const Problem& problem : found.sorted()) problems.add(problem.code, at, problem.sentence);
  move_to(*parsed, at);
  return std::move(*parsed);
}

// Returns the child of `parent` for one step of a path, or reports why there is none. It creates a
// missing member of an object. The step "+", or the index after the last, appends to a list.
Value* child_of(Value& parent, std::string_view name, Position at, Problems& problems) {
  if (name.empty()) {
    problems.add(ErrorCode::syntax, at, "no empty name in a path");
    return nullptr;
  }
  const auto append = [&](std::string_view key) {
    return &parent.children.emplace_back(
        Value{.kind = Value::Kind::object, .at = at, .key = std::string(key), .key_at = at});
  };
  // A missing list has just been created as an empty object.
  const bool begins_list = name == "+" || (name == "0" && parent.key == "faults");
  if (begins_list && parent.is(Value::Kind::object) && parent.children.empty())
    parent.kind = Value::Kind::array;
  if (parent.is(Value::Kind::array)) {
    if (name == "+" || name == std::to_string(parent.children.size())) return append("");
    std::size_t index = 0;
    const auto end = std::from_chars(name.data(), name.data() + name.size(), index);
    if (end.ec == std::errc() && end.ptr == name.data() + name.size() &&
        index < parent.children.size()) {
      return &parent.children[index];
    }
    problems.add(ErrorCode::unknown_key, at,
                 formatted(R"(no element {} in a list of {}, numbered from 0; "+" appends one)",
                           in_quotes(name), parent.children.size()));
    return nullptr;
  }
  if (!parent.is(Value::Kind::object)) {
    problems.add(ErrorCode::unknown_key, at,
                 "no member " + in_quotes(name) + " in " + to_text(parent));
    return nullptr;
  }
  Value* child = parent.find(name);
  return child != nullptr ? child : append(name);
}

}  // namespace

void move_to(Value& v, Position at) {
  v.at = at;
  v.key_at = at;
  for (Value& child : v.children) move_to(child, at);
}

std::optional<Value> parse_json(std::string_view text, std::string_view name, Problems& problems) {
  return parse(text, name, false, problems);
}

std::optional<Value> parse_limited_json(std::string_view text, std::string_view name,
                                        Problems& problems) {
  return parse(text, name, true, problems);
}

bool set_value(Value& root, std::string_view assignment, Problems& problems,
               std::string_view option) {
  const std::size_t equals = assignment.find('=');
  const std::string_view path = assignment.substr(0, equals);
  const std::string name = std::string(option) + " " + std::string(path);
  const Position at{problems.add_source(name), 0, 0};
  if (equals == std::string_view::npos || path.empty()) {
    problems.add(ErrorCode::syntax, at, "expected path=value, such as network.loss=2%");
    return false;
  }
  Value* place = &root;
  for (const std::string& step : parts_between('.', path)) {
    place = child_of(*place, step, at, problems);
    if (place == nullptr) return false;
  }
  Value value = option_value(assignment.substr(equals + 1), at, problems);
  value.key = std::move(place->key);
  value.key_at = place->key_at;
  *place = std::move(value);
  return true;
}

}  // namespace ballast
