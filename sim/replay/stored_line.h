// Reads the members of one line of a stored trace or history.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/base/link_set.h"
#include "sim/base/read.h"

namespace ballast {

// All members throw InputError, which names the file and the line, for what no run writes.
class StoredLine {
 public:
  // REQUIRES that the name of the file outlives this.
  StoredLine(std::string_view text, std::string_view file, std::uint64_t number);

  const Value& value() const { return value_; }
  bool has(std::string_view key) const { return value_.find(key) != nullptr; }

  template <class T>
  T required(std::string_view key) const {
    Problems problems;
    Reader reader(problems, key);
    T result{};
    if (!has(key) || !read(*value_.find(key), result, reader)) refuse(key);
    return result;
  }
  // Returns the default of the type if the line has no such member.
  template <class T>
  T optional(std::string_view key) const {
    return has(key) ? required<T>(key) : T{};
  }
  // Returns an empty text if the line has no such member.
  std::string_view text(std::string_view key) const;
  Time instant() const;

  // Both take the numbers of servers and of clients that the run has.
  NodeId node(std::string_view key, std::uint32_t servers, std::uint32_t clients) const;
  LinkSet links(std::uint32_t servers, std::uint32_t clients) const;

  [[noreturn]] void refuse(std::string_view key) const;

 private:
  Value value_;
  std::string_view file_;
  std::uint64_t number_;
};

}  // namespace ballast
