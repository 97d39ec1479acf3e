// A census of what a checker says about many random histories.
//
// An oracle knows the right verdict, but not the right reason or cost. Several reasons usually lead
// to one verdict, and a slow search stands behind each shortcut, so a verdict stays right if one of
// them is lost. A census makes such a change show in a golden file.
#pragma once

#include <map>
#include <string>

#include "sim/base/fingerprint.h"
#include "tests/support/golden.h"

namespace ballast::history {

class Census {
 public:
  // Counts one finding of a kind, with the operations or transactions that it names.
  template <class Indexes>
  void count(const std::string& kind, const std::string& sentence, const Indexes& named) {
    Entry& entry = entries_[kind];
    if (entry.count++ == 0) entry.example = sentence;
    for (const char c : sentence) entry.digest.fold(static_cast<std::uint8_t>(c));
    for (const std::uint32_t index : named) entry.digest.fold(index);
  }
  void add_cost(const std::string& kind, std::uint64_t configurations) {
    costs_[kind] += configurations;
  }

  // The file has the count of each kind, a digest of all its findings, and the first of them.
  void check(const std::string& golden) const {
    std::string text;
    for (const auto& [kind, entry] : entries_) {
      text += kind + ": " + std::to_string(entry.count) + " times, digest " +
              std::to_string(entry.digest.value() % 1'000'000) + "\n  " + entry.example + "\n";
    }
    for (const auto& [kind, cost] : costs_) {
      if (cost > 0) text += kind + ": " + std::to_string(cost) + " configurations\n";
    }
    check_golden(golden, text);
  }

 private:
  struct Entry {
    std::uint64_t count = 0;
    Fingerprint digest;
    std::string example;
  };
  std::map<std::string, Entry> entries_;
  std::map<std::string, std::uint64_t> costs_;
};

}  // namespace ballast::history
