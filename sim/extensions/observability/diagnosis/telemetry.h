// All that operators know about a run. The symptom and the ranking are functions of these values:
// their code includes nothing that leads to a scenario, a fault or the world.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/ids.h"
#include "sim/base/node_names.h"
#include "sim/base/time.h"

namespace ballast::diagnosis {

// scenarios/guide/explanation/platform.md defines each signal and names its counterpart in
// production.
BALLAST_ENUM(Signal, down, restarts, campaigns, load, clock_step, flush_time, upstream_time,
             upstream_errors, transit_time, lost, duplicated, rejected, cpu_busy, nic_busy,
             disk_busy, queue_time, open_calls, retries, new_calls, blocked_share);

inline constexpr std::array<Signal, 3> busy_signals{Signal::cpu_busy, Signal::nic_busy,
                                                    Signal::disk_busy};

// The observations of one scrape interval. Durations are nanoseconds, and the busy share of a
// resource is in thousandths.
struct Point {
  std::int64_t interval = 0;
  std::int64_t count = 0;
  std::int64_t sum = 0;
  std::int64_t mean() const { return sum / count; }
};

struct Metric {
  Signal signal = Signal::down;
  NodeId node;
  NodeId peer;                // the receiving end of a link
  std::vector<Point> points;  // in order; an interval without observations has none
};

// A line of the clients' access log.
struct LoggedRequest {
  Time begun;
  Time ended = Time::max();
  bool failed = false;
  NodeId server = {};    // the first that the client asked
  NodeId endpoint = {};  // the first that a balancer chose
  // Of a streamed answer: when its first part came, and how long the other parts may take.
  Time replied = Time::max();
  Duration allowed_rest = {};
};

// An alert that reached a pager.
struct Alert {
  Time at;
  std::string name;
  NodeId instance;  // none if the alert has no such label
};

// The places that a diagnosis can name: the servers from 0, then the clients, then the network.
using Place = std::size_t;

struct Telemetry {
  std::uint32_t servers = 0;
  std::vector<std::string> programs;  // the algorithm of each node; empty for a client
  // These two are empty unless services call each other. They hold the group of each server, and
  // the pairs of a group and another that it was seen to send requests to, as in a service map.
  std::vector<std::string> tiers;
  std::set<std::pair<std::string, std::string>> dependencies;
  Duration interval;  // between scrapes
  Time end;
  std::vector<Metric> metrics;
  std::vector<LoggedRequest> requests;  // in the order of their beginning
  std::vector<Alert> alerts;

  std::int64_t interval_of(Time at) const { return at.ns / interval.ns; }
  Time start_of(std::int64_t index) const { return Time{} + interval * index; }
  Place place_of(NodeId node) const { return node.value > servers ? servers : node.value - 1; }
  // Returns the group of a server, if services call each other, and else an empty string.
  std::string tier_of(Place place) const { return place < tiers.size() ? tiers[place] : ""; }
  Place clients() const { return servers; }
  Place network() const { return servers + 1; }
  NodeNames node_names = {};
  // Returns the name for sentences, which has the group of a server.
  std::string label(Place place) const {
    return place < servers ? node_names.label(NodeId{static_cast<std::uint32_t>(place + 1)})
                           : name(place);
  }
  std::string name(Place place) const {
    if (place < servers) return "n" + std::to_string(place + 1);
    return place == clients() ? "clients" : "network";
  }
};

}  // namespace ballast::diagnosis
