#include "sim/extensions/histories/commands/check.h"

#include <algorithm>
#include <chrono>

#include "sim/command/terminal.h"
#include "sim/extensions/histories/commands/bands.h"
#include "sim/extensions/histories/histories.h"
#include "sim/extensions/histories/workers.h"
#include "sim/output/files/output.h"
#include "sim/output/page/page.h"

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

// Checks until the wall-clock deadline. Unfinished objects stay unknown.
void judge_until(history::LinearizabilityCheck& check, const CheckCommand& command) {
  const WallClockDeadline deadline(command.limit);
  Threads threads(command.jobs);
  while (check.advance(std::uint64_t{1} << 14, threads) && !deadline.has_passed()) {
  }
}

// The result for one consistency model.
struct CheckReport {
  history::Holds answer = history::Holds::unknown;
  std::string text;
  std::string json;
};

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
  history::LinearizabilityCheck check(read, command.read.model, {command.bytes, 0});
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
  return {answer, as_text(judgement) + hint(judgement.initial), as_json(judgement)};
}

CheckReport report_weaker(const CheckCommand& command, const history::WantedConsistency& wanted,
                          const history::History& read, history::Page& page) {
  const WallClockDeadline deadline(command.limit);
  const history::SearchLimits limits{command.bytes, 0, &deadline};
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
  return {judgement.verdict.answer, as_text(judgement) + hint(judgement.initial),
          as_json(judgement)};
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

std::string in_json(const std::vector<CheckReport>& all) {
  if (all.size() == 1) return all[0].json;
  std::string text = "[\n";
  for (std::size_t i = 0; i < all.size(); ++i) {
    text += all[i].json.substr(0, all[i].json.size() - 1) + (i + 1 < all.size() ? ",\n" : "\n");
  }
  return text + "]\n";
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
ExitCode say_nothing_to_judge(const std::string& file, Format format, std::size_t operations,
                              std::string_view kind = "operation") {
  const std::string why = formatted("{} has no {} that {}: nothing was checked", file, kind,
                                    operations == 0 ? "may have happened" : "succeeded");
  std::string shown = "unknown: " + why + "\n";
  if (format == Format::json) {
    shown.clear();
    JsonWriter w(shown, JsonWriter::Style::indented);
    w.begin_object()
        .member("verdict", "unknown")
        .member("operations", operations)
        .member("why", why);
    w.end_object();
    shown += "\n";
  }
  return print(shown) ? ExitCode::inconclusive : ExitCode::io_error;
}

// Equal times everywhere are most likely a recording error.
void mention_one_instant(const std::string& file) {
  complain("ballast check: note: every operation of " + file +
           " has the same \"time\", so all operations overlap; without \"time\" the "
           "order of the lines counts\n");
}

// Warns about misspelt keys, which would otherwise go unnoticed.
void mention_unused_initial(const CheckCommand& command, const std::vector<history::Word>& initial,
                            const std::string& file) {
  const auto& given = command.read.initial;
  if (!given || given->kind != history::Datum::Kind::map) return;
  const auto holds = [](const history::Datum& value) {
    return value.kind != history::Datum::Kind::null &&
           (value.kind != history::Datum::Kind::list || !value.items.empty());
  };
  bool expected = false;
  for (std::size_t i = 1; i < given->items.size(); i += 2) expected |= holds(given->items[i]);
  const auto is_set = [](history::Word word) { return word != history::nil; };
  if (!expected || std::any_of(initial.begin(), initial.end(), is_set)) return;
  complain("ballast check: note: " + file + " has none of the keys that --initial names\n");
}

ExitCode check_transactions(const CheckCommand& command, const std::string& text,
                            const std::string& file) {
  const history::TransactionModel model = *command.transactions;
  Problems problems;
  const auto read = history::read_transactions(text, file, model, problems, command.read.initial);
  if (!read) throw problems.to_error();
  const auto committed = [](const history::Transaction& each) {
    return each.fate == history::Fate::committed;
  };
  if (std::none_of(read->transactions.begin(), read->transactions.end(), committed)) {
    return say_nothing_to_judge(file, command.format, read->transactions.size());
  }
  if (read->one_instant) mention_one_instant(file);
  mention_untested_faults(read->untested_faults);
  mention_unused_initial(command, read->initial, file);
  const history::TransactionVerdict verdict =
      history::judge_transactions(*read, model, command.isolation);
  if (!command.html.empty()) {
    write_files({page_file(command, as_html(*read, model, command.isolation, verdict, file))},
                {file});
  }
  const bool json = command.format == Format::json;
  std::string shown = json ? as_json(*read, model, command.isolation, verdict)
                           : as_text(*read, model, command.isolation, verdict);
  if (!json && !command.read.initial && verdict.answer == history::Holds::no) {
    const std::string guess = history::guess_initial(*read);
    const auto other = guess.empty() ? std::nullopt
                                     : history::read_transactions(
                                           text, file, model, problems,
                                           history::parse_initial(guess, history::key_of(model)));
    const bool explains =
        other &&
        history::judge_transactions(*other, model, command.isolation).answer == history::Holds::yes;
    if (explains) shown += hint(guess);
  }
  return print(shown) ? code_of(verdict.answer) : ExitCode::io_error;
}

}  // namespace

void mention_untested_faults(const std::string& sentence) {
  if (!sentence.empty()) complain("ballast check: note: " + sentence + "\n");
}

ExitCode report(const history::WorkloadVerdict& verdict, std::size_t operations, Format format) {
  const std::string_view word = verdict.answer == history::Holds::yes  ? "valid"
                                : verdict.answer == history::Holds::no ? "invalid"
                                                                       : "unknown";
  std::string shown;
  if (format == Format::json) {
    JsonWriter w(shown, JsonWriter::Style::indented);
    w.begin_object().member("verdict", word).member("workload", verdict.workload);
    w.member("operations", operations).member("why", utf8(verdict.why)).end_object();
  } else {
    shown = formatted("{}: {} of the workload {}", word, counted(operations, "operation"),
                      verdict.workload);
    if (!verdict.why.empty()) shown += "\n  " + visible(verdict.why);
  }
  return print(shown + "\n") ? code_of(verdict.answer) : ExitCode::io_error;
}

ExitCode execute(const CheckCommand& command, const std::string& text) {
  const std::string& file = command.file;
  if (!command.html.empty()) check_output(page_file(command, {}), {file});
  if (command.transactions) return check_transactions(command, text, file);
  Problems problems;
  const std::optional<history::History> read =
      history::read_history(text, file, command.read, problems);
  if (!read) throw problems.to_error();
  if (std::none_of(read->operations.begin(), read->operations.end(),
                   [](const history::RecordedOperation& each) { return each.known(); })) {
    return say_nothing_to_judge(file, command.format, read->operations.size());
  }
  if (read->one_instant) mention_one_instant(file);
  mention_untested_faults(read->untested_faults);
  mention_unused_initial(command, read->initial, file);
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
    return say_nothing_to_judge(file, command.format, read->operations.size());
  }
  if (only_writes_succeeded(*read) && worst_of(all) == history::Holds::yes) {
    return say_nothing_to_judge(file, command.format, read->operations.size(), "read");
  }
  if (!command.html.empty()) write_files({page_file(command, history::as_html(page))}, {file});
  std::string shown = command.format == Format::json ? in_json(all) : "";
  if (command.format == Format::text) {
    for (const CheckReport& each : all) shown += (shown.empty() ? "" : "\n") + each.text;
  }
  if (!print(shown)) return ExitCode::io_error;
  return code_of(worst_of(all));
}

}  // namespace ballast
