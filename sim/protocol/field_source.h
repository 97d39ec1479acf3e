// Builds a fact whose kind is known only at run time, such as one that a program has stated.
#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <string_view>
#include <type_traits>

#include "sim/protocol/fact_ids.h"

namespace ballast {

// The values that a field can hold.
struct FieldType {
  // A position is a log index or a slot. Times and durations are numbers of nanoseconds.
  enum class Kind : std::uint8_t { number, node, position, time, duration, boolean, word };
  Kind kind = Kind::number;
  std::int64_t min = 0;
  std::uint64_t max = 0;
  std::span<const std::string_view> words = {};
};

// Supplies the fields of a described struct, in their order.
class FieldSource {
 public:
  // Returns a number in two's complement, 0 or 1, or the index of a word.
  virtual std::uint64_t next(const FieldSpec& field, const FieldType& type) = 0;
  // Enclose the fields of a nested struct.
  virtual void enter(std::string_view name, std::size_t fields) = 0;
  virtual void leave() = 0;

  template <class T, class... At>
  void fill([[maybe_unused]] T& out, [[maybe_unused]] const FieldList<At...>& list) {
    (fill_field(list.At::value, out.*member_at<T, At>), ...);
  }

 protected:
  ~FieldSource() = default;

 private:
  using Kind = FieldType::Kind;

  // A field of any other type keeps its default.
  template <class T>
  void fill_field([[maybe_unused]] const FieldSpec& field, [[maybe_unused]] T& out,
                  [[maybe_unused]] Kind kind = Kind::number) {
    if constexpr (std::is_same_v<T, bool>) {
      out = next(field, {Kind::boolean}) != 0;
    } else if constexpr (std::is_integral_v<T>) {
      using Range = std::numeric_limits<T>;
      out = static_cast<T>(next(field, {kind, Range::min(), Range::max()}));
    } else if constexpr (NamedEnum<T>) {
      static constexpr auto words = enumerators(T{});
      out = static_cast<T>(next(field, {Kind::word, 0, 0, words}));
    } else if constexpr (std::is_same_v<T, Time> || std::is_same_v<T, Duration>) {
      fill_field(field, out.ns, std::is_same_v<T, Time> ? Kind::time : Kind::duration);
    } else if constexpr (Described<T>) {
      enter(field.name, T::fields.count);
      fill(out, T::fields);
      leave();
    }
  }
  template <class Tag, class Rep>
  void fill_field(const FieldSpec& field, Id<Tag, Rep>& out) {
    fill_field(field, out.value);
  }
  void fill_field(const FieldSpec& field, NodeId& out) { fill_field(field, out.value, Kind::node); }
  void fill_field(const FieldSpec& field, Slot& out) {
    fill_field(field, out.value, Kind::position);
  }
  void fill_field(const FieldSpec& field, LogIndex& out) {
    fill_field(field, out.value, Kind::position);
  }
};

}  // namespace ballast
