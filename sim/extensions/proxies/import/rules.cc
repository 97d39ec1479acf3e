#include "sim/extensions/proxies/import/rules.h"

#include <fnmatch.h>

#include <algorithm>

#include "sim/extensions/proxies/import/draft.h"

namespace ballast::importing {

const Rule& rule_for(std::span<const Rule> rules, const Words& words) {
  static constexpr Rule unknown{Fate::ignored, "", "unknown to Ballast"};
  for (std::size_t count = std::min<std::size_t>(words.size(), 3); count > 0; --count) {
    const auto fits = [&](const std::string& name) {
      const auto fits_word = [](const std::string& pattern, const std::string& word) {
        return fnmatch(pattern.c_str(), word.c_str(), 0) == 0;
      };
      return std::ranges::equal(split(name, ":"), std::span(words).first(count), fits_word);
    };
    for (const Rule& rule : rules) {
      if (std::ranges::any_of(split(rule.names, " "), fits)) return rule;
    }
  }
  return unknown;
}

}  // namespace ballast::importing
