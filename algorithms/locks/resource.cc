#include "algorithms/locks/resource.h"

namespace ballast::locks {

void Resource::on_recover(const Record& record) {
  const Fence& fence = std::get<Fence>(record);
  state_.highest[fence.key.value] = fence.token;
}

void Resource::on_start(Step<Resource>& step) {
  if (state_.highest.size() > 0) step.reach(ResourceGoal::tokens_recovered);
}

// An equal token belongs to the same writer, or to readers that share the lock.
bool Resource::accepts(Revision token, Revision highest) const { return token >= highest; }

void Resource::on_message(NodeId from, const Message& message, Step<Resource>& step) {
  const auto& access = std::get<Access>(message);
  Revision& highest = state_.highest[access.key.value];
  const bool accepted = accepts(access.token, highest);
  if (!accepted) step.reach(ResourceGoal::stale_token_refused);
  // A read raises the fence too, or an old writer could write between two reads.
  if (access.token > highest) {
    highest = access.token;
    step.persist(Fence{access.key, highest});
  }
  step.observe(Guarded{access.key, from, access.token, access.section, accepted, access.shared});
  step.send(from, Ack{access.key, access.section, access.number, accepted});
}

void Resource::on_request(const Request& request, Step<Resource>& step) {
  step.reply(request.id, {Outcome::failed, 0, {}});
}

}  // namespace ballast::locks
