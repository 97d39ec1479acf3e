// A map for many keys. The order of its elements depends only on the calls that were made, and on
// no address or hash. A value stays in place until a key is inserted or removed.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/hash_index.h"

namespace ballast {

template <class Key, class Value>
class HashMap {
 public:
  // The value of a key, or null.
  const Value* find(const Key& key) const {
    const std::uint32_t at = place_of(key, digest(key));
    return at == HashIndex::none ? nullptr : &elements_[at].second;
  }
  Value* find(const Key& key) { return const_cast<Value*>(std::as_const(*this).find(key)); }
  // The value of a key; inserts a default value if the key is missing.
  Value& operator[](const Key& key) {
    const std::uint64_t hash = digest(key);
    const std::uint32_t at = place_of(key, hash);
    if (at != HashIndex::none) return elements_[at].second;
    index_.add(static_cast<std::uint32_t>(elements_.size()), hash);
    return elements_.emplace_back(key, Value{}).second;
  }
  // Removes a key and returns its value, or nothing if the key is missing.
  std::optional<Value> take(const Key& key) {
    const std::uint32_t at = place_of(key, digest(key));
    if (at == HashIndex::none) return std::nullopt;
    std::optional<Value> taken = std::move(elements_[at].second);
    index_.remove(at);
    if (const auto last = static_cast<std::uint32_t>(elements_.size() - 1); at != last) {
      index_.renumber(last, at);
      elements_[at] = std::move(elements_[last]);
    }
    elements_.pop_back();
    return taken;
  }

  std::size_t size() const { return elements_.size(); }
  // The pairs of a key and its value.
  auto begin() const { return elements_.begin(); }
  auto end() const { return elements_.end(); }

 private:
  std::uint32_t place_of(const Key& key, std::uint64_t hash) const {
    return index_.find(hash, [&](std::uint32_t each) { return elements_[each].first == key; });
  }

  std::vector<std::pair<Key, Value>> elements_;
  HashIndex index_;
};

}  // namespace ballast
