// Hands the page of a history its data: for each failed object the reason, the conflicting
// operations and their neighbours. chart.js draws them.
#include "sim/output/page/page.h"

#include <algorithm>
#include <set>

#include "sim/base/text.h"
#include "sim/extensions/histories/explanations/report.h"
#include "sim/extensions/histories/reading/nemesis.h"

namespace ballast::history {
namespace {

constexpr std::size_t max_sections = 5;  // for linearizable objects
constexpr std::size_t max_drawn = 400;   // operations of one object, besides those that conflict
constexpr std::size_t max_bands = 60;

// Names the row of an operation: its client if the history names clients, else its process.
std::string row_of(const History& history, const RecordedOperation& op) {
  Word who = op.owner;
  if (Values::is_list(who)) who = history.values.elements(who).front();
  if (Values::is_text(who)) return history.values.plain(who);
  if (op.owner != op.process) return "client " + history.values.say(who);
  return say_process(op.process, history.values);
}

class SectionData {
 public:
  SectionData(const History& history, const PageSection& section)
      : history_(history), section_(section), why_(section.explanation) {
    // The chart shows the conflict, and the last operations that were called before the failure.
    drawn_.insert(why_.core.begin(), why_.core.end());
    drawn_.insert(why_.maybe.begin(), why_.maybe.end());
    if (why_.stuck != never) drawn_.insert(why_.stuck);
    const std::uint32_t until =
        why_.stuck == never ? never : history.operations[why_.stuck].returned;
    std::size_t spare = max_drawn;
    for (auto at = section.operations.rbegin(); at != section.operations.rend() && spare > 0;
         ++at) {
      if (history.operations[*at].called > until) continue;
      drawn_.insert(*at);
      --spare;
    }
    for (const OperationIndex index : drawn_) {
      const RecordedOperation& op = history.operations[index];
      first_ = std::min(first_, op.invoked);
      last_ = std::max(last_, op.known() ? op.ended : op.invoked);
    }
  }

  ResultRow row(const std::vector<Band>& all_bands) const {
    std::vector<ResultRow> operations, order, arrows, bands;
    for (const OperationIndex index : drawn_) operations.push_back(operation(index));
    std::uint64_t number = 0;
    std::uint64_t after = 0;  // an operation takes effect after the calls of all before it
    for (const OperationIndex index : why_.order) {
      ++number;
      after = std::max<std::uint64_t>(after, history_.operations[index].called);
      if (drawn_.contains(index))
        order.push_back({{"id", std::uint64_t{index}}, {"number", number}, {"after", after}});
    }
    for (const auto& [from, to, text, hint] : section_.arrows)
      arrows.push_back({{"from", std::uint64_t{from}},
                        {"to", std::uint64_t{to}},
                        {"text", text},
                        {"hint", hint}});
    for (const Band& band : all_bands) {
      if (band.to < first_ || band.from > last_ || bands.size() == max_bands) continue;
      bands.push_back({{"text", band.text}, {"from", moment(band.from)}, {"to", moment(band.to)}});
    }
    return {{"name", history_.objects[why_.object]},
            {"headline", why_.headline},
            {"sentence", why_.sentence},
            {"states", joined(why_.states, "; ")},
            {"core",
             json_cell(to_json(std::vector<std::uint32_t>(why_.core.begin(), why_.core.end())))},
            {"count", std::uint64_t{section_.operations.size()}},
            {"operations", list_cell(operations)},
            {"order", list_cell(order)},
            {"arrows", list_cell(arrows)},
            {"bands", list_cell(bands)}};
  }

 private:
  // Times count from the first call, so that JavaScript's numbers hold them.
  ResultCell moment(Time at, std::uint32_t rank = never) const {
    if (at == Time::max()) return object_cell({{"text", "the end"}});
    return object_cell(
        {{"at", at - first_}, {"rank", std::uint64_t{rank}}, {"text", say_time(history_, at)}});
  }

