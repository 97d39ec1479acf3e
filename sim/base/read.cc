#include "sim/base/read.h"

#include <algorithm>
#include <charconv>

#include "sim/base/parse.h"
#include "sim/base/parts.h"
#include "sim/base/similar_names.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

// Keys are truncated to this length in paths, because user-defined names can be any text.
constexpr std::size_t longest_key = 40;

std::string plain(std::string_view key) {
  const std::string text = in_quotes(key.substr(0, longest_key));
  return text.substr(1, text.size() - 2);
}

std::string bound_text(WideSigned bound) {
  if (bound == std::numeric_limits<std::int64_t>::min()) return "-2^63";
  if (bound == std::numeric_limits<std::int64_t>::max()) return "2^63-1";
  if (bound == std::numeric_limits<std::uint64_t>::max()) return "2^64-1";
  return std::to_string(static_cast<std::int64_t>(bound));
}

constexpr std::string_view a_duration = "a duration such as \"250ms\"";

// The "expected" part of a parse error: the form, and the exceeded limit if there is one.
std::string form(std::string_view expected, std::string_view limit) {
  return std::string(expected) + (limit.empty() ? "" : ", ") + std::string(limit);
}

// "a duration from 1ms to 1s", without bounds that are defaults.
std::string within(std::string_view what, Duration min, Duration max) {
  std::string text(what);
  if (max != Duration::max()) return text + " from " + to_text(min) + " to " + to_text(max);
  return text + (min.ns == 0 ? ", not negative" : " of at least " + to_text(min));
}

bool read_duration(const Value& v, Duration& out, Reader& r, const Limits& limits) {
  // A list may be meant as all options of the surrounding object, so it gets that example too.
  if (v.is(Value::Kind::array)) return r.wrong(v, a_duration);
  if (!v.is(Value::Kind::string)) return r.wrong(v, a_duration, ExampleFrom::caller);
  const Parsed<Duration> parsed = parse_duration(v.text);
  if (!parsed.value) return r.wrong(v, form(a_duration, parsed.limit), ExampleFrom::caller);
  const Duration min = least_duration(limits);
  if (*parsed.value < min || parsed.value->ns > limits.max) {
    return r.wrong(v, within("a duration", min, {limits.max}));
  }
  out = *parsed.value;
  return true;
}

}  // namespace

Reader::Level::~Level() { reader_.path_.resize(length_); }

Reader::Level Reader::enter(std::string_view key) {
  const std::size_t length = path_.size();
  if (length > root_length_) path_ += '.';
  path_ += plain(key);
  return {*this, length};
}

Reader::Level Reader::enter(std::size_t index) {
  const std::size_t length = path_.size();
  path_ += "[" + std::to_string(index) + "]";
  return {*this, length};
}

std::string_view Reader::path() const {
  const std::string_view path = path_;
  // Elements of a document that is a list are "faults[2]", members of an object just "loss".
  if (path.size() == root_length_ || path[root_length_] == '[') return path;
  return path.substr(root_length_);
}

bool Reader::error(ErrorCode code, Position at, std::string sentence, std::string_view suggestion) {
  problems_.add(code, at, std::move(sentence), std::string(suggestion));
  return false;
}

bool Reader::wrong(const Value& v, std::string_view expected, ExampleFrom from) {
  std::string sentence =
      std::string(path()) + " is " + to_text(v) + "; expected " + std::string(expected);
  if (hints_ != nullptr && from == ExampleFrom::hints) {
    const std::string example = hints_->example(path());
    if (!example.empty()) sentence += ", as in " + example;
  }
  return error(ErrorCode::wrong_value, v.at, std::move(sentence));
}

bool Reader::unknown_key(const Value& object, const Value& member,
                         std::span<const std::string_view> keys) {
  std::string sentence = "unknown key " + in_quotes(member.key) + " in " + std::string(path());
  if (const std::string part = needs_absent_part(member.key); !part.empty())
    return error(ErrorCode::not_in_build, member.key_at, sentence + part);
  // Looking for advice is slow, and nobody reads that many errors.
  if (problems_.count() >= Problems::max_kept)
    return error(ErrorCode::unknown_key, member.key_at, std::move(sentence));
  Problem problem{ErrorCode::unknown_key, member.key_at, std::move(sentence)};
  std::vector<std::string>& valid = problem.help.valid_keys;
  for (const std::string_view key : keys) {
    if (!key.starts_with('$') && std::ranges::count(valid, key) == 0) valid.emplace_back(key);
  }
  problem.suggestion = closest(member.key, keys);
  if (hints_ != nullptr) hints_->advise(path(), member, problem);
  // Following such a suggestion would give the object the same key twice. That is no harm for
  // --set, whose keys have no line, because it replaces the value.
  if (member.key_at.line > 0 && !problem.suggestion.empty() &&
      object.find(problem.suggestion) != nullptr) {
    problem.sentence += ", which already has " + in_quotes(problem.suggestion);
    problem.suggestion.clear();
  }
  problems_.add(std::move(problem));
  return false;
}

