// The JSON of a SharedList. A long list of numbers is packed into one string, which costs far less
// to keep and to parse than a tree: {"packed": "1,20,3 2,,4"} has two rows of three cells.
//
// An element type is packed if it has a specialisation of Packing, with
//   static void pack(const T&, PackedRow& empty_row);
//   static bool unpack(const PackedRow&, T&);      false for an invalid row
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/base/shared_list.h"
#include "sim/base/type_info.h"

namespace ballast {

using PackedRow = std::vector<std::uint64_t>;
constexpr std::uint64_t empty_cell = ~std::uint64_t{0};
constexpr std::size_t longest_plain_list = 1'000;

template <class T>
struct Packing {};
template <class T>
concept Packable = requires { &Packing<T>::pack; };

template <>
struct Packing<Duration> {
  static void pack(Duration d, PackedRow& row) { row.push_back(static_cast<std::uint64_t>(d.ns)); }
  static bool unpack(const PackedRow& row, Duration& d) {
    d.ns = static_cast<std::int64_t>(row[0]);
    return row.size() == 1 && d.ns >= 0;
  }
};

template <class T>
Value packed_value(const SharedList<T>& list) {
  Value rows{Value::Kind::string};
  rows.key = "packed";
  PackedRow row;
  for (const T& each : list) {
    row.clear();
    Packing<T>::pack(each, row);
    for (const std::uint64_t cell : row) {
      if (cell != empty_cell) rows.text += std::to_string(cell);
      rows.text += ',';
    }
    rows.text.back() = ' ';
  }
  if (!list.empty()) rows.text.pop_back();
  Value v{Value::Kind::object};
  v.children.push_back(std::move(rows));
  return v;
}

template <class T>
bool read_packed(const Value& rows, std::vector<T>& out, Reader& r) {
  const char* at = rows.text.data();
  const char* const end = at + rows.text.size();
  out.reserve(static_cast<std::size_t>(std::count(at, end, ' ')) + 1);
  PackedRow row;
  while (!rows.text.empty()) {
    at = std::from_chars(at, end, row.emplace_back(empty_cell)).ptr;
    if (at == end || *at != ',') {
      if (!Packing<T>::unpack(row, out.emplace_back()) || (at != end && *at != ' ')) {
        return accept_unless("row " + std::to_string(out.size()) + " is invalid", rows, r);
      }
      row.clear();
    }
    if (at++ == end) break;
  }
  return true;
}

template <class T>
bool read(const Value& v, SharedList<T>& out, Reader& r, const Limits& limits) {
  std::vector<T> all;
  if constexpr (Packable<T>) {
    const Value* rows = v.find("packed");
    const bool is_packed = rows != nullptr && rows->is(Value::Kind::string);
    if (!(is_packed ? read_packed(*rows, all, r) : read(v, all, r, limits))) return false;
  } else if (!read(v, all, r, limits)) {
    return false;
  }
  out = std::move(all);
  return true;
}

template <class T>
void write_json(JsonWriter& w, const SharedList<T>& list) {
  if constexpr (Packable<T>) {
    if (list.size() > longest_plain_list) return write_json(w, packed_value(list));
  }
  w.begin_array();
  for (const T& each : list) write_json(w, each);
  w.end_array();
}

template <class T>
TypeInfo make_type_info(Type<SharedList<T>>, const Limits& limits) {
  return type_info<std::vector<T>>(limits);
}

}  // namespace ballast

// Instantiates the JSON functions of SharedList<T>. Use it in namespace ballast.
// NOLINTBEGIN(bugprone-macro-parentheses): a type cannot stand in parentheses.
#define BALLAST_SHARED_LIST(T)                                              \
  template bool read(const Value&, SharedList<T>&, Reader&, const Limits&); \
  template void write_json(JsonWriter&, const SharedList<T>&);              \
  template TypeInfo make_type_info(Type<SharedList<T>>, const Limits&)
// NOLINTEND(bugprone-macro-parentheses)
