// The endpoints that a policy may pick from.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <vector>

namespace ballast::balancing {

// An endpoint that is up, as its balancer knows it.
struct Candidate {
  // Endpoints are numbered from 0, including those that are down.
  std::uint32_t endpoint = 0;
  // Counts the requests that were sent to the endpoint and have not ended.
  std::uint32_t active = 0;
  // Only the proportions of weights matter, because slow start scales them all.
  std::uint64_t weight = 1;
};

// A view of candidates in endpoint order: a whole list, or the positions that `indexes` names.
class Candidates {
 public:
  class Iterator {
   public:
    using iterator_category = std::forward_iterator_tag;
    using value_type = Candidate;
    using difference_type = std::ptrdiff_t;
    using pointer = const Candidate*;
    using reference = const Candidate&;

    Iterator() = default;
    Iterator(const Candidates* view, std::size_t index) : view_(view), index_(index) {}
    reference operator*() const { return (*view_)[index_]; }
    pointer operator->() const { return &(*view_)[index_]; }
    Iterator& operator++() {
      ++index_;
      return *this;
    }
    Iterator operator++(int) {
      const Iterator before = *this;
      ++index_;
      return before;
    }
    friend bool operator==(const Iterator& a, const Iterator& b) { return a.index_ == b.index_; }

   private:
    const Candidates* view_ = nullptr;
    std::size_t index_ = 0;
  };

  Candidates() = default;
  // The arguments must outlive the view.
  Candidates(const std::vector<Candidate>& all) : underlying_(all.data()), size_(all.size()) {}
  Candidates(const Candidates& parent, const std::vector<std::uint32_t>& indexes)
      : underlying_(parent.underlying_), indexes_(indexes.data()), size_(indexes.size()) {}

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  const Candidate& operator[](std::size_t i) const {
    return indexes_ == nullptr ? underlying_[i] : underlying_[indexes_[i]];
  }
  const Candidate& front() const { return (*this)[0]; }
  const Candidate& back() const { return (*this)[size_ - 1]; }
  Iterator begin() const { return {this, 0}; }
  Iterator end() const { return {this, size_}; }
  // The position of candidate i in the underlying list.
  std::uint32_t underlying_index(std::size_t i) const {
    return indexes_ == nullptr ? static_cast<std::uint32_t>(i) : indexes_[i];
  }

  // The position of the first candidate at or above this endpoint; size() if there is none.
  std::size_t lower_bound(std::uint32_t endpoint) const {
    if (endpoint < size_ && (*this)[endpoint].endpoint == endpoint) return endpoint;
    std::size_t low = 0;
    std::size_t high = size_;
    while (low < high) {
      const std::size_t middle = low + (high - low) / 2;
      if ((*this)[middle].endpoint < endpoint) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
  // The candidate with this number; null if it is not among them.
  const Candidate* find(std::uint32_t endpoint) const {
    const std::size_t index = lower_bound(endpoint);
    return index < size_ && (*this)[index].endpoint == endpoint ? &(*this)[index] : nullptr;
  }

 private:
  const Candidate* underlying_ = nullptr;
  // Null means that the view covers the whole underlying list.
  const std::uint32_t* indexes_ = nullptr;
  std::size_t size_ = 0;
};

}  // namespace ballast::balancing
