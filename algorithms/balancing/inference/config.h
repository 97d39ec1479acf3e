// The options of an inference server, and their presets.
#pragma once

#include "algorithms/balancing/endpoint.h"
#include "algorithms/balancing/inference/workload.h"
#include "sim/protocol/config.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/register.h"

namespace ballast::balancing {

// A model on one GPU. config.cc has the numbers and their sources.
enum class Preset : std::uint8_t { qwen_h100, llama_h100, llama_a100, phi_h100, phi_a100 };
constexpr auto enumerators(Preset) {
  return std::array<std::string_view, 5>{"qwen2.5-7b-h100", "llama-3.1-8b-h100",
                                         "llama-3.1-8b-a100", "phi-4-h100", "phi-4-a100"};
}

// The values of a preset, or of the options that override them.
struct Hardware {
  Duration step;
  Duration prompt_token;
  Duration running_request;
  Duration context_token;
  Duration request_overhead;
  Duration transfer_token;
  std::uint32_t blocks = 0;
};

struct InferenceConfig : AlgorithmConfig {
  Preset preset = Preset::qwen_h100;
  std::optional<Duration> step;
  std::optional<Duration> prompt_token;
  std::optional<Duration> running_request;
  std::optional<Duration> context_token;
  std::optional<Duration> request_overhead;
  std::optional<std::uint32_t> blocks;
  std::uint32_t block_size = 16;
  std::uint32_t max_batch = 256;
  std::uint32_t token_budget = 4'096;
  std::uint32_t queue_limit = 10'000;
  std::string decode_pool;
  std::optional<Duration> transfer_token;
  std::optional<ReportOptions> reports;
  bool jump = true;
  MutantOption<struct InferenceBugTag> bug = {};

  std::vector<NodeId> decode_nodes;
  SharedPrompts prompts;

  Hardware hardware() const;
  bool uses_preset() const;
  std::string problem() const override;
  std::string connect(const Peers& peers) override;
  Traits traits() const override {
    return {.independent_nodes = true, .job_model = InferenceWorkload::name};
  }

  static constexpr std::string_view name = "inference_server";
  static constexpr auto fields = Fields{
      field("preset", &InferenceConfig::preset,
            "The model and its GPU. The preset supplies the costs and the blocks that are null.")
          .only_if(&InferenceConfig::uses_preset, "other options replace all its values"),
      field("step", &InferenceConfig::step, "The fixed time of a step.")
          .at_least(1)
          .at_most(10'000'000'000),
      field("prompt_token", &InferenceConfig::prompt_token,
            "The time that each computed prompt token adds to its step.")
          .at_most(100'000'000),
      field("running_request", &InferenceConfig::running_request,
            "The time that each request in the batch adds to a step.")
          .at_most(100'000'000),
      field("context_token", &InferenceConfig::context_token,
            "The time that each token in the context of each request in the batch adds to a step, "
            "because the step reads its KV cache.")
          .at_most(1'000'000),
      field("request_overhead", &InferenceConfig::request_overhead,
            "The time from the arrival of a request until it joins the queue: HTTP, tokenizing. "
            "The GPU works on meanwhile.")
          .at_most(10'000'000'000),
      field(
          "blocks", &InferenceConfig::blocks,
          "The size of the KV cache (vLLM's num_gpu_blocks). A request that cannot fit is refused.")
          .limits_capacity()
          .at_least(1)
          .at_most(4'000'000),
      field("block_size", &InferenceConfig::block_size, "The tokens in a block.")
          .at_least(1)
          .at_most(512),
      field("max_batch", &InferenceConfig::max_batch,
            "The most running requests (vLLM's max_num_seqs).")
          .limits_capacity()
          .at_least(1)
          .at_most(8'192),
      field("token_budget", &InferenceConfig::token_budget,
            "The most tokens in a step (vLLM's max_num_batched_tokens). Longer prompts are "
            "computed in chunks.")
          .limits_capacity()
          .at_least(1)
          .at_most(1'000'000),
      field("queue_limit", &InferenceConfig::queue_limit,
            "The most waiting requests; more are refused.")
          .at_least(1)
          .at_most(1'000'000),
      field("decode_pool", &InferenceConfig::decode_pool,
            "The group that generates all tokens after the first: a balancer, or inference "
            "servers, which are picked at random. Empty: this server decodes."),
      field("transfer_token", &InferenceConfig::transfer_token,
            "The time to send the KV cache of one token to the decode pool. Transfers run one at a "
            "time. The presets assume 400 Gbit/s.")
          .at_most(100'000'000)
          .only_if([](auto& c) { return !c.decode_pool.empty(); }, "the server has no decode_pool"),
      field("reports", &InferenceConfig::reports,
            "Sends the load reports of a plain endpoint, for the policies that need them; null: "
            "only when asked."),
      field("jump", &InferenceConfig::jump,
            "Whether to jump over steps in which nothing changes. False gives the same metrics "
            "with an event for each step."),
      field("bug", &InferenceConfig::bug, "The mutant to run; none for the correct server.")};
};

}  // namespace ballast::balancing
