#include "sim/extensions/histories/commands/check.h"

#include <algorithm>
#include <chrono>

#include "sim/command/show_result.h"
#include "sim/extensions/histories/commands/bands.h"
#include "sim/extensions/histories/histories.h"
#include "sim/extensions/histories/workers.h"
#include "sim/output/files/output.h"
#include "sim/output/page/page.h"
#include "sim/scenario/checks.h"

namespace ballast {
namespace {

constexpr std::size_t max_explained = 5;           // objects
constexpr std::uint64_t guess_budget = 1'000'000;  // for checking guessed initial values

// The page for --html. It may replace an older page.
OutputFile page_file(const CheckCommand& command, std::string text) {
  return {command.html, std::move(text), std::string(report_begins)};
}

class WallClockDeadline final : public history::Deadline {
 public:
  explicit WallClockDeadline(std::optional<Duration> limit) : limit_(limit) {}
  bool has_passed() const override {
    return limit_ && Clock::now() - begin_ > std::chrono::nanoseconds(limit_->ns);
  }

 private:
  using Clock = std::chrono::steady_clock;
  std::optional<Duration> limit_;
  Clock::time_point begin_ = Clock::now();
};

// Without a time limit, the search of each object has the budget of a run, beyond what a long
// history needs anyway.
std::uint64_t search_budget(const CheckCommand& command, const history::History& read) {
  constexpr std::uint64_t steps_per_operation = 4;
  return command.limit ? 0 : Linearizable{}.budget + steps_per_operation * read.operations.size();
}

std::vector<Note> notes_on_budget(history::Holds answer, std::uint64_t spent,
                                  std::uint64_t budget) {
  if (answer != history::Holds::unknown || budget == 0 || spent < budget) return {};
  return {{"search_budget_spent",
           formatted("the search has spent its budget of {} steps; --for 10m goes on for that long",
                     with_commas(budget))}};
}

// Checks until the wall-clock deadline. Unfinished objects stay unknown.
void judge_until(history::LinearizabilityCheck& check, const CheckCommand& command) {
  const WallClockDeadline deadline(command.limit);
  PooledWorkers workers(command.jobs);
  while (check.advance(std::uint64_t{1} << 14, workers) && !deadline.has_passed()) {
  }
}

// The result for one consistency model.
struct CheckReport {
  history::Holds answer = history::Holds::unknown;
  Result result;
};

// The first line of `text` has the verdict, and the other lines explain it.
Result check_result(const std::string& text, ResultRow data, std::vector<Note> notes = {}) {
  const std::size_t end = text.find('\n');
  return {.headline = text.substr(0, end),
          .is_headline_verbatim = true,
          .listing = text.substr(end + 1),
          .notes = std::move(notes),
          .data = std::move(data)};
}

// Looks for initial values that make the history pass, in the form of --initial. Users often forget
// that a store was not empty.
template <class Judge>
std::string find_initial(const history::History& read, history::Model model, const Judge& judge) {
  if (!read.initial.empty()) return "";
  history::History other = read;
  other.initial = guess_initial(other, model, other.values);
  if (other.initial.empty() || judge(other) != history::Holds::yes) return "";
  return initial_as_json(other);
}
std::string hint(const std::string& initial) {
  if (initial.empty()) return "";
  return "\nthe history passes with these initial values: --initial " + shell_quoted(initial) +
         "\n";
}

CheckReport report_linearizable(const CheckCommand& command, const history::History& read,
                                history::Page& page) {
  const std::uint64_t budget = search_budget(command, read);
  history::LinearizabilityCheck check(read, command.read.model, {command.bytes, budget});
  judge_until(check, command);
  const auto answer = static_cast<history::Holds>(check.answer());
  history::Judgement judgement = history::judge(read, command.read.model, check, max_explained);
  if (answer == history::Holds::no) {
    judgement.initial = find_initial(read, command.read.model, [&](const history::History& other) {
      history::LinearizabilityCheck again(other, command.read.model, {command.bytes, guess_budget});
      judge_until(again, command);
      return static_cast<history::Holds>(again.answer());
    });
  }
  add_to(page, judgement);
  return {answer, check_result(as_text(judgement) + hint(judgement.initial), as_data(judgement),
                               notes_on_budget(answer, check.nodes(), budget))};
}

CheckReport report_weaker(const CheckCommand& command, const history::WantedConsistency& wanted,
                          const history::History& read, history::Page& page) {
  const WallClockDeadline deadline(command.limit);
  const history::SearchLimits limits{command.bytes, search_budget(command, read), &deadline};
  const auto judge = [&](const history::History& one) {
    return history::judge_consistency(one, command.read.model, wanted, limits);
  };
  history::WeakJudgement judgement{&read, command.read.model, wanted, judge(read)};
  if (judgement.verdict.answer == history::Holds::no) {
    judgement.initial = find_initial(read, command.read.model, [&](const history::History& other) {
      return judge(other).answer;
    });
  }
  add_to(page, judgement);
  judgement.verdict.notes.append_range(
      notes_on_budget(judgement.verdict.answer, judgement.verdict.configurations, limits.nodes));
  return {judgement.verdict.answer, check_result(as_text(judgement) + hint(judgement.initial),
                                                 as_data(judgement), judgement.verdict.notes)};
}

// A violation outweighs an unknown result, which outweighs a pass.
history::Holds worst_of(const std::vector<CheckReport>& all) {
  history::Holds worst = history::Holds::yes;
  for (const CheckReport& each : all) {
    if (each.answer == history::Holds::no) return each.answer;
    if (each.answer == history::Holds::unknown) worst = each.answer;
  }
  return worst;
}

ExitCode code_of(history::Holds answer) {
  switch (answer) {
    case history::Holds::yes:
      return ExitCode::held;
    case history::Holds::no:
      return ExitCode::violated;
    case history::Holds::unknown:
      break;
  }
  return ExitCode::inconclusive;
}

// A store that fails every read is consistent, whatever it does with the writes.
bool only_writes_succeeded(const history::History& history) {
  return history.failed_reads > 0 &&
         std::all_of(history.operations.begin(), history.operations.end(),
                     [](const history::RecordedOperation& each) {
                       return !each.known() || each.action == history::Action::write ||
                              each.action == history::Action::append;
                     });
}

// A history without a successful operation must not pass: the path may be wrong, or the clients may
// never have connected.
ExitCode say_nothing_to_judge(const std::string& file, std::size_t operations,
                              const std::vector<Note>& notes, const Arguments& arguments,
                              std::string_view kind = "operation") {
  const std::string why = formatted("{} has no {} that {}: nothing was checked", file, kind,
                                    operations == 0 ? "may have happened" : "succeeded");
  const Result result{
      .headline = "unknown: " + why,
      .is_headline_verbatim = true,
      .notes = notes,
      .data = {{"verdict", "unknown"}, {"operations", std::uint64_t{operations}}, {"why", why}}};
  return show_result(result, arguments, ExitCode::inconclusive);
}

// Detects misspelt keys, which would otherwise go unnoticed.
bool is_initial_unused(const CheckCommand& command, const std::vector<history::Word>& initial) {
  const auto& given = command.read.initial;
  if (!given || given->kind != history::Datum::Kind::map) return false;
  const auto holds = [](const history::Datum& value) {
    return value.kind != history::Datum::Kind::null &&
           (value.kind != history::Datum::Kind::list || !value.items.empty());
  };
  bool expected = false;
  for (std::size_t i = 1; i < given->items.size(); i += 2) expected |= holds(given->items[i]);
  const auto is_set = [](history::Word word) { return word != history::nil; };
  return expected && std::none_of(initial.begin(), initial.end(), is_set);
}

// `read` is a history of single operations or of transactions.
template <class AnyHistory>
std::vector<Note> notes_on_history(const CheckCommand& command, const AnyHistory& read) {
  std::vector<Note> notes = command.notes;
  // Equal times everywhere are most likely a recording error.
  if (read.one_instant) {
    notes.push_back(
        {"equal_times", formatted("every operation of {} has the same \"time\", so all operations "
                                  "overlap; without \"time\" the order of the lines counts",
                                  command.file)});
  }
  if (!read.untested_faults.empty()) notes.push_back({"untested_faults", read.untested_faults});
  if (is_initial_unused(command, read.initial))
    notes.push_back(
        {"unused_initial", command.file + " has none of the keys that --initial names"});
  return notes;
}

ExitCode check_transactions(const CheckCommand& command, const std::string& text,
                            const Arguments& arguments) {
  const std::string& file = command.file;
  const history::TransactionModel model = *command.transactions;
  Problems problems;
  const auto read = history::read_transactions(text, file, model, problems, command.read.initial);
  if (!read) {
    show_notes_before_error(command.notes);
    throw problems.to_error();
  }
  const auto committed = [](const history::Transaction& each) {
    return each.fate == history::Fate::committed;
  };
  if (std::none_of(read->transactions.begin(), read->transactions.end(), committed)) {
    return say_nothing_to_judge(file, read->transactions.size(), command.notes, arguments);
  }
  const history::TransactionVerdict verdict =
      history::judge_transactions(*read, model, command.isolation);
  if (!command.html.empty()) {
    write_files({page_file(command, as_html(*read, model, command.isolation, verdict, file))},
                {file});
  }
  Result result = check_result(as_text(*read, model, command.isolation, verdict),
                               as_data(*read, model, command.isolation, verdict),
                               notes_on_history(command, *read));
  // The hint costs a second check, and only the text has it.
  if (format_of(arguments) == Format::text && !command.read.initial &&
      verdict.answer == history::Holds::no) {
    const std::string guess = history::guess_initial(*read);
    const auto other = guess.empty() ? std::nullopt
                                     : history::read_transactions(
                                           text, file, model, problems,
                                           history::parse_initial(guess, history::key_of(model)));
    const bool explains =
        other &&
        history::judge_transactions(*other, model, command.isolation).answer == history::Holds::yes;
    if (explains) result.listing += hint(guess);
  }
  return show_result(result, arguments, code_of(verdict.answer));
}

}  // namespace

ExitCode report(const history::WorkloadVerdict& verdict, const history::PlainHistory& plain,
                const Arguments& arguments) {
  const std::string_view word = verdict.answer == history::Holds::yes  ? "valid"
                                : verdict.answer == history::Holds::no ? "invalid"
                                                                       : "unknown";
  const std::uint64_t operations = plain.operations.size();
  Result result{.headline = formatted("{}: {} of the workload {}", word,
                                      counted(operations, "operation"), verdict.workload),
                .data = {{"verdict", word},
                         {"workload", verdict.workload},
                         {"operations", operations},
                         {"why", verdict.why}}};
  if (!verdict.why.empty()) result.listing = formatted("  {}\n", visible(verdict.why));
  if (!plain.untested_faults.empty())
    result.notes.push_back({"untested_faults", plain.untested_faults});
  return show_result(result, arguments, code_of(verdict.answer));
}

ExitCode execute(const CheckCommand& command, const std::string& text, const Arguments& arguments) {
  const std::string& file = command.file;
  if (!command.html.empty()) check_output(page_file(command, {}), {file});
  if (command.transactions) return check_transactions(command, text, arguments);
  Problems problems;
  const std::optional<history::History> read =
      history::read_history(text, file, command.read, problems);
  if (!read) {
    show_notes_before_error(command.notes);
    throw problems.to_error();
  }
  if (std::none_of(read->operations.begin(), read->operations.end(),
                   [](const history::RecordedOperation& each) { return each.known(); })) {
    return say_nothing_to_judge(file, read->operations.size(), command.notes, arguments);
  }
  const std::vector<Note> notes = notes_on_history(command, *read);
  std::vector<CheckReport> all;
  history::Page page{&*read, file, {}, {}};
  if (!command.html.empty()) page.bands = bands_beside(file);
  for (const history::WantedConsistency& wanted : command.consistency) {
    all.push_back(wanted.model == history::Consistency::linearizable
                      ? report_linearizable(command, *read, page)
                      : report_weaker(command, wanted, *read, page));
  }
  // With --fail observed, refusals alone can prove a violation, but they cannot justify a pass.
  const bool succeeded =
      std::any_of(read->operations.begin(), read->operations.end(),
                  [&](const history::RecordedOperation& each) {
                    return each.outcome == history::Observed::ok ||
                           (each.known() && command.read.fail == history::FailReading::absent);
                  });
  if (!succeeded && worst_of(all) == history::Holds::yes) {
    return say_nothing_to_judge(file, read->operations.size(), notes, arguments);
  }
  if (only_writes_succeeded(*read) && worst_of(all) == history::Holds::yes) {
    return say_nothing_to_judge(file, read->operations.size(), notes, arguments, "read");
  }
  if (!command.html.empty()) write_files({page_file(command, history::as_html(page))}, {file});
  std::vector<Result> results;
  for (const CheckReport& each : all) results.push_back(each.result);
  // The notes on the history apply to all models, so they appear once, at the end.
  results.back().notes.insert(results.back().notes.end(), notes.begin(), notes.end());
  return show_results(results, arguments, code_of(worst_of(all)));
}

}  // namespace ballast
