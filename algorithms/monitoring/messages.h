// The messages between monitors, exporters and pagers.
#pragma once

#include <algorithm>
#include <variant>
#include <vector>

#include "algorithms/monitoring/series.h"

namespace ballast::monitoring {

// The labels of some alerts, sorted.
using AlertSet = std::vector<Labels>;
inline bool contains(const AlertSet& set, const Labels& alert) {
  return std::binary_search(set.begin(), set.end(), alert);
}
inline void insert(AlertSet& set, const Labels& alert) {
  if (!contains(set, alert)) set.insert(std::lower_bound(set.begin(), set.end(), alert), alert);
}

struct Scrape {
  Time round;
  static constexpr std::string_view name = "Scrape";
  static constexpr auto fields = Fields{field("round", &Scrape::round)};
};

struct Metrics {
  Time round;
  Samples samples;
  static constexpr std::string_view name = "Metrics";
  static constexpr auto fields =
      Fields{field("round", &Metrics::round), field("samples", &Metrics::samples)};
};

// The last acknowledged page of a group: an entry of the notification log.
struct LogEntry {
  Labels group;
  AlertSet firing;
  Time at;
  static constexpr std::string_view name = "LogEntry";
  static constexpr auto fields =
      Fields{field("group", &LogEntry::group), field("firing", &LogEntry::firing),
             field("at", &LogEntry::at)};
};

// The sender's firing alerts as of an evaluation, and its notification log.
struct Gossip {
  Time round;
  AlertSet firing;
  std::vector<LogEntry> log;
  static constexpr std::string_view name = "Gossip";
  static constexpr auto fields = Fields{
      field("round", &Gossip::round), field("firing", &Gossip::firing), field("log", &Gossip::log)};
};

struct Page {
  std::uint64_t id = 0;  // a retry keeps it
  AlertSet firing;
  AlertSet repeated;  // the firing alerts that an earlier page already reported
  AlertSet resolved;
  static constexpr std::string_view name = "Page";
  static constexpr auto fields =
      Fields{field("id", &Page::id), field("firing", &Page::firing),
             field("repeated", &Page::repeated), field("resolved", &Page::resolved)};
};

struct PageAck {
  std::uint64_t id = 0;
  static constexpr std::string_view name = "PageAck";
  static constexpr auto fields = Fields{field("id", &PageAck::id)};
};

using Message = std::variant<Scrape, Metrics, Gossip, Page, PageAck>;

}  // namespace ballast::monitoring
