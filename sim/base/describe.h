// Reflection: a struct lists its fields once. Hashing, trace text, JSON, the reading of options,
// the JSON Schema and `ballast describe` all come from that list.
//
//   struct RequestVote {
//     Term term;
//     LogIndex last_index;
//     BALLAST_DESCRIBE(RequestVote, term, last_index);
//   };
//
// The line does not compile if it leaves out one of the members, of which there may be up to 16.
// BALLAST_DESCRIBE_AS("vote_granted", VoteGranted, term) gives the struct another name in text.
//
// Options use the long form, in which each field has a help text and limits, and members may be
// left out:
//
//   static constexpr std::string_view name = "raft";
//   static constexpr auto fields = Fields{
//       field("heartbeat", &Config::heartbeat, "How often a leader sends AppendEntries (5.2).")
//           .at_least((1_ms).ns)};
//
// An enumeration of up to 24 values is declared, at namespace scope, together with its words:
//
//   BALLAST_ENUM(Role, follower, candidate, leader);
//
// Any other enumeration defines `constexpr auto enumerators(E)`, which returns the words as an
// array of std::string_view, from zero upwards.
#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "sim/base/describe_macros.h"
#include "sim/base/fields.h"
#include "sim/base/fingerprint.h"
#include "sim/base/ids.h"
#include "sim/base/json_writer.h"
#include "sim/base/ratio.h"
#include "sim/base/text.h"
#include "sim/base/time.h"

