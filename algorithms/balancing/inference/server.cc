#include "algorithms/balancing/inference/server.h"

#include <algorithm>

#include "algorithms/balancing/inference/facts.h"

namespace ballast::balancing {

InferenceServer::InferenceServer(const Config& config)
    : config_(config),
      hardware_(config.hardware()),
      cache_(hardware_.blocks, config.block_size),
      phases_(config.block_size),
      meter_(config.reports.value_or(ReportOptions{}).window, config.max_batch) {}

void InferenceServer::on_start(Io& io) {
  call_session_ = static_cast<std::uint32_t>(io.choose(std::uint64_t{1} << 32));
  if (config_.reports && config_.reports->when == ReportWhen::periodic)
    io.set_timer(Timer::report, config_.reports->interval);
}

void InferenceServer::on_message(NodeId from, const Message& message, Io& io) {
  advance(io.monotonic(), io);
  if (const auto probe = as_probe(message)) {
    if (std::count(balancers_.begin(), balancers_.end(), from) == 0) balancers_.push_back(from);
    io.send(from, ProbeReply{probe->round}, io.connection());
  } else if (const auto* unwanted = std::get_if<Cancel>(&message)) {
    cancel(from, *unwanted);
  } else if (std::holds_alternative<AskEngine>(message)) {
    io.send(from, state());
  } else {
    ensure(std::holds_alternative<AskLoad>(message),
           "an inference server is only sent prompts and probes");
    report_to(from, io);
  }
  proceed(io);
}

void InferenceServer::on_request(const Request& request, Io& io) {
  advance(io.monotonic(), io);
  take(request, io);
  proceed(io);
}

void InferenceServer::on_answer(NodeId from, const Answer& answer, Io& io) {
  advance(io.monotonic(), io);
  for (auto at = handed_over_.begin(); at != handed_over_.end(); ++at) {
    if (answer.request != RequestId{io.self(), call_session_, jobs_[*at].tokens.admission})
      continue;
    respond(*at, answer.response.outcome == Outcome::ok ? RequestFailure{} : answer.failure(from),
            io);
    handed_over_.erase(at);
    break;
  }
  proceed(io);
}

void InferenceServer::on_timer(Timer timer, Io& io) {
  if (timer == Timer::step) timer_set_for_ = Time::max();
  advance(io.monotonic(), io);
  if (timer == Timer::report) {
    for (const NodeId balancer : balancers_) report_to(balancer, io);
    io.set_timer(Timer::report, config_.reports->interval);
  }
  proceed(io);
}

// vLLM's scheduler sees a new request only after the current step. A request that is merely waiting
// for that moment is therefore not reported as waiting.
InferenceServer::State InferenceServer::state() const {
  auto seen = static_cast<std::uint32_t>(waiting_.size());
  while (busy_ && seen > 0 && queued_at(waiting_[seen - 1]) > step_end_ - step_length_) --seen;
  return {seen, running(), (cache_.capacity() - cache_.available()) * config_.block_size,
          cache_.capacity() * config_.block_size};
}

// Every handler first runs the steps, transfers and overheads that have ended, in the order of
// time.
void InferenceServer::advance(Time now, Io& io) {
  now_ = now;
  while (std::min(next_transfer(), next_arrival()) <= now) {
    const Time at = std::min(next_transfer(), next_arrival());
    run_until(at, io);
    if (at == next_transfer()) {
      end_transfer(io);
    } else {
      waiting_.push_back(arriving_.front());
      arriving_.erase(arriving_.begin());
    }
    if (!busy_) begin_step(at, io);
  }
  run_until(now, io);
}

// Every handler ends by setting the timer for the next change.
void InferenceServer::proceed(Io& io) {
  if (!busy_ && !waiting_.empty()) begin_step(now_, io);
  meter_.set_busy_servers(running(), now_);
  Time next = std::min(next_transfer(), next_arrival());
  if (busy_) next = std::min(next, end_after(quiet_steps()));
  if (next >= timer_set_for_) return;
  timer_set_for_ = next;
  io.set_timer(Timer::step, std::max(next - now_, Duration{}));
}

void InferenceServer::take(const Request& request, Io& io) {
  const Prompt prompt = Prompt::of(request.command);
  const std::uint32_t generated = prompt.prefilled ? 1 : 0;
  const bool is_valid = config_.prompts && prompt.tokens > 0 && prompt.answer > generated &&
                        std::max(prompt.tokens, prompt.answer) <= Prompt::max_tokens;
  if (!is_valid || cache_.blocks_for(prompt.tokens + prompt.answer - 1) > cache_.capacity())
    return io.reply(request.id, {Outcome::failed, 0, {}}, io.return_path());
  if (arriving_.size() + waiting_.size() >= config_.queue_limit) {
    static const FailureCause queue_full{FailureReason::queue_full, "queue_limit"};
    return io.reply(request.id, {Outcome::failed, 0, {}}, io.return_path(),
                    {{queue_full, io.self()}});
  }
  const JobId id = jobs_.acquire();
  Job& job = jobs_[id];
  job.path = io.return_path();
  job.request = request.id;
  job.prompt = prompt;
  job.arrived = now_;
  job.in_flight = static_cast<std::uint32_t>(jobs_.in_use());
  job.tokens = {.generated = generated};
  config_.prompts->read(prompt, job.text);
  (queued_at(id) > now_ ? arriving_ : waiting_).push_back(id);
}

// A transfer, and the work of the decode pool, cannot be cancelled.
void InferenceServer::cancel(NodeId balancer, const Cancel& message) {
  const auto meant = [&](JobId id) {
    const Job& job = jobs_[id];
    return job.path == ReturnPath{balancer, message.ticket} && job.request == message.request;
  };
  for (std::vector<JobId>* idle : {&arriving_, &waiting_, &handed_over_}) {
    for (auto at = idle->begin(); at != idle->end(); ++at) {
      if (!meant(*at)) continue;
      jobs_.release(*at);
      idle->erase(at);
      return;
    }
  }
  for (const JobId id : prefilling_) {
    if (meant(id)) cancelled_.push_back(id);
  }
  for (const Decoder& decoder : decoding_) {
    if (meant(decoder.job)) cancelled_.push_back(decoder.job);
  }
}

bool InferenceServer::hands_over(const Job& job) const {
  return !config_.decode_nodes.empty() && !job.prompt.prefilled && job.prompt.answer > 1;
}

void InferenceServer::first_token(const Job& job, Io& io) {
  io.observe(Prefilled{job.request, job.prompt.tokens, job.tokens.hit});
  begin_reply(job.request, job.path, io);
}

void InferenceServer::last_token(JobId id, Io& io) {
  Job& job = jobs_[id];
  const Progress& tokens = job.tokens;
  io.observe(Generated{job.request, job.prompt.tokens, wanted(job), tokens.generated, tokens.reused,
                       tokens.computed, tokens.discarded});
  if (!hands_over(job)) {
    io.observe(Streamed{job.request, step_end_ - tokens.first_at, tokens.longest_gap});
    free_blocks(job);
    return respond(id, {}, io);
  }
  const Time link_free =
      transferring_.empty() ? step_end_ : jobs_[transferring_.back()].transferred;
  job.transferred = saturating_add(std::max(link_free, step_end_),
                                   hardware_.transfer_token * std::int64_t{job.prompt.tokens});
  transferring_.push_back(id);
}

void InferenceServer::end_transfer(Io& io) {
  const JobId id = transferring_.front();
  transferring_.erase(transferring_.begin());
  handed_over_.push_back(id);
  Job& job = jobs_[id];
  free_blocks(job);
  Prompt prompt = job.prompt;
  prompt.prefilled = true;
  const NodeId to = config_.decode_nodes[io.choose(config_.decode_nodes.size())];
  const RequestId call{io.self(), call_session_, job.tokens.admission};
  io.observe(DecodeRequested{job.request, call});
  io.call(to, {call, prompt.command()});
}

void InferenceServer::respond(JobId id, const RequestFailure& failure, Io& io) {
  const Job& job = jobs_[id];
  jobs_.release(id);  // the job keeps its value
  meter_.record_outcome(!failure, now_ - job.arrived, job.in_flight, now_);
  if (config_.reports && job.path.proxy) {
    const ReportWhen when = config_.reports->when;
    if (when == ReportWhen::with_answers) report_to(job.path.proxy, io);
    if (when == ReportWhen::idle && jobs_.in_use() == 0 && !balancers_.empty())
      report_to(balancers_[io.choose(balancers_.size())], io);
  }
  io.reply(job.request, {failure ? Outcome::failed : Outcome::ok, 0, {}}, job.path,
           {failure, job.admitted - queued_at(id), now_ - job.arrived});
}

void InferenceServer::report_to(NodeId balancer, Io& io) {
  io.send(balancer, meter_.report(jobs_.in_use(), now_));
}

}  // namespace ballast::balancing
