#include "algorithms/balancing/call_options.h"

#include <algorithm>

#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/protocol/config.h"

namespace ballast::balancing {
namespace {

// Whether the group, or one behind it, serves only the jobs of a model, such as prompts.
bool needs_job_model(const PeerGroup& group, const Peers& peers) {
  if (group.traits().forwarding == Forwarding::none) return !group.traits().job_model.empty();
  return std::ranges::any_of(group.members, [&](const std::string& member) {
    return member != group.name && needs_job_model(*peers.find(member), peers);
  });
}

// A store may also hold the data of another service under low keys, which the calls must leave
// alone. Keys that name locks stay those of the workload. So do those that select shards, unless a
// lock service may live there.
std::uint64_t key_offset_for(const PeerGroup& group, const Peers& peers) {
  const auto has_locks = [](const PeerGroup& each) { return each.serves(Operation::acquire); };
  if (has_locks(group)) return 0;
  if (group.traits().splits_keys && std::ranges::none_of(peers.groups, has_locks)) return 0;
  if (group.traits().forwarding == Forwarding::none) return std::uint64_t{1} << 40;
  const auto member = std::ranges::find_if(
      group.members, [&](const std::string& each) { return each != group.name; });
  return member == group.members.end() ? 0 : key_offset_for(*peers.find(*member), peers);
}

}  // namespace

std::string CallOptions::connect(const Peers& peers) {
  const PeerGroup* callee = peers.find(to);
  if (callee == nullptr) {
    std::vector<std::string> others;
    for (const PeerGroup& each : peers.groups) {
      if (&each != &peers.own()) others.push_back(in_quotes(each.name));
    }
    return formatted("to names {}, which is not a group of nodes{}", in_quotes(to),
                     others.empty() ? "" : "; the scenario has " + first_few(others));
  }
  const bool sends_jobs =
      operation ? operation == CallOperation::work : callee->serves(Operation::work);
  sent_operation = sends_jobs                          ? Operation::work
                   : operation == CallOperation::write ? Operation::write
                                                       : Operation::read;
  if (!callee->serves(sent_operation))
    return formatted("to names {}, which does not serve the operation {}", in_quotes(to),
                     name_of(sent_operation));
  // The log of a lock service has no room for the random values and sessions of calls.
  if (sent_operation == Operation::write && callee->serves(Operation::acquire))
    return formatted("to names the lock service {}, which takes no writes from calls",
                     in_quotes(to));
  if (needs_job_model(*callee, peers))
    return formatted("to names {}, which serves no plain jobs", in_quotes(to));
  servers = callee->nodes;
  key_offset = sends_jobs ? 0 : key_offset_for(*callee, peers);
  calls_store = !sends_jobs && callee->traits().forwarding == Forwarding::none;
  return {};
}

void CallOptions::notes(const Notes& notes) const {
  note_backoff(notes);
  if (retries > 0 && retries_on(RetryOn::timeout) && attempt_timeout() == timeout) {
    notes.add("timeouts_not_retried", "retries",
              "cannot follow a timeout, because the first attempt may use up the call's whole "
              "timeout; set a shorter per_try_timeout");
  }
  if (retries > 0 && retries_on(RetryOn::connect_timeout) && !retries_on(RetryOn::timeout)) {
    notes.add("lost_machine_not_retried", "retry_on",
              "lacks timeout, so an attempt at a lost machine is not retried; a call has no "
              "connect timeout of its own");
  }
}

Duration CallOptions::attempt_timeout() const {
  return per_try_timeout > Duration{} ? std::min(per_try_timeout, timeout) : timeout;
}

}  // namespace ballast::balancing
