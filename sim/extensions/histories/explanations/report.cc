#include "sim/extensions/histories/explanations/report.h"

#include <algorithm>

#include "sim/base/describe.h"
#include "sim/base/sentence.h"
#include "sim/base/sort.h"
#include "sim/base/text.h"
#include "sim/history/linearizability/headline.h"

namespace ballast::history {
namespace {

constexpr std::size_t max_listed = 20;  // operations of a core, keys

std::string object_name(const History& history, std::uint32_t object) {
  const std::string& name = history.objects[object];
  return name.empty() ? "the history" : "key " + name;
}

std::string count(std::size_t n, const std::string& what) {
  return with_commas(n) + " " + what + (n == 1 ? "" : "s");
}

}  // namespace

std::string line_of(const History& history, OperationIndex index) {
  const RecordedOperation& op = history.operations[index];
  std::string who = say_process(op.process, history.values);
  who.resize(std::max<std::size_t>(who.size(), 12), ' ');
  std::string what = say(op, history.values);
  what.resize(std::max<std::size_t>(what.size(), 24), ' ');
  return who + "  " + what + "  " + say_time(history, op.invoked) + " to " +
         (op.known() ? say_time(history, op.ended) : "unknown");
}

void write_operation(JsonWriter& w, const History& history, OperationIndex index) {
  const RecordedOperation& op = history.operations[index];
  w.begin_object().key("process").raw(history.values.json(op.process));
  w.member("f", name_of(op.action));
  if (op.line > 0) w.member("line", op.line);
  if (op.action == Action::cas) {
    w.key("value").begin_array().raw(history.values.json(op.expected));
    w.raw(history.values.json(op.argument)).end_array();
  } else {
    const bool looks = op.action == Action::read || op.action == Action::dequeue ||
                       op.action == Action::acquire || (op.action == Action::propose && op.known());
    w.key("value").raw(history.values.json(looks ? op.result : op.argument));
  }
  constexpr std::array<std::string_view, 3> outcomes{"ok", "refused", "info"};
  w.member("outcome", outcomes[static_cast<std::size_t>(op.outcome)]);
  w.member("invoked", op.invoked.ns);
  if (op.known()) w.member("returned", op.ended.ns);
  w.end_object();
}

namespace {

void add_list(std::string& text, const History& history, const std::string& heading,
              const OperationList& operations) {
  if (operations.empty()) return;
  text += "  " + heading + "\n";
  for (std::size_t i = 0; i < operations.size() && i < max_listed; ++i) {
    text += "    " + line_of(history, operations[i]) + "\n";
  }
  if (operations.size() > max_listed) {
    text += "    and " + std::to_string(operations.size() - max_listed) + " more\n";
  }
}

std::string in_text(const Judgement& judgement, const Explanation& explanation) {
  const History& history = *judgement.history;
  const ObjectVerdict& verdict = judgement.check->objects()[explanation.object];
  std::string text = explanation.headline.empty() ? "" : explanation.headline + "\n";
  text += object_name(history, explanation.object) + ": " + explanation.sentence + "\n";
  add_list(
      text, history,
      formatted("{} of {} that cannot be explained{}", count(explanation.core.size(), "operation"),
                with_commas(verdict.operations.size()),
                explanation.core.size() == 1 ? ""
                : explanation.irreducible    ? " together; this set is minimal"
                                             : " together; a smaller set may exist"),
      explanation.core);
  add_list(text, history, "related operations that may have taken effect:", explanation.maybe);
  if (!explanation.order.empty()) {
    const std::size_t shown = std::min<std::size_t>(explanation.order.size(), 5);
    add_list(
        text, history,
        count(explanation.order.size(), "operation") + " can be explained; the last are:",
        {explanation.order.end() - static_cast<std::ptrdiff_t>(shown), explanation.order.end()});
  }
  return text;
}

void write_operations(JsonWriter& w, const History& history, std::string_view key,
                      const OperationList& operations) {
  w.key(key).begin_array();
  for (const OperationIndex index : operations) write_operation(w, history, index);
  w.end_array();
}

void write_explanation(JsonWriter& w, const Judgement& judgement, const Explanation& explanation) {
  const History& history = *judgement.history;
  w.begin_object();
  w.member("key", std::string_view(history.objects[explanation.object]));
  if (!explanation.anomaly.empty()) w.member("code", explanation.anomaly);
  if (!explanation.headline.empty()) w.member("headline", std::string_view(explanation.headline));
  w.member("why", std::string_view(explanation.sentence));
  if (explanation.stuck != never) {
    w.key("stuck");
    write_operation(w, history, explanation.stuck);
  }
  write_operations(w, history, "core", explanation.core);
  write_operations(w, history, "maybe", explanation.maybe);
  w.member("irreducible", explanation.irreducible);
  w.member("explained", explanation.order.size());
  w.key("states").begin_array();
  for (const std::string& state : explanation.states) w.value(std::string_view(state));
  w.end_array().end_object();
}

}  // namespace

Judgement judge(const History& history, Model model, const LinearizabilityCheck& check,
                std::size_t most) {
  Judgement judgement{&history, model, &check, {}};
  for (const ObjectVerdict& verdict : check.objects()) {
    if (verdict.answer != Linearizability::no) continue;
    if (judgement.explanations.size() == most) break;
    Explanation& why = judgement.explanations.emplace_back(explain(history, model, verdict));
    if (why.stuck == never) continue;
    const Headline headline =
        headline_of(history, model, verdict.operations, why.stuck, Participants(history));
    if (headline.anomaly == ObjectAnomaly::unnamed) continue;
    why.anomaly = name_of(headline.anomaly);
    why.headline = std::string(title_of(headline.anomaly)) + ": " + headline.text;
  }
  sort_by(judgement.explanations, [&](const Explanation& each) {
    return each.stuck == never ? never : history.operations[each.stuck].returned;
  });
  return judgement;
}

std::string as_text(const Judgement& judgement) {
  const LinearizabilityCheck& check = *judgement.check;
  const History& history = *judgement.history;
  std::size_t bad = 0;
  std::vector<std::string> undecided;
  for (const ObjectVerdict& verdict : check.objects()) {
    if (verdict.answer == Linearizability::no) ++bad;
    if (verdict.answer == Linearizability::unknown) {
      undecided.push_back(object_name(history, verdict.object));
    }
  }
  std::string text(name_of(check.answer()));
  text += formatted(": {} on {} as {}{}\n", count(history.operations.size(), "operation"),
                    count(check.objects().size(), "object"), name_of(judgement.model),
                    check.nodes() > 0 ? ", " + count(check.nodes(), "configuration") : "");
  if (bad > 1) text += with_commas(bad) + " objects are not linearizable\n";
  for (const Explanation& each : judgement.explanations) text += "\n" + in_text(judgement, each);
  if (bad > judgement.explanations.size()) {
    text += "\n" + count(bad - judgement.explanations.size(), "object") + " more\n";
  }
  if (undecided.empty()) return text;
  text += "\nundecided within the limits: ";
  for (std::size_t i = 0; i < undecided.size() && i < max_listed; ++i) {
    text += (i > 0 ? ", " : "") + undecided[i];
  }
  if (undecided.size() > max_listed) {
    text += " and " + std::to_string(undecided.size() - max_listed) + " more";
  }
  return text + "\n";
}

ResultRow as_data(const Judgement& judgement) {
  const LinearizabilityCheck& check = *judgement.check;
  const History& history = *judgement.history;
  std::string violations;
  JsonWriter w(violations, JsonWriter::Style::indented);
  w.begin_array();
  for (const Explanation& each : judgement.explanations) write_explanation(w, judgement, each);
  w.end_array();
  std::vector<std::string> undecided;
  for (const ObjectVerdict& verdict : check.objects()) {
    if (verdict.answer == Linearizability::unknown)
      undecided.push_back(history.objects[verdict.object]);
  }
  ResultRow data{{"model", name_of(judgement.model)},
                 {"verdict", name_of(check.answer())},
                 {"operations", std::uint64_t{history.operations.size()}},
                 {"objects", std::uint64_t{check.objects().size()}},
                 {"configurations", check.nodes()},
                 {"violations", json_cell(violations)},
                 {"undecided", json_cell(to_json(undecided))}};
  if (!judgement.initial.empty())
    data.emplace_back("explained_by_initial", json_cell(judgement.initial));
  return data;
}

}  // namespace ballast::history
