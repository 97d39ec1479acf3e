// The settings of a workload for language models: sessions, lengths, traces and the objective.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/distribution.h"
#include "sim/protocol/job_model.h"

namespace ballast::balancing {

// A distribution of whole numbers, such as lengths in tokens.
struct CountDistribution {
  static constexpr std::int64_t most = 1'000'000;
  Distribution distribution;  // a nanosecond stands for 1

  // The quantile at `word`, limited to the range from `least` to `most`.
  std::uint32_t at(std::uint64_t word, std::uint32_t least) const;
};
// 200, {"uniform": [100, 300]}, {"exponential": 200}, {"recorded": [100, 100, 1100]} or
// {"lognormal": {"median": 200, "sigma": 1, "max": 4000}}.
bool read(const Value& v, CountDistribution& out, Reader& r, const Limits& limits = {});
void write_json(JsonWriter& w, const CountDistribution& v);
TypeInfo make_type_info(Type<CountDistribution>, const Limits& limits);

// A line of a Mooncake trace (Qin et al., FAST 2025).
struct TracedPrompt {
  std::uint64_t timestamp = 0;
  std::uint32_t input_length = 0;
  std::uint32_t output_length = 0;
  std::vector<std::uint64_t> hash_ids;
  static constexpr std::string_view name = "traced_prompt";
  static constexpr auto fields = Fields{
      field("timestamp", &TracedPrompt::timestamp, "Milliseconds since the start of the workload.")
          .at_most(100'000'000'000)
          .needed(),
      field("input_length", &TracedPrompt::input_length, "The tokens of the prompt; 0 counts as 1.")
          .at_most(CountDistribution::most)
          .needed(),
      field("output_length", &TracedPrompt::output_length,
            "The tokens of the answer; 0 counts as 1.")
          .at_most(CountDistribution::most)
          .needed(),
      field("hash_ids", &TracedPrompt::hash_ids,
            "A number for each block of the prompt. Prompts share a prefix as far as these numbers "
            "agree.")};
};

struct InferenceObjective {
  Duration first_token{500'000'000};
  Duration between_tokens{50'000'000};
  Duration longest_gap{1'000'000'000};
  static constexpr std::string_view name = "objective";
  static constexpr auto fields =
      Fields{field("first_token", &InferenceObjective::first_token,
                   "The longest time from a request to its first token."),
             field("between_tokens", &InferenceObjective::between_tokens,
                   "The longest mean time between the tokens of one answer."),
             field("longest_gap", &InferenceObjective::longest_gap,
                   "The longest time for which an answer may stand still after its first token.")};
};

struct InferenceWorkload : JobModel {
  CountDistribution system_prompt;
  CountDistribution prompt{Distribution::constant({500})};
  CountDistribution answer{Distribution::constant({200})};
  CountDistribution turns{Distribution::constant({1})};
  Distribution think;
  std::uint32_t context = 32'768;
  SharedList<TracedPrompt> trace;
  std::uint32_t trace_block = 512;
  InferenceObjective objective;
  Duration warmup;

  std::string problem() const;
  std::unique_ptr<JobSource> source(std::uint64_t seed) const override;
  std::size_t recorded_count() const override { return trace.size(); }
  Duration recorded_at(std::size_t index) const override {
    return {static_cast<std::int64_t>(trace[index].timestamp) * 1'000'000};
  }
  Duration warmup_time() const override { return warmup; }
  std::optional<Duration> stream_objective() const override { return objective.first_token; }
  Duration allowed_rest(const Command& job) const override {
    const WideSigned ns = WideSigned{objective.between_tokens.ns} * (job.expected - 1);
    return {static_cast<std::int64_t>(std::clamp<WideSigned>(ns, 0, Duration::max().ns))};
  }
  bool has_hash_ids() const;
  static Value import(RecordingFile& file);

  static constexpr std::string_view example = R"({"prompt": 500, "answer": 200})";
  static constexpr std::string_view recording = "trace";
  static constexpr std::string_view name = "inference";
  static constexpr std::string_view doc =
      "Makes each job a prompt for a language model. An arrival rate counts requests: sessions "
      "begin at that "
      "rate divided by their mean turns, and each later turn follows an answer.";
  static constexpr Applies without_trace{[](auto& c) { return c.trace.empty(); },
                                         "the trace gives every request"};
  static constexpr Applies with_turns{
      [](auto& c) { return c.turns.distribution != Distribution::constant({1}); },
      "a session has only one turn"};
  static constexpr auto fields = Fields{
      field("system_prompt", &InferenceWorkload::system_prompt,
            "The tokens of a system prompt. Each of the workload's keys has one, and a session "
            "picks its key by popularity.")
          .applies(without_trace),
      field("prompt", &InferenceWorkload::prompt,
            "The new tokens of a turn. The request also repeats the system prompt and all earlier "
            "turns with their answers.")
          .at_least(1)
          .applies(without_trace),
      field("answer", &InferenceWorkload::answer, "The tokens of an answer.")
          .at_least(1)
          .applies(without_trace),
      field("turns", &InferenceWorkload::turns,
            "The requests of a session. A failed request ends its session.")
          .at_least(1)
          .applies(without_trace),
      field("think", &InferenceWorkload::think,
            "The time from an answer to the next turn of its session.")
          .applies(without_trace, with_turns),
      field("context", &InferenceWorkload::context,
            "A session ends if its next turn and answer would exceed this many tokens.")
          .at_least(1)
          .at_most(CountDistribution::most)
          .applies(without_trace, with_turns),
      field("trace", &InferenceWorkload::trace,
            "Recorded requests, which replace the arrivals and the settings above. May be the name "
            "of a Mooncake trace (JSON Lines) or of an Azure LLM inference trace (CSV)."),
      field("trace_block", &InferenceWorkload::trace_block,
            "The tokens that each of a trace's hash_ids stands for.")
          .at_least(1)
          .at_most(CountDistribution::most)
          .only_if(&InferenceWorkload::has_hash_ids, "no request of a trace has hash_ids"),
      field("objective", &InferenceWorkload::objective,
            "The limits that a request must meet to count as goodput."),
      field("warmup", &InferenceWorkload::warmup,
            "The metrics of inference leave out this much time after the start of the workload.")};
};

}  // namespace ballast::balancing
