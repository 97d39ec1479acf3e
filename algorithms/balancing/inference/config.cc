#include "algorithms/balancing/inference/config.h"

namespace ballast::balancing {
namespace {

// scenarios/guide/explanation/inference.md says which costs are fitted to vLLM, and how the others
// are derived. The blocks, of 16 tokens, are those of BLIS
// (github.com/inference-sim/inference-sim).
//
// A transfer sends layers * KV heads * 128 dimensions * 4 bytes for each token, at 50 bytes per ns.
constexpr Hardware presets[] = {
    {{6'390'000}, {13'200}, {0}, {24}, {7'500'000}, {28 * 4 * 512 / 50}, 65'833},    // Qwen, H100
    {{6'440'000}, {14'100}, {0}, {54}, {8'900'000}, {32 * 8 * 512 / 50}, 29'205},    // Llama, H100
    {{11'120'000}, {44'700}, {0}, {89}, {3'400'000}, {32 * 8 * 512 / 50}, 29'205},   // Llama, A100
    {{11'300'000}, {27'600}, {0}, {84}, {8'900'000}, {40 * 10 * 512 / 50}, 14'645},  // Phi, H100
    {{19'200'000}, {87'400}, {0}, {139}, {3'400'000}, {40 * 10 * 512 / 50}, 14'645}};  // Phi, A100
static_assert(std::size(presets) == enumerators(Preset{}).size());

}  // namespace

Hardware InferenceConfig::hardware() const {
  const Hardware& usual = presets[static_cast<std::size_t>(preset)];
  return {step.value_or(usual.step),
          prompt_token.value_or(usual.prompt_token),
          running_request.value_or(usual.running_request),
          context_token.value_or(usual.context_token),
          request_overhead.value_or(usual.request_overhead),
          transfer_token.value_or(usual.transfer_token),
          blocks.value_or(usual.blocks * 16 / block_size)};
}

std::string InferenceConfig::problem() const {
  if (token_budget >= max_batch) return {};
  return "token_budget must be at least max_batch, " + std::to_string(max_batch) +
         ", because a step computes a token for each running request";
}

std::string InferenceConfig::connect(const Peers& peers) {
  prompts = prompts_of(peers);
  if (decode_pool.empty()) return {};
  std::vector<std::string_view> names;
  for (const PeerGroup& group : peers.groups) {
    if (&group == &peers.own() || group.gets_workload ||
        !group.traits().takes(InferenceWorkload::name))
      continue;
    names.push_back(group.name);
    if (group.name == decode_pool) decode_nodes = group.nodes;
  }
  if (!decode_nodes.empty()) return {};
  return "decode_pool is " + in_quotes(decode_pool) + "; expected " +
         (names.empty() ? "a further group of balancers or inference servers" : one_of(names));
}

bool InferenceConfig::uses_preset() const {
  return !(step && prompt_token && running_request && context_token && request_overhead && blocks &&
           (transfer_token || decode_pool.empty()));
}

}  // namespace ballast::balancing