namespace ballast {

template <class T>
concept Described = requires { T::fields; };

template <class T>
concept NamedEnum = std::is_enum_v<T> && requires(T e) { enumerators(e); };

template <NamedEnum E>
constexpr std::string_view name_of(E e) {
  return enumerators(e)[static_cast<std::size_t>(e)];
}

// A field's pointer to its member, as a constant.
template <class T, class At>
inline constexpr auto member_at = static_cast<const At&>(T::fields).value.member;

// Calls visit(field, value) for each field of a described struct, in order.
template <class T, class Visit>
[[gnu::always_inline]] constexpr void for_each_field(T&& object, Visit&& visit) {
  std::remove_cvref_t<T>::fields.each(
      [&](const auto& f) __attribute__((always_inline)) { visit(f, object.*(f.member)); });
}

template <class... Ts>
inline constexpr std::string_view alternative_names[] = {Ts::name...};

// The name of the alternative that a variant of named structs holds.
template <class... Ts>
constexpr std::string_view name_of(const std::variant<Ts...>& v) {
  return alternative_names<Ts...>[v.index()];
}

// The address of the alternative that a variant holds. Together with index() it selects a function
// from a table, which compiles much faster than one std::visit for each purpose.
template <class... Ts>
const void* held_by(const std::variant<Ts...>& v) {
  const void* held = nullptr;
  (void)(((held = std::get_if<Ts>(&v)) != nullptr) || ...);
  return held;
}
template <class... Ts>
void* held_by(std::variant<Ts...>& v) {
  return const_cast<void*>(held_by(std::as_const(v)));
}

template <class A, class V>
constexpr std::size_t index_in = 0;
// The index of an alternative in a variant; the number of alternatives if it is none of them.
template <class A, class... Ts>
constexpr std::size_t index_in<A, std::variant<Ts...>> = [] {
  std::size_t index = 0;
  (void)((!std::is_same_v<A, Ts> && ++index != 0) && ...);
  return index;
}();

// field() refuses floating point with one clear error. These overloads are never defined. They only
// keep the compiler from adding pages of rejected candidates to that error.
template <std::floating_point T>
void fold(Fingerprint& f, T v);
template <std::floating_point T>
void write_json(JsonWriter& w, T v);

// --- Hashing -----------------------------------------------------------------------------------
// Folds values, field by field, in a fixed width. Containers fold their length first, variants
// their index, so that no two different values of a type fold the same words.

template <std::integral T>
constexpr void fold(Fingerprint& f, T v) {
  f.fold(static_cast<std::uint64_t>(v));
}
template <class E>
  requires std::is_enum_v<E>
constexpr void fold(Fingerprint& f, E v) {
  f.fold(static_cast<std::uint64_t>(v));
}
template <class Tag, class Rep>
constexpr void fold(Fingerprint& f, const Id<Tag, Rep>& v) {
  f.fold(static_cast<std::uint64_t>(v.value));
}
constexpr void fold(Fingerprint& f, Duration v) { f.fold(static_cast<std::uint64_t>(v.ns)); }
constexpr void fold(Fingerprint& f, Time v) { f.fold(static_cast<std::uint64_t>(v.ns)); }
constexpr void fold(Fingerprint& f, DurationRange v) {
  fold(f, v.min);
  fold(f, v.max);
}
constexpr void fold(Fingerprint& f, const Ratio& v) {
  f.fold(v.numerator);
  f.fold(v.denominator);
}
void fold(Fingerprint& f, std::string_view text);
inline void fold(Fingerprint& f, const std::string& text) { fold(f, std::string_view(text)); }

template <Described T>
constexpr void fold(Fingerprint& f, const T& v);
template <class T>
constexpr void fold(Fingerprint& f, const std::optional<T>& v);
template <class T>
constexpr void fold(Fingerprint& f, const std::vector<T>& v);
template <class... Ts>
constexpr void fold(Fingerprint& f, const std::variant<Ts...>& v);

template <class T, class... At>
[[gnu::always_inline]] constexpr void fold_fields(Fingerprint& f, [[maybe_unused]] const T& v,
                                                  const FieldList<At...>&) {
  Fingerprint whole = f;  // a local copy stays in registers
  (fold(whole, v.*member_at<T, At>), ...);
  f = whole;
}
template <Described T>
[[gnu::always_inline]] constexpr void fold(Fingerprint& f, const T& v) {
  fold_fields(f, v, T::fields);
}
template <class T>
constexpr void fold(Fingerprint& f, const std::optional<T>& v) {
  f.fold(v.has_value());
  if (v) fold(f, *v);
}
template <class T>
constexpr void fold(Fingerprint& f, const std::vector<T>& v) {
  f.fold(v.size());
  for (const T& each : v) fold(f, each);
}
template <class... Ts>
constexpr void fold(Fingerprint& f, const std::variant<Ts...>& v) {
  f.fold(v.index());
  (void)((std::get_if<Ts>(&v) != nullptr && (fold(f, *std::get_if<Ts>(&v)), true)) || ...);
}

// The hash of one value by itself.
template <class T>
constexpr std::uint64_t digest(const T& v) {
  Fingerprint f;
  fold(f, v);
  return f.value();
}

// --- JSON --------------------------------------------------------------------------------------
// Written as read() takes it back: durations and times with their unit ("150ms"), ratios as text
// ("1/50"), enumerations as their word, variants as an object whose one member is named after the
// alternative.

template <std::integral T>
void write_json(JsonWriter& w, T v) {
  w.value(v);
}
template <NamedEnum E>
void write_json(JsonWriter& w, E v) {
  w.value(name_of(v));
}
template <class Tag, class Rep>
void write_json(JsonWriter& w, const Id<Tag, Rep>& v) {
  w.value(v.value);
}
void write_json(JsonWriter& w, NodeId v);
void write_json(JsonWriter& w, Duration v);
void write_json(JsonWriter& w, Time v);
void write_json(JsonWriter& w, const DurationRange& v);
void write_json(JsonWriter& w, const Ratio& v);
inline void write_json(JsonWriter& w, const std::string& v) { w.value(std::string_view(v)); }
inline void write_json(JsonWriter& w, std::string_view v) { w.value(v); }

template <Described T>
void write_json(JsonWriter& w, const T& v);
template <class T>
void write_json(JsonWriter& w, const std::optional<T>& v);
template <class T>
void write_json(JsonWriter& w, const std::vector<T>& v);
template <class... Ts>
void write_json(JsonWriter& w, const std::variant<Ts...>& v);

// A struct is written from a table of its fields, so that little code is compiled for each struct.
using WriteFunction = void (*)(JsonWriter& w, const void* value);
template <class T>
void write_erased(JsonWriter& w, const void* value) {
  write_json(w, *static_cast<const T*>(value));
}
struct FieldToWrite {
  const FieldSpec* spec;
  const void* value;
  WriteFunction write;
};
void write_fields(JsonWriter& w, std::initializer_list<FieldToWrite> fields);
template <class T, class... At>
void write_fields(JsonWriter& w, [[maybe_unused]] const T& v,
                  [[maybe_unused]] const FieldList<At...>& list) {
  write_fields(w, {FieldToWrite{&(list.At::value), &(v.*member_at<T, At>),
                                &write_erased<typename At::Type>}...});
}

// Writes the members of a described struct into an object that is already open.
template <Described T>
void write_members(JsonWriter& w, const T& v) {
  write_fields(w, v, T::fields);
}
template <class... Ts>
void write_members(JsonWriter& w, const std::variant<Ts...>& v) {
  const void* held = held_by(v);
  std::size_t index = 0;
  ((index++ == v.index() ? write_fields(w, *static_cast<const Ts*>(held), Ts::fields) : void()),
   ...);
}
// Writes `"name": {members}` of the alternative that a variant holds into an open object.
template <class... Ts>
void write_alternative(JsonWriter& w, const std::variant<Ts...>& v) {
  w.key(name_of(v)).begin_object();
  write_members(w, v);
  w.end_object();
}
template <Described T>
void write_json(JsonWriter& w, const T& v) {
  w.begin_object();
  write_members(w, v);
  w.end_object();
}
template <class T>
void write_json(JsonWriter& w, const std::optional<T>& v) {
  if (v) {
    write_json(w, *v);
  } else {
    w.null();
  }
}
template <class T>
void write_json(JsonWriter& w, const std::vector<T>& v) {
  w.begin_array();
  for (const T& each : v) write_json(w, each);
  w.end_array();
}
template <class... Ts>
void write_json(JsonWriter& w, const std::variant<Ts...>& v) {
  w.begin_object();
  write_alternative(w, v);
  w.end_object();
}

template <class T>
std::string to_json(const T& v, JsonWriter::Style style = JsonWriter::Style::compact) {
  std::string out;
  JsonWriter w(out, style);
  write_json(w, v);
  return out;
}

// --- Comparing ---------------------------------------------------------------------------------

using ChangedFields = std::vector<const FieldSpec*>;
ChangedFields changed_fields(std::initializer_list<FieldToWrite> a,
                             std::initializer_list<const void*> b);
template <class T, class... At>
ChangedFields changed_fields([[maybe_unused]] const T& a, [[maybe_unused]] const T& b,
                             [[maybe_unused]] const FieldList<At...>& list) {
  return changed_fields({FieldToWrite{&(list.At::value), &(a.*member_at<T, At>),
                                      &write_erased<typename At::Type>}...},
                        {&(b.*member_at<T, At>)...});
}
// The fields whose JSON differs between two structs.
template <Described T>
ChangedFields changed_fields(const T& a, const T& b) {
  return changed_fields(a, b, T::fields);
}

}  // namespace ballast
