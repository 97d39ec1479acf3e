#include "sim/command/arguments.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/parse.h"
#include "sim/base/problems.h"
#include "sim/base/read.h"
#include "sim/base/similar_names.h"
#include "sim/trials/seeds.h"

namespace ballast {

void reject_value(std::string_view option, std::string_view value, std::string_view expected) {
  throw UsageError{ErrorCode::wrong_value,
                   formatted("{} is \"{}\"; expected {}", option, value, expected)};
}

void reject_name(std::string_view option, std::string_view word, std::string_view expected,
                 std::span<const std::string_view> names) {
  throw UsageError{
      ErrorCode::unknown_name,
      formatted("{} is \"{}\"; expected {}{}", option, word, expected, did_you_mean(word, names)),
      closest(word, names)};
}

std::string did_you_mean(std::string_view word, std::span<const std::string_view> candidates) {
  const std::string_view meant = closest(word, candidates);
  return meant.empty() ? "" : "; did you mean " + std::string(meant) + "?";
}

std::size_t parse_choice(std::string_view option, std::string_view value,
                         std::span<const std::string_view> words) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (value == words[i]) return i;
  }
  reject_name(option, value, one_of(words), words);
}

void Arguments::add(std::string_view name, std::vector<std::string> values) {
  names_.push_back(name);
  values_.push_back(std::move(values));
}

bool Arguments::declares(std::string_view name) const {
  return std::ranges::find(names_, name) != names_.end();
}

const std::vector<std::string>& Arguments::all(std::string_view name) const {
  const auto found = std::find(names_.begin(), names_.end(), name);
  SIM_ASSERT(found != names_.end(), "a command reads only the options that it declares");
  return values_[static_cast<std::size_t>(found - names_.begin())];
}

std::string Arguments::text(std::string_view name) const {
  const std::vector<std::string>& values = all(name);
  return values.empty() ? "" : values.back();
}

std::optional<std::uint64_t> Arguments::number(std::string_view name, std::uint64_t least,
                                               std::uint64_t most) const {
  if (!has(name)) return std::nullopt;
  const std::optional<std::uint64_t> value = parse_seed(text(name));
  if (value && *value >= least && *value <= most) return value;
  reject_value(name, text(name), formatted("a whole number from {} to {}", least, most));
}

std::optional<Duration> Arguments::duration(std::string_view name, Duration least) const {
  if (!has(name)) return std::nullopt;
  const Parsed<Duration> parsed = parse_duration(text(name));
  if (parsed.value && *parsed.value >= least) return parsed.value;
  reject_value(name, text(name), "a duration such as \"30s\" or \"1.5s\"");
}

std::string OptionSpec::shown_form() const {
  std::string text(form);
  for (const std::string_view word : choices) text += (text.empty() ? "" : "|") + std::string(word);
  return text;
}

std::string replaced(std::string text, std::string_view from, std::string_view to) {
  for (std::size_t i = 0; (i = text.find(from, i)) != std::string::npos; i += to.size()) {
    text.replace(i, from.size(), to);
  }
  return text;
}

}  // namespace ballast
