#include "sim/protocol/host/registry.h"

#include <algorithm>
#include <utility>

#include "sim/protocol/catalogues.h"
#include "sim/protocol/job_model.h"

namespace ballast {
namespace {

// Filled while static objects are constructed, in an order that the linker chooses; sorted on
// insertion, so that nothing can depend on it.
std::vector<AlgorithmInfo>& all_algorithms() {
  static std::vector<AlgorithmInfo> all;
  return all;
}
std::vector<CatalogueEntry>& all_entries() {
  static std::vector<CatalogueEntry> all;
  return all;
}
std::vector<JobModelInfo>& all_job_models() {
  static std::vector<JobModelInfo> all;
  return all;
}
std::vector<std::string_view>& all_catalogues() {
  static std::vector<std::string_view> all;
  return all;
}

}  // namespace

std::span<const AlgorithmInfo> algorithms() { return all_algorithms(); }
std::span<const CatalogueEntry> catalogue() { return all_entries(); }
std::span<const JobModelInfo> job_models() { return all_job_models(); }
std::span<const std::string_view> bug_catalogues() { return all_catalogues(); }

const AlgorithmInfo* find_algorithm(std::string_view name) {
  for (const AlgorithmInfo& info : all_algorithms()) {
    if (info.name == name) return &info;
  }
  return nullptr;
}

void register_algorithm(AlgorithmInfo info) {
  SIM_ASSERT(find_algorithm(info.name) == nullptr, "two algorithms have different names");
  auto& all = all_algorithms();
  const auto place = std::find_if(
      all.begin(), all.end(), [&](const AlgorithmInfo& other) { return info.name < other.name; });
  all.insert(place, std::move(info));
}

void register_job_model(JobModelInfo info) {
  auto& all = all_job_models();
  const auto place = std::find_if(
      all.begin(), all.end(), [&](const JobModelInfo& other) { return info.name < other.name; });
  all.insert(place, std::move(info));
}

void register_bugs(std::string_view corpus) {
  auto& all = all_catalogues();
  all.insert(std::lower_bound(all.begin(), all.end(), corpus), corpus);
}

void register_entry(CatalogueEntry entry) {
  auto& all = all_entries();
  const auto order = [](const CatalogueEntry& each) { return std::pair(each.kind, each.name); };
  all.insert(std::ranges::upper_bound(all, order(entry), {}, order), entry);
}

Support AlgorithmInfo::support(const std::any& given, Operation operation) const {
  Support found = options(given).support(operation);
  if (std::count(operations.begin(), operations.end(), operation) == 0) found.served = false;
  return found;
}

bool AlgorithmInfo::takes_commands(const std::any& given) const {
  const Traits traits = options(given).traits();
  return traits.takes_commands.value_or(traits.forwarding == Forwarding::none &&
                                        support(given, Operation::administer).served);
}

std::any AlgorithmInfo::connected(std::any given, const Peers& peers) const {
  options(given).connect(peers);
  return given;
}

}  // namespace ballast
