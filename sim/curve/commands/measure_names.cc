#include "sim/curve/commands/measure_names.h"

#include "sim/base/parse.h"
#include "sim/base/value.h"
#include "sim/command/arguments.h"
#include "sim/command/terminal.h"

namespace ballast {

const MetricInfo* find_measure(std::string_view name, std::span<const MetricInfo> known,
                               std::string& mistakes) {
  const MetricInfo* found = nullptr;
  std::vector<std::string_view> names;
  for (const MetricInfo& each : known) {
    if (each.name == name) found = &each;
    names.push_back(each.name);
  }
  if (found == nullptr) {
    mistakes += "\n  unknown measure " + in_quotes(name) + did_you_mean(name, names);
  }
  return found;
}

void reject_measures(std::string_view option, const std::string& mistakes,
                     std::span<const MetricInfo> known) {
  if (mistakes.empty()) return;
  std::string names;
  for (const MetricInfo& each : known) {
    const std::string word = std::string(each.name) + " ";
    if ((" " + names).find(" " + word) == std::string::npos) names += word;
  }
  names.pop_back();
  std::string list = wrap("The measures of this scenario: ", names, 2);
  list.pop_back();
  throw UsageError{std::string(option) + ":" + mistakes + "\n" + list};
}

std::vector<Requirement> parse_requirements(std::string_view option,
                                            const std::vector<std::string>& texts,
                                            const Scenario& scenario) {
  const std::vector<MetricInfo> known = measures_for(scenario);
  std::vector<Requirement> required;
  std::string mistakes;
  for (const std::string& written : texts) {
    const std::string text = replaced(written, " ", "");
    const std::size_t at = text.find_first_of("<>");
    if (at == std::string::npos) {
      mistakes += "\n  got " + in_quotes(written) +
                  "; expected a measure, <, <=, > or >=, and a bound, in quotes: 'p99<=200ms'";
    } else if (const MetricInfo* measure = find_measure(text.substr(0, at), known, mistakes)) {
      if (const auto requirement = parse_requirement(*measure, text.substr(at))) {
        required.push_back(*requirement);
      } else {
        mistakes += "\n  " + in_quotes(written) + " has an invalid bound; expected " +
                    std::string(bound_form(measure->unit));
      }
    }
  }
  reject_measures(option, mistakes, known);
  return required;
}

std::optional<OfferedLoad> parse_load(std::string_view text, bool is_closed) {
  if (is_closed) {
    const std::optional<std::uint64_t> count = parse_bound(text, MetricUnit::count);
    if (!count || *count == 0 || *count > OfferedLoad::max_clients) return std::nullopt;
    return OfferedLoad{.clients = static_cast<std::uint32_t>(*count)};
  }
  const bool has_unit = text.find('/') != std::string_view::npos;
  const std::optional<Rate> rate = parse_rate(std::string(text) + (has_unit ? "" : "/s")).value;
  if (!rate) return std::nullopt;
  const Wide milli = Wide{rate->count} * 1'000'000'000'000 / static_cast<Wide>(rate->per.ns);
  if (milli == 0 || milli > OfferedLoad::max_milli) return std::nullopt;
  return OfferedLoad{static_cast<std::uint64_t>(milli)};
}

std::string_view load_form(bool is_closed) {
  return is_closed ? "a number of clients from 1 to 10000"
                   : "a rate from 0.001/s to 4000000/s, such as 500/s";
}

}  // namespace ballast
