// An endpoint that runs a language model with continuous batching, scheduled as in vLLM's V1
// engine.
//
//   arriving --> waiting --> prefilling --+--> decoding --> done
//                                         +--> transferring --> handed over to the decode pool -->
//                                         done
//
// A step gives each decoding request one token, and spends the rest of its token budget on prompts,
// first come, first served. The step that ends a prompt yields the first token. If a running
// request needs a block and none is left, the newest running request is preempted and waits again.
//
// Between arrivals and ends all steps have the same batch, so the server jumps over them: its cost
// grows with the requests and not with the tokens. A crash loses the requests and the cache.
#pragma once

#include "algorithms/balancing/inference/block_cache.h"
#include "algorithms/balancing/inference/config.h"
#include "sim/base/slab.h"

namespace ballast::balancing {

BALLAST_ENUM(InferenceTimer, step, report);

class InferenceServer : public WithMutants<InferenceServer> {
 public:
  using Config = InferenceConfig;
  using Message = balancing::Message;
  using Timer = InferenceTimer;
  enum Unhandled { on_connection_error };
  using State = EngineReport;
  // In this class a "step" is one pass of the model, so the handlers call their Step `io`.
  using Io = Step<InferenceServer>;

  static constexpr std::string_view name = "inference_server";
  static constexpr std::string_view summary =
      "Runs a language model as vLLM does: continuous batching, chunked prefill, a prefix cache.";
  static constexpr bool uses_members = false;
  static constexpr std::array operations{Operation::work};

  explicit InferenceServer(const Config& config);

  void on_start(Io& io);
  void on_message(NodeId from, const Message& message, Io& io);
  void on_request(const Request& request, Io& io);
  void on_answer(NodeId from, const Answer& answer, Io& io);
  void on_timer(Timer timer, Io& io);

  State state() const;
  static constexpr std::array metric_names = {queued_requests};
  std::vector<NodeMetric> metrics(std::span<const NodeId>) const {
    return {{queued_requests, state().waiting}};
  }

 protected:
  using JobId = std::uint32_t;
  struct Progress {
    std::uint32_t position = 0;  // tokens with a KV cache, those of the current step included
    std::uint32_t generated = 0;
    std::uint32_t hit = 0;     // see Prefilled::cached
    std::uint32_t reused = 0;  // see Generated
    std::uint32_t computed = 0;
    std::uint32_t discarded = 0;
    std::uint64_t settled = 0;    // while decoding: the step up to which these counts are valid
    std::uint64_t admission = 0;  // orders the running requests; 0 before the first admission
    Time first_at = Time::max();  // of the first token that this server has generated
    Time last_at = {};            // of the latest token before a preemption
    Duration longest_gap = {};
  };
  struct Job {
    ReturnPath path;
    RequestId request;
    Prompt prompt;
    Time arrived;
    std::uint32_t in_flight = 0;  // at its arrival
    Progress tokens;
    PromptText text;
    BlockCache::Hold hold;
    Time transferred;
    Time admitted;  // for the first time

    // The tokens that need a KV cache before the next token can be generated.
    std::uint32_t length() const { return prompt.tokens + tokens.generated; }
  };
  struct Decoder {
    std::uint64_t last_step = 0;
    JobId job = 0;
  };
  struct Peak {
    std::uint64_t step = 0;
    Duration length;
  };
  struct Batch {
    std::uint32_t tokens = 0;
    std::uint32_t prompt_tokens = 0;
  };

  // server.cc: requests and answers.
  void take(const Request& request, Io& io);
  void cancel(NodeId balancer, const Cancel& message);
  Time queued_at(JobId id) const {
    return saturating_add(jobs_[id].arrived, hardware_.request_overhead);
  }
  Time next_arrival() const {
    return arriving_.empty() ? Time::max() : queued_at(arriving_.front());
  }
  Time next_transfer() const {
    return transferring_.empty() ? Time::max() : jobs_[transferring_.front()].transferred;
  }
  void first_token(const Job& job, Io& io);
  void last_token(JobId id, Io& io);
  void end_transfer(Io& io);
  void respond(JobId id, const RequestFailure& failure, Io& io);
  void advance(Time now, Io& io);
  void proceed(Io& io);
  void report_to(NodeId balancer, Io& io);
  bool hands_over(const Job& job) const;
  std::uint32_t wanted(const Job& job) const { return hands_over(job) ? 1 : job.prompt.answer; }

  // scheduler.cc: steps.
  void run_until(Time until, Io& io);
  void jump(std::uint64_t quiet, Time until);
  Time end_after(std::uint64_t steps) const;
  void set_step_length(Duration length);
  void begin_step(Time at, Io& io);
  void end_step(Io& io);
  bool make_room(Io& io);
  bool admit(Batch& batch, Time at);
  void prefill(Job& job, Batch& batch);
  void decode(std::uint64_t steps);
  void start_decoding(JobId id);
  JobId stop_decoding(std::size_t place);
  void drop_cancelled();
  void free_blocks(Job& job);
  void audit(Io& io);
  std::uint64_t quiet_steps() const;
  // The time by which a step of the same batch is longer than the one before it.
  Duration slowdown() const { return hardware_.context_token * std::int64_t{running()}; }
  std::uint32_t& phase_of(const Progress& tokens);
  std::uint32_t running() const {
    return static_cast<std::uint32_t>(decoding_.size() + prefilling_.size());
  }
  virtual void discard(Job& job);
  virtual std::uint32_t growth(std::uint64_t steps) const;
  virtual std::uint64_t steps_to_next_end() const;

  Config config_;
  Hardware hardware_;
  BlockCache cache_;
  Slab<Job> jobs_;
  std::vector<JobId> arriving_;  // until their request_overhead has passed
  std::vector<JobId> waiting_;
  std::vector<JobId> prefilling_;  // only the last one can outlast the current step
  std::vector<Decoder> decoding_;  // the next to end is last
  std::vector<JobId> transferring_;
  std::vector<JobId> handed_over_;
  std::vector<JobId> cancelled_;  // running until the current step ends
  // phases_[s % block_size] decoding requests need a new block after step s.
  std::vector<std::uint32_t> phases_;
  std::uint64_t context_ = 0;  // the tokens of all decoding requests, with the current step's
  // The steps that are longer than all later ones. The first peak after step s is thus the longest
  // step since s.
  std::vector<Peak> peaks_;

  bool busy_ = false;
  std::uint64_t steps_ = 0;  // the number of the current step
  Duration step_length_;
  Time step_end_;
  std::uint64_t admissions_ = 0;
  std::uint64_t scheduled_ = 0;  // see EngineAudited
  std::uint64_t credited_ = 0;
  std::uint64_t unaudited_ = 0;  // requests that have left the batch since the last audit

  Time now_;
  Time timer_set_for_ = Time::max();
  std::uint32_t call_session_ = 0;  // differs between incarnations
  LoadMeter meter_;
  std::vector<NodeId> balancers_;
};

}  // namespace ballast::balancing
