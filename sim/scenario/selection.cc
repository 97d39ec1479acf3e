#include "sim/scenario/selection.h"

#include <algorithm>
#include <array>

#include "sim/base/escape.h"
#include "sim/base/parse.h"
#include "sim/base/problems.h"
#include "sim/base/text.h"
#include "sim/scenario/scenario.h"

namespace ballast {
namespace {

constexpr std::array<std::string_view, 6> tag_names{"operation", "outcome", "client",
                                                    "zone",      "from",    "to"};

struct Tag {
  std::string name;
  std::string value;
  std::vector<std::string> alternatives() const { return parts_between('|', value); }
};

std::vector<Tag> tags_in(std::string_view written) {
  std::string text(written);
  std::erase(text, ' ');
  std::vector<Tag> tags;
  if (text.empty()) return tags;
  for (const std::string& part : parts_between(',', text)) {
    const std::size_t colon = part.find(':');
    tags.push_back({part.substr(0, colon), colon == part.npos ? "" : part.substr(colon + 1)});
  }
  return tags;
}

// Returns the values that a tag other than a time may have.
std::vector<std::string> values_of_tag(std::string_view tag, const Scenario& scenario) {
  std::vector<std::string> values;
  if (tag == "operation") {
    for (const std::string_view name : enumerators(Operation{})) values.emplace_back(name);
    for (const NodeGroup& group : scenario.groups) {
      for (const Operation each : group.algorithm->operations) {
        if (is_custom(each)) values.emplace_back(name_of(each));
      }
    }
    for (const auto& [each, weight] : scenario.workload.value_or(Workload{}).operations.custom)
      values.emplace_back(name_of(each));
  } else if (tag == "outcome") {
    values = {"ok", "degraded", "failed"};
    for (const std::string_view name : enumerators(FailureReason{})) values.emplace_back(name);
  } else if (tag == "zone") {
    for (const ZoneSpec& zone : scenario.network.zones) values.push_back(zone.zone);
  } else {
    for (const NodeGroup& group : scenario.groups) values.push_back(group.name);
    for (std::uint32_t i = 1; i <= scenario.client_count(); ++i)
      values.push_back(formatted("c{}", i));
  }
  return values;
}

std::optional<Time> time_of(const Tag& tag) {
  const std::optional<Duration> time = parse_duration(tag.value).value;
  return time && time->ns >= 0 ? std::optional(Time{} + *time) : std::nullopt;
}

std::string problem_of_tag(const Tag& tag, const Scenario& scenario) {
  if (std::ranges::count(tag_names, tag.name) == 0) {
    return formatted("there is no tag {}; write TAG:VALUE, with one of {}", in_quotes(tag.name),
                     joined(std::vector<std::string>(tag_names.begin(), tag_names.end())));
  }
  if (tag.name == "from" || tag.name == "to") {
    return time_of(tag)
               ? ""
               : formatted("{} is {}; expected a time, such as 5s", tag.name, in_quotes(tag.value));
  }
  const std::vector<std::string> known = values_of_tag(tag.name, scenario);
  if (tag.value.empty()) return formatted("the tag {} has no value", tag.name);
  for (const std::string& value : tag.alternatives()) {
    if (std::ranges::count(known, value) > 0) continue;
    return formatted("there is no {} {}{}", tag.name, in_quotes(value),
                     known.empty() ? "" : "; there are " + visible(first_few(known, 16)));
  }
  return {};
}

NodeSet nodes_named(const Tag& tag, const Scenario& scenario) {
  const std::vector<std::string> names = tag.alternatives();
  std::vector<NodeId> nodes;
  for (const Group& group : scenario.named_groups()) {
    if (std::ranges::contains(names, group.name)) nodes.append_range(group.nodes);
  }
  for (std::uint32_t i = 1; i <= scenario.client_count(); ++i) {
    if (std::ranges::count(names, formatted("c{}", i)) > 0)
      nodes.push_back({scenario.server_count() + i});
  }
  return nodes;
}

std::vector<std::optional<FailureReason>> outcomes_named(const Tag& tag) {
  std::vector<std::optional<FailureReason>> outcomes;
  constexpr auto reasons = enumerators(FailureReason{});
  for (const std::string& name : tag.alternatives()) {
    if (name == "ok") outcomes.emplace_back();
    for (std::size_t i = 0; i < reasons.size(); ++i) {
      if (name == "failed" || name == reasons[i]) outcomes.emplace_back(FailureReason(i));
    }
  }
  return outcomes;
}

}  // namespace

bool RequestSelection::has_outcome(const RequestFailure& failure, bool is_degraded) const {
  return (has_degraded ? is_degraded : outcomes.empty()) ||
         std::ranges::count(outcomes,
                            failure ? std::optional(failure.cause.reason()) : std::nullopt) > 0;
}

RequestSelection selection_of(std::string_view tags, const Scenario& scenario) {
  RequestSelection selection;
  for (const Tag& tag : tags_in(tags)) {
    if (tag.name == "operation") {
      for (const std::string& name : tag.alternatives())
        selection.operations.push_back(operation_named(name));
    }
    if (tag.name == "outcome") {
      selection.outcomes = outcomes_named(tag);
      selection.has_degraded = std::ranges::contains(tag.alternatives(), "degraded");
    }
    if (tag.name == "client") selection.clients = nodes_named(tag, scenario);
    if (tag.name == "zone") selection.zone = nodes_named(tag, scenario);
    if (tag.name == "from") selection.span.from = time_of(tag).value_or(Time{});
    if (tag.name == "to") selection.span.to = time_of(tag).value_or(Time::max());
  }
  if (scenario.measured_from() < selection.span.to)
    selection.span.from = std::max(selection.span.from, scenario.measured_from());
  return selection;
}

Time latest_selected_time(const Scenario& scenario) {
  Time latest;
  for (const Metric& metric : scenario.asked_metrics) {
    for (const Tag& tag : tags_in(metric.selection())) {
      if (tag.name == "from" || tag.name == "to")
        latest = std::max(latest, time_of(tag).value_or(Time{}));
    }
  }
  return latest;
}

std::string problem_of_selection(std::string_view tags, const Scenario& scenario) {
  const std::vector<Tag> all = tags_in(tags);
  if (all.empty()) return "the braces are empty; write a tag, as in p99{operation:write}";
  Period span{Time{}, Time::max()};
  for (const Tag& tag : all) {
    if (std::string problem = problem_of_tag(tag, scenario); !problem.empty()) return problem;
    if (std::ranges::count(all, tag.name, &Tag::name) > 1)
      return formatted("the tag {} stands twice; join alternatives with |", tag.name);
    if (tag.name == "from") span.from = *time_of(tag);
    if (tag.name == "to") span.to = *time_of(tag);
  }
  return span.from < span.to ? "" : "\"to\" must be later than \"from\"";
}

bool has_outcome_tag(std::string_view tags) {
  return std::ranges::count(tags_in(tags), "outcome", &Tag::name) > 0;
}

[[gnu::flatten]] bool SelectedRequests::add(const ClientOperation& op,
                                            const RequestFailure& failure) {
  if (!selection.has_tags(op.operation, op.client) ||
      !selection.has_outcome(failure, op.is_degraded))
    return false;
  requests.throughput.ok +=
      (!failure || !selection.outcomes.empty()) && selection.has_time(op.returned);
  if (!selection.has_time(op.invoked)) return false;
  if (failure) {
    ++requests.failed;
  } else {
    requests.answered.record(op.returned - op.invoked);
  }
  return true;
}

void SelectedRequests::close(const Period& asking) {
  requests.throughput.ns =
      static_cast<std::uint64_t>(std::max(selection.span.overlap(asking), Duration{}).ns);
  selection.span.to = std::min(selection.span.to, saturating_add(asking.to, 1_ns));
}

}  // namespace ballast
