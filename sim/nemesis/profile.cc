#include "sim/nemesis/profile.h"

#include "sim/base/assert.h"
#include "sim/base/embedded.h"
#include "sim/base/sentence.h"
#include "sim/nemesis/table.h"
#include "sim/scenario/json.h"

namespace ballast {

std::vector<std::string> all_episodes() {
  std::vector<std::string> names;
  for (const NemesisRow& row : nemesis_table()) {
    if (row.share == WorkShare::episodes) names.emplace_back(row.name);
  }
  return names;
}

std::uint64_t Profile::work_for(WorkShare share) const {
  constexpr std::uint64_t whole = 720'720'000;
  const std::uint64_t others = whole - restart_share.of(whole);
  const std::uint64_t spread = others - dense_share.of(others) - episode_share.of(others);
  const std::uint64_t at_events = has(Family::event_driven) ? event_driven_share.of(spread) : 0;
  const std::array parts{whole - others, dense_share.of(others), episode_share.of(others),
                         at_events, spread - at_events};
  return parts[std::to_underlying(share)];
}

std::string TimeoutMultiples::problem() const {
  return max < min ? "max must not be less than min" : "";
}

std::string Profile::problem() const {
  const bool fits = dense_share.numerator <= dense_share.denominator &&
                    !(Ratio{dense_share.denominator - dense_share.numerator,
                            dense_share.denominator} < episode_share);
  if (!fits) return "dense_share and episode_share must not add up to more than 1";
  const std::vector<std::string> known = all_episodes();
  for (const std::string& each : episodes) {
    if (!std::ranges::contains(known, each))
      return formatted("episodes has {}; expected some of {}", in_quotes(each), joined(known));
  }
  std::vector<std::string> needs;
  for (const NemesisRow& row : nemesis_table()) {
    if (row.share != WorkShare::episodes) continue;
    if (episode_share.is_zero() || row.is_allowed_by(*this)) return {};
    needs.push_back(formatted("{} for {}", name_of(*row.needed_family), row.name));
  }
  return "episode_share needs a family that one of the episodes uses: " + joined(needs);
}

// The JSON files are embedded in the binary, so a user who copies one gets the built-in profile.
std::vector<NamedProfile> built_in_profiles() {
  constexpr std::string_view folder = "sim/nemesis/profiles/";
  std::vector<NamedProfile> profiles;
  for (const EmbeddedFile& file : embedded_files(folder)) {
    const std::string_view name = file.path.substr(folder.size());
    profiles.push_back({name.substr(0, name.find('.')), file.text});
  }
  return profiles;
}

std::optional<Profile> read_profile(const Value& value, Problems& problems) {
  Reader reader(problems, "profile");
  Profile profile;
  if (!read(value, profile, reader)) return std::nullopt;
  return profile;
}

std::optional<Profile> find_profile(std::string_view name) {
  for (const NamedProfile& known : built_in_profiles()) {
    if (known.name != name) continue;
    Problems problems;
    const std::optional<Value> value =
        parse_json(std::string(known.text), std::string(name), problems);
    const std::optional<Profile> profile = value ? read_profile(*value, problems) : std::nullopt;
    SIM_ASSERT(profile, "the profiles that come with the tool can be read");
    return profile;
  }
  return std::nullopt;
}

}  // namespace ballast