bool Reader::unknown(Position at, std::string_view word, std::span<const std::string_view> words) {
  const std::string sentence = std::string(path()) + " is " + in_quotes(word);
  if (const std::string part = needs_absent_part(word); !part.empty())
    return error(ErrorCode::not_in_build, at, sentence + part);
  return error(ErrorCode::unknown_name, at,
               sentence + "; expected " + one_of(words) +
                   (words.size() > max_listed_names ? "; see `ballast list`" : ""),
               closest(word, words));
}

std::string one_of(std::span<const std::string_view> words) {
  std::string text = words.size() > 2 ? "one of " : "";
  // A list that must be cut anyway gives only examples.
  const std::size_t shown = words.size() > max_listed_names ? max_listed_names / 2 : words.size();
  for (std::size_t i = 0; i < shown; ++i) {
    if (i > 0) text += i + 1 == words.size() ? " or " : ", ";
    text += in_quotes(words[i]);
  }
  return shown == words.size() ? text
                               : text + " or " + std::to_string(words.size() - shown) + " more";
}

ObjectReader::ObjectReader(const Value& object, Reader& reader) : object_(object), reader_(reader) {
  if (!object.is(Value::Kind::object)) good_ = reader.wrong(object, "an object");
}

const Value* ObjectReader::take(std::string_view key) {
  known_.push_back(key);
  return object_.find(key);
}

void ObjectReader::read_member(const FieldSpec& spec, void* out, ReadFunction read) {
  if (const Value* v = take(spec.name)) {
    const Reader::Level level = reader_.enter(spec.name);
    if (!read(*v, out, reader_, spec.limits)) good_ = false;
  } else if (spec.required) {
    missing(spec.name);
  }
}

void ObjectReader::missing(std::string_view key) {
  if (!object_.is(Value::Kind::object)) return;
  reader_.error(ErrorCode::missing_key, object_.at,
                "missing key " + in_quotes(key) + " in " + std::string(reader_.path()));
  good_ = false;
}

// A result holds every option with its default. It must still replay in a build without a part that
// the run did not use, as in `"inference": null`.
static bool is_default_of_absent_option(const Value& member) {
  return member.is(Value::Kind::null) && !needs_absent_part(member.key).empty();
}

bool ObjectReader::finish() {
  if (!object_.is(Value::Kind::object)) return false;
  for (const Value& child : object_.children) {
    bool known = is_comment_key(child.key);
    for (const std::string_view key : known_) known = known || key == child.key;
    if (!known && !is_default_of_absent_option(child))
      good_ = reader_.unknown_key(object_, child, known_);
  }
  return good_;
}

std::optional<NamedBody> read_named(const Value& v, std::string_view expected, Reader& reader,
                                    ExampleFrom from) {
  if (v.is(Value::Kind::string)) return NamedBody{v.text, nullptr, v.at};
  NamedBody named;
  int members = 0;
  for (const Value& child : v.children) {
    if (!v.is(Value::Kind::object) || is_comment_key(child.key)) continue;
    named = {child.key, &child, child.key_at};
    ++members;
  }
  if (members == 1) return named;
  if (members == 0) {
    reader.wrong(v, expected, from);
  } else {
    reader.error(ErrorCode::wrong_value, v.at,
                 std::string(reader.path()) + " has " + std::to_string(members) +
                     " keys; expected " + std::string(expected));
  }
  return std::nullopt;
}

bool read_fields(const Value& v, Reader& r, std::initializer_list<FieldToRead> fields) {
  ObjectReader object(v, r);
  for (const FieldToRead& each : fields) object.read_member(*each.spec, each.out, each.read);
  return object.finish();
}

bool accept_unless(const std::string& problem, const Value& v, Reader& r) {
  return problem.empty() ||
         r.error(ErrorCode::invalid_config, v.at, std::string(r.path()) + ": " + problem);
}

bool read_body(const NamedBody& named, const FieldSpec* first, void* out, ReadFunction read,
               Reader& r) {
  Value whole{Value::Kind::object};
  whole.at = named.name_at;
  if (named.body == nullptr) return read(whole, out, r, {});
  if (named.body->is(Value::Kind::object)) return read(*named.body, out, r, {});
  if (first == nullptr) return r.wrong(*named.body, "an object without members");
  whole.children.push_back(*named.body);
  whole.children.back().key = first->name;
  whole.at = named.body->at;
  return read(whole, out, r, {});
}

