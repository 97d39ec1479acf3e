// Presets of hardware: set-ups whose costs were fitted to published measurements. Each is a file in
// hardware/, and results/accuracy.md has its errors.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/scenario/scenario.h"

namespace ballast {

// The set-ups of the measurements to which a preset was fitted.
struct FittedTo {
  std::string algorithm;
  std::uint32_t min_servers = 0;
  std::uint32_t max_servers = 0;
  std::uint64_t value_size = 0;
  std::string reads;       // the value of the option `reads`; empty if only writes were measured
  bool unbatched = false;  // a measurement had batches of one command
  BALLAST_DESCRIBE(FittedTo, algorithm, min_servers, max_servers, value_size, reads, unbatched);
};

struct Hardware {
  std::string description;
  std::string source;
  FittedTo fitted_to;
  CpuSpec cpu;
  NicSpec nic;
  DiskSpec disk;
  Distribution latency;  // one way
  BALLAST_DESCRIBE(Hardware, description, source, fitted_to, cpu, nic, disk, latency);
};

// In alphabetical order.
std::vector<std::string_view> hardware_names();
// REQUIRES one of these names.
Hardware hardware_named(std::string_view name);

// Describes the measurements behind the scenario's preset; empty without a preset.
std::string preset_scope(const Scenario& scenario);
// A phrase for each way in which the scenario leaves those measurements, such as "5 servers".
std::vector<std::string> beyond_preset(const Scenario& scenario);

}  // namespace ballast
