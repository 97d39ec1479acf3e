// The steps of an inference server. The rules follow vllm/v1/core/sched/scheduler.py.
#include <algorithm>

#include "algorithms/balancing/inference/facts.h"
#include "algorithms/balancing/inference/server.h"
#include "sim/base/wide.h"

namespace ballast::balancing {

void InferenceServer::run_until(Time until, Io& io) {
  while (busy_ && step_end_ <= until) {
    if (const std::uint64_t quiet = quiet_steps(); quiet > 0) {
      jump(quiet, until);
    } else {
      end_step(io);
      begin_step(step_end_, io);
    }
  }
}

// Begins those of the `quiet` further steps that begin no later than `until`.
void InferenceServer::jump(std::uint64_t quiet, Time until) {
  std::uint64_t steps = 1;
  std::uint64_t most =
      std::min(quiet, static_cast<std::uint64_t>((until - step_end_) / step_length_) + 1);
  while (steps < most) {
    const std::uint64_t middle = (steps + most) / 2;
    if (end_after(middle) <= until) {
      steps = middle + 1;
    } else {
      most = middle;
    }
  }
  step_end_ = end_after(steps);
  decode(steps);
  set_step_length(step_length_ + slowdown() * static_cast<std::int64_t>(steps));
}

// The end of this many further quiet steps. Their lengths are an arithmetic series.
Time InferenceServer::end_after(std::uint64_t steps) const {
  const Wide length = static_cast<Wide>(step_length_.ns) * steps +
                      static_cast<Wide>(slowdown().ns) * (steps * (steps + 1) / 2);
  return saturating_add(
      step_end_,
      {static_cast<std::int64_t>(std::min(length, static_cast<Wide>(Duration::max().ns)))});
}

void InferenceServer::set_step_length(Duration length) {
  step_length_ = length;
  if (decoding_.empty()) peaks_.clear();
  while (!peaks_.empty() && peaks_.back().length <= length) peaks_.pop_back();
  peaks_.push_back({steps_, length});
}

// The number of further steps that are sure to have the batch of the current one.
std::uint64_t InferenceServer::quiet_steps() const {
  if (!config_.jump || !prefilling_.empty() || !cancelled_.empty()) return 0;
  if (!waiting_.empty() && running() < config_.max_batch) return 0;
  const std::uint64_t with_room =
      std::uint64_t{cache_.available()} / running() * config_.block_size;
  return std::min(steps_to_next_end(), with_room);
}

std::uint64_t InferenceServer::steps_to_next_end() const {
  return decoding_.back().last_step - steps_;
}

void InferenceServer::begin_step(Time at, Io& io) {
  const bool preempted = make_room(io);
  decode(1);
  Batch batch{static_cast<std::uint32_t>(decoding_.size())};
  if (!prefilling_.empty()) prefill(jobs_[prefilling_.back()], batch);
  // A step that has preempted admits no request, unless it would be empty.
  bool admits = !preempted || running() == 0;
  while (admits) admits = admit(batch, at);
  scheduled_ += batch.tokens - decoding_.size();
  std::uint64_t context = context_;
  for (const JobId id : prefilling_) context += jobs_[id].tokens.position;
  set_step_length(hardware_.step + hardware_.prompt_token * std::int64_t{batch.prompt_tokens} +
                  hardware_.running_request * std::int64_t{running()} +
                  hardware_.context_token * static_cast<std::int64_t>(context));
  step_end_ = saturating_add(at, step_length_);
  if (busy_ != (running() > 0)) {
    busy_ = !busy_;
    io.observe(BusySet{busy_});
  }
  // An audit visits all requests and cache entries; this rule keeps its cost per request constant.
  if (unaudited_ * 16 >= running() + cache_.entries()) audit(io);
}

void InferenceServer::end_step(Io& io) {
  while (!decoding_.empty() && decoding_.back().last_step <= steps_)
    last_token(stop_decoding(decoding_.size() - 1), io);
  auto next = prefilling_.begin();
  for (; next != prefilling_.end(); ++next) {
    Job& job = jobs_[*next];
    Progress& tokens = job.tokens;
    if (tokens.position < job.length()) break;
    if (tokens.first_at == Time::max()) tokens.first_at = tokens.last_at = step_end_;
    // A preempted request has stood still since its last token.
    tokens.longest_gap = std::max(tokens.longest_gap, step_end_ - tokens.last_at);
    if (++tokens.generated == 1) first_token(job, io);
    if (tokens.generated == wanted(job)) {
      last_token(*next, io);
    } else {
      start_decoding(*next);
    }
  }
  prefilling_.erase(prefilling_.begin(), next);
  drop_cancelled();
}

// --- Prompts -------------------------------------------------------------------------------------

// Admits the oldest waiting request, if the batch and the cache have room for its first chunk.
bool InferenceServer::admit(Batch& batch, Time at) {
  const std::uint32_t budget = config_.token_budget - batch.tokens;
  if (waiting_.empty() || running() == config_.max_batch || budget == 0) return false;
  Job& job = jobs_[waiting_.front()];
  Progress& tokens = job.tokens;
  // The last token is always computed, because it yields the next one.
  const BlockCache::Match match = cache_.match(job.text, job.length() - 1);
  const bool is_transferred = job.prompt.prefilled && tokens.admission == 0;
  const std::uint32_t known =
      is_transferred ? job.prompt.tokens : match.blocks * config_.block_size;
  const std::uint32_t needed =
      cache_.blocks_for(std::min(job.length(), known + budget)) - match.blocks;
  if (needed + match.evictable > cache_.available()) return false;

  cache_.extend(job.hold, job.text, match.blocks);
  cache_.allocate(cache_.blocks_for(known) - match.blocks);
  if (tokens.admission == 0) {
    tokens.hit = known;
    job.admitted = at;
  }
  tokens.admission = ++admissions_;
  tokens.position = known;
  tokens.reused += known;
  prefill(job, batch);
  if (is_transferred) --batch.prompt_tokens;  // the one computed token belongs to the answer
  prefilling_.push_back(waiting_.front());
  waiting_.erase(waiting_.begin());
  return true;
}

// Adds the next chunk of a prompt to the batch. Later requests of this step can share its blocks.
void InferenceServer::prefill(Job& job, Batch& batch) {
  Progress& tokens = job.tokens;
  const std::uint32_t chunk =
      std::min(job.length() - tokens.position, config_.token_budget - batch.tokens);
  cache_.allocate(cache_.blocks_for(tokens.position + chunk) - cache_.blocks_for(tokens.position));
  tokens.position += chunk;
  tokens.computed += chunk;
  credited_ += chunk;
  cache_.publish(job.hold, job.text, tokens.position);
  batch.tokens += chunk;
  batch.prompt_tokens += chunk;
}

// --- Decoding ------------------------------------------------------------------------------------

// Begins this many steps for all decoding requests, without visiting any of them.
void InferenceServer::decode(std::uint64_t steps) {
  cache_.allocate(growth(steps));
  scheduled_ += steps * decoding_.size();
  context_ += steps * decoding_.size();
  steps_ += steps;
}

// The new blocks that the decoding requests need for this many further steps.
std::uint32_t InferenceServer::growth(std::uint64_t steps) const {
  const std::uint32_t size = config_.block_size;
  auto blocks = static_cast<std::uint32_t>(steps / size * decoding_.size());
  auto phase = static_cast<std::uint32_t>(steps_ % size);
  for (std::uint64_t rest = steps % size; rest > 0; --rest) {
    blocks += phases_[phase];
    if (++phase == size) phase = 0;
  }
  return blocks;
}

std::uint32_t& InferenceServer::phase_of(const Progress& tokens) {
  const std::uint32_t size = config_.block_size;
  return phases_[(tokens.settled + size - tokens.position % size) % size];
}

void InferenceServer::start_decoding(JobId id) {
  Job& job = jobs_[id];
  job.tokens.settled = steps_;
  context_ += job.tokens.position;
  ++phase_of(job.tokens);
  const std::uint64_t last = steps_ + wanted(job) - job.tokens.generated;
  const auto ends_later = [&](const Decoder& other) { return other.last_step > last; };
  decoding_.insert(std::partition_point(decoding_.begin(), decoding_.end(), ends_later),
                   {last, id});
}

// Credits a request with the tokens of its steps. REQUIRES that the current step has ended.
InferenceServer::JobId InferenceServer::stop_decoding(std::size_t place) {
  const JobId id = decoding_[place].job;
  decoding_.erase(decoding_.begin() + static_cast<std::ptrdiff_t>(place));
  Progress& tokens = jobs_[id].tokens;
  --phase_of(tokens);
  const auto steps = static_cast<std::uint32_t>(steps_ - tokens.settled);
  tokens.position += steps;
  tokens.generated += steps;
  tokens.computed += steps;
  credited_ += steps;
  context_ -= tokens.position;
  tokens.last_at = step_end_;
  const auto is_earlier = [&](const Peak& peak) { return peak.step <= tokens.settled; };
  const auto longest = std::partition_point(peaks_.begin(), peaks_.end(), is_earlier);
  if (longest != peaks_.end()) tokens.longest_gap = std::max(tokens.longest_gap, longest->length);
  return id;
}

// --- Memory --------------------------------------------------------------------------------------

// Preempts the newest requests until the others have blocks for a step. Returns whether it did so.
bool InferenceServer::make_room(Io& io) {
  const std::size_t waited = waiting_.size();
  const auto preempt = [&](JobId id) {
    io.observe(Preempted{jobs_[id].request});
    discard(jobs_[id]);
    waiting_.insert(waiting_.begin(), id);
  };
  if (!prefilling_.empty()) {
    const Job& job = jobs_[prefilling_.back()];
    const std::uint32_t from = job.tokens.position;
    const std::uint32_t to = std::min(job.length(), from + config_.token_budget - (running() - 1));
    if (growth(1) + cache_.blocks_for(to) - cache_.blocks_for(from) > cache_.available()) {
      preempt(prefilling_.back());
      prefilling_.pop_back();
    }
  }
  while (cache_.available() < decoding_.size() && cache_.available() < growth(1)) {
    const auto admission = [&](std::size_t i) { return jobs_[decoding_[i].job].tokens.admission; };
    std::size_t newest = 0;
    for (std::size_t i = 1; i < decoding_.size(); ++i) {
      if (admission(i) > admission(newest)) newest = i;
    }
    preempt(stop_decoding(newest));
  }
  return waiting_.size() > waited;
}

// A preempted request computes again whatever has been evicted when it returns.
void InferenceServer::discard(Job& job) {
  free_blocks(job);
  job.tokens.discarded += std::exchange(job.tokens.position, 0);
}

void InferenceServer::free_blocks(Job& job) {
  cache_.publish(job.hold, job.text, job.tokens.position);
  cache_.release(job.hold, cache_.blocks_for(job.tokens.position) - job.hold.blocks);
  ++unaudited_;
}

void InferenceServer::drop_cancelled() {
  for (const JobId id : cancelled_) {
    const std::uint32_t before = running();
    if (!prefilling_.empty() && prefilling_.back() == id) prefilling_.pop_back();
    for (std::size_t i = 0; i < decoding_.size(); ++i) {
      if (decoding_[i].job == id) stop_decoding(i);
    }
    if (running() == before) continue;  // the request has just ended
    free_blocks(jobs_[id]);
    jobs_.release(id);
  }
  cancelled_.clear();
}

void InferenceServer::audit(Io& io) {
  const BlockCache::Census census = cache_.census();
  EngineAudited found{cache_.capacity(), census.empty, census.cached, 0, census.references, 0,
                      scheduled_,        credited_};
  const auto count = [&](const Job& job, std::uint64_t steps) {
    found.unshared += cache_.blocks_for(job.tokens.position + static_cast<std::uint32_t>(steps)) -
                      job.hold.blocks;
    found.holds += static_cast<std::uint32_t>(job.hold.entries.size());
    found.credited += steps;
  };
  for (const JobId id : prefilling_) count(jobs_[id], 0);
  for (const JobId id : transferring_) count(jobs_[id], 0);
  for (const Decoder& each : decoding_)
    count(jobs_[each.job], steps_ - jobs_[each.job].tokens.settled);
  io.observe(found);
  unaudited_ = 0;
}

}  // namespace ballast::balancing
