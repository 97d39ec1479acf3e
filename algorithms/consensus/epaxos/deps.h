// The dependencies of a command: for each member, all its instances up to this number. As in the
// authors' program, this includes commands that do not interfere, but its size is constant. An
// instance may appear to depend on itself.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <initializer_list>
#include <vector>

#include "sim/base/corrupt.h"
#include "sim/base/describe.h"

namespace ballast::epaxos {

// Every message and record copies such lists, so those of up to five members allocate nothing.
// No memory budget admits 2^32 instances of one member.
class Deps {
 public:
  Deps() = default;
  explicit Deps(std::size_t count) { grow_to(count); }
  Deps(std::initializer_list<std::uint64_t> numbers) {
    grow_to(numbers.size());
    for (std::size_t i = 0; i < size(); ++i) raise(i, numbers.begin()[i]);
  }

  // Appends zeros.
  void grow_to(std::size_t count) {
    if (count <= size()) return;
    if (count <= few_.size()) {
      few_size_ = static_cast<std::uint32_t>(count);
      return;
    }
    if (many_.empty()) many_.assign(few_.begin(), few_.end());
    many_.resize(count);
  }
  std::size_t size() const { return many_.empty() ? few_size_ : many_.size(); }
  const std::uint32_t* begin() const { return many_.empty() ? few_.data() : many_.data(); }
  const std::uint32_t* end() const { return begin() + size(); }
  std::uint64_t operator[](std::size_t i) const { return begin()[i]; }
  // Makes the number of member i at least `number`.
  void raise(std::size_t i, std::uint64_t number) {
    place(i) = std::max(place(i), static_cast<std::uint32_t>(number));
  }

  friend bool operator==(const Deps& a, const Deps& b) { return std::ranges::equal(a, b); }
  friend std::strong_ordering operator<=>(const Deps& a, const Deps& b) {
    const auto [x, y] = std::mismatch(a.begin(), a.end(), b.begin(), b.end());
    return x != a.end() && y != b.end() ? *x <=> *y : a.size() <=> b.size();
  }
  friend void fold(Fingerprint& f, const Deps& deps) {
    f.fold(deps.size());
    for (const std::uint64_t number : deps) f.fold(number);
  }
  friend void write_json(JsonWriter& w, const Deps& deps) {
    ballast::write_json(w, std::vector<std::uint64_t>(deps.begin(), deps.end()));
  }

 private:
  friend class ballast::Corruptible;
  std::uint32_t& place(std::size_t i) { return many_.empty() ? few_[i] : many_[i]; }

  std::vector<std::uint32_t> many_;
  std::uint32_t few_size_ = 0;
  std::array<std::uint32_t, 5> few_ = {};
};

}  // namespace ballast::epaxos

template <>
inline void ballast::Corruptible::add(epaxos::Deps& v) {
  for (std::size_t i = 0; i < v.size(); ++i) add(v.place(i));
}
