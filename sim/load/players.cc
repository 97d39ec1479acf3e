#include "sim/load/players.h"

#include <algorithm>
#include <utility>

namespace ballast {
namespace {

// A server treats a job's `work` as a quantile of its service times, scaled to 2^64. Returns the
// quantile in the middle of the range that yields `service`. For example, the second of four
// recorded times has the range from 1/4 to 2/4, and gets 3/8. Equal times, of which a log
// in whole milliseconds has many, spread over all their ranks by the random `word`.
std::uint64_t quantile_of(Duration service, std::uint64_t word,
                          const SharedList<Duration>& ascending) {
  const auto [first, end] = std::equal_range(ascending.begin(), ascending.end(), service);
  const Duration* place = first + scale(word, static_cast<std::uint64_t>(end - first));
  const auto twice_rank = static_cast<std::uint64_t>(place - ascending.begin()) * 2 + 1;
  return static_cast<std::uint64_t>((static_cast<Wide>(twice_rank) << 63) / ascending.size());
}

}  // namespace

ScriptPlayer::ScriptPlayer(const std::vector<ScriptedOperation>& script, std::uint32_t client) {
  for (const ScriptedOperation& each : script) {
    if (each.client == client + 1) operations_.push_back(each);
  }
  std::stable_sort(operations_.begin(), operations_.end(),
                   [](const auto& a, const auto& b) { return a.at.ns < b.at.ns; });
}

void ScriptPlayer::seek(Time now) {
  next_index_ = 0;
  while (next_index_ < operations_.size() && operations_[next_index_].at < now) ++next_index_;
}

const ScriptedOperation* ScriptPlayer::take_due(Time now) {
  if (next_index_ == operations_.size() || operations_[next_index_].at > now) return nullptr;
  return &operations_[next_index_++];
}

std::optional<Duration> ScriptPlayer::next_delay(Time now) const {
  if (next_index_ == operations_.size()) return std::nullopt;
  return operations_[next_index_].at - now;
}

RecordingPlayer::RecordingPlayer(std::uint32_t client, SharedList<Duration> service_times)
    : client_index_(client), sorted_service_times_(std::move(service_times)) {}

void RecordingPlayer::seek(const Workload& workload, Duration elapsed) {
  next_index_ = client_index_;
  while (next_index_ < workload.recorded_count() && workload.recorded_at(next_index_) < elapsed) {
    next_index_ += workload.clients;
  }
}

Command RecordingPlayer::take(const Workload& workload, const Command& drawn) {
  Command command = drawn;
  if (workload.jobs.recorded_count() > 0) {
    command.work = next_index_;  // JobSource::ask() looks the request up by this index.
  } else {
    const Replay& replay = std::get<Replay>(workload.arrivals);
    const ReplayedRequest& recorded = replay.requests[next_index_];
    command.key = recorded.key.value_or(command.key);
    const std::uint64_t word = replay.spreads_equal_times ? draw(0, next_index_) : 0;
    if (recorded.service)
      command.work = quantile_of(*recorded.service, word, sorted_service_times_);
  }
  next_index_ += workload.clients;
  return command;
}

std::optional<Duration> RecordingPlayer::next_delay(const Workload& workload,
                                                    Duration elapsed) const {
  if (next_index_ >= workload.recorded_count()) return std::nullopt;
  return std::max(workload.recorded_at(next_index_) - elapsed, Duration{});
}

}  // namespace ballast
