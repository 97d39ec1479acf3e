// Faults of disks. For the loss of unflushed records in a crash, see process_faults.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/distribution.h"
#include "sim/fault/properties.h"
#include "sim/fault/selector.h"
#include "sim/kernel/condition.h"

namespace ballast {

struct SlowDisk {
  Selector nodes;
  Distribution flush = Distribution::constant(100_ms);
  static constexpr std::string_view name = "slow_disk";
  static constexpr FaultProperties properties{
      .hits_machine = true, .ability = Ability::disk, .phrase = "{}'s disk was slow"};
  static constexpr std::string_view doc =
      "Changes the flush time of the nodes' disks until the fault ends.";
  static constexpr auto fields =
      Fields{field("nodes", &SlowDisk::nodes, "The affected nodes.").needed(),
             field("flush", &SlowDisk::flush, "The flush time during the fault.")};
};

struct DiskStall {
  Selector nodes;
  static constexpr std::string_view name = "disk_stall";
  static constexpr FaultProperties properties{
      .hits_machine = true, .ability = Ability::disk, .phrase = "{}'s disk stalled"};
  static constexpr std::string_view doc =
      "The nodes' flushes block until the fault ends, and then complete in order. A node continues "
      "all work that does not depend on a write.";
  static constexpr auto fields =
      Fields{field("nodes", &DiskStall::nodes, "The affected nodes.").needed()};
};

struct WriteError {
  Selector nodes;
  std::uint64_t nth = 1;
  std::optional<Duration> down{};
  static constexpr std::string_view name = "write_error";
  static constexpr FaultProperties properties{
      .family = FaultFamily::restart, .hits_machine = true, .ability = Ability::disk};
  static constexpr std::string_view doc =
      "A write fails and the node crashes itself, as databases do after a failed flush. All "
      "unflushed records are lost, and the step's messages are not sent. An algorithm that "
      "handles write errors loses only that step's records and messages, and stays up. The fault "
      "stays armed until it fires or ends.";
  static constexpr auto fields =
      Fields{field("nodes", &WriteError::nodes, "The affected nodes.").needed(),
             field("nth", &WriteError::nth,
                   "Fail the nth step that writes, counted from the start of the fault.")
                 .at_least(1),
             field("down", &WriteError::down,
                   "The time until the node restarts; by default it stays down.")
                 .at_least(0)};
};

struct DiskFull {
  Selector nodes;
  static constexpr std::string_view name = "disk_full";
  static constexpr FaultProperties properties{.family = FaultFamily::disk,
                                              .hits_machine = true,
                                              .ability = Ability::disk,
                                              .phrase = "{}'s disk was full"};
  static constexpr std::string_view doc =
      "Every write fails until the fault ends, and the node crashes itself at the first one. It "
      "restarts when there is room again; if restarted earlier, it crashes again at the next "
      "write. An algorithm that handles write errors hears of each one instead.";
  static constexpr auto fields =
      Fields{field("nodes", &DiskFull::nodes, "The affected nodes.").needed()};
};

struct LyingDisk {
  Selector nodes;
  bool bounded = true;  // The run damages the disks of at most a minority.
  static constexpr std::string_view name = "lying_disk";
  static constexpr FaultProperties properties{
      .family = FaultFamily::disk, .hits_machine = true, .ability = Ability::disk};
  static constexpr std::string_view doc =
      "Flushes report success at once, but nothing is durable before the fault ends: a crash "
      "during the fault loses acknowledged writes. Outside the model of algorithms that rely on "
      "their disks.";
  static constexpr auto fields =
      Fields{field("nodes", &LyingDisk::nodes, "The affected nodes.").needed(),
             field("bounded", &LyingDisk::bounded,
                   "Whether to spare nodes so that a run damages at most a minority.")};
  bool is_outside_fault_model() const { return true; }
};

struct BitRot {
  Selector nodes;
  Finding on_recovery = Finding::refuse;
  std::vector<std::uint64_t> records{};
  bool bounded = true;  // The run damages the disks of at most a minority.
  std::string file{};
  static constexpr std::string_view name = "bit_rot";
  static constexpr FaultProperties properties{.family = FaultFamily::disk,
                                              .hits_machine = true,
                                              .needs = FaultNeeds::durable_record,
                                              .ability = Ability::disk,
                                              .instant = true};
  static constexpr std::string_view doc =
      "A durable record of each node is corrupted. The damage shows only when the node recovers "
      "from a crash. Waits for a node that has a durable record. A node with files gets the damage "
      "at its next start, in a file that it has then. Has no duration.";
  static constexpr auto fields = Fields{
      field("nodes", &BitRot::nodes, "The affected nodes.").needed(),
      field("on_recovery", &BitRot::on_recovery,
            "The effect on recovery: the node detects the damage and stays down (refuse); it "
            "truncates the journal before the record (truncate); or it recovers the record with a "
            "changed field (undetected). The last two are outside the fault model. For a node with "
            "files, they cut a file short or flip one of its bits."),
      field("file", &BitRot::file,
            "For a node with files: the end of the file's path, with the wildcards of a shell, as "
            "in \"wal/*.log\". By default any file that the node has written."),
      field("records", &BitRot::records,
            "The index of the record on each node, from 0, in ascending order of the nodes. Random "
            "by default."),
      field("bounded", &BitRot::bounded,
            "Whether to spare nodes so that a run damages at most a minority.")};
  std::string problem() const {
    return !file.empty() && on_recovery == Finding::refuse
               ? R"(file needs "on_recovery": "undetected" to flip a bit, or "truncate")"
               : "";
  }
  bool is_outside_fault_model() const { return on_recovery != Finding::refuse || !bounded; }
};

}  // namespace ballast
