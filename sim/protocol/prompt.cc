#include "sim/protocol/prompt.h"

#include "sim/protocol/register_fact.h"
#include "sim/protocol/step.h"

namespace ballast {
namespace {

const RegisterFact<ObjectiveSet> objective_set_fact(
    {.summary = "The client checks the answers of a language model against these limits."});
const RegisterFact<FirstTokenSeen> first_token_seen_fact(
    {.summary = "The client has received the first token of an answer."});

}  // namespace

void StepContext::begin_reply(RequestId request) {
  if (!request.client) return;
  ensure(request.client.value <= node_count, "a message is sent to a node that exists");
  const std::uint32_t type = pools->index_of<ReplyBegun>();
  const PayloadRef payload{type, pools->typed<ReplyBegun>(type).put(ReplyBegun{request}, 1)};
  append(effects->sends, request.client, payload);
}

}  // namespace ballast
