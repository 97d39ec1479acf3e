// Finds the elements of a Slab or a vector by a hash of their keys. Several elements may have the
// same hash. The index allocates only while it grows, and its order depends on no address.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "sim/base/assert.h"

namespace ballast {

class HashIndex {
 public:
  static constexpr std::uint32_t none = ~std::uint32_t{0};

  // REQUIRES that the element is not in the index, and that the low bits of `hash` are well mixed.
  void add(std::uint32_t element, std::uint64_t hash) {
    if (element >= links_.size()) grow(element);
    SIM_ASSERT(!links_[element].listed, "an element is in the index once");
    link(element, hash);
  }

  // REQUIRES that the element is in the index.
  void remove(std::uint32_t element) {
    Link& gone = links_[element];
    SIM_ASSERT(gone.listed, "only an element of the index is removed");
    std::uint32_t* at = &heads_[gone.hash & (heads_.size() - 1)];
    while (*at != element) at = &links_[*at].next;
    *at = gone.next;
    gone.listed = false;
  }

  // Gives an element another number. REQUIRES a lower one that is not in the index.
  void renumber(std::uint32_t element, std::uint32_t to) {
    remove(element);
    link(to, links_[element].hash);
  }

  // Returns an element with this hash for which matches(element) is true, or `none`.
  template <class Matches>
  std::uint32_t find(std::uint64_t hash, Matches matches) const {
    if (heads_.empty()) return none;
    std::uint32_t at = heads_[hash & (heads_.size() - 1)];
    while (at != none && !(links_[at].hash == hash && matches(at))) at = links_[at].next;
    return at;
  }

  bool contains(std::uint32_t element) const {
    return element < links_.size() && links_[element].listed;
  }
  // All elements in the index are below this number.
  std::uint32_t limit() const { return static_cast<std::uint32_t>(links_.size()); }

 private:
  struct Link {
    std::uint64_t hash = 0;
    std::uint32_t next = none;
    bool listed = false;
  };

  void link(std::uint32_t element, std::uint64_t hash) {
    std::uint32_t& head = heads_[hash & (heads_.size() - 1)];
    links_[element] = {hash, head, true};
    head = element;
  }

  void grow(std::uint32_t element) {
    std::size_t size = 16;
    while (size <= element) size *= 2;
    links_.resize(size);
    heads_.assign(size * 2, none);
    for (std::uint32_t each = 0; each < size; ++each) {
      if (links_[each].listed) link(each, links_[each].hash);
    }
  }

  std::vector<std::uint32_t> heads_;  // a power of two of buckets
  std::vector<Link> links_;           // by element
};

}  // namespace ballast
