// The facts of monitors and pagers.
#pragma once

#include <string_view>

#include "algorithms/monitoring/series.h"
#include "sim/base/blob.h"
#include "sim/base/sentence.h"
#include "sim/protocol/fact_ids.h"

namespace ballast::monitoring {

// Identifies an alert.
struct AlertId {
  Blob alertname;
  NodeId instance;         // none if the alert has no such label
  std::uint32_t hash = 0;  // of all labels
  static AlertId of(const Labels& labels);
  BALLAST_DESCRIBE(AlertId, alertname, instance, hash);
};
Sentence to_sentence(const AlertId& alert);

using GroupId = Id<struct AlertGroupTag, std::uint32_t>;

// A rule's condition holds in the evaluation that the next RulesEvaluated ends.
struct ConditionHeld {
  AlertId alert;
  Duration pending_for;
  Duration keep_firing_for;
  std::uint32_t rule = 0;  // as in Alert
  BALLAST_DESCRIBE_AS("condition_held", ConditionHeld, alert, pending_for, keep_firing_for, rule);
};

struct AlertChanged {
  AlertId alert;
  bool firing = false;
  std::uint32_t rule = 0;
  BALLAST_DESCRIBE_AS("alert_changed", AlertChanged, alert, firing, rule);
};

struct RulesEvaluated {
  Time at;  // on the monitor's clock
  BALLAST_DESCRIBE_AS("rules_evaluated", RulesEvaluated, at);
};

// An alert is active while the monitor knows that it fires somewhere, and nothing mutes it.
struct AlertActive {
  AlertId alert;
  bool active = false;
  NodeId pager;
  Duration within;  // the longest wait for a page
  BALLAST_DESCRIBE_AS("alert_active", AlertActive, alert, active, pager, within);
};

// Only a monitor with silences or inhibit rules states the next two.
struct AlertKnown {
  AlertId alert;
  Blob labels;  // see Labels::packed()
  bool firing = false;
  bool is_watchdog = false;  // never stated as active
  BALLAST_DESCRIBE_AS("alert_known", AlertKnown, alert, labels, firing, is_watchdog);
};

struct MutingApplied {
  Time at;  // on the monitor's clock
  BALLAST_DESCRIBE_AS("muting_applied", MutingApplied, at);
};

struct AlertSent {
  AlertId alert;
  BALLAST_DESCRIBE_AS("alert_sent", AlertSent, alert);
};

struct PageSent {
  GroupId group;
  ValueDigest firing;
  Time repeats_until;  // a page that was logged up to this time is due again
  BALLAST_DESCRIBE_AS("page_sent", PageSent, group, firing, repeats_until);
};

struct PageLogged {
  GroupId group;
  ValueDigest firing;
  Time at;
  BALLAST_DESCRIBE_AS("page_logged", PageLogged, group, firing, at);
};

// The state of an alert in a page. `repeated` means that the sender knew of an earlier page.
BALLAST_ENUM(News, firing, repeated, resolved);

struct Paged {
  AlertId alert;
  News news = News::firing;
  bool opens_page = false;  // the first alert of its page
  BALLAST_DESCRIBE_AS("paged", Paged, alert, news, opens_page);
};

// `link` is any fault of a link; `node` is a fault of the CPU, the disk or the clock.
BALLAST_ENUM(FaultClass, crash, pause, link, node);

// Hands an Expectation of the scenario to the check fault_alerted.
struct AlertExpected {
  AlertId alert;  // the hash is 0
  FaultClass fault = FaultClass::crash;
  bool once = true;
  Duration within;
  BALLAST_DESCRIBE_AS("alert_expected", AlertExpected, alert, fault, once, within);
};

}  // namespace ballast::monitoring
