#include "sim/extensions/programs/compose/rules.h"

#include "sim/base/text.h"

namespace ballast::external::compose {
namespace {

struct Rule {
  Fate fate;
  std::string_view keys;  // These patterns have blanks between them.
  std::string_view reason;
};

using enum Fate;

constexpr Rule rules[] = {
    {taken,
     ".services image command entrypoint environment env_file user working_dir volumes configs "
     "secrets depends_on healthcheck scale deploy.replicas profiles container_name links restart",
     ""},
    {harmless, ".version .name .x-* x-* labels label_file annotations deploy.labels attach develop",
     "only Compose itself reads it"},
    {harmless, ".volumes .networks .secrets .configs", "the services say how they use them"},
    {harmless, "build pull_policy platform", "the image comes from --images"},
    {harmless, "logging stdin_open tty", "the output goes to the node's log"},
    {harmless, "init", "a node has an init, which reaps orphans"},
    {harmless, "cap_add cap_drop security_opt privileged group_add",
     "a node denies nothing for want of rights"},
    {harmless, "shm_size ulimits oom_*", "a node has no such limit"},
    {approximated, "read_only", "the node can change its image's files all the same"},
    {approximated, "ports expose",
     "only nodes connect; without a healthcheck, the server is ready when it listens"},
    {approximated, "networks", "all nodes share one network, and keep their aliases and addresses"},
    {approximated, "hostname", "the others know this name, but the node calls itself n1, n2, ..."},
    {approximated, "cpus cpu_* cpuset mem_* memswap_limit deploy.resources",
     "a node sees 2 CPUs and 4 GiB, and is never throttled or killed for memory"},
    {approximated, "stop_signal stop_grace_period",
     "a stop sends SIGTERM, and has the grace period of its fault"},
    {ignored, "tmpfs", "the folder would be that of the image, and outlast a restart"},
    {ignored, "volumes_from", "nodes cannot share a disk"},
    {ignored, "extends .include",
     "other files are not read; `docker compose config` writes one with everything"},
    {ignored, "network_mode pid ipc", "each node is a machine of its own"},
    {ignored, "extra_hosts dns dns_*", "a node reaches only the other nodes"},
    {ignored, "devices gpus runtime sysctls", "a node has no devices, and its kernel no settings"}};

}  // namespace

Remark remark_on(const std::string& key) {
  const std::string name = key.substr(key.starts_with('.') ? 1 : 0);
  for (const Rule& rule : rules) {
    for (std::string_view patterns = rule.keys; !patterns.empty();) {
      if (matches_wildcards(take_until(patterns, ' '), key))
        return {name, rule.fate, {std::string(rule.reason)}};
    }
  }
  return {name, ignored, {"Ballast does not know this key"}};
}

}  // namespace ballast::external::compose
