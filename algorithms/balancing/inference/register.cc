// Makes inference servers, their workload and their facts available to scenarios.
#include "algorithms/balancing/inference/facts.h"
#include "algorithms/balancing/inference/server.h"
#include "algorithms/balancing/inference/workload.h"
#include "sim/protocol/area.h"
#include "sim/protocol/register_fact.h"

namespace ballast::balancing {
namespace {

const RegisterArea inference_area("LLM inference");
const Register<InferenceServer> registered_inference_server;
const RegisterJobModel<InferenceWorkload> registered_inference_workload;

const RegisterFact<ObjectiveSet> objective_set_fact(
    {.summary = "The client checks the answers of a language model against these limits."});
const RegisterFact<FirstTokenSeen> first_token_seen_fact(
    {.summary = "The client has received the first token of an answer."});
const RegisterFact<BusySet> busy_set_fact(
    {.summary = "The server has begun to run steps, or has become idle."});
const RegisterFact<Prefilled> prefilled_fact(
    {.summary = "The server has computed a prompt, and with it the first token."});
const RegisterFact<Preempted> preempted_fact(
    {.summary =
         "The server has run out of blocks, and has put a running request back into its queue."});
const RegisterFact<Generated> generated_fact(
    {.summary = "The server has generated its last token for a request."});
const RegisterFact<Streamed> streamed_fact({.summary = "The server has finished an answer."});
const RegisterFact<DecodeRequested> decode_requested_fact(
    {.summary = "The server has passed a request to its decode pool."});
const RegisterFact<EngineAudited> engine_audited_fact(
    {.summary = "The server has counted its blocks and tokens, request by request."});

}  // namespace
}  // namespace ballast::balancing
