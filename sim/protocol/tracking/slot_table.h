// A table with an element for each slot of a log.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "sim/base/thin_vector.h"
#include "sim/protocol/fact.h"

namespace ballast {

// Slots mostly arrive in order, so elements are stored densely, in chunks that never move. A slot
// far ahead of the others waits in a map until they catch up, so a huge slot number costs only one
// element.
template <class T>
class SlotTable {
 public:
  // Elements start default-constructed.
  T& operator[](Slot slot) { return slot.value < dense_size_ ? dense(slot) : beyond(slot); }

 private:
  static constexpr std::uint64_t chunk_size = 64;

  T& dense(Slot slot) { return chunks_[slot.value / chunk_size][slot.value % chunk_size]; }
  [[gnu::noinline]] T& beyond(Slot slot) {
    if (slot.value / chunk_size > chunks_.size()) return sparse_[slot];
    dense_size_ += chunk_size;
    chunks_.emplace_back(chunk_size);
    while (!sparse_.empty() && sparse_.begin()->first.value / chunk_size < chunks_.size()) {
      dense(sparse_.begin()->first) = std::move(sparse_.begin()->second);
      sparse_.erase(sparse_.begin());
    }
    return dense(slot);
  }

  std::uint64_t dense_size_ = 0;
  ThinVector<ThinVector<T>> chunks_;  // of chunk_size elements, by slot; slot 0 is there, too
  std::map<Slot, T> sparse_;          // slots beyond
};

}  // namespace ballast
