// The rules of alerts and pages on the bench: each test compares the correct monitor with the
// mutant that breaks the rule.
#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <vector>

#include "algorithms/monitoring/monitor.h"
#include "tests/support/bench.h"
#include "tests/support/golden.h"
#include "tests/support/print.h"

namespace rules_test {

using namespace ballast;
using namespace ballast::monitoring;
using Bug = decltype(MonitorConfig::bug);

constexpr NodeId first{1}, second{2}, target{3}, pager{4};
constexpr Bug correct;

// --- Alerts -------------------------------------------------------------------------------------

// A monitor with one alerting rule and one target, which exports the metric x.
struct Evaluator : Bench<Monitor> {
  Evaluator(Bug bug, std::string_view expr, Duration pending_for = {}, Duration keep = {})
      : Bench(first, {first}, options(bug, {"Alert", "", parsed(expr), pending_for, keep, {}})) {
    start();
  }

  // Runs one round of a minute. A digit is the value of x, and '_' is a scrape that fails.
  Result scrape(char value) {
    set_clock(next);
    fire(Timer::scrape);
    if (value != '_') receive(target, Metrics{next, {{Labels::metric("x"), Number(value - '0')}}});
    next = next + 60_s;
    return fire(Timer::evaluate);
  }

  // Runs one round for each value, and marks the rounds after which the alert fires with F.
  std::string fires(std::string_view values) {
    std::string marks;
    for (const char value : values) {
      const Result step = scrape(value);
      REQUIRE(step.broken.empty());
      if (step.stated<AlertChanged>() > 0) firing = step.fact<AlertChanged>().firing;
      marks += firing ? 'F' : '.';
    }
    return marks;
  }

  static Query parsed(std::string_view expr) {
    Query query;
    REQUIRE(query.parse(expr) == "");
    return query;
  }
  static MonitorConfig options(Bug bug, const Rule& rule) {
    MonitorConfig config;
    config.bug = bug;
    config.rules = {rule};
    config.scraped = {{target, Labels().with("instance", "n3")}};
    config.monitors = {first};
    return config;
  }

  Time next;
  bool firing = false;
};

TEST_CASE("monitor: a resolved alert fires again when its condition returns") {
  CHECK(Evaluator(correct, "x > 0").fires("101") == "F.F");
  CHECK(Evaluator(Bug{"resolved_blocks_alert"}, "x > 0").fires("101") == "F..");
}

TEST_CASE("monitor: a pending alert keeps its start across a restart") {
  for (const Bug bug : {correct, Bug{"pending_lost"}}) {
    CAPTURE(bug);
    Evaluator node(bug, "x > 0", 120_s);
    CHECK(node.fires("11") == "..");
    node.crash_and_recover();
    CHECK(node.fires("111") == (bug == correct ? "FFF" : "..F"));
  }
}

TEST_CASE("monitor: an increase includes all that was counted since a counter's reset") {
  for (const Bug bug : {correct, Bug{"reset_loses_counts"}}) {
    CAPTURE(bug);
    Evaluator node(bug, "increase(x[5m]) >= 2");
    CHECK(node.fires("9") == ".");
    const auto step = node.scrape('2');
    if (bug == correct) {
      CHECK(step.fact<AlertChanged>().firing);
    } else {
      REQUIRE_FALSE(step.broken.empty());
      check_golden("algorithms/monitoring/rule_of_increase", std::string(step.broken));
    }
  }
}

TEST_CASE("monitor: a flapping target does not restart `for` while the condition holds") {
  const std::string_view flaps = "avg_over_time(up[5m]) < 1";
  CHECK(Evaluator(correct, flaps, 180_s).fires("_1_1_1") == "...FFF");
  CHECK(Evaluator(Bug{"flap_restarts_for"}, flaps, 180_s).fires("_1_1_1") == "......");
}

TEST_CASE("monitor: `keep_firing_for` also bridges scrapes that fail") {
  CHECK(Evaluator(correct, "x > 0", 0_s, 120_s).fires("1___") == "FFF.");
  CHECK(Evaluator(Bug{"no_data_resolves"}, "x > 0", 0_s, 120_s).fires("1___") == "F...");
}

// --- Pages --------------------------------------------------------------------------------------

Labels group() { return Labels().with("alertname", "Down"); }
Labels down(std::string_view instance) { return group().with("instance", instance); }

// A monitor that learns all its alerts from its only peer. A group's first flush begins after
// 1 s, and the next one 10 s later. The second monitor's turn comes 5 s into a flush.
struct Notifier : Bench<Monitor> {
  Notifier(NodeId self, Bug bug)
      : Bench(self, {first, second}, options(bug)), peer(self == first ? second : first) {
    start();
  }

