// Reads JSON into C++ values, strictly, and reports every error. Scenarios, algorithm
// configurations, faults and checks all use this reader.
//
//   Reader reader(problems, "scenario");
//   Network network;                       // a described struct (describe.h)
//   read(value, network, reader);          // false if anything was wrong; problems says what
//
// The JSON form of each type:
//   bool             true, false
//   integers, Id     a whole number within the type and its limits; never a fraction
//   Duration, Time   "150ms", "1.5s": a decimal and a unit (ns us ms s m h). Not negative, unless
//                    the field's at_least() says so
//   DurationRange    ["150ms", "300ms"], or one duration for both bounds
//   Ratio            "2%", "1/50", 0.02 or "0.02". At most 1, unless the field's at_most() says
//                    otherwise: a ratio is a probability unless it is declared as a factor
//   Rate             "50/s"
//   enumerations     one of their words
//   std::string, std::optional (null for none), std::vector
//   described struct an object; members that are not given keep the value that they have
//   std::variant     of described structs: {"name": {members}}. A non-object stands for the
//                    first member: {"poisson": "50/s"} is {"poisson": {"rate": "50/s"}}. The name
//                    alone, "poisson", leaves every member at its default
// The limits of an optional or of a vector apply to its elements. Keys "//" and "$comment" are
// skipped everywhere.
//
// A described struct may validate its members together: `std::string problem() const` returns an
// error ("the lease outlasts the session") or an empty string. The reader calls it after all
// members have been read without error.
//
// Support another type by overloading `bool read(const Value&, T&, Reader&, const Limits& = {})` in
// namespace ballast or in its own.
#pragma once

#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/problems.h"
#include "sim/base/rate.h"
#include "sim/base/value.h"
#include "sim/base/wide.h"

namespace ballast {

// Knows a format well enough to add to its errors.
class FormatHints {
 public:
  // An example of the list or object that belongs at this path of a Reader, or "".
  virtual std::string example(std::string_view path) const = 0;
  // Improves the error about an unknown key of the object at this path. The error already has the
  // valid keys, and the most similar of them as its suggestion.
  virtual void advise(std::string_view path, const Value& member, Problem& error) const = 0;

 protected:
  ~FormatHints() = default;
};

// An error shows one example of the right form. If the caller's text already has one, the reader
// must not add that of FormatHints.
enum class ExampleFrom : std::uint8_t { hints, caller };

// Tracks the current path ("nodes.server.config.heartbeat") and reports errors that start with it.
class Reader {
 public:
  // `root` names the whole document in sentences: "scenario".
  Reader(Problems& problems, std::string_view root, const FormatHints* hints = nullptr)
      : problems_(problems), hints_(hints), path_(root), root_length_(root.size()) {}

  // The current path: "network.loss", "faults[2].at", or the root.
  std::string_view path() const;

  // Extends the path by one step until the Level goes out of scope.
  class Level {
   public:
    Level(Reader& reader, std::size_t length) : reader_(reader), length_(length) {}
    Level(const Level&) = delete;
    Level& operator=(const Level&) = delete;
    ~Level();

   private:
    Reader& reader_;
    std::size_t length_;
  };
  [[nodiscard]] Level enter(std::string_view key);
  [[nodiscard]] Level enter(std::size_t index);

  // Each of these adds a problem and returns false, so that a read ends in `return r.wrong(...)`:
  // "<path> is <value>; expected <what>",
  bool wrong(const Value& v, std::string_view expected, ExampleFrom from = ExampleFrom::hints);
  // "<path> is <word>; expected <one of words>", with the word that was probably meant,
  bool unknown(Position at, std::string_view word, std::span<const std::string_view> words);
  // "unknown key <key> in <path>", with the valid keys and the one that was probably meant,
  bool unknown_key(const Value& object, const Value& member,
                   std::span<const std::string_view> keys);
  // and any other sentence.
  bool error(ErrorCode code, Position at, std::string sentence, std::string_view suggestion = {});
  // Also counts the problems that were known before this reader began.
  bool has_problems() const { return !problems_.empty(); }

 private:
  Problems& problems_;
  const FormatHints* hints_;
  std::string path_;
  std::size_t root_length_;
};

// Structs and variants are read from tables, so that little code is compiled for each type.
using ReadFunction = bool (*)(const Value& v, void* out, Reader& r, const Limits& limits);
template <class T>
bool read_erased(const Value& v, void* out, Reader& r, const Limits& limits) {
  return read(v, *static_cast<T*>(out), r, limits);
}

// Reads the members of one object by key. Any member that is not requested is an unknown key.
//
//   ObjectReader object(value, reader);
//   object.must_have("algorithm", name);
//   object.may_have("count", count, {1, 1000});
//   return object.finish();
class ObjectReader {
 public:
  // Reports a value that is not an object; it then has no members, and nothing else is reported.
  ObjectReader(const Value& object, Reader& reader);

