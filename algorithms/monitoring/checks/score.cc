// Compares the pages with the faults that really happened.

#include <algorithm>
#include <set>

#include "algorithms/monitoring/checks/truth.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/protocol/checking/meter.h"

namespace ballast::monitoring {

namespace {

// Tracks the pages that announce an alert as new.
struct Announcements final : FactListener {
  struct Entry {
    AlertId alert;
    NodeId pager;
    Time at;
    EventId event;
    bool duplicate = false;  // the pager's last word on the alert was "firing" already
    bool concerns(NodeId node) const { return !node || !alert.instance || alert.instance == node; }
  };
  void subscribe(Subscriptions& to) override { to.subscribe<Paged>(this); }
  void on(const Paged& paged, const StatedFact& heard) {
    const std::uint64_t key = digest(paged.alert) + heard.node.value;
    if (paged.opens_page) ++pages;
    if (paged.news == News::resolved) firing.erase(key);
    if (paged.news != News::firing) return;
    all.push_back({paged.alert, heard.node, heard.at, heard.event, !firing.insert(key).second});
  }
  std::vector<Entry> all;
  std::set<std::uint64_t> firing;
  std::uint64_t pages = 0;
};

class FaultAlerted final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    truth_ = to.tracker<GroundTruth>();
    told_ = to.tracker<Announcements>();
    to.subscribe<AlertExpected>(this);
  }
  void on(const AlertExpected& expected, const StatedFact& heard) {
    expected_[{heard.node, digest(expected)}] = expected;
  }
  void finish(Time at, EventId last) override {
    for (const auto& [key, expected] : expected_)
      judge(expected, {nullptr, last, {}, at, key.first, {}});
  }
  void cut_short(Time at, EventId) override {
    if (!expected_.empty()) undecided("cut_short", Sentence("the run was cut short at {}", at));
  }

 private:
  void judge(const AlertExpected& expected, const StatedFact& end) const {
    const NodeId node = expected.alert.instance;
    for (const FaultPeriod& e : truth_->faults()) {
      if (class_of(e) == expected.fault && (!node || e.touches(node)))
        return judge(expected, e, end);
    }
    undecided(
        "expected_fault_missing",
        Sentence(
            "{} is expected after a {} fault, but no such fault happened; add one to \"faults\"",
            expected.alert, expected.fault));
  }

  void judge(AlertExpected expected, const FaultPeriod& fault, const StatedFact& end) const {
    if (fault.node) expected.alert.instance = fault.node;
    const Time deadline = fault.from + expected.within;
    const Announcements::Entry* first = nullptr;
    for (const Announcements::Entry& told : told_->all) {
      if (told.pager != end.node || told.at < fault.from ||
          !told.concerns(expected.alert.instance) ||
          told.alert.alertname != expected.alert.alertname)
        continue;
      if (first == nullptr) {
        first = &told;
      } else if (expected.once && told.alert.hash == first->alert.hash &&
                 (told.duplicate || told.at < fault.recurred)) {
        return raise(end, "paged_twice",
                     Sentence("{} was paged twice for one fault: at {} and at {}", told.alert,
                              first->at, told.at),
                     {first->event, told.event});
      }
    }
    if (first == nullptr && end.at <= deadline) {
      return undecided("ended_before_deadline",
                       Sentence("{} is due by {}, but the run ended at {}; raise \"duration\"",
                                expected.alert, deadline, end.at));
    }
    const bool is_in_time = first != nullptr && first->at <= deadline;
    if (const std::string& why = truth_->why_rule_is_left_out(); !is_in_time && !why.empty())
      return undecided("rule_unsupported", Sentence("a monitor has left out a rule: {}", why));
    decided();
    if (is_in_time) return;
    Sentence late("{} was not paged within {} of the {} fault at {}", expected.alert,
                  expected.within, expected.fault, fault.from);
    if (first) late += Sentence(", but at {}", first->at);
    raise(end, first ? "paged_late" : "never_paged", late, {first ? first->event : EventId{}});
  }

  const GroundTruth* truth_ = nullptr;
  const Announcements* told_ = nullptr;
  std::map<std::pair<NodeId, std::uint64_t>, AlertExpected> expected_;
};
const RegisterCheck<FaultAlerted> fault_alerted(
    {.name = "fault_alerted",
     .summary = "Each fault that a pager's `expect` names is paged in time, and once.",
     .source = "Beyer et al., The Site Reliability Workbook, chapter 5",
     .scope = CheckScope::all_groups,
     .counts_decisions = true,
     .judges_objectives = true});

constexpr MetricInfo time_to_alert{
    "time_to_alert", MetricUnit::duration,
    "The mean time from a crash to the first page about that node or about no single node."};
constexpr MetricInfo unalerted_crashes{"unalerted_crashes", MetricUnit::count,
                                       "Crashes that no such page followed."};
constexpr MetricInfo page_count{"pages", MetricUnit::count,
                                "Pages, including repeats and resolutions."};
constexpr MetricInfo false_alerts{"false_alerts", MetricUnit::count,
                                  "Paged alerts without any fault in the ten minutes before."};
constexpr MetricInfo indirect_alerts{
    "indirect_alerts", MetricUnit::count,
    "Paged alerts about a healthy node, after a fault of a link or of another node."};
