// Reports the result of a check as text, as JSON, or as an HTML page with a timeline.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/base/json_writer.h"
#include "sim/extensions/histories/transactions/isolation.h"
#include "sim/history/linearizability/counterexample.h"
#include "sim/history/weaker/consistency.h"
#include "sim/output/result.h"

namespace ballast::history {

// A finished linearizability check. REQUIRES the history and the check to outlive it.
struct Judgement {
  const History* history = nullptr;
  Model model = Model::reg;
  const LinearizabilityCheck* check = nullptr;
  std::vector<Explanation> explanations;  // in the order of failure
  // Initial values that would make a failing history pass, in the form of `--initial`. Empty if
  // none were found.
  std::string initial = {};
};

// Explains up to `most` objects that are not linearizable, in the order of their failures.
Judgement judge(const History& history, Model model, const LinearizabilityCheck& check,
                std::size_t most);

// For each kind of check, the first line of as_text() is the verdict, and as_data() returns the
// members for JSON.
std::string as_text(const Judgement& judgement);
ResultRow as_data(const Judgement& judgement);

// A finished check of a weaker model. REQUIRES the history to outlive it.
struct WeakJudgement {
  const History* history = nullptr;
  Model model = Model::reg;
  WantedConsistency wanted;
  ConsistencyVerdict verdict;
  std::string initial = {};  // see Judgement
};
// Both leave the notes of the verdict to the caller.
std::string as_text(const WeakJudgement& judgement);
ResultRow as_data(const WeakJudgement& judgement);

// "process 3     read -> 5                 1.2 s to 1.3 s"
std::string line_of(const History& history, OperationIndex index);
void write_operation(JsonWriter& w, const History& history, OperationIndex index);

// The part of a page that shows one object: the conflicting operations among their neighbours.
struct PageSection {
  // An arrow from the bar of one operation to that of another.
  struct Arrow {
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    std::string text;
    std::string hint;
  };

  Explanation explanation;
  OperationList operations;
  // Replaces the default text of an operation's bar, in a short and a full form.
  struct Label {
    std::string brief;
    std::string text;
  };
  std::map<std::uint32_t, Label> labels = {};
  std::vector<Arrow> arrows = {};
};
// A period, such as a fault, that is shaded behind the operations.
struct Band {
  Time from;
  Time to = Time::max();  // max() means until the end
  std::string text;
};
// Turns the remarks of a nemesis into bands: from start, start-partition, kill or pause to stop,
// stop-partition, restart or resume. Any other remark becomes a band of length zero.
std::vector<Band> bands_of(const History& history);

struct Page {
  const History* history = nullptr;
  std::string title;
  std::vector<std::string> findings;  // one for each consistency model
  std::vector<PageSection> sections;
  std::vector<Band> bands = {};  // in addition to the history's own remarks
  std::string noun = "key";      // what each section is about
};
void add_to(Page& page, const Judgement& judgement);
void add_to(Page& page, const WeakJudgement& judgement);

// Returns a self-contained page with light and dark colours. If no object failed, the page shows
// the first five linearizable ones.
std::string as_html(const Page& page);

// "append x 3, read y -> [1 2]"
std::string say(const TransactionHistory& history, const Transaction& transaction);

std::string as_text(const TransactionHistory& history, TransactionModel model, Isolation wanted,
                    const TransactionVerdict& verdict);
ResultRow as_data(const TransactionHistory& history, TransactionModel model, Isolation wanted,
                  const TransactionVerdict& verdict);

// Returns a page with a section for each anomaly: a sentence, and a timeline of its transactions
// and their neighbours, with an arrow for each dependency.
std::string as_html(const TransactionHistory& history, TransactionModel model, Isolation wanted,
                    const TransactionVerdict& verdict, const std::string& title);

}  // namespace ballast::history
