// The invariants of alerts and pages.

#include <map>
#include <utility>

#include "algorithms/monitoring/checks/truth.h"
#include "algorithms/monitoring/config.h"

namespace ballast::monitoring {

namespace {

using AlertKey = std::pair<NodeId, std::uint64_t>;

// Derives from the conditions alone which alerts must fire, across the restarts of a monitor.
class AlertTiming final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<ConditionHeld, AlertChanged, RulesEvaluated>(this);
  }
  void on(const ConditionHeld& held, const StatedFact& heard) {
    Course& course = alerts_[{heard.node, digest(held.alert) + held.rule}];
    course.rule = held;
    course.holds = true;
  }
  void on(const AlertChanged& changed, const StatedFact& heard) {
    Course& course = alerts_[{heard.node, digest(changed.alert) + changed.rule}];
    course.rule.alert = changed.alert;
    course.fires = changed.firing;
  }
  void on(const RulesEvaluated& evaluated, const StatedFact& heard) {
    for (auto& [key, c] : alerts_) {
      if (key.first != heard.node) continue;
      if (c.holds != c.held) {
        c.since = evaluated.at;
        c.witness = heard.event;
      }
      c.held = std::exchange(c.holds, false);
      const Duration lasted = evaluated.at - c.since;
      c.due =
          c.held ? c.due || lasted >= c.rule.pending_for : c.due && lasted < c.rule.keep_firing_for;
      if (c.due == c.fires) continue;
      return raise(heard,
                   Sentence("{} {} {}, although its condition has been {} for {} and \"{}\" is {}",
                            heard.node, c.fires ? "fires" : "does not fire", c.rule.alert, c.held,
                            lasted, c.held ? "for" : "keep_firing_for",
                            c.held ? c.rule.pending_for : c.rule.keep_firing_for),
                   {c.witness});
    }
  }

 private:
  struct Course {
    ConditionHeld rule;
    bool holds = false;  // in this evaluation
    bool held = false;   // in the last one
    bool due = false;
    bool fires = false;
    Time since;
    EventId witness;
  };
  std::map<AlertKey, Course> alerts_;
};
const RegisterCheck<AlertTiming> alert_timing(
    {.name = "alert_timing",
     .summary = "An alert fires exactly when its condition has held at each evaluation for `for`, "
                "and until it has been false for `keep_firing_for`.",
     .source = "Prometheus, Alerting rules",
     .scope = CheckScope::all_groups});

// Tracks the active alerts of each monitor.
struct ActiveAlerts final : FactListener {
  struct Entry {
    AlertActive stated;
    Time since;
    EventId event;
  };
  void subscribe(Subscriptions& to) override { to.subscribe<AlertActive>(this); }
  void on(const AlertActive& fact, const StatedFact& heard) {
    all[{heard.node, digest(fact.alert)}] = {fact, heard.at, heard.event};
  }
  void crashed(NodeId node, Time) override {
    for (auto& [key, entry] : all) {
      if (key.first == node) entry.stated.active = false;
    }
  }
  std::map<AlertKey, Entry> all;
};

class PageCurrent final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    active_ = to.tracker<ActiveAlerts>();
    to.subscribe<AlertSent>(this);
  }
  void on(const AlertSent& sent, const StatedFact& heard) {
    const ActiveAlerts::Entry& entry = active_->all[{heard.node, digest(sent.alert)}];
    if (entry.stated.active) return;
    raise(heard, "sent_while_inactive",
          Sentence("{} sent {} as firing, but knew that it was resolved or muted", heard.node,
                   sent.alert),
          {entry.event});
  }

 private:
  ActiveAlerts* active_ = nullptr;
};
const RegisterCheck<PageCurrent> page_current(
    {.name = "page_current",
     .summary = "A monitor sends no alert as firing that it knows to be resolved or muted.",
     .source = "Alertmanager, High availability",
     .scope = CheckScope::all_groups});

// Applies the options anew to the alerts that a monitor knows. page_current then keeps a muted
// alert from being paged, and page_delivered has any other paged.
class AlertMuting final : public Checker {
 public:
  explicit AlertMuting(const Group& group) : group_(group) {}

  void subscribe(Subscriptions& to) override {
    active_ = to.tracker<ActiveAlerts>();
    to.subscribe<AlertKnown, MutingApplied>(this);
  }
  void crashed(NodeId node, Time) override { firing_[node].clear(); }
  void on(const AlertKnown& known, const StatedFact& heard) {
    const Labels labels = Labels::unpack(known.labels.bytes());
    firing_[heard.node][labels] = known;
    if (!known.firing) firing_[heard.node].erase(labels);
  }
  void on(const MutingApplied& applied, const StatedFact& heard) {
    const MonitorConfig* options = group_.options<MonitorConfig>(heard.node);
    for (const auto& [labels, known] : firing_[heard.node]) {
      if (options == nullptr || known.is_watchdog) continue;
      decided();
      const Sentence muted = why_muted(labels, firing_[heard.node], *options, applied.at);
      const ActiveAlerts::Entry& entry = active_->all[{heard.node, digest(known.alert)}];
      if (entry.stated.active == muted.empty()) continue;
      return raise(
          heard, muted.empty() ? "muted_without_reason" : "not_muted",
          muted.empty()
              ? Sentence("{} mutes {}, although no silence or inhibit rule applies", heard.node,
                         known.alert)
              : Sentence("{} takes {} as active, although {}", heard.node, known.alert, muted),
          {entry.event});
    }
  }

