// Stores state for each directed link. With few nodes the table is dense. With many it holds only
// the links in use, because their total number is quadratic.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <vector>

#include "sim/base/slab.h"

namespace ballast {

// Maps link numbers to elements. Element addresses are stable.
//
// Invariant: either all_ has every link, or places_ is a power of two in size and under half full.
template <class Link>
class LinkTable {
 public:
  LinkTable() = default;
  explicit LinkTable(std::uint32_t nodes) {
    if (nodes <= max_dense_nodes) {
      all_.resize(static_cast<std::size_t>(nodes) * nodes);
    } else {
      places_.resize(1024);
    }
  }

  // An element is default-constructed on first use.
  Link& operator[](std::uint64_t number) {
    if (!all_.empty()) return all_[number];
    const Place& place = places_[place_of(number)];
    return place.number == number ? used_[place.at] : add(number);
  }
  const Link& operator[](std::uint64_t number) const {
    static constexpr Link unused{};
    if (!all_.empty()) return all_[number];
    const Place& place = places_[place_of(number)];
    return place.number == number ? used_[place.at] : unused;
  }

  std::size_t size() const { return all_.size() + used_.in_use(); }

  // The numbers of the links that have an element, in no particular order.
  std::vector<std::uint64_t> numbers() const {
    std::vector<std::uint64_t> all(all_.size());
    std::iota(all.begin(), all.end(), 0);
    for (const Place& place : places_) {
      if (place.number != none) all.push_back(place.number);
    }
    return all;
  }

 private:
  static constexpr std::uint32_t max_dense_nodes = 128;
  static constexpr std::uint64_t none = ~std::uint64_t{0};
  struct Place {
    std::uint64_t number = none;
    std::uint32_t at = 0;
  };

  // The slot that holds this number, or the empty slot where it belongs.
  std::size_t place_of(std::uint64_t number) const {
    const int shift = 64 - std::countr_zero(places_.size());
    std::size_t i = static_cast<std::size_t>((number * 0x9E3779B97F4A7C15u) >> shift);
    while (places_[i].number != number && places_[i].number != none) {
      i = (i + 1) & (places_.size() - 1);
    }
    return i;
  }
  Link& add(std::uint64_t number) {
    const std::uint32_t at = used_.acquire();
    if (2 * (used_.in_use() + 1) > places_.size()) {
      std::vector<Place> before(2 * places_.size());
      before.swap(places_);
      for (const Place& place : before) {
        if (place.number != none) places_[place_of(place.number)] = place;
      }
    }
    places_[place_of(number)] = {number, at};
    return used_[at];
  }

  std::vector<Link> all_;      // dense: by link number
  std::vector<Place> places_;  // sparse: a hash table with linear probing, under half full
  Slab<Link> used_;
};

}  // namespace ballast
