#include "sim/sweep/part.h"

#include <algorithm>

#include "sim/base/errors.h"
#include "sim/base/escape.h"
#include "sim/base/read.h"
#include "sim/base/wide.h"
#include "sim/output/files/version.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

// Whether the text is a plain folder name. An untrusted part.json must not point elsewhere.
bool is_folder_name(std::string_view text) {
  return !text.contains('/') && text.find_first_not_of('.') != std::string_view::npos;
}

// Whether the words are options that change a scenario, each with its value. A command that Ballast
// builds from an untrusted part.json must not allow programs or choose where to write; see also
// replay_arguments().
bool only_changes_scenario(const std::vector<std::string>& words) {
  constexpr std::array options{"--set",     "--until",   "--profile", "--recordings",
                               "--program", "--metrics", "--require"};
  for (std::size_t i = 0; i < words.size(); i += 2) {
    if (!std::ranges::contains(options, words[i])) return false;
  }
  return words.size() % 2 == 0;
}

}  // namespace

std::string plan_json(const SweepPlan& plan) { return utf8(to_json(plan)); }

std::string part_json(const SweepPart& part) { return utf8(to_json(part)) + "\n"; }

std::string refusal_of_other_version(const std::string& text) {
  Problems ignored;
  const Value part = parse_json(text, "", ignored).value_or(Value{});
  const Value* const plan = part.find("plan");
  const Value* const tool = plan == nullptr ? nullptr : plan->find("tool");
  const Value* const format = part.find("format");
  if (tool == nullptr || format == nullptr) return {};
  const std::string own_format = std::to_string(present_formats.sweep);
  if (tool->text == tool_version() && format->text == own_format) return {};
  return formatted(
      "made by {} with format {}, and only that version can merge or resume it; this is {} with "
      "format {}, which can still replay its failures",
      visible(tool->text), visible(format->text), tool_version(), own_format);
}

std::optional<SweepPart> read_part(const std::string& text, const std::string& name,
                                   Problems& problems) {
  const std::size_t earlier_problems = problems.count();
  const std::optional<Value> value = parse_json(text, name, problems);
  if (!value) return std::nullopt;
  Reader reader(problems, "part");
  SweepPart part;
  if (!read(*value, part, reader) || problems.count() != earlier_problems) return std::nullopt;
  const auto refuse = [&](std::string why) {
    problems.add(ErrorCode::syntax, value->at, "not a part of a sweep: " + std::move(why));
    return std::nullopt;
  };
  if (part.format != present_formats.sweep) return refuse("its format is unknown");
  if (part.shard.index > part.shard.count) return refuse("there is no such shard");
  if (part.plan.cells.empty() || part.totals.cells.size() != part.plan.cells.size()) {
    return refuse("its cells and its sums do not match");
  }
  if (part.plan.axis_names.size() != part.plan.axis_paths.size())
    return refuse("an axis has no name");
  for (const CellSpec& cell : part.plan.cells) {
    if (cell.values.size() != part.plan.axis_paths.size()) return refuse("a cell misses values");
    if (!only_changes_scenario(cell.arguments)) return refuse("a cell has unknown arguments");
  }
  // The counts are untrusted, so add them in a type that cannot overflow.
  Wide runs = 0;
  Wide violated = 0;
  for (const CellTotals& cell : part.totals.cells) {
    if ((cell.violated > 0) != cell.first_violated.has_value() ||
        (cell.inconclusive > cell.starved) != cell.first_inconclusive.has_value() ||
        (cell.starved > 0) != cell.first_starved.has_value() || cell.starved > cell.inconclusive) {
      return refuse("the counts of a cell do not match its examples");
    }
    for (const ClaimTotal& claim : cell.claims) {
      if (claim.worst != ClaimState::met && !claim.first_with_worst)
        return refuse("a claim lacks its example");
    }
    runs += Wide{cell.held} + cell.violated + cell.inconclusive;
    violated += cell.violated;
  }
  Wide failures = 0;
  for (const FailureKind& kind : part.totals.kinds) failures += kind.runs;
  if (runs != part.rows) return refuse("its totals do not match its number of rows");
  if (failures != violated) return refuse("its failures do not match its violated runs");
  for (const FailureKind& kind : part.totals.kinds) {
    if (kind.cell >= part.plan.cells.size()) return refuse("a failure is in no cell");
    if (!is_folder_name(kind.id)) return refuse("a failure has an id that is not a folder name");
  }
  const std::size_t slash = part.plan.result_folder.find('/');
  if (slash == std::string::npos || !is_folder_name(part.plan.result_folder.substr(0, slash)) ||
      !is_folder_name(part.plan.result_folder.substr(slash + 1))) {
    return refuse("its directory is not inside results/");
  }
  try {
    SeedList::parse(part.plan.seeds);
  } catch (const UsageError&) {
    return refuse("its seeds are unreadable");
  }
  return part;
}

}  // namespace ballast