  void hear(const AlertSet& firing, const std::vector<LogEntry>& log = {}) {
    peer_round = peer_round + 1_ms;
    receive(peer, Gossip{peer_round, firing, log});
  }
  // The peer reports that the pager has acknowledged its page about these alerts.
  void hear_of_page(const AlertSet& firing) { hear(firing, {{group(), firing, Time{} + 1_s}}); }
  Result notify_at(Duration time) {
    set_clock(Time{} + time);
    return fire(Timer::notify);
  }

  static MonitorConfig options(Bug bug) {
    MonitorConfig config;
    config.bug = bug;
    config.monitors = {first, second};
    config.pager = pager;
    config.route.group_wait = 1_s;
    config.route.group_interval = 10_s;
    config.peer_timeout = 5_s;
    config.retry_interval = 2_s;
    return config;
  }

  NodeId peer;
  Time peer_round;
};

TEST_CASE("monitor: the retries of a page end when the log shows that a peer has delivered it") {
  for (const Bug bug : {correct, Bug{"retry_ignores_log"}}) {
    CAPTURE(bug);
    Notifier node(first, bug);
    node.hear({down("a")});
    CHECK(node.notify_at(1_s).messages<Page>() == 1);
    CHECK(node.notify_at(3_s).messages<Page>() == 1);
    node.hear_of_page({down("a")});
    CHECK(node.notify_at(5_s).messages<Page>() == (bug == correct ? 0u : 1u));
  }
}

TEST_CASE("monitor: an alert that joins a paged group is paged after the group interval") {
  for (const Bug bug : {correct, Bug{"new_alert_awaits_repeat"}}) {
    CAPTURE(bug);
    Notifier node(first, bug);
    node.hear({down("a")});
    node.receive(pager, PageAck{node.notify_at(1_s).message<Page>().id});
    node.hear({down("a"), down("b")});
    CHECK(node.notify_at(10_s).messages<Page>() == 0);
    const auto step = node.notify_at(11_s);
    REQUIRE(step.messages<Page>() == (bug == correct ? 1u : 0u));
    if (bug == correct) CHECK(contains(step.message<Page>().firing, down("b")));
  }
}

TEST_CASE("monitor: a monitor does not repeat the page that its peer has logged") {
  for (const Bug bug : {correct, Bug{"log_not_shared"}}) {
    CAPTURE(bug);
    Notifier node(second, bug);
    node.hear({down("a")});
    CHECK(node.notify_at(1_s).messages<Page>() == 0);
    node.hear_of_page({down("a")});
    CHECK(node.notify_at(6_s).messages<Page>() == (bug == correct ? 0u : 1u));
  }
}

TEST_CASE("monitor: a page omits an alert that resolved during the wait for the turn") {
  for (const Bug bug : {correct, Bug{"firing_after_resolved"}}) {
    CAPTURE(bug);
    Notifier node(second, bug);
    node.hear({down("a"), down("b")});
    CHECK(node.notify_at(1_s).messages<Page>() == 0);
    node.hear({down("b")});
    const Page page = node.notify_at(6_s).message<Page>();
    CHECK(contains(page.firing, down("b")));
    CHECK(contains(page.firing, down("a")) == (bug != correct));
  }
}

}  // namespace rules_test