  // Returns the member with this key, or null, and marks the key as known.
  const Value* take(std::string_view key);

  template <class T>
  void may_have(std::string_view key, T& out, const Limits& limits = {}) {
    read_member({key, {}, limits, false}, &out, &read_erased<T>);
  }
  template <class T>
  void must_have(std::string_view key, T& out, const Limits& limits = {}) {
    read_member({key, {}, limits, true}, &out, &read_erased<T>);
  }
  void read_member(const FieldSpec& spec, void* out, ReadFunction read);
  // Reports a missing key.
  void missing(std::string_view key);
  // Records that the caller found an error in a member from take().
  void fail() { good_ = false; }

  // Reports the unknown keys. Returns true if the object had no errors.
  bool finish();

 private:
  const Value& object_;
  Reader& reader_;
  std::vector<std::string_view> known_;
  bool good_ = true;
};

// A name with an optional body: "agreement", or {"liveness": {...}}.
struct NamedBody {
  std::string_view name;
  const Value* body = nullptr;  // null where only the name was given
  Position name_at = {};
};
// Reports any other form, with `expected` ("the name of a check, or an object with that one key").
std::optional<NamedBody> read_named(const Value& v, std::string_view expected, Reader& reader,
                                    ExampleFrom from = ExampleFrom::hints);

// Calls visit(name, value) for each member of an object whose keys are names that the author chose,
// such as node groups. Reports a value that is not an object, and returns false.
template <class Visit>
bool for_each_member(const Value& object, Reader& reader, Visit&& visit) {
  if (!object.is(Value::Kind::object)) return reader.wrong(object, "an object");
  for (const Value& child : object.children) {
    if (is_comment_key(child.key)) continue;
    const Reader::Level level = reader.enter(child.key);
    visit(std::string_view(child.key), child);
  }
  return true;
}

// "a" or "b"; one of "a", "b" or "c".
std::string one_of(std::span<const std::string_view> words);

// --- The types ---------------------------------------------------------------------------------

bool read(const Value& v, bool& out, Reader& r, const Limits& limits = {});
bool read(const Value& v, std::string& out, Reader& r, const Limits& limits = {});
bool read(const Value& v, Duration& out, Reader& r, const Limits& limits = {});
bool read(const Value& v, Time& out, Reader& r, const Limits& limits = {});
bool read(const Value& v, DurationRange& out, Reader& r, const Limits& limits = {});
bool read(const Value& v, Ratio& out, Reader& r, const Limits& limits = {});
bool read(const Value& v, Rate& out, Reader& r, const Limits& limits = {});

template <std::integral T>
bool read(const Value& v, T& out, Reader& r, const Limits& limits = {});
// This overload is never defined; describe.h says why it exists.
template <std::floating_point T>
bool read(const Value& v, T& out, Reader& r, const Limits& limits = {});
template <class Tag, class Rep>
bool read(const Value& v, Id<Tag, Rep>& out, Reader& r, const Limits& limits = {});
template <NamedEnum E>
bool read(const Value& v, E& out, Reader& r, const Limits& limits = {});
template <class T>
bool read(const Value& v, std::optional<T>& out, Reader& r, const Limits& limits = {});
template <class T>
bool read(const Value& v, std::vector<T>& out, Reader& r, const Limits& limits = {});
template <Described T>
bool read(const Value& v, T& out, Reader& r, const Limits& limits = {});
template <class... Ts>
bool read(const Value& v, std::variant<Ts...>& out, Reader& r, const Limits& limits = {});

// --- Implementation ----------------------------------------------------------------------------

// The range of an integer type, narrowed by a field's limits. 128 bits cover signed and unsigned.
struct IntegerBounds {
  WideSigned min = 0;
  WideSigned max = 0;
};
template <std::integral T>
constexpr IntegerBounds bounds_of(const Limits& limits) {
  IntegerBounds b{std::numeric_limits<T>::min(), std::numeric_limits<T>::max()};
  if (limits.min > b.min) b.min = limits.min;
  // The largest limit says "no limit", also for unsigned types that reach further.
  if (limits.max < b.max && limits.max != Limits{}.max) b.max = limits.max;
  return b;
}
// A duration is negative only if the field's limits allow it.
constexpr Duration least_duration(const Limits& limits) {
  return {limits.min == Limits{}.min ? 0 : limits.min};
}
// A ratio exceeds 1 only if the field's limits allow it.
struct RatioBounds {
  std::uint64_t min = 0;
  std::uint64_t max = 1;
};
constexpr RatioBounds bounds_of_ratio(const Limits& limits) {
  RatioBounds b;
  if (limits.min > 0) b.min = static_cast<std::uint64_t>(limits.min);
  if (limits.max != Limits{}.max) {
    b.max = limits.max > 0 ? static_cast<std::uint64_t>(limits.max) : 0;
  }
  return b;
}

bool read_integer(const Value& v, WideSigned& out, Reader& r, const IntegerBounds& bounds);
bool read_word(const Value& v, std::size_t& index, Reader& r,
               std::span<const std::string_view> words);

template <std::integral T>
bool read(const Value& v, T& out, Reader& r, const Limits& limits) {
  WideSigned number = 0;
  if (!read_integer(v, number, r, bounds_of<T>(limits))) return false;
  out = static_cast<T>(number);
  return true;
}

template <class Tag, class Rep>
bool read(const Value& v, Id<Tag, Rep>& out, Reader& r, const Limits& limits) {
  return read(v, out.value, r, limits);
}

template <NamedEnum E>
bool read(const Value& v, E& out, Reader& r, const Limits&) {
  static constexpr auto words = enumerators(E{});
  std::size_t index = 0;
  if (!read_word(v, index, r, words)) return false;
  out = static_cast<E>(index);
  return true;
}

template <class T>
bool read(const Value& v, std::optional<T>& out, Reader& r, const Limits& limits) {
  if (v.is(Value::Kind::null)) {
    out.reset();
    return true;
  }
  T held{};
  if (!read(v, held, r, limits)) return false;
  out = std::move(held);
  return true;
}

template <class T>
bool read(const Value& v, std::vector<T>& out, Reader& r, const Limits& limits) {
  if (!v.is(Value::Kind::array)) return r.wrong(v, "a list");
  std::vector<T> all(v.children.size());
  bool good = true;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Reader::Level level = r.enter(i);
    T element{};
    good = read_erased<T>(v.children[i], &element, r, limits) && good;
    all[i] = std::move(element);
  }
  if (!good) return false;
  out.swap(all);
  return true;
}

