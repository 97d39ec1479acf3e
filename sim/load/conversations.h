// Turns a client's arrivals into the prompts of sessions.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/load/inference.h"
#include "sim/protocol/prompt.h"

namespace ballast {

// The prompts of a workload. In a trace each request is a session, named by its index.
struct WorkloadPrompts final : PromptSource {
  WorkloadPrompts(const InferenceWorkload& given, std::uint64_t run_seed);
  void read(const Prompt& prompt, PromptText& out) const override;
  TextSegment system_prompt(std::uint32_t key) const;
  // Whether an arrival of an open loop opens a session, which one in "mean turns" does.
  bool opens_session(std::uint64_t work) const;

  InferenceWorkload settings;
  std::uint64_t seed;
  Ratio first_turns;  // among all requests
};

// The lengths and think times of a session follow from the random word that names it. `slot`
// identifies an outstanding request of the client.
class Conversations {
 public:
  // Returns the next turn of the session that has been ready longest. If none is ready, the key and
  // the work of `drawn` open a new session.
  Command ask(const WorkloadPrompts& prompts, std::uint32_t slot, const Command& drawn, Time now);
  void answered(const WorkloadPrompts& prompts, std::uint32_t slot, Time now);
  Time next_ready() const { return thinking_.empty() ? Time::max() : thinking_.front().ready; }

 private:
  struct Turn {
    Time ready;
    Prompt prompt;
    std::uint32_t number = 0;  // from 1
    void advance(const InferenceWorkload& settings);
    friend auto operator<=>(const Turn&, const Turn&) = default;
  };
  std::vector<Turn> asked_;     // by slot
  std::vector<Turn> thinking_;  // a heap, the earliest on top
};

}  // namespace ballast
