#include "sim/protocol/step.h"

#include "sim/protocol/fact.h"

namespace ballast {
namespace {

template <class Payload>
[[gnu::always_inline]] inline void send_with_path(StepContext& context, std::uint32_t type,
                                                  NodeId to, const Payload& payload,
                                                  ReturnPath path, std::vector<Outgoing>& way) {
  enforce(to && to.value <= context.node_count, receiver_exists);
  Pool<Payload>& pool = context.pools->typed<Payload>(type);
  const std::uint32_t slot = pool.put(payload, 1);
  pool.set_path(slot, path);
  append(way, to, {type, slot});
}

}  // namespace

void StepContext::forward(NodeId to, const Request& request) {
  send_with_path(*this, Pools::request_type, to, request, {}, effects->sends);
  if (proxy_calls != nullptr && proxy_calls->is_behind_proxy(self))
    proxy_calls->forward(request.id, self, to);
}

CallId StepContext::proxy(NodeId to, const Request& request, Ticket ticket, ConnectionId over) {
  // A fault may have corrupted the id.
  enforce(request.id.client.value <= node_count, receiver_exists);
  send_with_path(*this, Pools::request_type, to, request, {self, ticket}, effects->sends);
  effects->sends.back().connection = over;
  return proxy_calls->open(request.id, {self, ticket}, to);
}

void StepContext::reply(const Answer& answer, ReturnPath to, std::vector<Outgoing>& way) {
  if (!to.proxy && !answer.request.client)
    return answer_operator(answer.request, answer.response.outcome, {});
  if (!to.proxy && proxy_calls != nullptr && proxy_calls->is_behind_proxy(self)) {
    const auto& receivers = proxy_calls->receivers(answer.request, self, answer.response.outcome);
    for (const ReturnPath& each : receivers) reply(answer, each, way);
    if (!receivers.empty()) return;
  }
  send_with_path(*this, Pools::answer_type, to.proxy ? to.proxy : answer.request.client, answer,
                 to.proxy ? to : ReturnPath{}, way);
}

void StepContext::answer_operator(const RequestId& request, Outcome outcome,
                                  std::string_view reason) {
  OperatorCommand* command = pools->command_of(request);
  if (command == nullptr || command->outcome) return;
  command->outcome = outcome;
  append(effects->facts,
         CommandAnswered{command->what(), command->request.command.value, command->issued,
                         command->sent_to, outcome, reason.empty() ? Blob() : Blob(reason)});
}

void StepContext::record_exception(const StepRule& rule) {
  try {
    throw;
  } catch (const FailedAssertion& broken) {
    if (broken.code.empty()) {
      effects->broken_rule = {.rule = {"ensure", broken.sentence},
                              .quote = std::string(broken.sentence)};
    } else {
      effects->broken_rule = {.rule = {broken.code, broken.sentence}};
    }
  } catch (const WrongSetting& wrong) {
    effects->broken_rule = {
        .rule = scenario_is_wrong, .detail = ": " + wrong.sentence, .is_wrong_setting = true};
  } catch (...) {
    const std::string thrown = exception_text();
    effects->broken_rule = {.rule = rule, .detail = ", but threw " + thrown, .quote = thrown};
  }
}

void StepContext::begin_reply(RequestId request) {
  if (!request.client) return;
  enforce(request.client.value <= node_count, receiver_exists);
  const std::uint32_t type = pools->index_of<ReplyBegun>();
  const PayloadRef payload{type, pools->typed<ReplyBegun>(type).put(ReplyBegun{request}, 1)};
  append(effects->sends, request.client, payload);
}

}  // namespace ballast