 private:
  using Firing = std::map<Labels, AlertKnown>;

  static Sentence why_muted(const Labels& alert, const Firing& firing, const MonitorConfig& options,
                            Time at) {
    for (const Silence& silence : options.silences) {
      if (silence.from <= at && at < silence.until && silence.matchers.selects(alert))
        return {"it is silenced from {} to {}", silence.from, silence.until};
    }
    for (const Inhibition& rule : options.inhibit_rules) {
      for (const auto& [source, known] : firing) {
        const bool mutual = rule.source.selects(alert) && rule.target.selects(source);
        if (!mutual && rule.target.selects(alert) && rule.source.selects(source) &&
            source.only(rule.equal) == alert.only(rule.equal)) {
          return {"{} inhibits it", known.alert};
        }
      }
    }
    return {};
  }

  Group group_;
  ActiveAlerts* active_ = nullptr;
  std::map<NodeId, Firing> firing_;
};
const RegisterCheck<AlertMuting> alert_muting(
    {.name = "alert_muting",
     .summary = "A firing alert is muted exactly while a silence or an inhibit rule applies to it.",
     .source = "Alertmanager, Silences and Inhibition",
     .counts_decisions = true});

class PageDelivered final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    truth_ = to.tracker<GroundTruth>();
    active_ = to.tracker<ActiveAlerts>();
    to.subscribe<Paged, RulesEvaluated>(this);
  }
  void on(const Paged& paged, const StatedFact& heard) {
    decided();
    told_until_[{heard.node, digest(paged.alert)}] =
        paged.news == News::resolved ? heard.at : Time::max();
  }
  void on(const RulesEvaluated&, const StatedFact& heard) {
    if (!truth_->keeps_time(heard.node)) return;
    for (const auto& [key, entry] : active_->all) {
      const AlertActive& alert = entry.stated;
      if (key.first != heard.node || !alert.active) continue;
      // The margin covers a slow clock, a page under way, and the new page.
      const Duration limit = alert.within + alert.within / 8 + 3 * truth_->slowest();
      if (heard.at - entry.since <= limit) continue;
      // A "resolved" that the log has missed, through a fault, stands until the next repeat.
      const auto told = told_until_.find({alert.pager, key.second});
      if (told != told_until_.end() &&
          (told->second >= entry.since ||
           !truth_->undisturbed_since(truth_->alerting(), told->second - limit)))
        continue;
      if (!truth_->undisturbed_since({heard.node, alert.pager}, heard.at - limit)) continue;
      return raise(heard, "not_told",
                   Sentence("{} has been active at {} since {}, but {} was not told within {}",
                            alert.alert, heard.node, entry.since, alert.pager, alert.within),
                   {entry.event});
    }
  }

 private:
  const GroundTruth* truth_ = nullptr;
  const ActiveAlerts* active_ = nullptr;
  std::map<AlertKey, Time> told_until_;
};
const RegisterCheck<PageDelivered> page_delivered(
    {.name = "page_delivered",
     .summary = "An active alert is paged within its group's wait, the monitor's turn and a retry, "
                "while the monitor reaches the pager.",
     .source = "Alertmanager, High availability",
     .scope = CheckScope::all_groups,
     .counts_decisions = true});

class PageOnce final : public Checker {
 public:
  explicit PageOnce(const Group& group) {
    if (const auto* options = group.options<MonitorConfig>(group.nodes.front()))
      processing_ = options->peer_timeout / 4;
  }

  void subscribe(Subscriptions& to) override {
    truth_ = to.tracker<GroundTruth>();
    to.subscribe<PageLogged, PageSent>(this);
  }
  void on(const PageLogged& page, const StatedFact& heard) {
    Logged& last = log_[page.group];
    if (last.by && std::pair(page.at, page.firing) <= std::pair(last.page.at, last.page.firing))
      return;
    last = {page, heard.node, heard.at, heard.event};
  }
  void on(const PageSent& page, const StatedFact& heard) {
    const Logged& last = log_[page.group];
    if (!last.by || last.page.firing != page.firing || last.page.at <= page.repeats_until) return;
    if (heard.at <= last.at + truth_->slowest() + processing_) return;
    if (!truth_->undisturbed_since({last.by, heard.node}, last.at)) return;
    raise(
        heard, "duplicate_page",
        Sentence(
            "{} sent the page of group {} that {} had delivered at {}, with no fault between them",
            heard.node, page.group, last.by, last.at),
        {last.event});
  }

 private:
  struct Logged {
    PageLogged page;
    NodeId by;
    Time at;
    EventId event;
  };
  const GroundTruth* truth_ = nullptr;
  Duration processing_;  // the time that the CPUs of two monitors may add to a message
  std::map<GroupId, Logged> log_;
};
const RegisterCheck<PageOnce> page_once(
    {.name = "page_once",
     .summary = "A delivered page is not sent again before its repeat is due, unless a fault kept "
                "the monitors from sharing it.",
     .source = "Alertmanager, High availability"});

}  // namespace

}  // namespace ballast::monitoring
