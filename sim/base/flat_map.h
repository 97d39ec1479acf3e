// A map stored as one sorted vector, for frequent lookups and rare insertions. Iterates in key
// order and allocates nothing per element.
#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <utility>
#include <vector>

#include "sim/base/describe.h"

namespace ballast {

template <class Key, class Value>
class FlatMap {
 public:
  struct Element {
    Key first;
    Value second;
  };

  // The value of a key, or null. Valid until the map next grows.
  const Value* find(const Key& key) const {
    const Element* at = lower_bound(key);
    return at != end() && at->first == key ? &at->second : nullptr;
  }
  // The value of a key; inserts a default value if the key is missing. Valid until the map grows.
  Value& operator[](const Key& key) {
    Element* at = const_cast<Element*>(lower_bound(key));
    return at != end() && at->first == key ? at->second : insert(at - begin(), key);
  }

  std::size_t size() const { return elements_.size(); }
  const Element* begin() const { return elements_.data(); }
  const Element* end() const { return begin() + size(); }
  Element* begin() { return elements_.data(); }
  Element* end() { return begin() + size(); }
  bool operator==(const FlatMap& other) const {
    return std::equal(begin(), end(), other.begin(), other.end(),
                      [](const Element& a, const Element& b) {
                        return a.first == b.first && a.second == b.second;
                      });
  }
  auto operator<=>(const FlatMap& other) const {
    using Order = std::common_comparison_category_t<decltype(begin()->first <=> begin()->first),
                                                    decltype(begin()->second <=> begin()->second)>;
    for (const Element *a = begin(), *b = other.begin(); a != end() && b != other.end(); ++a, ++b) {
      if (a->first != b->first) return Order(a->first <=> b->first);
      if (a->second != b->second) return Order(a->second <=> b->second);
    }
    return Order(size() <=> other.size());
  }

 private:
  const Element* lower_bound(const Key& key) const {
    const Element* first = begin();
    for (std::size_t count = size(); count > 0; count /= 2) {
      if (!(first[count / 2].first < key)) continue;
      first += count / 2 + 1;
      --count;
    }
    return first;
  }
  [[gnu::noinline]] Value& insert(std::ptrdiff_t index, const Key& key) {
    return elements_.insert(elements_.begin() + index, Element{key, Value{}})->second;
  }

  std::vector<Element> elements_;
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
