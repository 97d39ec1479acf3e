#include "sim/extensions/programs/host/gaps.h"

#include "sim/base/text.h"
#include "sim/extensions/programs/regex.h"

namespace ballast::external {

bool blames_gap(std::string_view last_words) {
  static const Regex not_implemented("(?i)function not implemented|ENOSYS");
  // An earlier error, before the dots, may be the usual complaint about a harmless probe.
  const std::size_t dots = last_words.rfind(" ... ");
  return not_implemented.search(last_words.substr(dots == last_words.npos ? 0 : dots)).has_value();
}

void Gaps::note_asked(const std::set<std::string>& gaps, Time now) {
  for (const std::string& gap : gaps) first_asked_.try_emplace(gap, now);
}

std::set<std::string> Gaps::note_ready(Time now) {
  std::set<std::string> newly_survived;
  for (const auto& [gap, asked] : first_asked_) {
    if ((!was_ready_ || now - asked >= longest_shutdown) && survived_.insert(gap).second)
      newly_survived.insert(gap);
  }
  was_ready_ = true;
  return newly_survived;
}

std::string Gaps::suspects(std::string_view last_words) const {
  const bool suspects_all = blames_gap(last_words);
  std::vector<std::string> gaps;
  for (const auto& [gap, asked] : first_asked_) {
    if (suspects_all || !survived_.contains(gap)) gaps.push_back(gap);
  }
  return joined(gaps);
}

}  // namespace ballast::external
