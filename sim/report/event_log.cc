#include "sim/report/event_log.h"

#include <algorithm>
#include <utility>

#include "sim/foreign/maelstrom/harness.h"
#include "sim/kernel/world.h"
#include "sim/run/watchers.h"

namespace ballast {
namespace {

void note_request(const AnyPool& pool, PayloadRef payload, LoggedEvent& event) {
  if (payload.type == Pools::request_type) {
    event.request = static_cast<const Pool<Request>&>(pool)[payload.slot].id;
  } else if (payload.type == Pools::answer_type) {
    const Answer& answer = static_cast<const Pool<Answer>&>(pool)[payload.slot];
    event.request = answer.request;
    event.response = answer.response;
  }
}

}  // namespace

EventLog::EventLog(const Scenario& scenario)
    : checks_(scenario.node_groups(), scenario.groups.size(), checks()) {
  const std::vector<Group> groups = scenario.node_groups();
  std::size_t nodes = 0;
  for (const Group& group : groups) nodes += group.nodes.size();
  group_of_.resize(nodes + 1, groups.size());
  records_.resize(nodes + 1);
  states_.resize(nodes + 1);
  for (std::size_t g = 0; g < groups.size(); ++g) {
    for (const NodeId node : groups[g].nodes) group_of_[node.value] = g;
  }
}

void EventLog::see(const Occurrence& seen, const World& world) {
  outages_.see(seen);
  for (WorldWatcher* watcher : checks_.watchers()) notify(*watcher, seen);
  if ((impairing & sight(seen.what)) != 0) {
    notify_impairment(checks_, group_of_[seen.node.value], seen, world);
  }
  LoggedEvent& moment = moments_.emplace_back();
  moment.number = forgotten_ + moments_.size() - 1;
  moment.what = seen.what;
  moment.event = seen.event;
  moment.cause = seen.cause;
  moment.at = seen.at;
  moment.node = seen.node;
  moment.life = seen.life;
  moment.peer = seen.peer;
  moment.message = seen.message;
  moment.reason = seen.reason;
  if (!seen.state.empty()) states_[seen.node.value] = seen.state;
  if (seen.fact != nullptr) {
    moment.fact = *seen.fact;
    hear(seen);
  } else if (seen.what == Sight::sent || seen.what == Sight::received) {
    const AnyPool& pool = world.pools()[seen.payload];
    moment.name = pool.message_name(seen.payload.slot);
    note_request(pool, seen.payload, moment);
    if (const maelstrom::Call* call = maelstrom::find_call(world, seen)) {
      moment.request = call->id;
      moment.response.outcome = moment.name == "error" ? Outcome::failed : Outcome::ok;
    }
    JsonWriter w(moment.json, state_style());
    w.begin_object();
    pool.write_members(seen.payload.slot, w);
    w.end_object();
    if (seen.what == Sight::received) moment.state = seen.state;
    if (seen.what == Sight::sent) sendings_[seen.message] = moment.number;
    const bool answers = seen.what == Sight::sent && seen.payload.type == Pools::answer_type;
    if (answers) moment.state = seen.state;
  } else if (seen.what == Sight::fired) {
    moment.name = world.process(seen.node).timer_name(seen.timer);
  } else if (seen.what == Sight::broke_rule) {
    moment.name = seen.sentence;
  } else {
    keep_records(moment, seen, world);
  }
  if (moments_.size() > most) {
    const LoggedEvent& oldest = moments_.front();
    if (oldest.what == Sight::sent) sendings_.erase(oldest.message);
    moments_.pop_front();
    ++forgotten_;
  }
}

// A crash reports only how many records it loses. Those are the node's newest records.
void EventLog::keep_records(LoggedEvent& moment, const Occurrence& seen, const World& world) {
  const Process& process = world.process(seen.node);
  std::deque<std::string>& newest = records_[seen.node.value];
  JsonWriter w(moment.json, state_style());
  if (seen.what == Sight::booted) {
    w.raw(seen.state);
  } else if (seen.what == Sight::persisted) {
    w.begin_array();
    for (std::uint64_t i = process.journal_size() - seen.records; i < process.journal_size(); ++i) {
      std::string record;
      JsonWriter one(record, state_style());
      one.begin_object().key(process.record_name(i)).begin_object();
      process.write_record(i, one);
      one.end_object().end_object();
      w.raw(record);
      newest.push_back(std::move(record));
      if (newest.size() > most_records) newest.pop_front();
    }
    w.end_array();
  } else if (seen.what == Sight::crashed) {
    moment.lost = seen.records;
    const std::size_t known = std::min<std::size_t>(seen.records, newest.size());
    w.begin_array();
    for (std::size_t i = newest.size() - known; i < newest.size(); ++i) w.raw(newest[i]);
    w.end_array();
    newest.resize(newest.size() - known);
    checks_.crashed(group_of_[seen.node.value], seen.node, seen.at);
  }
}

void EventLog::hear(const Occurrence& seen) {
  const HeardFact heard{seen.fact, seen.event, seen.cause, seen.at, seen.node, seen.life};
  checks_.hear(group_of_[seen.node.value], heard);
  const Objections objections = std::exchange(checks_.objections(), {});
  for (const Violation& objection : objections.all()) {
    const bool known =
        std::any_of(first_objections_.begin(), first_objections_.end(),
                    [&](const Violation& other) { return other.property == objection.property; });
    if (!known) first_objections_.push_back(objection);
  }
}

std::vector<const LoggedEvent*> EventLog::of(EventId event) const {
  std::vector<const LoggedEvent*> found;
  auto at = std::lower_bound(moments_.begin(), moments_.end(), event,
                             [](const LoggedEvent& m, EventId wanted) { return m.event < wanted; });
  for (; at != moments_.end() && at->event == event; ++at) found.push_back(&*at);
  return found;
}

const LoggedEvent* EventLog::start_of(EventId step) const {
  for (const LoggedEvent* moment : of(step)) {
    if (moment->what == Sight::received || moment->what == Sight::fired ||
        moment->what == Sight::booted) {
      return moment;
    }
  }
  return nullptr;
}

const LoggedEvent* EventLog::sending(std::uint64_t message) const {
  const auto found = sendings_.find(message);
  return found == sendings_.end() ? nullptr : &(*this)[found->second];
}

const LoggedEvent* EventLog::returned(NodeId client, Time at) const {
  auto moment = std::lower_bound(moments_.begin(), moments_.end(), at,
                                 [](const LoggedEvent& m, Time wanted) { return m.at < wanted; });
  for (; moment != moments_.end() && moment->at == at; ++moment) {
    const bool ends = moment->fact && moment->fact->is<Returned>();
    if (ends && moment->node == client) return &*moment;
  }
  return nullptr;
}

const LoggedEvent* EventLog::leader_at(const LoggedEvent& answer) const {
  const LoggedEvent* latest = nullptr;
  Term highest;
  for (const LoggedEvent& moment : moments_) {
    if (moment.number > answer.number) break;
    if (!moment.fact || group_of_[moment.node.value] != group_of_[answer.node.value]) continue;
    const auto* elected = moment.fact->get_if<Elected>();
    if (elected == nullptr || elected->term < highest) continue;
    highest = elected->term;
    latest = &moment;
  }
  return latest;
}

const LoggedEvent* EventLog::shown_before(const LoggedEvent& answer, NodeId node) const {
  for (std::uint64_t number = answer.number; number-- > forgotten_;) {
    const LoggedEvent& moment = (*this)[number];
    if (moment.node == node && !moment.state.empty()) return &moment;
  }
  return nullptr;
}

const LoggedEvent* EventLog::written_by(EventId step) const {
  for (const LoggedEvent* moment : of(step)) {
    if (moment->what == Sight::persisted) return moment;
  }
  return nullptr;
}

}  // namespace ballast
