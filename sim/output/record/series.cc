#include "sim/output/record/series.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "sim/base/escape.h"
#include "sim/measure/latency.h"
#include "sim/protocol/fact.h"

namespace ballast {

namespace {

// Visits each non-empty bucket with its upper bound and its count.
template <class Row>
void for_each_bucket(const Histogram& histogram, const Row& row) {
  // After both halves of the sum, the minimum and the maximum: pairs of a bucket and its count.
  constexpr std::size_t head = 4;
  const std::vector<std::uint64_t> state = histogram.state();
  std::uint64_t below = 0;
  for (std::size_t i = head; i + 1 < state.size(); i += 2) {
    below += state[i + 1];
    row(histogram.quantile({below, histogram.count()}), state[i + 1]);
  }
}

}  // namespace

std::string histogram_rows(const Histogram& histogram, std::string_view before) {
  std::string text;
  for_each_bucket(histogram, [&](Duration end, std::uint64_t count) {
    text += before;
    text += std::to_string(end.ns) + "," + std::to_string(count) + "\n";
  });
  return text;
}

std::string latency_rows(const Requests& requests, std::string_view before) {
  std::string text;
  for_each_bucket(requests.answered, [&](Duration end, std::uint64_t count) {
    text += formatted("{}{},{},0\n", before, std::to_string(end.ns), std::to_string(count));
  });
  const std::string failed = std::to_string(requests.failed);
  return requests.failed == 0 ? text : text + formatted("{},{},{}\n", before, failed, failed);
}

std::string selection_rows(std::string_view tags, const Requests& requests,
                           const std::string& before) {
  return latency_rows(requests, before + csv_field(tags) + ",");
}

void EndpointLoad::begin(const Scenario& scenario) {
  names_ = {""};
  group_of_ = {~std::size_t{0}};
  const std::vector<Group> groups = scenario.node_groups();
  for (std::size_t g = 0; g < groups.size(); ++g) {
    for (const NodeId node : groups[g].nodes) {
      names_.push_back(to_text(node));
      group_of_.push_back(g);
    }
  }
  endpoints_.resize(names_.size());
  open_.resize(names_.size());
  const std::uint64_t keys = scenario.workload ? scenario.workload->keys : 1;
  if (keys > 1 && std::ranges::any_of(scenario.groups, &NodeGroup::forwards))
    place_of_.resize(keys);
}

void EndpointLoad::change(NodeId node, bool up, Time at) {
  Endpoint& endpoint = endpoints_[node.value];
  const auto held = static_cast<std::uint64_t>((at - endpoint.since).ns);
  const std::uint64_t length = std::min(endpoint.under_way, longest);
  if (length >= time_at_.size()) time_at_.resize(length + 1);
  time_at_[length] += held;
  endpoint.request_time += static_cast<Wide>(endpoint.under_way) * held;
  endpoint.since = at;
  endpoint.under_way += up ? std::uint64_t{1} : ~std::uint64_t{0};
  endpoint.max_under_way = std::max(endpoint.max_under_way, endpoint.under_way);
}

// The parts of a fan-out request share its key, and have the sequence numbers after its own.
void EndpointLoad::place_key(const Routed& routed) {
  auto asked = key_of_.upper_bound(routed.request);
  if (asked == key_of_.begin()) return;
  const auto& [request, key] = *--asked;
  if (request.client != routed.request.client || request.session != routed.request.session) return;
  NodeId& place = place_of_[key];
  if (place && place != routed.endpoint) ++moved_;
  place = routed.endpoint;
}

void EndpointLoad::crashed(NodeId node, Time at) {
  for (const auto& [ticket, endpoint] : open_[node.value]) change(endpoint, false, at);
  open_[node.value] = {};
}

void EndpointLoad::hear(const StatedFact& heard) {
  auto& open = open_[heard.node.value];
  if (const auto* routed = heard.fact->get_if<Routed>()) {
    if (routed->endpoint.value >= endpoints_.size()) return;  // a mistake of the algorithm
    if (const NodeId before = std::exchange(open[routed->ticket], routed->endpoint))
      change(before, false, heard.at);
    change(routed->endpoint, true, heard.at);
    Endpoint& endpoint = endpoints_[routed->endpoint.value];
    ++endpoint.routed;
    ++endpoint.in_interval;
    ++routed_;
    if (!place_of_.empty()) place_key(*routed);
  } else if (const auto* ended = heard.fact->get_if<Ended>()) {
    if (const auto endpoint = open.take(ended->ticket)) change(*endpoint, false, heard.at);
  } else if (const auto* invoked = heard.fact->get_if<Invoked>()) {
    if (invoked->key < place_of_.size()) key_of_[invoked->request] = invoked->key;
  } else if (const auto* returned = heard.fact->get_if<Returned>()) {
    key_of_.erase(returned->request);
  }
}

EndpointLoad::Interval EndpointLoad::take_interval() {
  Interval all;
  for (Endpoint& endpoint : endpoints_) {
    all.routed += endpoint.in_interval;
    all.most = std::max(all.most, endpoint.in_interval);
    endpoint.in_interval = 0;
  }
  all.moved = std::exchange(moved_, 0);
  return all;
}

// Includes endpoints that were never picked, if another node of their group was.
std::vector<std::size_t> EndpointLoad::those_routed_to() const {
  std::vector<bool> chosen(names_.size());  // by group
  for (std::size_t node = 1; node < endpoints_.size(); ++node) {
    if (endpoints_[node].routed > 0) chosen[group_of_[node]] = true;
  }
  std::vector<std::size_t> nodes;
  for (std::size_t node = 1; node < endpoints_.size(); ++node) {
    if (chosen[group_of_[node]]) nodes.push_back(node);
  }
  return nodes;
}

std::string EndpointLoad::endpoints_csv(Time end) const {
  std::string text = "node,routed,mean_under_way_milli,max_under_way\n";
  for (const std::size_t node : those_routed_to()) {
    const Endpoint& endpoint = endpoints_[node];
    const Wide time = endpoint.request_time_at(end);
    const auto whole = std::max<std::uint64_t>(1, static_cast<std::uint64_t>(end.ns));
    text += names_[node] + "," + std::to_string(endpoint.routed) + "," +
            std::to_string(static_cast<std::uint64_t>(time * 1000 / whole)) + "," +
            std::to_string(endpoint.max_under_way) + "\n";
  }
  return text;
}

std::string EndpointLoad::request_times_json(Time now) const {
  std::string text;
  JsonWriter w(text);
  w.begin_object();
  for (const std::size_t node : those_routed_to()) {
    w.member(std::to_string(node),
             static_cast<std::uint64_t>(endpoints_[node].request_time_at(now) / 1000));
  }
  w.end_object();
  return text;
}

std::string EndpointLoad::queue_csv(Time end) const {
  std::vector<std::uint64_t> time_at = time_at_;
  for (const std::size_t node : those_routed_to()) {
    const Endpoint& endpoint = endpoints_[node];
    const std::uint64_t length = std::min(endpoint.under_way, longest);
    if (length >= time_at.size()) time_at.resize(length + 1);
    time_at[length] += static_cast<std::uint64_t>((end - endpoint.since).ns);
  }
  std::string text = "under_way,time_ns\n";
  for (std::size_t length = 0; length < time_at.size(); ++length) {
    if (time_at[length] == 0) continue;
    text += std::to_string(length) + "," + std::to_string(time_at[length]) + "\n";
  }
  return text;
}

}  // namespace ballast
