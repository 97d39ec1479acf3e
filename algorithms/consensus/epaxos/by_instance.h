// A map from instances to values. Instance numbers are usually dense, so each replica has an array
// of pages, and a look-up takes constant time. Values never move. A program or a corrupted message
// may name any number, so only the pages in use exist.
#pragma once

#include <algorithm>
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
    if (row == nullptr) return nullptr;
    const auto page = page_from(*row, instance.number / page_size);
    if (page == row->end() || page->number != instance.number / page_size) return nullptr;
    const std::optional<T>& value = page->values[instance.number % page_size];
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
    const std::uint64_t number = instance.number / page_size;
    auto page = page_from(row, number);
    if (page == row.end() || page->number != number)
      page = row.insert(page, Page{number, std::vector<std::optional<T>>(page_size)});
    std::optional<T>& value = page->values[instance.number % page_size];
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
    if (row == nullptr) return found;
    for (auto page = page_from(*row, last.number / page_size); page != row->end(); ++page) {
      for (std::size_t i = 0; i < page_size; ++i) {
        const Instance each{last.replica, page->number * page_size + i};
        if (page->values[i] && each.number > last.number) found.push_back(each);
      }
    }
    return found;
  }

 private:
  static constexpr std::size_t page_size = 16;
  struct Page {
    std::uint64_t number = 0;
    std::vector<std::optional<T>> values;
  };

  // The first page of the row with at least this number.
  static auto page_from(auto& row, std::uint64_t number) {
    const bool is_dense = number < row.size() && row[number].number == number;
    return is_dense ? row.begin() + static_cast<std::ptrdiff_t>(number)
                    : std::ranges::lower_bound(row, number, {}, &Page::number);
  }

  FlatMap<NodeId, std::vector<Page>> rows_;
  std::size_t size_ = 0;
};

}  // namespace ballast