constexpr MetricInfo duplicate_alerts{
    "duplicate_alerts", MetricUnit::count,
    "Alerts that were paged as new while the operator knew of them."};

class AlertMeter final : public Meter {
 public:
  void subscribe(Subscriptions& to) override {
    truth_ = to.tracker<GroundTruth>();
    told_ = to.tracker<Announcements>();
  }
  void report(MetricValues& out, Time ended) override {
    if (truth_->withholds(out, {time_to_alert, unalerted_crashes, page_count, false_alerts,
                                indirect_alerts, duplicate_alerts}))
      return;
    report_crashes(out, ended);
    std::uint64_t unfounded = 0, indirect = 0, duplicates = 0;
    for (const Announcements::Entry& told : told_->all) {
      bool any = false, own = false;
      for (const FaultPeriod& fault : truth_->faults()) {
        if (!follows(told, fault)) continue;
        any = true;
        own = own || !told.alert.instance || (fault.node && fault.node == told.alert.instance);
      }
      if (told.duplicate) {
        ++duplicates;
      } else if (!own) {
        ++(any ? indirect : unfounded);
      }
    }
    out.set(page_count, told_->pages);
    out.set(false_alerts, unfounded);
    out.set(indirect_alerts, indirect);
    out.set(duplicate_alerts, duplicates);
  }

  void tell(Findings& findings, Time) const override {
    constexpr std::size_t max_alerts = 4;
    std::size_t alerts = 0;
    for (const Announcements::Entry& told : told_->all) {
      if (told.duplicate || ++alerts > max_alerts) continue;
      const FaultPeriod* fault = fault_before(told);
      Note& finding = findings.add(
          "alert_paged", {"The alert {} was paged at {}, {}", told.alert, told.at,
                          fault == nullptr ? Sentence("with no fault in the ten minutes before")
                                           : Sentence("{} after {}", rounded(told.at - fault->from),
                                                      words(*fault))});
      finding.with("alert", told.alert.alertname).with("at", told.at);
      if (told.alert.instance) finding.with("instance", findings.name_of(told.alert.instance));
      if (fault == nullptr) continue;
      finding.with("fault", fault->name).with("delay_ns", told.at - fault->from);
      if (fault->node) finding.with("fault_node", findings.name_of(fault->node));
    }
    if (alerts == 0) findings.add("no_alert_paged", "No alert was paged");
    if (alerts > max_alerts)
      findings.add("more_alerts_paged",
                   {"{} followed", counted(alerts - max_alerts, "more alert")});
  }

 private:
  // Prefers a fault of the node that the alert is about. Of a fault that comes and goes, returns
  // the first period since the previous page of this alert.
  const FaultPeriod* fault_before(const Announcements::Entry& told) const {
    const FaultPeriod *any = nullptr, *own = nullptr;
    for (const FaultPeriod& fault : truth_->faults()) {
      if (!follows(told, fault)) continue;
      any = &fault;
      if (fault.node && fault.node == told.alert.instance) own = &fault;
    }
    const FaultPeriod* last = own != nullptr ? own : any;
    if (last == nullptr) return nullptr;
    Time previous;
    for (const Announcements::Entry& other : told_->all) {
      if (other.alert.hash == told.alert.hash && other.at < last->from) previous = other.at;
    }
    return &*std::ranges::find_if(truth_->faults(), [&](const FaultPeriod& fault) {
      return fault.name == last->name && fault.node == last->node &&
             fault.links.digest() == last->links.digest() && fault.from >= previous &&
             follows(told, fault);
    });
  }
  static Sentence words(const FaultPeriod& fault) {
    if (!fault.node) return Sentence("a fault of the network ({})", fault.name);
    if (fault.target == FaultTarget::crash || fault.target == FaultTarget::pause) {
      return Sentence("the {} of {}", fault.target, fault.node);
    }
    return Sentence("a fault of {} ({})", fault.node, fault.name);
  }

  static bool follows(const Announcements::Entry& told, const FaultPeriod& fault) {
    return class_of(fault) && fault.from <= told.at && told.at - aftermath <= fault.until;
  }

  // A node that is still down at the end may yet be paged, or never.
  void report_crashes(MetricValues& out, Time ended) const {
    Duration total;
    std::uint64_t crashes = 0, alerted = 0, pending = 0;
    for (const FaultPeriod& fault : truth_->faults()) {
      if (fault.target != FaultTarget::crash) continue;
      ++crashes;
      const auto page = std::ranges::find_if(told_->all, [&](const Announcements::Entry& told) {
        return follows(told, fault) && told.at < fault.recurred && told.concerns(fault.node);
      });
      if (page != told_->all.end()) {
        total += page->at - fault.from;
        ++alerted;
      } else if (fault.is_open()) {
        total += ended - fault.from;
        ++pending;
      }
    }
    out.set(time_to_alert, total, alerted + pending,
            pending > 0 ? "the run ends before a crash is paged" : "");
    out.set(unalerted_crashes, crashes - alerted);
  }

  const GroundTruth* truth_ = nullptr;
  const Announcements* told_ = nullptr;
};
const RegisterMeter<AlertMeter> alert_meter({"pager"},
                                            {time_to_alert, unalerted_crashes, page_count,
                                             false_alerts, indirect_alerts, duplicate_alerts});

}  // namespace

}  // namespace ballast::monitoring
