// Draws the random commands of one client: their operations, keys, values and job sizes.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/base/random.h"
#include "sim/load/workload.h"

namespace ballast {

class CommandGenerator {
 public:
  // `client` counts from 0. Call reseed() before the first draw.
  CommandGenerator(const Workload& workload, std::uint32_t client);

  void reseed(std::uint64_t seed);
  // REQUIRES that some operation of the workload has a weight above 0.
  Command next();

  // Only two features need the value that the client last saw at a key: a cas expects it, and
  // read_back reacts when it changes.
  bool tracks_values() const { return !last_seen_by_key_.empty(); }
  // Remembers the value that a successful command has read or left behind. Returns whether it
  // differs from the previous value of that key. REQUIRES tracks_values().
  bool track_value(const Command& command, std::int64_t result);

 private:
  void choose_fresh_key(Command& command);

  std::uint32_t client_index_;
  std::uint32_t client_count_;
  bool has_fresh_keys_;
  std::int64_t updates_per_fresh_key_;
  OperationMix::Weights weights_;
  std::uint64_t total_weight_;
  KeyPicker key_picker_;
  Stream operation_stream_;
  Stream key_stream_;
  Stream job_size_stream_;
  std::int64_t values_generated_ = 0;
  std::vector<std::int64_t> last_seen_by_key_;
};

}  // namespace ballast
