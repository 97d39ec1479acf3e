#include "sim/check/checks.h"

#include <algorithm>
#include <new>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "sim/base/text.h"

namespace ballast {
namespace {

// The lists of a route, in the order in which they are stored.
enum class List : std::uint8_t { trackers, otherwise, if_notable };
constexpr std::size_t lists = 3;

}  // namespace

// Enters the subscriptions of one listener into the routes.
class Checks::Wiring final : public Subscriptions {
 public:
  // `checker` is null for a tracker or a meter. `original` is the Checks that is being copied, if
  // any.
  Wiring(Checks& checks, const Checks* original, Range scope, Checker* checker, FactSet& facts)
      : checks_(checks), original_(original), scope_(scope), checker_(checker), facts_(facts) {}

  const FaultTimeline* faults(FactListener* listener) override {
    checks_.follow_faults();
    checks_.fault_watchers_.push_back(listener);
    return checks_.faults_.get();
  }
  void messages(FactListener* listener) override { checks_.message_watchers_.push_back(listener); }

  FactSet own_facts;

 private:
  void add(const FactKind& kind, Handler handler, Notable only) override {
    facts_.insert(kind);
    own_facts.insert(kind);
    for (std::size_t g = scope_.first; g < scope_.end; ++g) {
      const std::size_t route = g * checks_.kinds_ + kind.index;
      if (checker_ == nullptr) {
        append(route, List::trackers, handler);
        continue;
      }
      append(route, List::if_notable, handler);
      if (only == Notable::no) append(route, List::otherwise, handler);
    }
  }
  void append(std::size_t route, List list, Handler handler) {
    checks_.subscribed_.emplace_back(
        Subscribed{route * lists + static_cast<std::size_t>(list), handler});
  }

  FactListener* find_tracker(const ListenerFactory& factory, const FactSet* judged) override {
    const Member& found = tracker_of(factory);
    facts_ |= judged != nullptr ? *judged : found.facts;
    return found.listener.get();
  }
  const Member& tracker_of(const ListenerFactory& factory) {
    for (const std::uint32_t index : checks_.trackers_at_[scope_.first]) {
      const Member& tracker = checks_.trackers_[index];
      if (tracker.factory == &factory && tracker.scope == scope_) return tracker;
    }
    Member tracker = checks_.make(factory, scope_, original_);
    Wiring wiring(checks_, original_, scope_, nullptr, tracker.facts);
    tracker.listener->subscribe(wiring);
    checks_.trackers_at_[scope_.first].push_back(
        static_cast<std::uint32_t>(checks_.trackers_.size()));
    return checks_.trackers_.emplace_back(std::move(tracker));
  }