struct FieldToRead {
  const FieldSpec* spec;
  void* out;
  ReadFunction read;
};
bool read_fields(const Value& v, Reader& r, std::initializer_list<FieldToRead> fields);
template <class T, class... At>
bool read_fields(const Value& v, Reader& r, [[maybe_unused]] T& out,
                 [[maybe_unused]] const FieldList<At...>& list) {
  return read_fields(v, r,
                     {FieldToRead{&(list.At::value), &(out.*member_at<T, At>),
                                  &read_erased<typename At::Type>}...});
}
// Reports a problem of a whole struct. Returns true if `problem` is empty.
bool accept_unless(const std::string& problem, const Value& v, Reader& r);

template <Described T>
bool read(const Value& v, T& out, Reader& r, const Limits&) {
  if (!read_fields(v, r, out, T::fields)) return false;
  if constexpr (requires { out.problem(); }) return accept_unless(out.problem(), v, r);
  return true;
}

// Reads the body of something named: an object, the value of the first field, or nothing, which
// keeps the defaults. Errors about a missing body point to `named.name_at`.
bool read_body(const NamedBody& named, const FieldSpec* first, void* out, ReadFunction read,
               Reader& r);
template <Described T>
bool read_body(const NamedBody& named, T& out, Reader& r) {
  return read_body(named, T::fields.first(), &out, &read_erased<T>, r);
}

template <class T, class Variant>
bool read_as(const NamedBody& named, Variant& out, Reader& r) {
  T alternative{};
  if (!read_body(named, alternative, r)) return false;
  out = Variant(std::in_place_index<index_in<T, Variant>>, std::move(alternative));
  return true;
}

// Reads the alternative that `named` names.
template <class... Ts>
bool read_alternative(const NamedBody& named, std::variant<Ts...>& out, Reader& r) {
  static constexpr std::array readers{&read_as<Ts, std::variant<Ts...>>...};
  for (std::size_t i = 0; i < readers.size(); ++i) {
    if (named.name != alternative_names<Ts...>[i]) continue;
    const Reader::Level level = r.enter(named.name);
    return readers[i](named, out, r);
  }
  return r.unknown(named.name_at, named.name, alternative_names<Ts...>);
}

template <class... Ts>
bool read(const Value& v, std::variant<Ts...>& out, Reader& r, const Limits&) {
  const std::optional<NamedBody> named = read_named(v, one_of(alternative_names<Ts...>), r);
  return named && read_alternative(*named, out, r);
}

}  // namespace ballast