  ResultRow operation(OperationIndex index) const {
    const RecordedOperation& op = history_.operations[index];
    const auto own = section_.labels.find(index);
    const PageSection::Label label =
        own != section_.labels.end()
            ? own->second
            : PageSection::Label{say_briefly(op, history_.values), say(op, history_.values)};
    const std::string row = row_of(history_, op);
    const std::string process = say_process(op.process, history_.values);
    return {{"id", std::uint64_t{index}},
            {"row", row},
            {"text", label.text},
            {"brief", label.brief},
            {"known", op.known()},
            {"stuck", index == why_.stuck},
            {"source",
             joined({row, row == process ? "" : process,
                     op.line > 0 && history_.unit != TimeUnit::line ? formatted("line {}", op.line)
                                                                    : ""})},
            {"from", moment(op.invoked, op.called)},
            {"to", moment(op.ended, op.returned)}};
  }

  const History& history_;
  const PageSection& section_;
  const Explanation& why_;
  std::set<OperationIndex> drawn_;
  Time first_ = Time::max();
  Time last_{std::numeric_limits<std::int64_t>::min()};
};

}  // namespace

// A nemesis logs each action twice: when it starts and when it completes. A band runs from the
// first entry that begins the fault to the last entry that ends it.
std::vector<Band> bands_of(const History& history) {
  std::vector<Band> bands;
  std::map<std::string, std::size_t> standing;  // by the word that began it
  std::map<std::string, std::size_t> over;
  for (const Remark& remark : history.remarks) {
    const std::string& word = remark.action;
    const std::string began = opened_by(word);
    if (begins_fault(word)) {
      if (!standing.contains(word)) {
        standing[word] = bands.size();
        bands.push_back({remark.at, Time::max(), remark.text()});
      }
      over.erase(word);
    } else if (standing.contains(began)) {
      bands[standing[began]].to = remark.at;
      over[began] = standing[began];
      standing.erase(began);
    } else if (over.contains(began)) {
      bands[over[began]].to = remark.at;
    } else {
      bands.push_back({remark.at, remark.at, remark.text()});
    }
  }
  return bands;
}

std::string as_html(const Page& page) {
  const History& history = *page.history;
  std::vector<Band> bands = page.bands;
  for (Band& each : bands_of(history)) bands.push_back(std::move(each));
  std::vector<ResultRow> sections;
  for (const PageSection& each : page.sections)
    sections.push_back(SectionData(history, each).row(bands));
  const Result result{
      .title = page.title,
      .method = counted(history.operations.size(), "operation"),
      .headline = joined(page.findings, "; "),
      .data = {{"noun", page.noun},
               {"unit", history.unit == TimeUnit::nanosecond ? "time" : name_of(history.unit)},
               {"sections", list_cell(sections)}}};
  return result_page(result, {}, "sim/extensions/histories/explanations/");
}

void add_to(Page& page, const Judgement& judgement) {
  const LinearizabilityCheck& check = *judgement.check;
  page.findings.push_back(formatted("{}: {} operations on {}{}{}", name_of(check.answer()),
                                    with_commas(judgement.history->operations.size()),
                                    with_commas(check.objects().size()),
                                    check.objects().size() == 1 ? " object, " : " objects, each ",
                                    with_article(name_of(judgement.model))));
  for (const Explanation& each : judgement.explanations) {
    page.sections.push_back({each, check.objects()[each.object].operations});
  }
  if (!judgement.explanations.empty()) return;
  for (const ObjectVerdict& verdict : check.objects()) {
    if (verdict.answer != Linearizability::yes || page.sections.size() == max_sections) continue;
    PageSection section;
    section.explanation.object = verdict.object;
    section.explanation.order = verdict.witness;
    section.operations = verdict.operations;
    page.sections.push_back(std::move(section));
  }
}

}  // namespace ballast::history
