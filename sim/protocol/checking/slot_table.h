// A table with an element for each slot of a log.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "sim/protocol/fact.h"

namespace ballast {

// Slots mostly arrive in order, so elements are stored densely, in chunks that never move. A slot
// far ahead of the others waits in a map until they catch up, so a huge slot number costs only one
// element.
template <class T>
class SlotTable {
 public:
  // Elements start default-constructed.
  T& operator[](Slot slot) {
    const std::uint64_t offset = slot.value - newest_first_;
    return offset < newest_size_ ? newest_[offset] : elsewhere(slot);
  }

  // Frees the whole chunks from `first` to before `end`. Their elements start anew if they are used
  // again. See FactListener::settled().
  void forget(Slot first, Slot end) {
    const std::uint64_t from = (first.value + chunk_size - 1) / chunk_size;
    const std::uint64_t to = end.value / chunk_size;
    if (from >= to) return;
    for (std::uint64_t chunk = from; chunk < to && chunk < older_.size(); ++chunk) {
      freed_ += !older_[chunk].empty();
      older_[chunk] = std::vector<T>();
    }
    sparse_.erase(sparse_.lower_bound({from * chunk_size}), sparse_.lower_bound({to * chunk_size}));
    forgotten_end_ = std::max(forgotten_end_, end);
  }
  bool may_have_forgotten(Slot slot) const { return slot < forgotten_end_; }

  // See FactListener::bytes_held(). An element counts with what it owns.
  std::uint64_t bytes_held(std::uint64_t of_element) const {
    return ((older_.size() - freed_) * chunk_size + newest_size_) * of_element +
           older_.size() * 24 + sparse_.size() * (of_element + 56);
  }

 private:
  static constexpr std::uint64_t chunk_size = 64;

  [[gnu::noinline]] T& elsewhere(Slot slot) {
    if (newest_size_ == 0) {  // the first use
      newest_.resize(newest_size_ = chunk_size);
      return (*this)[slot];
    }
    const std::uint64_t chunk = slot.value / chunk_size;
    if (chunk < older_.size()) {
      freed_ -= older_[chunk].empty();
      older_[chunk].resize(chunk_size);
      return older_[chunk][slot.value % chunk_size];
    }
    if (chunk > older_.size() + 1) return sparse_[slot];
    older_.emplace_back(chunk_size).swap(newest_);
    newest_first_ += chunk_size;
    while (!sparse_.empty() && sparse_.begin()->first.value / chunk_size == chunk) {
      newest_[sparse_.begin()->first.value % chunk_size] = std::move(sparse_.begin()->second);
      sparse_.erase(sparse_.begin());
    }
    return newest_[slot.value % chunk_size];
  }

  std::uint64_t newest_first_ = 0;     // the slot of newest_[0]
  std::uint64_t newest_size_ = 0;      // saves the division in newest_.size()
  std::vector<T> newest_;              // the chunk that most lookups hit
  std::vector<std::vector<T>> older_;  // the chunks before it, from slot 0
  std::map<Slot, T> sparse_;           // slots beyond it
  std::uint64_t freed_ = 0;            // the empty chunks of older_
  Slot forgotten_end_;
};

}  // namespace ballast
