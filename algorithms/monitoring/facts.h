// The facts of monitors and pagers.
#pragma once

#include <array>
#include <string_view>

#include "algorithms/monitoring/series.h"
#include "sim/protocol/sentence.h"

namespace ballast::monitoring {

// An alert's name within a fact, which holds no strings. A longer name is abbreviated to its start
// and a digest.
struct AlertName {
  std::array<char, 24> letters = {};
  static AlertName of(std::string_view name);
  std::string_view text() const;
  friend void fold(Fingerprint& f, const AlertName& n) { ballast::fold(f, n.text()); }
  friend void write_json(JsonWriter& w, const AlertName& n) { w.value(n.text()); }
};

// Identifies an alert.
struct AlertId {
  AlertName alertname;
  NodeId instance;         // none if the alert has no such label
  std::uint32_t hash = 0;  // of all labels
  static AlertId of(const Labels& labels);
  static constexpr std::string_view name = "AlertId";
  static constexpr auto fields =
      Fields{field("alertname", &AlertId::alertname), field("instance", &AlertId::instance),
             field("hash", &AlertId::hash)};
};
Sentence in_words(const AlertId& alert);

using GroupId = Id<struct AlertGroupTag, std::uint32_t>;

// A rule's condition holds in the evaluation that the next RulesEvaluated ends.
struct ConditionHeld {
  AlertId alert;
  Duration pending_for;
  Duration keep_firing_for;
  static constexpr std::string_view name = "condition_held";
  static constexpr auto fields = Fields{field("alert", &ConditionHeld::alert),
                                        field("pending_for", &ConditionHeld::pending_for),
                                        field("keep_firing_for", &ConditionHeld::keep_firing_for)};
};

struct AlertChanged {
  AlertId alert;
  bool firing = false;
  static constexpr std::string_view name = "alert_changed";
  static constexpr auto fields =
      Fields{field("alert", &AlertChanged::alert), field("firing", &AlertChanged::firing)};
};

struct RulesEvaluated {
  Time at;  // on the monitor's clock
  static constexpr std::string_view name = "rules_evaluated";
  static constexpr auto fields = Fields{field("at", &RulesEvaluated::at)};
};

// An alert is active while the monitor knows that it fires somewhere, and nothing mutes it.
struct AlertActive {
  AlertId alert;
  bool active = false;
  NodeId pager;
  Duration within;  // the longest wait for a page
  static constexpr std::string_view name = "alert_active";
  static constexpr auto fields =
      Fields{field("alert", &AlertActive::alert), field("active", &AlertActive::active),
             field("pager", &AlertActive::pager), field("within", &AlertActive::within)};
};

struct AlertSent {
  AlertId alert;
  static constexpr std::string_view name = "alert_sent";
  static constexpr auto fields = Fields{field("alert", &AlertSent::alert)};
};

struct PageSent {
  GroupId group;
  ValueDigest firing;
  Time repeats_until;  // a page that was logged up to this time is due again
  static constexpr std::string_view name = "page_sent";
  static constexpr auto fields =
      Fields{field("group", &PageSent::group), field("firing", &PageSent::firing),
             field("repeats_until", &PageSent::repeats_until)};
};

struct PageLogged {
  GroupId group;
  ValueDigest firing;
  Time at;
  static constexpr std::string_view name = "page_logged";
  static constexpr auto fields =
      Fields{field("group", &PageLogged::group), field("firing", &PageLogged::firing),
             field("at", &PageLogged::at)};
};

// The state of an alert in a page. `repeated` means that the sender knew of an earlier page.
enum class News : std::uint8_t { firing, repeated, resolved };
constexpr auto enumerators(News) {
  return std::array<std::string_view, 3>{"firing", "repeated", "resolved"};
}

struct Paged {
  AlertId alert;
  News news = News::firing;
  bool opens_page = false;  // the first alert of its page
  static constexpr std::string_view name = "paged";
  static constexpr auto fields = Fields{field("alert", &Paged::alert), field("news", &Paged::news),
                                        field("opens_page", &Paged::opens_page)};
};

// `link` is any fault of a link; `node` is a fault of the processor, the disk or the clock.
enum class FaultClass : std::uint8_t { crash, pause, link, node };
constexpr auto enumerators(FaultClass) {
  return std::array<std::string_view, 4>{"crash", "pause", "link", "node"};
}

// Hands an Expectation of the scenario to the check fault_alerted.
struct AlertExpected {
  AlertId alert;  // the hash is 0
  FaultClass fault = FaultClass::crash;
  bool once = true;
  Duration within;
  static constexpr std::string_view name = "alert_expected";
  static constexpr auto fields =
      Fields{field("alert", &AlertExpected::alert), field("fault", &AlertExpected::fault),
             field("once", &AlertExpected::once), field("within", &AlertExpected::within)};
};

}  // namespace ballast::monitoring
