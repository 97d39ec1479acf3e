#include "sim/extensions/programs/servers/kept_disks.h"

#include <algorithm>
#include <map>
#include <mutex>

#include "sim/base/work_meter.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/servers/first_start.h"
#include "sim/extensions/programs/servers/spec.h"
#include "sim/scenario/programs.h"

namespace ballast::external {
namespace {

struct KeptStart {
  DisksByNode disks;
  std::uint64_t work = 0;
};

std::string option_path(const NodeGroup& group, const std::string& option) {
  return group.name + "." + option;
}

void forget_run(const NodeGroup& group, const KeptDisks& kept, std::any& config) {
  Settings* settings = settings_of(config);
  if (settings == nullptr) return;
  settings->listener = nullptr;
  std::erase_if(settings->options.children, [&](const Value& option) {
    return std::ranges::contains(kept.drawn_options, option_path(group, option.key));
  });
}

// Has only what no profile varies. Its clocks are behind, so that no file comes from the future.
Scenario scenario_of_first_start(const Scenario& run) {
  Scenario first;
  first.groups = run.groups;
  first.detector = run.detector;
  first.disk = run.disk;
  first.known_failures = run.known_failures;
  first.network.transport = Transport::tcp;
  first.duration = ReadySpec{}.within;
  for (NodeGroup& group : first.groups) {
    if (const ServerSpec* spec = server_in(group.config))
      first.duration = std::max(first.duration, spec->ready.within);
    group.clock.reset();
    forget_run(group, *run.kept_disks, group.config);
    for (NodeVariant& variant : group.variants) forget_run(group, *run.kept_disks, variant.config);
  }
  first.clock.offset = {-first.duration, -first.duration};
  if (run.has_template()) {
    first.workload = Workload::for_template();
    first.workload->test_template = run.workload->test_template;
    first.workload->target = run.workload->target;
  }
  return first;
}

// The changes to such a file would be laid over another text in a run with other options.
bool has_changed_own_file(const NodeGroup& group, const LeftFiles& left) {
  const ServerSpec* spec = server_in(group.config);
  return spec != nullptr && !spec->vary.members.empty() &&
         std::ranges::any_of(spec->files.members, [&](const auto& file) {
           return left.changed_paths.contains(scenario_path(guest_path(file.key)));
         });
}

KeptStart make_kept_start(const Scenario& first) {
  const WorkMeter meter;
  KeptStart kept;
  start_servers(first, [&](const World& world) {
    DisksByNode disks;
    NodeId node;
    for (const NodeGroup& group : first.groups) {
      for (std::uint32_t i = 0; i < group.count; ++i) {
        node = node.next();
        if (!group.program) continue;
        LeftFiles left = files_left_by(*world.process(node).program());
        if (has_changed_own_file(group, left)) return;
        disks[node] = std::move(left.disk);
      }
    }
    kept = {std::move(disks), meter.units()};
  });
  return kept;
}

const KeptStart& kept_start_of(const Scenario& scenario) {
  static std::mutex mutex;
  static std::map<std::string, KeptStart> by_identity;
  const UncountedWork uncounted;
  const Scenario first = scenario_of_first_start(scenario);
  const std::string identity = resolved_json(first);
  const std::scoped_lock lock(mutex);
  if (!by_identity.contains(identity)) by_identity.emplace(identity, make_kept_start(first));
  return by_identity.at(identity);
}

}  // namespace

const DisksByNode& kept_disks_of(const Scenario& scenario) { return kept_start_of(scenario).disks; }

std::optional<KeptDisks> disks_worth_keeping(const Scenario& scenario) {
  constexpr std::uint64_t least_gain = 2;
  Scenario run = scenario;
  run.kept_disks.emplace();
  bool keeps_files = false;
  for (const NodeGroup& group : scenario.groups) {
    const Settings* settings = settings_of(group.config);
    if (settings == nullptr) continue;
    keeps_files |= settings->keeps_files;
    for (const OptionRange& range : settings->program->hello().vary) {
      if (settings->options.find(range.option) == nullptr)
        run.kept_disks->drawn_options.push_back(option_path(group, range.option));
    }
  }
  if (!keeps_files || kept_start_of(run).disks.empty()) return std::nullopt;
  Scenario restart = scenario_of_first_start(run);
  restart.clock = {};
  restart.kept_disks = run.kept_disks;
  const WorkMeter meter;
  bool is_worth_it = false;
  start_servers(restart, [&](const World&) {
    is_worth_it = meter.units() * least_gain <= kept_start_of(run).work;
  });
  return is_worth_it ? run.kept_disks : std::nullopt;
}

}  // namespace ballast::external
