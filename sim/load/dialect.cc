#include "sim/load/dialect.h"

#include "sim/kernel/world.h"

namespace ballast {

std::optional<ClientMessage> client_message(const ClientDialect* dialect, const Occurrence& message,
                                            const World& world) {
  const AnyPool& pool = world.pools()[message.payload];
  if (message.payload.type == Pools::request_type) {
    return ClientMessage{static_cast<const Pool<Request>&>(pool)[message.payload.slot]};
  }
  if (message.payload.type == Pools::answer_type) {
    const Answer& answer = static_cast<const Pool<Answer>&>(pool)[message.payload.slot];
    return ClientMessage{{answer.request, {}}, answer.response};
  }
  return dialect == nullptr ? std::nullopt : dialect->translate(message, world);
}

}  // namespace ballast
