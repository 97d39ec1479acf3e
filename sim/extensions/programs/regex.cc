#include "sim/extensions/programs/regex.h"

#include <re2/re2.h>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"

namespace ballast::external {
namespace {

// RE2 does not count group 0, and returns -1 for a wrong pattern.
std::size_t group_count_of(const RE2& pattern) {
  return static_cast<std::size_t>(pattern.NumberOfCapturingGroups() + 1);
}

}  // namespace

Regex::Regex(std::string_view source) {
  if (!source.empty()) compiled_ = std::make_shared<const RE2>(std::string(source), RE2::Quiet);
}

std::string_view Regex::source() const {
  return empty() ? std::string_view() : compiled_->pattern();
}

std::string_view Regex::error() const { return empty() ? std::string_view() : compiled_->error(); }

bool Regex::matches(std::string_view text) const {
  return !empty() &&
         compiled_->Match({text.data(), text.size()}, 0, text.size(), RE2::ANCHOR_BOTH, nullptr, 0);
}

std::optional<std::vector<std::string_view>> Regex::search(std::string_view text) const {
  if (empty()) return std::nullopt;
  std::vector<re2::StringPiece> found(group_count_of(*compiled_));
  if (!compiled_->Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, found.data(),
                        static_cast<int>(found.size())))
    return std::nullopt;
  std::vector<std::string_view> groups;
  for (const re2::StringPiece each : found) groups.emplace_back(each.data(), each.size());
  return groups;
}

std::vector<std::vector<std::string_view>> Regex::search_all(std::string_view text) const {
  std::vector<std::vector<std::string_view>> matches;
  for (auto found = search(text); found && !found->front().empty(); found = search(text)) {
    text = {found->front().end(), text.end()};
    matches.push_back(std::move(*found));
  }
  return matches;
}

std::string_view Regex::named_group(std::span<const std::string_view> groups,
                                    std::string_view name) const {
  const std::vector<std::string> names = group_names();
  for (std::size_t i = 0; i < groups.size(); ++i) {
    if (names[i] == name && !groups[i].empty()) return groups[i];
  }
  return {};
}

std::vector<std::string> Regex::group_names() const {
  if (empty()) return {};
  std::vector<std::string> names(group_count_of(*compiled_));
  for (const auto& [index, name] : compiled_->CapturingGroupNames())
    names[static_cast<std::size_t>(index)] = name;
  return names;
}

bool read(const Value& v, Regex& out, Reader& r, const Limits&) {
  std::string source;
  if (!read(v, source, r)) return false;
  const Regex regex(source);
  if (!regex.error().empty())
    return r.wrong(v, formatted("a regular expression of RE2 ({})", visible(regex.error())));
  out = regex;
  return true;
}

}  // namespace ballast::external
