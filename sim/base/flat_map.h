// A map stored in sorted vectors. It iterates in key order, and allocates nothing per element, so a
// copy of it, such as a snapshot of a store, is cheap.
#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <iterator>
#include <type_traits>
#include <utility>
#include <vector>

#include "sim/base/describe.h"

namespace ballast {

// A small map is one vector. A large one is split into pages, so that a new key moves only the
// elements of its own page.
//
// Invariant: no page is empty, unless the map is.
template <class Key, class Value>
class FlatMap {
 public:
  struct Element {
    Key first;
    Value second;
  };

  // `Map` is FlatMap, or const FlatMap. An iterator is valid until the map grows or moves.
  template <class Map>
  class Iterator {
   public:
    using iterator_category = std::forward_iterator_tag;
    using value_type = Element;
    using difference_type = std::ptrdiff_t;
    using pointer = std::conditional_t<std::is_const_v<Map>, const Element*, Element*>;
    using reference = std::remove_pointer_t<pointer>&;

    Iterator() = default;
    explicit Iterator(Map& map) : map_(&map) { enter_next_page(); }

    reference operator*() const { return *at_; }
    pointer operator->() const { return at_; }
    Iterator& operator++() {
      if (++at_ == page_end_) enter_next_page();
      return *this;
    }
    Iterator operator++(int) { return std::exchange(*this, ++Iterator(*this)); }
    bool operator==(const Iterator& other) const { return at_ == other.at_; }

   private:
    void enter_next_page() {
      at_ = nullptr;
      if (next_page_ > map_->earlier_.size() || map_->last_.empty()) return;
      auto& page = map_->page(next_page_++);
      at_ = page.data();
      page_end_ = at_ + page.size();
    }

    Map* map_ = nullptr;
    std::size_t next_page_ = 0;
    pointer at_ = nullptr;  // It is null at the end of the map.
    pointer page_end_ = nullptr;
  };

  // The value of a key, or null. Valid until the map next grows.
  const Value* find(const Key& key) const {
    const Page& elements = earlier_.empty() ? last_ : page(page_of(key));
    const Element* at = lower_bound(elements, key);
    return at != elements.data() + elements.size() && at->first == key ? &at->second : nullptr;
  }
  // The value of a key; inserts a default value if the key is missing. Valid until the map grows.
  Value& operator[](const Key& key) {
    const Value* found = find(key);
    return found != nullptr ? const_cast<Value&>(*found) : insert(key);
  }

  std::size_t size() const { return last_.empty() ? 0 : size_; }  // A move leaves size_ as it was.
  // The element with the greatest key. REQUIRES that there is one.
  const Element& back() const { return last_.back(); }
  Iterator<const FlatMap> begin() const { return Iterator<const FlatMap>(*this); }
  Iterator<const FlatMap> end() const { return {}; }
  Iterator<FlatMap> begin() { return Iterator<FlatMap>(*this); }
  Iterator<FlatMap> end() { return {}; }
  bool operator==(const FlatMap& other) const {
    return std::equal(begin(), end(), other.begin(), other.end(),
                      [](const Element& a, const Element& b) {
                        return a.first == b.first && a.second == b.second;
                      });
  }
  auto operator<=>(const FlatMap& other) const {
    using Order = std::common_comparison_category_t<decltype(begin()->first <=> begin()->first),
                                                    decltype(begin()->second <=> begin()->second)>;
    for (auto a = begin(), b = other.begin(); a != end() && b != other.end(); ++a, ++b) {
      if (a->first != b->first) return Order(a->first <=> b->first);
      if (a->second != b->second) return Order(a->second <=> b->second);
    }
    return Order(size() <=> other.size());
  }

 private:
  using Page = std::vector<Element>;
  // A full page is split in half. With a million keys, the splits then move about as many pages for
  // each new key as its insertion moves elements.
  static constexpr std::size_t page_capacity = 128;

  const Page& page(std::size_t n) const { return n < earlier_.size() ? earlier_[n].second : last_; }
  Page& page(std::size_t n) { return n < earlier_.size() ? earlier_[n].second : last_; }
  [[gnu::noinline]] std::size_t page_of(const Key& key) const {
    return static_cast<std::size_t>(lower_bound(earlier_, key) - earlier_.data());
  }

  template <class Pair>
  static const Pair* lower_bound(const std::vector<Pair>& sorted, const Key& key) {
    const Pair* first = sorted.data();
    for (std::size_t count = sorted.size(); count > 0; count /= 2) {
      if (!(first[count / 2].first < key)) continue;
      first += count / 2 + 1;
      --count;
    }
    return first;
  }

  // The key is a copy, because the caller's may lie in an element that a split moves.
  [[gnu::noinline]] Value& insert(Key key) {
    std::size_t number = page_of(key);
    if (page(number).size() == page_capacity) {
      split(number);
      number = page_of(key);
    }
    size_ = size() + 1;
    Page& elements = page(number);
    const auto at = elements.begin() + (lower_bound(elements, key) - elements.data());
    return elements.insert(at, Element{std::move(key), Value{}})->second;
  }
  void split(std::size_t number) {
    Page& upper = page(number);
    const auto middle = upper.begin() + page_capacity / 2;
    Page lower(std::make_move_iterator(upper.begin()), std::make_move_iterator(middle));
    upper.erase(upper.begin(), middle);
    Key greatest = lower.back().first;
    earlier_.insert(earlier_.begin() + static_cast<std::ptrdiff_t>(number),
                    {std::move(greatest), std::move(lower)});
  }

  // The last page is kept apart, so that a small map needs only one allocation.
  Page last_;
  std::vector<std::pair<Key, Page>> earlier_;  // Each page stands beside its greatest key.
  std::size_t size_ = 0;
};

template <class Key, class Value>
constexpr void fold(Fingerprint& f, const FlatMap<Key, Value>& map) {
  f.fold(map.size());
  for (const auto& element : map) {
    fold(f, element.first);
    fold(f, element.second);
  }
}

// As a list of pairs.
template <class Key, class Value>
void write_json(JsonWriter& w, const FlatMap<Key, Value>& map) {
  w.begin_array();
  for (const auto& element : map) {
    w.begin_array();
    write_json(w, element.first);
    write_json(w, element.second);
    w.end_array();
  }
  w.end_array();
}

}  // namespace ballast
