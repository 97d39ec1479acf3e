#include "algorithms/monitoring/facts.h"

#include <charconv>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/protocol/register_fact.h"

namespace ballast::monitoring {

AlertId AlertId::of(const Labels& labels) {
  AlertId id{Blob(labels["alertname"]), {}, static_cast<std::uint32_t>(digest(labels))};
  if (const std::string_view node = labels["instance"]; node.starts_with('n')) {
    std::from_chars(node.data() + 1, node.data() + node.size(), id.instance.value);
  }
  return id;
}

namespace {

Subject alert_subject(const AlertId& alert) {
  return Subject::of<AlertId>(digest(alert.alertname), alert.instance.value);
}

template <class F>
Topics its_alert(const F& fact) {
  return {alert_subject(fact.alert)};
}

const RegisterFact<ConditionHeld> condition_held(
    {.summary = "The condition of an alert holds in this evaluation.",
     .words =
         [](const ConditionHeld& f) { return Sentence("found the condition of {} true", f.alert); },
     .topics = its_alert});
const RegisterFact<AlertChanged> alert_changed(
    {.summary = "An alert of a monitor has begun or ceased to fire.",
     .words =
         [](const AlertChanged& f) {
           return f.firing ? Sentence("fired {}", f.alert) : Sentence("resolved {}", f.alert);
         },
     .topics = its_alert,
     .is_milestone = true});
const RegisterFact<RulesEvaluated> rules_evaluated(
    {.summary = "A monitor has evaluated all its rules.", .in_stories = InStories::never});
const RegisterFact<AlertActive> alert_active(
    {.summary = "A monitor knows of a firing alert that nothing mutes, or no longer does.",
     .words =
         [](const AlertActive& f) {
           return f.active ? Sentence("took {} as active", f.alert)
                           : Sentence("took {} as resolved or muted", f.alert);
         },
     .topics = its_alert});
const RegisterFact<AlertKnown> alert_known(
    {.summary = "A monitor has learnt that an alert fires at some monitor, or no longer does.",
     .words =
         [](const AlertKnown& f) {
           return f.firing ? Sentence("knew {} as firing", f.alert)
                           : Sentence("knew {} as resolved", f.alert);
         },
     .topics = its_alert});
const RegisterFact<MutingApplied> muting_applied(
    {.summary = "A monitor has applied its silences and inhibit rules to the firing alerts.",
     .in_stories = InStories::never});
const RegisterFact<AlertSent> alert_sent(
    {.summary = "A monitor has sent an alert to the pager as firing.",
     .words = [](const AlertSent& f) { return Sentence("sent {} as firing", f.alert); },
     .topics = its_alert});
const RegisterFact<PageSent> page_sent(
    {.summary = "A monitor has sent a page for a group of alerts.", .words = [](const PageSent& f) {
       return Sentence("sent a page for group {} with the alerts {}", f.group, f.firing);
     }});
const RegisterFact<PageLogged> page_logged(
    {.summary = "A monitor has logged a page that the pager acknowledged.",
     .words = [](const PageLogged& f) {
       return Sentence("logged the page for group {} with the alerts {}", f.group, f.firing);
     }});
const RegisterFact<Paged> paged_fact(
    {.summary = "The pager has told the operator about an alert.",
     .words = [](const Paged& f) { return Sentence("paged {} as {}", f.alert, f.news); },
     .topics = its_alert,
     .is_milestone = true,
     .alert = [](const Paged& f) -> std::optional<RaisedAlert> {
       if (f.news != News::firing) return std::nullopt;
       return RaisedAlert{f.alert.alertname, f.alert.instance};
     }});
const RegisterFact<AlertExpected> alert_expected(
    {.summary = "The scenario expects a page after a fault.", .in_stories = InStories::never});

}  // namespace

Sentence to_sentence(const AlertId& alert) {
  Sentence words(visible(alert.alertname.bytes()));
  if (alert.instance) words += Sentence(" of {}", alert.instance);
  return words.about(alert_subject(alert));
}

}  // namespace ballast::monitoring