bool read_word(const Value& v, std::size_t& index, Reader& r,
               std::span<const std::string_view> words) {
  if (!v.is(Value::Kind::string)) return r.wrong(v, one_of(words));
  for (index = 0; index < words.size(); ++index) {
    if (v.text == words[index]) return true;
  }
  return r.unknown(v.at, v.text, words);
}

bool read_integer(const Value& v, WideSigned& out, Reader& r, const IntegerBounds& bounds) {
  const char* const end = v.text.data() + v.text.size();
  const auto complete = [&](std::from_chars_result result) {
    return result.ec == std::errc() && result.ptr == end;
  };
  std::int64_t small = 0;
  std::uint64_t large = 0;
  bool whole = false;
  if (v.is(Value::Kind::number)) {
    if (complete(std::from_chars(v.text.data(), end, small))) {
      whole = true;
      out = small;
    } else if (complete(std::from_chars(v.text.data(), end, large))) {
      whole = true;
      out = large;
    }
  }
  if (whole && out >= bounds.min && out <= bounds.max) return true;
  return r.wrong(v,
                 "a whole number from " + bound_text(bounds.min) + " to " + bound_text(bounds.max));
}

bool read(const Value& v, bool& out, Reader& r, const Limits&) {
  if (!v.is(Value::Kind::boolean)) return r.wrong(v, "true or false");
  out = v.truth;
  return true;
}

bool read(const Value& v, std::string& out, Reader& r, const Limits&) {
  if (!v.is(Value::Kind::string)) return r.wrong(v, "text in double quotes");
  out = v.text;
  return true;
}

bool read(const Value& v, Duration& out, Reader& r, const Limits& limits) {
  return read_duration(v, out, r, limits);
}

bool read(const Value& v, Time& out, Reader& r, const Limits& limits) {
  Duration since_start;
  if (!read_duration(v, since_start, r, limits)) return false;
  out = Time{since_start.ns};
  return true;
}

bool read(const Value& v, DurationRange& out, Reader& r, const Limits& limits) {
  static constexpr std::string_view a_range = "a range such as [\"150ms\", \"300ms\"]";
  if (v.is(Value::Kind::string)) {
    Duration both;
    if (!read_duration(v, both, r, limits)) return false;
    out = {both, both};
    return true;
  }
  if (!v.is(Value::Kind::array))
    return r.wrong(v, std::string(a_range) + " or one duration", ExampleFrom::caller);
  if (v.children.size() != 2)
    return r.wrong(v, std::string(a_range) + ": two durations", ExampleFrom::caller);
  DurationRange range;
  bool good = true;
  for (const std::size_t i : {std::size_t{0}, std::size_t{1}}) {
    const Reader::Level level = r.enter(i);
    good = read_duration(v.children[i], i == 0 ? range.min : range.max, r, limits) && good;
  }
  if (!good) return false;
  if (range.max < range.min) {
    return r.error(ErrorCode::wrong_value, v.at,
                   std::string(r.path()) + " starts at " + to_text(range.min) + " and ends at " +
                       to_text(range.max) + "; expected the smaller bound first");
  }
  out = range;
  return true;
}

bool read(const Value& v, Ratio& out, Reader& r, const Limits& limits) {
  const RatioBounds bounds = bounds_of_ratio(limits);
  const std::string expected = bounds.min == 0 && bounds.max == 1
                                   ? "a probability from 0 to 1, such as \"2%\" or \"1/50\""
                                   : "a ratio from " + std::to_string(bounds.min) + " to " +
                                         std::to_string(bounds.max) + ", such as \"3/2\" or 1.5";
  if (!v.is(Value::Kind::number) && !v.is(Value::Kind::string))
    return r.wrong(v, expected, ExampleFrom::caller);
  const Parsed<Ratio> parsed = parse_ratio(v.text);
  if (!parsed.value) return r.wrong(v, form(expected, parsed.limit), ExampleFrom::caller);
  if (*parsed.value < Ratio{bounds.min, 1} || Ratio{bounds.max, 1} < *parsed.value) {
    return r.wrong(v, expected, ExampleFrom::caller);
  }
  out = *parsed.value;
  return true;
}

bool read(const Value& v, Rate& out, Reader& r, const Limits&) {
  const Parsed<Rate> parsed = parse_rate(v.is(Value::Kind::string) ? v.text : std::string());
  if (!parsed.value)
    return r.wrong(v, form("a rate such as \"50/s\"", parsed.limit), ExampleFrom::caller);
  out = *parsed.value;
  return true;
}

}  // namespace ballast