  Checks& checks_;
  const Checks* original_;
  Range scope_;
  Checker* checker_;
  FactSet& facts_;
};

Checks::Checks(std::vector<Group> groups, std::size_t server_groups,
               std::span<const CheckInfo> wanted, std::span<const MeterInfo> offered)
    : groups_(std::move(groups)),
      server_groups_(server_groups),
      kinds_(fact_kinds().size()),
      violations_(std::make_unique<Violations>()) {
  for (const CheckExtension& extension : check_extensions()) {
    SIM_ASSERT(find_check(extension.check) != nullptr, "an ExtendCheck names a registered check");
  }
  active_.reserve(wanted.size());
  for (const CheckInfo& info : wanted) active_.push_back({info, {}});
  add_checks(nullptr);
  for (const MeterInfo& meter : offered) {
    if (meter.measures(groups_)) add_meter(*meter.factory, nullptr);
  }
  lay_out_routes();
}

Checks::Checks(const Checks& other)
    : groups_(other.groups_),
      server_groups_(other.server_groups_),
      kinds_(other.kinds_),
      stated_by_kind_(other.stated_by_kind_),
      active_(other.active_),
      violations_(std::make_unique<Violations>(*other.violations_)),
      faults_(std::make_unique<FaultTimeline>(*other.faults_)),
      follows_faults_(other.follows_faults_) {
  add_checks(&other);
  for (const Member& meter : other.meters_) add_meter(*meter.factory, &other);
  lay_out_routes();
  for (std::size_t i = 0; i < routes_.size(); ++i) routes_[i].stated = other.routes_[i].stated;
}

Checks::Checks(Checks&&) noexcept = default;
Checks& Checks::operator=(Checks&&) noexcept = default;
Checks::~Checks() = default;

void Checks::add_checks(const Checks* original) {
  routes_.resize(groups_.size() * kinds_);
  accounts_.resize(groups_.size());
  trackers_at_.resize(std::max<std::size_t>(groups_.size(), 1));
  checkers_at_.resize(trackers_at_.size());
  checkers_.reserve(active_.size() * server_groups_ + check_extensions().size());
  for (std::size_t check = 0; check < active_.size(); ++check) {
    if (active_[check].info.scope == CheckScope::all_groups) {
      add_check(check, {0, groups_.size()}, original);
    } else {
      for (std::size_t g = 0; g < server_groups_; ++g) add_check(check, {g, g + 1}, original);
    }
  }
}

void Checks::add_check(std::size_t check, Range scope, const Checks* original) {
  Active& active = active_[check];
  const auto add = [&](const ListenerFactory& factory) {
    checkers_at_[scope.first].push_back(static_cast<std::uint32_t>(checkers_.size()));
    checkers_.push_back(make(factory, scope, original));
    Checker& checker = checkers_.back().checker();
    checker.property_ = active.info.name;
    checker.violations_ = violations_.get();
    checker.decisions_ = &active.decisions;
    checkers_.back().check = check;
    Wiring wiring(*this, original, scope, &checker, active.facts);
    checker.subscribe(wiring);
    active.own_facts |= wiring.own_facts;
    if (&factory == &factory_of<StateMatchesFacts>) {
      accounts_[scope.first] = static_cast<StateMatchesFacts*>(&checker);
    }
  };
  add(*active.info.factory);
  for (const CheckExtension& extension : check_extensions()) {
    if (extension.check == active.info.name) add(*extension.factory);
  }
}

void Checks::add_meter(const ListenerFactory& factory, const Checks* original) {
  meters_.push_back(make(factory, {0, groups_.size()}, original));
  Member& meter = meters_.back();
  Wiring wiring(*this, original, meter.scope, nullptr, meter.facts);
  meter.listener->subscribe(wiring);
}

// A counting sort, so each list keeps the order of subscription.
void Checks::lay_out_routes() {
  std::vector<std::uint32_t> starts(routes_.size() * lists + 1);
  for (const Subscribed& each : subscribed_) ++starts[each.list];
  std::partial_sum(starts.begin(), starts.end(), starts.begin());
  handlers_.resize(subscribed_.size());
  for (std::size_t i = subscribed_.size(); i-- > 0;) {
    handlers_[--starts[subscribed_[i].list]] = subscribed_[i].handler;
  }
  const Handler* const all = handlers_.data();
  for (std::size_t i = 0; i < routes_.size(); ++i) {
    const std::uint32_t* at = &starts[i * lists];
    if (at[0] != at[lists]) routes_[i] = {0, all + at[0], all + at[1], all + at[2], all + at[3]};
  }
  subscribed_ = {};
}

// Creates a listener, or copies its counterpart in `original`.
Checks::Member Checks::make(const ListenerFactory& factory, Range scope,
                            const Checks* original) const {
  Member made{nullptr, &factory, scope};
  if (original == nullptr) {
    made.listener.reset(factory.create({groups_.data() + scope.first, scope.end - scope.first}));
    return made;
  }
  const Member* counterpart = original->find(factory, scope);
  SIM_ASSERT(counterpart != nullptr, "checks are copied before they are released");
  made.listener.reset(factory.copy(*counterpart->listener));
  return made;
}

const Checks::Member* Checks::find(const ListenerFactory& factory, Range scope) const {
  const auto is_it = [&](const Member& each) {
    return each.factory == &factory && each.scope == scope;
  };
  for (const Member& meter : meters_) {
    if (is_it(meter)) return &meter;
  }
  for (const std::uint32_t index : checkers_at_[scope.first]) {
    if (is_it(checkers_[index])) return &checkers_[index];
  }
  for (const std::uint32_t index : trackers_at_[scope.first]) {
    if (is_it(trackers_[index])) return &trackers_[index];
  }
  return nullptr;
}

// A scope is one group, or begins at the first.
template <class Tell>
void Checks::tell_listeners_of(std::size_t group, const Tell& tell) const {
  const auto tell_all = [&](const std::vector<Member>& members, const auto& by_first_group) {
    for (const std::uint32_t index : by_first_group[0]) {
      if (members[index].scope.contains(group)) tell(*members[index].listener);
    }
    if (group == 0) return;
    for (const std::uint32_t index : by_first_group[group]) tell(*members[index].listener);
  };
  if (!trackers_.empty()) tell_all(trackers_, trackers_at_);
  if (!checkers_.empty()) tell_all(checkers_, checkers_at_);
  for (const Member& each : meters_) tell(*each.listener);
}

void Checks::crashed(std::size_t group, NodeId node, Time at) {
  tell_listeners_of(group, [&](FactListener& each) { each.crashed(node, at); });
}

void Checks::settled(std::size_t group, Slot first, Slot end) {
  const auto tell = [&](const Member& each) {
    if (each.scope == Range{group, group + 1}) each.listener->settled(first, end);
  };
  for (const std::uint32_t index : trackers_at_[group]) tell(trackers_[index]);
  for (const std::uint32_t index : checkers_at_[group]) tell(checkers_[index]);
}

std::uint64_t Checks::bytes_held() const {
  constexpr std::uint64_t of_listener = 300;
  std::uint64_t bytes = routes_.size() * 40;
  for (const auto* members : {&trackers_, &checkers_}) {
    for (const Member& each : *members) bytes += of_listener + each.listener->bytes_held();
  }
  return bytes;
}

void Checks::clock_changed(std::size_t group, NodeId node, const ClockChange& change) {
  tell_listeners_of(group, [&](FactListener& each) { each.clock_changed(node, change); });
}

void Checks::fault_changed(const FaultPeriod& period, Time at) {
  for (FactListener* watcher : fault_watchers_) watcher->on_fault(period, at);
}

Violation violation_from_exception(const StatedFact& place, const char* culprit) {
  Violation violation{"assertion", {}, place.event, place.at, place.node, {place.event}};
  violation.step = place.cause ? place.cause : place.event;
  try {
    throw;
  } catch (const std::bad_alloc&) {
    throw;
  } catch (const FailedAssertion& broken) {
    violation.code = "ensure";
    violation.quote = broken.sentence;
    violation.sentence = violation.quote;
  } catch (...) {
    violation.code = "exception_in_check";
    violation.quote = exception_text();
    violation.sentence = Sentence("{} throws no exception, but threw {}", culprit, violation.quote);
  }
  if (place.fact != nullptr)
    violation.sentence += Sentence(", on the fact {}", place.fact->kind().name);
  return violation;
}

void Checks::report_exception(const StatedFact& place, const char* culprit) {
  violations_->raise(violation_from_exception(place, culprit));
}

void Checks::report_exception(const StatedFact& heard, const FactListener* culprit) {
  std::string name = "a tracker or meter";
  for (const Member& each : checkers_) {
    if (each.listener.get() != culprit) continue;
    name = "the check " + std::string(each.checker().property_);
  }
  report_exception(heard, name.c_str());
}

MetricValues Checks::measure(Time ended, EventId last) {
  MetricValues metrics;
  guarded({nullptr, last, {}, ended, {}, {}}, [&] {
    for (const Member& each : meters_) static_cast<Meter&>(*each.listener).report(metrics, ended);
  });
  return metrics;
}

// Only recorded runs come here, so an exception must not change the verdict.
std::vector<Note> Checks::findings(Time ended, const NodeNames& names) const {
  // A meter may speak of each of thousands of groups.
  constexpr std::size_t max_per_meter = 12;
  std::vector<Note> all;
  for (const Member& each : meters_) {
    Findings findings(names);
    try {
      static_cast<const Meter&>(*each.listener).tell(findings, ended);
    } catch (const std::exception& error) {
      findings.add("meter_failed", {"A meter or narrator threw an exception: {}", error.what()});
    }
    const std::vector<Note>& own = findings.all();
    const bool are_too_many = own.size() > max_per_meter + 1;
    all.insert(all.end(), own.begin(), are_too_many ? own.begin() + max_per_meter : own.end());
    if (!are_too_many) continue;
    all.push_back({"more_findings", formatted("{} more findings of this kind are left out",
                                              with_commas(own.size() - max_per_meter))});
  }
  return all;
}

void Checks::finish(Time at, EventId last, bool judges_objectives) {
  guarded({nullptr, last, {}, at, {}, {}}, [&] {
    for (std::size_t g = 0; g < groups_.size(); ++g) {
      for (const std::uint32_t index : checkers_at_[g]) {
        const Member& each = checkers_[index];
        const Active& check = active_[each.check];
        if (judges_objectives || !check.info.judges_objectives) {
          each.checker().finish(at, last);
        } else if (stated(check.own_facts) > 0) {
          each.checker().undecided("objectives_need_own_faults",
                                   "its objectives are for the scenario's own faults, and the run "
                                   "has random ones too");
        }
      }
    }
  });
}

void Checks::cut_short(Time at, EventId last) {
  guarded({nullptr, last, {}, at, {}, {}}, [&] {
    for (const Member& each : checkers_) each.checker().cut_short(at, last);
  });
}

void Checks::release() {
  for (Route& route : routes_) route = {route.stated};
  accounts_.assign(groups_.size(), nullptr);
  fault_watchers_.clear();
  message_watchers_.clear();
  meters_.clear();
  checkers_.clear();
  trackers_.clear();
  for (auto* indices : {&trackers_at_, &checkers_at_}) indices->assign(indices->size(), {});
}

std::uint64_t Checks::decided(const Active& check) const {
  if (check.info.counts_decisions) return check.decisions.count;
  // A check that hears nothing itself judges the state of its trackers.
  bool hears = false;
  check.own_facts.for_each_index([&](std::size_t) { hears = true; });
  const FactSet& kinds = hears ? check.own_facts : check.facts;
  return check.info.scope == CheckScope::group ? count(kinds, server_groups_) : stated(kinds);
}

std::uint64_t Checks::stated(const FactSet& kinds) const {
  std::uint64_t total = 0;
  kinds.for_each_index([&](std::size_t kind) { total += stated_by_kind_[kind]; });
  return total;
}

std::uint64_t Checks::count(const FactSet& kinds, std::size_t groups) const {
  std::uint64_t total = 0;
  kinds.for_each_index([&](std::size_t kind) {
    for (std::size_t g = 0; g < groups; ++g) total += routes_[g * kinds_ + kind].stated;
  });
  return total;
}

FactSet facts_of(const CheckInfo& check, const std::vector<Group>& groups) {
  return Checks(groups, 1, {&check, 1}).active().front().facts;
}

}  // namespace ballast
