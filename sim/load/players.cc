#include "sim/load/players.h"

#include <algorithm>
#include <utility>

namespace ballast {
namespace {

// A server treats a job's `work` as a quantile of its service times, scaled to 2^64. Returns the
// quantile in the middle of the range that yields `service`. For example, the second of four
// recorded times has the range from 1/4 to 2/4, and gets 3/8.
std::uint64_t work_of(Duration service, const SharedList<Duration>& ascending) {
  const Duration* place = std::lower_bound(ascending.begin(), ascending.end(), service);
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
  next_ = 0;
  while (next_ < operations_.size() && operations_[next_].at < now) ++next_;
}

const ScriptedOperation* ScriptPlayer::take_due(Time now) {
  if (next_ == operations_.size() || operations_[next_].at > now) return nullptr;
  return &operations_[next_++];
}

std::optional<Duration> ScriptPlayer::next_delay(Time now) const {
  if (next_ == operations_.size()) return std::nullopt;
  return operations_[next_].at - now;
}

RecordingPlayer::RecordingPlayer(std::uint32_t client, SharedList<Duration> service_times)
    : client_(client), sorted_service_times_(std::move(service_times)) {}

void RecordingPlayer::seek(const Workload& workload, Duration elapsed) {
  next_ = client_;
  while (next_ < workload.recorded_count() && workload.recorded_at(next_) < elapsed) {
    next_ += workload.clients;
  }
}

Command RecordingPlayer::take(const Workload& workload, const Command& drawn) {
  Command command = drawn;
  if (workload.jobs.recorded_count() > 0) {
    command.work = next_;  // JobSource::ask() looks the request up by this index.
  } else {
    const ReplayedRequest& recorded = std::get<Replay>(workload.arrivals).requests[next_];
    command.key = recorded.key.value_or(command.key);
    if (recorded.service) command.work = work_of(*recorded.service, sorted_service_times_);
  }
  next_ += workload.clients;
  return command;
}

std::optional<Duration> RecordingPlayer::next_delay(const Workload& workload,
                                                    Duration elapsed) const {
  if (next_ >= workload.recorded_count()) return std::nullopt;
  return std::max(workload.recorded_at(next_) - elapsed, Duration{});
}

}  // namespace ballast
