// Changes one field of a described value: corruption that no checksum has noticed. The new value is
// valid for its type and close to the old one, so that a range check rarely catches it. Times,
// ratios and texts never change.
#pragma once

#include <cstdint>
#include <optional>
#include <type_traits>
#include <variant>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/flat_map.h"
#include "sim/base/random.h"

namespace ballast {

// Collects the integers, ids, booleans and enumerations within a value, and changes one of them.
class Corruptible {
 public:
  enum class Of : std::uint8_t { record, message };
  explicit Corruptible(Of of);
  ~Corruptible();

  template <class T>
  void add(T& v) {
    if constexpr (std::is_same_v<T, bool>) {
      add_leaf(&v, sizeof v, 2);
    } else if constexpr (std::is_integral_v<T>) {
      static_assert(sizeof v == 8 || !std::is_same_v<std::make_signed_t<T>, long>,
                    "a field has a fixed width: std::size_t differs between CPUs");
      add_leaf(&v, sizeof v, 0);
    } else if constexpr (NamedEnum<T>) {
      add_leaf(&v, sizeof v, enumerators(T{}).size());
    } else if constexpr (Described<T>) {
      add_fields(v, T::fields);
    }
  }
  // A node in a message is an address, which the transport checks.
  template <class Tag, class Rep>
  void add(Id<Tag, Rep>& v) {
    if (!std::is_same_v<Id<Tag, Rep>, NodeId> || of_ == Of::record) add(v.value);
  }
  template <class T>
  void add(std::optional<T>& v) {
    if (v) add(*v);
  }
  template <class T>
  void add(std::vector<T>& v) {
    for (T& each : v) add(each);
  }
  // Keys never change, because the map must stay sorted. Maps in records do not change at all.
  template <class Key, class T>
  void add(FlatMap<Key, T>& v) {
    if (of_ == Of::record) return;
    for (auto& element : v) add(element.second);
  }
  template <class... Ts>
  void add(std::variant<Ts...>& v) {
    void* held = held_by(v);
    std::size_t index = 0;
    ((index++ == v.index() ? add(*static_cast<Ts*>(held)) : void()), ...);
  }

  // Flips a low bit of a number (one of eight in a record, of four in a message) or takes another
  // enumerator. Both arguments are uniform words. Returns false if nothing can change.
  bool change(std::uint64_t which, std::uint64_t how);

 private:
  struct Leaf;
  // `values`: the number of enumerators, or 0 for a number.
  void add_leaf(void* address, std::size_t bytes, std::uint64_t values);
  template <class T, class... At>
  void add_fields([[maybe_unused]] T& v, const FieldList<At...>&) {
    (add(v.*member_at<T, At>), ...);
  }

  Of of_;
  std::vector<Leaf> leaves_;
};

// Changes one field of a record, with two draws. Returns false if no field can change.
template <class Record>
bool corrupt_record(Record& record, Stream& draws) {
  Corruptible fields(Corruptible::Of::record);
  fields.add(record);
  const std::uint64_t which = draws.next();
  return fields.change(which, draws.next());
}

// Changes one field of a message, as a uniform word says. Returns false if no field can change.
template <class Message>
bool corrupt_message(Message& message, std::uint64_t word) {
  Corruptible fields(Corruptible::Of::message);
  fields.add(message);
  return fields.change(mix(word), mix(~word));
}

}  // namespace ballast
