#include "sim/load/command_generator.h"

#include <cstddef>
#include <utility>

namespace ballast {

CommandGenerator::CommandGenerator(const Workload& workload, std::uint32_t client)
    : client_index_(client),
      client_count_(workload.clients),
      has_fresh_keys_(workload.has_fresh_keys()),
      updates_per_fresh_key_(workload.write_once ? 1 : greatest_element),
      weights_(workload.operations.weights()),
      total_weight_(workload.operations.total()),
      key_picker_(workload.popularity, workload.keys) {
  if (workload.script) return;
  if (workload.operations.cas > 0 || workload.read_back) last_seen_by_key_.resize(workload.keys);
}

void CommandGenerator::reseed(std::uint64_t seed) {
  operation_stream_ = Stream(seed, Purpose::operation, client_index_);
  key_stream_ = Stream(seed, Purpose::key, client_index_);
  job_size_stream_ = Stream(seed, Purpose::work, client_index_);
}

// Every operation draws a key and a job size, even if it needs neither. A change of the mix of
// operations therefore leaves the keys and sizes as they were.
[[gnu::flatten]] Command CommandGenerator::next() {
  Command command;
  std::uint64_t pick = operation_stream_.below(total_weight_);
  std::size_t kind = 0;
  while (pick >= weights_[kind].second) pick -= weights_[kind++].second;
  command.operation = weights_[kind].first;
  const std::uint64_t key = key_picker_.pick(key_stream_.next());
  const std::uint64_t work = job_size_stream_.next();
  // Every written value is unique, so a read identifies the write that it saw.
  const auto next_value = [&] { return values_generated_++ * client_count_ + client_index_ + 1; };
  if (is_custom(command.operation))
    return {command.operation, key, next_value(),
            static_cast<std::int64_t>(key_picker_.pick(work))};
  switch (command.operation) {
    case Operation::read:
    case Operation::delete_:
    case Operation::dequeue:
    case Operation::acquire:
    case Operation::release:
      command.key = key;
      break;
    case Operation::cas:
      command.expected = last_seen_by_key_[key];
      [[fallthrough]];
    case Operation::write:
    case Operation::add:
    case Operation::enqueue:
    case Operation::append:
      command.key = key;
      [[fallthrough]];
    case Operation::propose:
      command.value = next_value();
      break;
    case Operation::work:
      command.key = key;
      command.work = work;
      break;
    case Operation::administer:
      break;  // Only a script sends this operation.
  }
  if (has_fresh_keys_) choose_fresh_key(command);
  return command;
}

// The unique value of an update decides its key, so the clients need not coordinate. With append,
// the values 1 to 9 become the elements 1 to 9 of key 0, the value 10 becomes element 1 of key 1,
// and so on. A read has no value. It goes back a log-uniform distance from this client's latest
// value, and so prefers recent keys.
void CommandGenerator::choose_fresh_key(Command& command) {
  const auto value_count = static_cast<std::uint64_t>(values_generated_ * client_count_) + 1;
  const auto update_number =
      command.value != 0
          ? command.value - 1
          : static_cast<std::int64_t>(value_count - log_uniform(key_stream_, 1, value_count));
  command.key = static_cast<std::uint64_t>(update_number / updates_per_fresh_key_);
  if (command.operation == Operation::append)
    command.value = update_number % updates_per_fresh_key_ + 1;
}

bool CommandGenerator::track_value(const Command& command, std::int64_t result) {
  const Operation operation = command.operation;
  std::int64_t value = 0;
  if (operation == Operation::read || operation == Operation::add) {
    value = result;
  } else if (operation == Operation::write || (operation == Operation::cas && result != 0)) {
    value = command.value;
  } else if (operation != Operation::delete_) {
    return false;
  }
  if (command.key >= last_seen_by_key_.size()) last_seen_by_key_.resize(command.key + 1);
  return std::exchange(last_seen_by_key_[command.key], value) != value;
}

}  // namespace ballast
