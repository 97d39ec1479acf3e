#include "sim/kernel/resources.h"

namespace ballast {

bool CpuSpec::has_costs() const {
  for (const Distribution* cost : {&receive, &send, &per_byte, &apply, &request}) {
    if (cost->max() > Duration{}) return true;
  }
  return (read_request && read_request->max() > Duration{}) ||
         (batched_reply && batched_reply->max() > Duration{});
}

void BusyTime::add(Activity activity, std::string_view message, Duration time) {
  for (Part& part : parts_) {
    if (part.activity != activity || part.message != message) continue;
    part.time = saturating_add(Time{} + part.time, time) - Time{};
    return;
  }
  parts_.push_back({activity, std::string(message), time});
}

void BusyTime::add(const BusyTime& other, std::int64_t sign) {
  for (const Part& part : other.parts_) add(part.activity, part.message, part.time * sign);
}

Duration BusyTime::total() const {
  Time sum;
  for (const Part& part : parts_) sum = saturating_add(sum, part.time);
  return sum - Time{};
}

void Usage::add(const Usage& other, std::int64_t sign) {
  cpu.add(other.cpu, sign);
  nic.add(other.nic, sign);
  disk += other.disk * sign;
  requests += other.requests * static_cast<std::uint64_t>(sign);
  refused += other.refused * static_cast<std::uint64_t>(sign);
}

}  // namespace ballast
