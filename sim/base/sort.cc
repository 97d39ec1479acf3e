#include "sim/base/sort.h"

#include <algorithm>

namespace ballast {
namespace {

// Least significant byte first. Skips the bytes in which all keys agree.
void radix_sort(std::vector<SortEntry>& entries) {
  std::uint64_t differing = 0;
  for (const SortEntry& entry : entries) differing |= entry.at ^ entries[0].at;
  std::vector<SortEntry> sorted(entries.size());
  for (int shift = 0; shift < 64; shift += 8) {
    if ((differing >> shift & 255) == 0) continue;
    std::size_t starts[256] = {};
    for (const SortEntry& entry : entries) ++starts[entry.at >> shift & 255];
    std::size_t total = 0;
    for (std::size_t& start : starts) total += std::exchange(start, total);
    for (const SortEntry& entry : entries) sorted[starts[entry.at >> shift & 255]++] = entry;
    entries.swap(sorted);
  }
}

// Takes linear time on nearly sorted input, such as the returns of a history. Gives up on other
// input after some moves for each entry, and returns false.
bool insertion_sort(std::vector<SortEntry>& entries) {
  std::size_t moves = 0;
  for (std::size_t i = 1; i < entries.size(); ++i) {
    if (entries[i - 1].at <= entries[i].at) continue;
    const SortEntry entry = entries[i];
    std::size_t to = i;
    for (; to > 0 && entry.at < entries[to - 1].at; --to) entries[to] = entries[to - 1];
    entries[to] = entry;
    moves += i - to;
    if (moves > 1024 + 8 * i) return false;
  }
  return true;
}

}  // namespace

void sort_ascending(std::vector<SortEntry>& entries) {
  if (!insertion_sort(entries)) radix_sort(entries);
}

void sort_ascending(std::vector<std::uint32_t>& values) { std::sort(values.begin(), values.end()); }

void sort_ascending(std::vector<std::int64_t>& values) { std::sort(values.begin(), values.end()); }

void sort_ascending(std::vector<std::uint64_t>& values) { std::sort(values.begin(), values.end()); }

void sort_ascending(std::vector<NodeId>& nodes) { std::sort(nodes.begin(), nodes.end()); }

}  // namespace ballast
