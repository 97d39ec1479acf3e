// The fields of a scenario and of its groups. They say more than the fields of the parts do: when a
// key is written, whether others depend on it, and whether it has a codec. read_keys(),
// write_keys() and key_infos() read, write and describe a struct from such a list.
//
// A codec is a struct with some of these static functions, for a key whose JSON is not simply that
// of its member's type. S is the struct that has the key.
//
//   void prepare(S&, KeyContext&)             runs before the key is read, even if it is absent
//   bool read(const Value&, S&, KeyContext&)
//   void write(JsonWriter&, const S&)         writes the key and its value
//   FieldInfo describe()                      gives the type and the default
#pragma once

#include <cstdint>
#include <string_view>
#include <type_traits>
#include <vector>

#include "sim/base/type_info.h"

namespace ballast {

struct Scenario;

enum class KeyWritten : std::uint8_t {
  when_resolved,  // The brief form leaves the key out if it has its default.
  always,
  if_set,  // Both forms have the key unless it is null, false or empty.
  never
};

struct KeyRules {
  KeyWritten written = KeyWritten::when_resolved;
  // The place of a common key in `ballast describe`, from 1 and without gaps.
  std::size_t rank = 0;
  // Others take defaults from this key. The rest are read in the order of the list.
  bool is_read_first = false;
  bool is_required = false;
  Limits limits = {};
  std::string_view example = {};
};

struct NoCodec {};

template <class C, class S, class T>
struct FormatKey : Field<S, T> {
  using Codec = C;
  KeyRules rules;
};

template <class Codec = NoCodec, class S, class T>
constexpr FormatKey<Codec, S, T> format_key(std::string_view name, T S::* member,
                                            std::string_view doc, KeyRules rules = {}) {
  Field<S, T> plain = field(name, member, doc).for_example(rules.example);
  plain.required = rules.is_required;
  plain.limits = rules.limits;
  return {plain, rules};
}

// The surroundings of a key that is being read.
struct KeyContext {
  const Value& parent;  // This object has the key.
  ObjectReader& object;
  Reader& r;
  const Scenario& scenario;       // It has the keys that were read so far.
  const Value* nodes = nullptr;   // This object has all groups.
  bool are_groups_known = false;  // They have been read without an error.
};

template <class S>
void read_keys(S& out, KeyContext& in) {
  for (const bool is_first_pass : {true, false}) {
    for_each_field(out, [&]<class K, class T>(const K& key, T& member) {
      using Codec = typename K::Codec;
      static_assert(std::is_empty_v<Codec>, "the codec is defined in this translation unit");
      if (key.rules.is_read_first != is_first_pass) return;
      if constexpr (requires { Codec::prepare; }) Codec::prepare(out, in);
      if constexpr (!requires { Codec::read; }) {
        in.object.read_member(key, &member, &read_erased<T>);
      } else if (const Value* given = in.object.take(key.name)) {
        const Reader::Level level = in.r.enter(key.name);
        if (!Codec::read(*given, out, in)) in.object.fail();
      } else if (key.required) {
        in.object.missing(key.name);
      }
    });
  }
}

template <class T>
bool is_written(const T& member, KeyWritten when) {
  if (when != KeyWritten::if_set) return when != KeyWritten::never;
  if constexpr (requires { member.empty(); }) return !member.empty();
  if constexpr (std::is_constructible_v<bool, T>) return static_cast<bool>(member);
  return true;
}

template <class S>
void write_keys(JsonWriter& w, const S& v) {
  w.begin_object();
  for_each_field(v, [&]<class K>(const K& key, const auto& member) {
    if (!is_written(member, key.rules.written)) return;
    if constexpr (requires { K::Codec::write; }) {
      K::Codec::write(w, v);
    } else {
      write_json(w.key(key.name), member);
    }
  });
  w.end_object();
}

// Only a number, a duration, a word or a truth value shows its default. A section that is off is
// left out, so the type does not offer null for it.
template <class T>
FieldInfo plain_key_info(const T& usual, const Limits& limits) {
  using enum TypeInfo::Kind;
  FieldInfo info{.type = type_info<T>(limits)};
  const TypeInfo::Kind kind = info.type.kind;
  if (kind == integer || kind == duration || kind == word || kind == boolean)
    info.default_json = to_json(usual);
  if (kind == object) info.type.may_be_null = false;
  return info;
}

// The keys without a rank follow the others, under this topic.
template <class S>
std::vector<FieldInfo> key_infos(std::string_view topic = {}) {
  std::vector<FieldInfo> infos(
      S::fields.all([](const auto&... key) { return ((key.rules.rank > 0) + ...); }));
  for_each_field(S{}, [&]<class K>(const K& key, [[maybe_unused]] const auto& usual) {
    FieldInfo& info = key.rules.rank > 0 ? infos[key.rules.rank - 1] : infos.emplace_back();
    if constexpr (requires { K::Codec::describe; }) {
      info = K::Codec::describe();
    } else {
      info = plain_key_info(usual, key.limits);
    }
    info.name = key.name;
    info.doc = key.doc;
    info.is_required = key.required;
    if (key.rules.rank == 0) info.topic = topic;
    if (!key.example.empty()) info.type.example = key.example;
  });
  return infos;
}

}  // namespace ballast
