// Typed indexes. The checkers number operations, steps, states and more, and one number in the
// place of another would give a wrong verdict without any sign.
#pragma once

#include <cstdint>
#include <type_traits>
#include <utility>
#include <vector>

#include "sim/base/sort.h"

namespace ballast::history {

// Stands for a missing rank or number. It is also the value of a missing Index.
constexpr std::uint32_t never = 0xFFFFFFFF;

// A position among things of one kind, counted from 0. An index converts to its number. But no
// number converts to an index by itself, and indexes of two kinds neither convert nor compare. A
// default index is missing, and greater than all others.
template <class Tag>
class Index {
 public:
  constexpr Index() = default;
  [[gnu::always_inline]] constexpr explicit Index(std::size_t number)
      : number_(static_cast<std::uint32_t>(number)) {}

  [[gnu::always_inline]] constexpr operator std::uint32_t() const { return number_; }
  explicit operator bool() const = delete;  // Index 0 exists too.
  constexpr bool exists() const { return number_ != never; }
  constexpr Index next() const { return Index(number_ + 1); }
  constexpr Index previous() const { return Index(number_ - 1); }

 private:
  std::uint32_t number_ = never;
};

template <class A, class B>
  requires(!std::is_same_v<A, B>)
void operator==(Index<A>, Index<B>) = delete;
template <class A, class B>
  requires(!std::is_same_v<A, B>)
void operator<=>(Index<A>, Index<B>) = delete;

// The indexes from `first` up to, but without, `last`. This serves a range-based for loop.
template <class I>
struct IndexRange {
  struct Iterator {
    I at;
    I operator*() const { return at; }
    void operator++() { at = at.next(); }
    bool operator!=(Iterator other) const { return at != other.at; }
  };
  Iterator begin() const { return {first}; }
  Iterator end() const { return {last}; }

  I first;
  I last;
};

template <class I>
IndexRange(I, I) -> IndexRange<I>;

template <class I>
IndexRange<I> indexes(std::size_t count) {
  return {I(0), I(count)};
}

// A vector that takes only one kind of index.
template <class I, class T>
class ByIndex {
 public:
  ByIndex() = default;
  explicit ByIndex(std::size_t size, const T& value = {}) : items_(size, value) {}

  decltype(auto) operator[](I index) { return items_[index]; }
  decltype(auto) operator[](I index) const { return items_[index]; }
  I add(T item) {
    items_.push_back(std::move(item));
    return I(items_.size() - 1);
  }
  void resize(std::size_t size, const T& value = {}) { items_.resize(size, value); }
  void reserve(std::size_t size) { items_.reserve(size); }

  std::size_t size() const { return items_.size(); }
  // Returns the index that add() will give next.
  I fresh() const { return I(items_.size()); }
  IndexRange<I> indexes() const { return {I(0), fresh()}; }
  auto begin() { return items_.begin(); }
  auto end() { return items_.end(); }
  auto begin() const { return items_.begin(); }
  auto end() const { return items_.end(); }
  std::uint64_t bytes() const { return items_.capacity() * sizeof(T); }

 private:
  std::vector<T> items_;
};

template <class Tag>
void sort_indexes(std::vector<Index<Tag>>& all) {
  sort_by(all, [](std::uint32_t each) { return each; });
}

}  // namespace ballast::history
