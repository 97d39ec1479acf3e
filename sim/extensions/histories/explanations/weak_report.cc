#include <algorithm>
#include <set>

#include "sim/base/describe.h"
#include "sim/base/sort.h"
#include "sim/base/text.h"
#include "sim/extensions/histories/explanations/report.h"

namespace ballast::history {
namespace {

constexpr std::size_t max_lines = 20;

std::string some(std::size_t n, const std::string& what) {
  return with_commas(n) + " " + what + (n == 1 ? "" : "s");
}

std::string headline(const WeakJudgement& judgement) {
  const History& history = *judgement.history;
  const std::size_t processes = count_processes(history);
  return to_text(judgement.wanted) + " " + std::string(name_of(judgement.verdict.answer)) + ": " +
         some(history.operations.size(), "operation") + " of " + with_commas(processes) +
         (processes == 1 ? " process" : " processes") + " on " +
         some(history.objects.size(), "object") + " as " + std::string(name_of(judgement.model));
}

}  // namespace

std::string as_text(const WeakJudgement& judgement) {
  const ConsistencyVerdict& verdict = judgement.verdict;
  std::string text = headline(judgement);
  if (verdict.configurations > 0) text += ", " + some(verdict.configurations, "configuration");
  text += "\n";
  for (const Violation& breach : verdict.breaches) {
    text += "\n" + breach.sentence + "\n";
    for (std::size_t i = 0; i < breach.operations.size() && i < max_lines; ++i) {
      text += "    " + line_of(*judgement.history, breach.operations[i]) + "\n";
    }
  }
  if (verdict.breach_count > verdict.breaches.size()) {
    text += "\n" + some(verdict.breach_count - verdict.breaches.size(), "violation") + " more\n";
  }
  const std::vector<std::string>& unchecked = verdict.unchecked;
  if (!unchecked.empty()) text += "\nnot checked:\n";
  for (std::size_t i = 0; i < unchecked.size() && i < max_lines; ++i)
    text += formatted("  {}\n", unchecked[i]);
  if (unchecked.size() > max_lines)
    text += formatted("  and {} more\n", some(unchecked.size() - max_lines, "such sentence"));
  return text;
}

ResultRow as_data(const WeakJudgement& judgement) {
  const ConsistencyVerdict& verdict = judgement.verdict;
  const History& history = *judgement.history;
  std::string violations;
  JsonWriter w(violations, JsonWriter::Style::indented);
  w.begin_array();
  for (const Violation& breach : verdict.breaches) {
    w.begin_object();
    w.member("key", std::string_view(history.objects[breach.object]));
    w.member("why", std::string_view(breach.sentence));
    w.key("core").begin_array();
    for (const OperationIndex index : breach.operations) write_operation(w, history, index);
    w.end_array().end_object();
  }
  w.end_array();
  ResultRow data{{"model", name_of(judgement.model)},
                 {"consistency", to_text(judgement.wanted)},
                 {"verdict", name_of(verdict.answer)},
                 {"operations", std::uint64_t{history.operations.size()}},
                 {"objects", std::uint64_t{history.objects.size()}},
                 {"configurations", verdict.configurations},
                 {"violation_count", std::uint64_t{verdict.breach_count}},
                 {"violations", json_cell(violations)},
                 {"not_checked", json_cell(to_json(verdict.unchecked))}};
  if (!judgement.initial.empty())
    data.emplace_back("explained_by_initial", json_cell(judgement.initial));
  return data;
}

void add_to(Page& page, const WeakJudgement& judgement) {
  const History& history = *judgement.history;
  const std::vector<OperationList> all = by_object(history);
  page.findings.push_back(headline(judgement));
  for (const Violation& breach : judgement.verdict.breaches) {
    PageSection section;
    section.explanation.object = breach.object;
    section.explanation.core = breach.operations;
    section.explanation.sentence = breach.sentence;
    std::set<std::uint32_t> objects;
    for (const OperationIndex i : breach.operations) objects.insert(history.operations[i].object);
    for (const std::uint32_t object : objects) {
      section.operations.insert(section.operations.end(), all[object].begin(), all[object].end());
    }
    sort_indexes(section.operations);
    const auto last = std::max_element(
        breach.operations.begin(), breach.operations.end(),
        [&](OperationIndex a, OperationIndex b) {
          const auto end = [&](OperationIndex i) {
            return history.operations[i].known() ? history.operations[i].returned : 0;
          };
          return end(a) < end(b);
        });
    if (last != breach.operations.end()) section.explanation.stuck = *last;
    page.sections.push_back(std::move(section));
  }
}

}  // namespace ballast::history
