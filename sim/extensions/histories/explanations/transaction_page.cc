// The page of a history of transactions: each anomaly as a section of the page of report.h, in
// which transactions are the operations.
#include <algorithm>
#include <set>

#include "sim/base/describe.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/extensions/histories/explanations/report.h"

namespace ballast::history {
namespace {

constexpr std::size_t max_around = 60;  // transactions that are drawn besides those of an anomaly

History as_operations(const TransactionHistory& transactions) {
  History history;
  history.events = transactions.events;
  history.unit = transactions.unit;
  for (const Transaction& t : transactions.transactions) {
    RecordedOperation op;
    op.process = t.process;
    op.owner = t.process;
    op.invoked = t.invoked;
    op.ended = t.ended;
    op.called = t.called;
    op.returned = t.returned;
    op.line = t.line;
    op.outcome = t.returned == never ? Observed::unknown : Observed::ok;
    history.operations.push_back(op);
  }
  return history;
}

// Adds the transactions that overlap the anomaly in time and share a key with it.
OperationList with_neighbours(const TransactionHistory& history, const TransactionList& core) {
  std::set<std::uint32_t> keys;
  std::uint32_t from = never;
  std::uint32_t to = 0;
  for (const std::uint32_t index : core) {
    const Transaction& t = history.transactions[index];
    from = std::min(from, t.called);
    to = std::max(to, t.returned == never ? t.called : t.returned);
    for (const MicroOp* m = history.begin_of(t); m != history.end_of(t); ++m) keys.insert(m->key);
  }
  std::set<std::uint32_t> chosen(core.begin(), core.end());
  const std::size_t most = chosen.size() + max_around;
  for (std::uint32_t i = 0; i < history.transactions.size() && chosen.size() < most; ++i) {
    const Transaction& t = history.transactions[i];
    if (t.called > to || t.returned < from || t.returned == never) continue;
    const bool shares = std::any_of(history.begin_of(t), history.end_of(t),
                                    [&](const MicroOp& m) { return keys.contains(m.key); });
    if (shares) chosen.insert(i);
  }
  return OperationList(chosen.begin(), chosen.end());
}

PageSection section_of(const TransactionHistory& history, const Anomaly& anomaly) {
  PageSection section;
  // The chart draws each transaction as the operation with the same number.
  section.explanation.core =
      OperationList(anomaly.transactions.begin(), anomaly.transactions.end());
  section.explanation.sentence = anomaly.sentence;
  section.operations = with_neighbours(history, anomaly.transactions);
  const auto name = [](std::size_t i) { return "T" + std::to_string(i + 1); };
  for (const std::uint32_t index : section.operations) {
    const Transaction& t = history.transactions[index];
    const std::string what = say(history, t) + (t.fate == Fate::aborted ? " (aborted)" : "");
    section.labels[index] = {"", what};
  }
  for (std::size_t i = 0; i < anomaly.transactions.size(); ++i) {
    const std::uint32_t index = anomaly.transactions[i];
    section.labels[index] = {name(i), name(i) + " " + section.labels[index].text};
    if (i >= anomaly.orders.size()) continue;  // no cycle, and nothing to draw
    const std::size_t next = (i + 1) % anomaly.transactions.size();
    section.arrows.push_back(
        {index, anomaly.transactions[next], anomaly.orders[i], anomaly.reasons[i]});
  }
  return section;
}

}  // namespace

std::string as_html(const TransactionHistory& history, TransactionModel model, Isolation wanted,
                    const TransactionVerdict& verdict, const std::string& title) {
  History drawn = as_operations(history);
  Page page;
  page.title = title;
  page.noun = "anomaly";
  page.findings.push_back(formatted(
      "{} {}: {} transactions on {} keys as {}", name_of(wanted), name_of(verdict.answer),
      with_commas(history.transactions.size()), with_commas(history.keys.size()), name_of(model)));
  for (const std::string& doubt : verdict.unchecked)
    page.findings.push_back("not checked: " + doubt);
  for (const Anomaly& anomaly : verdict.anomalies) {
    PageSection section = section_of(history, anomaly);
    section.explanation.object = static_cast<std::uint32_t>(drawn.objects.size());
    drawn.objects.push_back(std::to_string(drawn.objects.size() + 1) + ", " +
                            to_text(anomaly.kind, anomaly.extra));
    page.sections.push_back(std::move(section));
  }
  page.history = &drawn;
  return as_html(page);
}

}  // namespace ballast::history
