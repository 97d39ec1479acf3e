#include "sim/output/story/log_lines.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include "sim/base/text.h"

namespace ballast {
namespace {

constexpr std::size_t max_lines_with_value = 6;
constexpr std::size_t max_unusual_lines = 8;
constexpr std::int64_t timeouts_after_subjects = 3;

// The value must stand alone, so that the job 1 is found neither in 127.0.0.1 nor in 1:M.
bool holds_value(std::string_view line, std::string_view value) {
  constexpr std::string_view before = " \"'=:#/([{,", after = " \"'/)]},;?&";
  for (std::size_t at = 0; !value.empty() && (at = line.find(value, at)) != line.npos; ++at) {
    std::string_view rest = line.substr(at + value.size());
    if (rest.starts_with('.') || rest.starts_with(':')) rest.remove_prefix(1);
    if ((at == 0 || before.contains(line[at - 1])) && (rest.empty() || after.contains(rest[0])))
      return true;
  }
  return false;
}

// Returns the unmarked lines, the nearest first. A step's lines are left out if they can all be
// events, which the story tells anyway.
std::vector<Statement*> unmarked_lines(std::vector<Statement>& statements, Time subjects) {
  std::map<EventId, std::int64_t> lines_beyond_events;
  for (const Statement& each : statements) {
    if (each.kind == StatementKind::logged) ++lines_beyond_events[each.record->cause];
    if (each.kind == StatementKind::happened && each.record->fact)
      --lines_beyond_events[each.record->cause];
  }
  std::vector<Statement*> lines;
  for (Statement& each : statements) {
    if (each.kind == StatementKind::logged && each.is_background &&
        lines_beyond_events[each.record->cause] > 0)
      lines.push_back(&each);
  }
  std::ranges::stable_sort(
      lines, {}, [&](const Statement* each) { return distance_from_subjects(each->at, subjects); });
  return lines;
}

// Tells the first of these lines for each node and shape, and counts the others.
void tell_shapes(std::ranges::input_range auto&& lines, std::size_t max_lines) {
  std::map<std::pair<NodeId, std::string>, Statement*> told;
  for (Statement* each : lines) {
    const std::pair key(each->record->node, shape_of_line(each->record->name));
    if (const auto first = told.find(key); first != told.end()) {
      ++first->second->repeats;
    } else if (told.size() < max_lines) {
      told[key] = each;
      each->is_background = false;
      each->is_named = true;
    }
  }
}

void fold_start(std::vector<Statement>& statements, Time started) {
  bool is_last = true;
  for (Statement& each : statements | std::views::reverse) {
    if (each.at < started && each.kind == StatementKind::logged && !each.is_background)
      each.is_background = !std::exchange(is_last, false);
  }
}

}  // namespace

std::string shape_of_line(std::string_view line) {
  std::string shape;
  while (!line.empty()) {
    const std::string_view word = take_until(line, ' ');
    if (word.find_first_of("0123456789") == word.npos) shape.append(word) += ' ';
  }
  return shape;
}

Duration distance_from_subjects(Time at, Time subjects) {
  return at < subjects ? subjects - at : (at - subjects) / timeouts_after_subjects;
}

void choose_log_lines(std::vector<Statement>& statements, const Scenario& scenario,
                      const RunOutcome& outcome) {
  const Time subjects = outcome.subject_time();
  const Duration timeout = inactivity_timeout_of(scenario);
  const auto fault = std::ranges::find_if(statements, &Statement::tells_fault);
  const Time first_fault = fault == statements.end() ? Time::max() : fault->at;
  const Time started =
      subjects < outcome.workload_start ? Time{} : std::min(first_fault, outcome.workload_start);
  const Time healthy_until = std::max(started, std::min(first_fault, subjects - timeout));
  std::set<std::string> usual;
  for (const Statement& each : statements) {
    if (each.kind == StatementKind::logged && each.at < healthy_until)
      usual.insert(shape_of_line(each.record->name));
  }
  const std::vector<Statement*> lines = unmarked_lines(statements, subjects);
  fold_start(statements, started);
  const auto has_value = [&](const Statement* each) {
    return each->at >= started &&
           std::ranges::any_of(outcome.violations.front().values, [&](const std::string& value) {
             return holds_value(each->record->name, value);
           });
  };
  const auto is_unusual = [&](const Statement* each) {
    return distance_from_subjects(each->at, subjects) <= timeout && !has_value(each) &&
           !usual.contains(shape_of_line(each->record->name));
  };
  tell_shapes(lines | std::views::filter(has_value), max_lines_with_value);
  tell_shapes(lines | std::views::filter(is_unusual), max_unusual_lines);
}

}  // namespace ballast
