// A map from instances to values. Instance numbers are dense, so each replica has an array of
// pages, and a look-up takes constant time. Values never move.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "algorithms/consensus/epaxos/facts.h"
#include "sim/base/assert.h"
#include "sim/base/flat_map.h"

namespace ballast {

template <class T>
class ByInstance {
 public:
  // Null if the instance has no value.
  const T* find(const Instance& instance) const {
    const std::vector<Page>* row = rows_.find(instance.replica);
    const std::uint64_t page = instance.number / page_size;
    if (row == nullptr || page >= row->size()) return nullptr;
    const std::optional<T>& value = (*row)[page][instance.number % page_size];
    return value ? &*value : nullptr;
  }
  const T& at(const Instance& instance) const {
    const T* value = find(instance);
    ensure(value != nullptr, "a replica uses only instances that it knows");
    return *value;
  }
  // Returns the value of the instance, and whether it is new.
  template <class... Arguments>
  std::pair<T*, bool> try_emplace(const Instance& instance, const Arguments&... arguments) {
    std::vector<Page>& row = rows_[instance.replica];
    while (row.size() <= instance.number / page_size) row.emplace_back(page_size);
    std::optional<T>& value = row[instance.number / page_size][instance.number % page_size];
    if (value) return {&*value, false};
    ++size_;
    return {&value.emplace(T(arguments...)), true};
  }
  T& operator[](const Instance& instance) { return *try_emplace(instance).first; }
  std::size_t size() const { return size_; }

  // The later instances of the same replica that have values, in order.
  std::vector<Instance> after(const Instance& last) const {
    std::vector<Instance> found;
    const std::vector<Page>* row = rows_.find(last.replica);
    const std::uint64_t end = row == nullptr ? 0 : row->size() * page_size;
    for (Instance each{last.replica, last.number + 1}; each.number < end; ++each.number) {
      if (find(each) != nullptr) found.push_back(each);
    }
    return found;
  }

 private:
  static constexpr std::size_t page_size = 16;
  using Page = std::vector<std::optional<T>>;

  FlatMap<NodeId, std::vector<Page>> rows_;
  std::size_t size_ = 0;
};

}  // namespace ballast
