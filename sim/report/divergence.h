// Describes the events of a run line by line, and finds the first event in which two runs differ.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/report/names.h"
#include "sim/run/run.h"

namespace ballast {

// Describes the parts of an occurrence that enter the fingerprint.
std::string occurrence_in_words(const Occurrence& seen, const World& world, const Names& names);

// An occurrence as one line: its time, its node and a description.
struct Happening {
  EventId event;
  Time at;
  std::string node;
  std::string what;
  friend bool operator==(const Happening&, const Happening&) = default;
};
// "0.183117 s  event 14  n3  received RequestVote (term 1, ...) from n1"
std::string in_words(const Happening& happening);

// Keeps what happened during the events from `first` to `last`.
class Happenings final : public Recorder {
 public:
  Happenings(const Scenario& scenario, std::uint64_t first, std::uint64_t last);
  OccurrenceMask wants() const override { return all_occurrences; }
  void see(const Occurrence& seen, const World& world) override;
  void begin(const Scenario&, const World&) override {}
  void line(const HistoryLine&) override {}
  void sample(const Sample&) override {}

  const std::vector<Happening>& all() const { return all_; }

 private:
  Names names_;
  std::uint64_t first_;
  std::uint64_t last_;
  std::vector<Happening> all_;
};

// Everything that happened in one event of a run.
std::vector<Happening> happenings_of(const Scenario& scenario, std::uint64_t event);

// The first divergence of two runs: the common lines before it, then the lines of each run.
struct Divergence {
  bool same = false;        // bit for bit
  std::uint64_t event = 0;  // the first in which they differ
  std::vector<Happening> before;
  std::vector<Happening> a;
  std::vector<Happening> b;
};
// Locates the divergence roughly by the prefix hashes, then compares event by event.
Divergence first_divergence(const Scenario& a, const Scenario& b, std::size_t context);

}  // namespace ballast
