#include "algorithms/balancing/endpoint.h"

#include <algorithm>

#include "sim/base/mean.h"
#include "sim/base/random.h"

namespace ballast {

using balancing::AskLoad;
using balancing::Cancel;
using balancing::Discipline;
using balancing::Draining;
using balancing::JobEnd;
using balancing::ProbeReply;
using balancing::ReportWhen;

namespace {

// Service times are capped at ten years, so that they fit into 64 bits even in virtual time.
constexpr Duration max_service_time{std::int64_t{10} * 365 * 86'400 * 1'000'000'000};

// Returns how long a job takes at this speed, if it takes `service` at speed 1.
Duration service_time_at_speed(Duration service, const Ratio& speed) {
  if (speed == Ratio{1, 1}) return std::min(service, max_service_time);
  const Wide ns = static_cast<Wide>(service.ns) * speed.denominator / speed.numerator;
  return {static_cast<std::int64_t>(std::min<Wide>(ns, static_cast<Wide>(max_service_time.ns)))};
}

bool is_during(Time now, Duration from, Duration lasts) {
  const Time begins = Time{} + from;
  return begins <= now && now < saturating_add(begins, lasts);
}

const FailureCause queue_limit_reached{FailureReason::queue_full, "queue_limit"};
const FailureCause max_wait_reached{FailureReason::timeout, "max_wait"};

// Virtual time counts in 1/16 ns. More bits would reduce rounding errors, but overflow sooner.
constexpr int virtual_time_fraction_bits = 4;

}  // namespace

std::string balancing::EndpointConfig::problem() const {
  if (shared_resource && discipline == Discipline::processor_sharing) {
    return "shared_resource needs servers that work on one request each, not processor_sharing";
  }
  if (!calls.empty() && !async && discipline == Discipline::processor_sharing)
    return R"(calls need "async": true under processor_sharing, where no request has a worker)";
  return speed.is_zero() ? "speed must be more than 0, or no request is ever done" : "";
}

std::uint64_t balancing::EndpointConfig::capacity() const {
  Duration service_mean = mean_of(service);
  if (!kinds.empty()) {
    Wide sum = 0;
    std::uint64_t shares = 0;
    for (const RequestKindOptions& kind : kinds) {
      sum += static_cast<Wide>(mean_of(kind.service).ns) * kind.share;
      shares += kind.share;
    }
    service_mean = {static_cast<std::int64_t>(sum / shares)};
  }
  const auto milli_jobs_per_second = [](std::uint32_t servers, Duration mean) {
    const auto ns = static_cast<std::uint64_t>(std::max<std::int64_t>(mean.ns, 1));
    constexpr std::uint64_t per_ns_to_milli_per_second = std::uint64_t{1'000} * 1'000'000'000;
    return static_cast<std::uint64_t>(static_cast<Wide>(per_ns_to_milli_per_second) * servers / ns);
  };
  const Duration mean = service_time_at_speed(service_mean, speed);
  if (!shared_resource) return milli_jobs_per_second(concurrency, mean);
  const Duration mean_hold_time = std::min(mean_of(shared_resource->hold_time), max_service_time);
  return std::min(milli_jobs_per_second(concurrency, mean + mean_hold_time),
                  milli_jobs_per_second(shared_resource->concurrency, mean_hold_time));
}

std::uint64_t balancing::EndpointConfig::rarity_of_long_jobs() const {
  std::vector<MixturePart> jobs;
  for (const RequestKindOptions& kind : kinds) jobs.push_back({kind.service, kind.share});
  if (kinds.empty()) jobs.push_back({service});
  const std::uint64_t of_resource =
      shared_resource
          ? rarity_of_tail({{{shared_resource->hold_time}}}, shared_resource->concurrency)
          : 1;
  return std::max(rarity_of_tail(jobs, concurrency), of_resource);
}

StartUp balancing::EndpointConfig::start_up() const {
  if (begins_settled) return {};
  const Duration ttl = cache ? cache->ttl.value_or(Duration{}) : Duration{};
  return {cache ? cache->keys : 0, std::max(warm_up ? warm_up->lasts : Duration{}, ttl), ttl};
}

Duration balancing::WarmUpOptions::slowed(Duration service, Duration age) const {
  if (age >= lasts) return service;
  const Wide at_first = static_cast<Wide>(service.ns) * factor.numerator / factor.denominator;
  const Wide extra =
      std::min(at_first, static_cast<Wide>(max_service_time.ns)) - static_cast<Wide>(service.ns);
  return service + Duration{static_cast<std::int64_t>(extra * static_cast<Wide>((lasts - age).ns) /
                                                      static_cast<Wide>(lasts.ns))};
}

// `work` selects the kind of the request first, and then a quantile within that kind. The kind is a
// property of the job, so only the quantile is drawn again.
Duration balancing::EndpointConfig::service_time_of(std::uint64_t work,
                                                    std::optional<std::uint64_t> redrawn) const {
  if (kinds.empty()) return service.at(redrawn.value_or(work));
  std::uint64_t shares = 0;
  for (const RequestKindOptions& kind : kinds) shares += kind.share;
  Wide place = static_cast<Wide>(work) * shares;
  for (const RequestKindOptions& kind : kinds) {
    const Wide width = Wide{kind.share} << 64;
    if (place < width)
      return kind.service.at(redrawn.value_or(static_cast<std::uint64_t>(place / kind.share)));
    place -= width;
  }
  return kinds.back().service.at(work);
}

Endpoint::Endpoint(Config config) : config_(std::move(config)), caller_(config_.calls) {
  const balancing::ReportOptions defaults;
  meter_ = {config_.reports ? config_.reports->window : defaults.window, config_.concurrency};
  is_load_metered_ = config_.reports.has_value();
}

void Endpoint::start_cold() {
  if (config_.cache) cache_.emplace(config_.cache->keys);
  if (config_.warm_up) cold_since_ = now_;
  priming_.reset();
}

void Endpoint::on_start(Step<Endpoint>& step) {
  now_ = step.monotonic();
  start_cold();
  if (config_.begins_settled && now_ == Time{}) {
    cold_since_.reset();
    priming_.emplace();
  }
  if (config_.reports && config_.reports->when == ReportWhen::periodic) {
    step.set_timer(Timer::report, config_.reports->interval);
  }
}

void Endpoint::on_message(NodeId from, const Message& message, Step<Endpoint>& step) {
  now_ = step.monotonic();
  if (const auto probe = as_probe(message)) {
    if (config_.reports) remember_balancer(from);
    if (probe->type == balancing::ProbeType::connect)
      return step.send(from, ProbeReply{probe->round}, step.connection());
    Job job;
    job.path.proxy = from;
    job.work = probe->round;
    job.connection = step.connection();
    accept_probe(job, step);
  } else if (const auto* cancellation = std::get_if<Cancel>(&message)) {
    cancel(from, *cancellation, step);
    exit_if_drained(step);
  } else if (std::holds_alternative<AskLoad>(message)) {
    is_load_metered_ = true;
    report_to(from, step);
  } else if (std::holds_alternative<balancing::ScaledUp>(message)) {
    start_cold();
  }
}

[[gnu::flatten]] void Endpoint::on_request(const Request& request, Step<Endpoint>& step) {
  now_ = step.monotonic();
  Job job;
  job.path = step.return_path();
  job.request = request.id;
  job.key = request.command.key;
  job.work = request.command.work;
  if (request.command.is_repeated_job())
    job.redrawn = mix(job.work + static_cast<std::uint64_t>(request.command.value));
  if (const auto left = request.command.time_left()) job.deadline = saturating_add(now_, *left);
  job.connection = step.connection();
  if (config_.keepalive_timeout && job.connection && request.command.operation == Operation::work &&
      open_requests_by_connection_[job.connection]++ == 0)
    step.cancel_timer({Timer::idle, job.connection.value});
  request.command.operation == Operation::read ? accept_probe(job, step) : accept_job(job, step);
}

void Endpoint::on_answer(NodeId from, const Answer& answer, Step<Endpoint>& step) {
  now_ = step.monotonic();
  caller_.on_answer(from, answer, step);
  finish_calls(step);
}

void Endpoint::on_connection_error(const ConnectionError& error, Step<Endpoint>& step) {
  now_ = step.monotonic();
  caller_.on_connection_error(error, step);
  finish_calls(step);
}

void Endpoint::on_timer(Timer timer, Step<Endpoint>& step) {
  now_ = step.monotonic();
  if (timer == Timer::report) {
    for (const NodeId balancer : balancers_) report_to(balancer, step);
    step.set_timer(Timer::report, config_.reports->interval);
    return;
  }
  if (timer == Timer::call) {
    caller_.on_timer(step);
    return finish_calls(step);
  }
  if (timer == Timer::expire) return expire_queued_jobs(step);
  if (timer == Timer::idle) return step.close({static_cast<std::uint32_t>(step.timer_key())});
  done_timer_at_ = Time::max();
  while (!running_tasks_.empty() && running_tasks_.front().end <= advance_service_clock()) {
    std::pop_heap(running_tasks_.begin(), running_tasks_.end());
    Job job = running_tasks_.back().job;
    running_tasks_.pop_back();
    if (begin_next_stage(job)) continue;
    if (is_processor_sharing()) job.queued = time_lost_to_sharing(job);
    const bool is_served = !job.is_probe && !job.skipped_for;
    if (cache_ && is_served) look_up(job, step);
    if (config_.calls.empty() || !is_served || job.skips_calls) {
      finish_job(job, {{job.skipped_for, step.self()}}, step);
    } else {
      calling_jobs_[caller_.begin(job.request, job.key, job.deadline, step)] = job;
      if (!config_.async) continue;
      meter_busy_servers();
    }
    begin_next_job(step);
  }
  finish_calls(step);
}

// While the cache is primed, it takes each key for free. The entry gets the remaining time that it
// would have in the steady state, so that the entries do not all expire together.
void Endpoint::look_up(Job& job, Step<Endpoint>& step) {
  const bool is_hit = cache_->look_up(job.key, now_);
  if (!priming_ || !priming_->goes_on(*cache_, *config_.cache, now_)) {
    job.is_cache_hit = job.skips_calls = is_hit;
    return;
  }
  job.skips_calls = true;
  if (is_hit) return;
  const std::optional<Duration>& ttl = config_.cache->ttl;
  const Duration left =
      ttl ? Duration{static_cast<std::int64_t>(step.choose(static_cast<std::uint64_t>(ttl->ns)))}
          : Duration::max();
  cache_->fill(job.key, saturating_add(now_, left));
}

// Answers the jobs whose calls have ended, and gives their servers to the next ones.
void Endpoint::finish_calls(Step<Endpoint>& step) {
  while (const auto result = caller_.take_result()) {
    std::optional<Job> job = calling_jobs_.take(result->job);
    if (!job) continue;  // It was cancelled.
    finish_job(*job, result->end, step);
    if (!config_.async) begin_next_job(step);
  }
  set_done_timer(step);
  exit_if_drained(step);
}

// The endpoint finishes the jobs that it has accepted. It refuses new ones, or it might never end.
void Endpoint::on_stop(Step<Endpoint>& step) {
  is_stopping_ = true;
  exit_if_drained(step);
}

std::optional<Endpoint::Timer> Endpoint::on_degradation(const Degradation& degradation, Time now) {
  errors_ = degradation.errors;
  if (degradation.slowdown == work_clock_.slowdown()) return std::nullopt;
  work_clock_.set_slowdown(degradation.slowdown, now);
  // The timer is due now. If a step comes before it and sets it, that must be for the new speed.
  done_timer_at_ = Time::max();
  return Timer::done;
}

void Endpoint::exit_if_drained(Step<Endpoint>& step) const {
  if (is_stopping_ && in_flight() == 0) step.exit();
}

// --- Work ----------------------------------------------------------------------------------------

void Endpoint::accept_job(Job& job, Step<Endpoint>& step) {
  step.reach(Goal::job_arrived);
  job.arrived = now_;
  if (is_stopping_) return refuse(job, FailureCause::of(FailureReason::shutting_down), step);
  if (is_load_metered_) {
    job.in_flight_at_arrival = static_cast<std::uint32_t>(in_flight() + 1);
    if (job.path.proxy) remember_balancer(job.path.proxy);
  }
  if (const FailureCause cause = failure_without_work(job, step))
    return report_and_reply(job, {{cause, step.self()}}, step);
  const bool has_free_server = jobs_in_service() < config_.concurrency;
  if (has_free_server || (is_processor_sharing() &&
                          running_tasks_.size() < config_.concurrency + config_.queue_limit)) {
    begin_job(job, step);
    set_done_timer(step);
  } else if (!is_processor_sharing() && waiting_count() < config_.queue_limit) {
    enqueue(job, step);
  } else {
    refuse(job, queue_limit_reached, step);
  }
}

void Endpoint::enqueue(Job& job, Step<Endpoint>& step) {
  if (config_.max_wait) job.expires_at = saturating_add(now_, *config_.max_wait);
  push_to_queue(job);
  if (config_.max_wait && !is_expire_timer_set_) {
    is_expire_timer_set_ = true;
    step.set_timer(Timer::expire, *config_.max_wait);
  }
}

[[gnu::noinline]] void Endpoint::accept_probe(Job& probe, Step<Endpoint>& step) {
  probe.is_probe = true;
  if (!config_.queue_probes || is_processor_sharing() || jobs_in_service() < config_.concurrency)
    return answer_probe(probe, step);
  if (waiting_count() < config_.queue_limit) enqueue(probe, step);
}

[[gnu::noinline]] void Endpoint::answer_probe(Job probe, Step<Endpoint>& step) const {
  const bool fails = errors_.probes && is_hit_by_errors(probe, step);
  if (probe.request.client)
    return step.reply(probe.request,
                      {fails || is_draining() ? Outcome::failed : Outcome::ok, 0, {}}, probe.path);
  if (fails)
    return step.send(probe.path.proxy, balancing::ProbeFailed{probe.work}, probe.connection);
  if (is_draining()) return step.send(probe.path.proxy, Draining{probe.work}, probe.connection);
  step.send(probe.path.proxy, ProbeReply{probe.work}, probe.connection);
}

bool Endpoint::is_hit_by_errors(Job& job, Step<Endpoint>& step) const {
  if (errors_.share.is_zero()) return false;
  if (!job.error_draw) job.error_draw = static_cast<std::uint32_t>(step.choose(1ULL << 32));
  return errors_.share.happens(std::uint64_t{*job.error_draw} << 32);
}

// The deadline is that of some caller further up, so no option of the endpoint has decided it.
FailureCause Endpoint::failure_without_work(Job& job, Step<Endpoint>& step) const {
  if (now_ >= job.deadline) return FailureCause::of(FailureReason::timeout);
  const bool fails = !errors_.after_work && is_hit_by_errors(job, step);
  return fails ? FailureCause::of(FailureReason::error) : FailureCause{};
}

void Endpoint::push_to_queue(const Job& job) {
  SIM_ASSERT(jobs_in_service() >= config_.concurrency, "no job waits while a server is free");
  switch (config_.discipline) {
    case Discipline::fifo:
    case Discipline::processor_sharing:
      fifo_queue_.push(job);
      return;
    case Discipline::lifo:
      ++jobs_ranked_;
      ranked_heap_.push_back({~jobs_ranked_, jobs_ranked_, job});
      break;
    case Discipline::priority:
      ++jobs_ranked_;
      ranked_heap_.push_back({job.key % config_.priority_levels, jobs_ranked_, job});
      break;
  }
  std::push_heap(ranked_heap_.begin(), ranked_heap_.end());
}

// Begins the next queued job, if any.
void Endpoint::begin_next_job(Step<Endpoint>& step) {
  while (!fifo_queue_.empty()) {
    const bool cancelled = fifo_queue_.front().cancelled;
    if (!cancelled) begin_job(fifo_queue_.front(), step);
    fifo_queue_.pop();
    if (!cancelled) return;
    --cancelled_in_queue_;
  }
  while (!ranked_heap_.empty()) {
    std::pop_heap(ranked_heap_.begin(), ranked_heap_.end());
    Job job = ranked_heap_.back().job;
    ranked_heap_.pop_back();
    if (!job.cancelled) return begin_job(job, step);
    --cancelled_in_queue_;
  }
}

// Refuses the jobs that have waited too long, and sets the timer for the next expiry.
void Endpoint::expire_queued_jobs(Step<Endpoint>& step) {
  Time next_expiry = Time::max();
  while (!fifo_queue_.empty() &&
         (fifo_queue_.front().cancelled || fifo_queue_.front().expires_at <= now_)) {
    if (fifo_queue_.front().cancelled) {
      --cancelled_in_queue_;
    } else {
      refuse(fifo_queue_.front(), max_wait_reached, step);
    }
    fifo_queue_.pop();
  }
  if (!fifo_queue_.empty()) next_expiry = fifo_queue_.front().expires_at;
  for (RankedJob& each : ranked_heap_) {
    if (each.job.cancelled) continue;
    if (each.job.expires_at <= now_) {
      refuse(each.job, max_wait_reached, step);
      each.job.cancelled = true;
      ++cancelled_in_queue_;
    } else {
      next_expiry = std::min(next_expiry, each.job.expires_at);
    }
  }
  is_expire_timer_set_ = next_expiry != Time::max();
  if (is_expire_timer_set_) step.set_timer(Timer::expire, next_expiry - now_);
}

[[gnu::noinline]] void Endpoint::refuse(const Job& job, FailureCause cause, Step<Endpoint>& step) {
  if (!job.is_probe) reply(job, {{cause, step.self()}}, step);
}

// A queued job is only marked, and skipped later. A job in service frees its server at once.
void Endpoint::cancel(NodeId balancer, const Cancel& message, Step<Endpoint>& step) {
  const auto is_target = [&](const Job& job) {
    return job.path == ReturnPath{balancer, message.ticket} && job.request == message.request &&
           !job.cancelled;
  };
  for (std::size_t i = 0; i < running_tasks_.size(); ++i) {
    if (!is_target(running_tasks_[i].job)) continue;
    release_connection(running_tasks_[i].job, step);
    advance_service_clock();
    // Restore the heap by sorting it. The order is total, so the result is deterministic.
    const bool was_shared_resource = running_tasks_[i].job.stage == Stage::shared_resource;
    running_tasks_.erase(running_tasks_.begin() + static_cast<std::ptrdiff_t>(i));
    std::sort(running_tasks_.begin(), running_tasks_.end());
    std::reverse(running_tasks_.begin(), running_tasks_.end());
    if (was_shared_resource) leave_shared_resource();
    meter_busy_servers();
    begin_next_job(step);
    // If the timer was set for the cancelled job, it fires early and is set again.
    return set_done_timer(step);
  }
  const auto blocked =
      std::find_if(waiting_for_resource_.begin(), waiting_for_resource_.end(), is_target);
  if (blocked != waiting_for_resource_.end()) {
    release_connection(*blocked, step);
    waiting_for_resource_.erase(blocked);
    meter_busy_servers();
    begin_next_job(step);
    return set_done_timer(step);
  }
  const auto calling =
      std::ranges::find_if(calling_jobs_, [&](const auto& each) { return is_target(each.second); });
  if (calling != calling_jobs_.end()) {
    release_connection(calling->second, step);
    const std::uint32_t number = calling->first;
    caller_.cancel(number);
    calling_jobs_.take(number);
    meter_busy_servers();
    if (!config_.async) begin_next_job(step);
    return set_done_timer(step);
  }
  for (std::size_t i = 0; i < fifo_queue_.size(); ++i) {
    if (!is_target(fifo_queue_[i])) continue;
    fifo_queue_[i].cancelled = true;
    ++cancelled_in_queue_;
    return release_connection(fifo_queue_[i], step);
  }
  for (RankedJob& waiting : ranked_heap_) {
    if (!is_target(waiting.job)) continue;
    waiting.job.cancelled = true;
    ++cancelled_in_queue_;
    return release_connection(waiting.job, step);
  }
}

[[gnu::flatten, gnu::noinline]] void Endpoint::begin_job(Job& job, Step<Endpoint>& step) {
  job.queued = now_ - job.arrived;
  if (is_processor_sharing()) job.work_clock_at_begin = work_clock_.reading_at(now_);
  if (!job.is_probe) job.skipped_for = failure_without_work(job, step);
  if (!job.is_probe && !job.skipped_for) {
    job.service = service_time_of(job);
    if (config_.shared_resource) job.stage = Stage::first_half;
  }
  begin_task(job, job.stage == Stage::first_half ? job.service / 2 : job.service);
}

Duration Endpoint::service_time_of(const Job& job) const {
  const Duration warm =
      service_time_at_speed(config_.service_time_of(job.work, job.redrawn), config_.speed);
  return cold_since_ ? config_.warm_up->slowed(warm, now_ - *cold_since_) : warm;
}

// The work clock tells that from the time which a slow_node fault has cost.
Duration Endpoint::time_lost_to_sharing(const Job& job) const {
  const Duration offered = work_clock_.reading_at(now_) - job.work_clock_at_begin;
  const Duration to_others = offered - job.service;
  if (to_others <= Duration{}) return {};
  return {static_cast<std::int64_t>(static_cast<Wide>((now_ - job.arrived).ns) *
                                    static_cast<Wide>(to_others.ns) /
                                    static_cast<Wide>(offered.ns))};
}

void Endpoint::begin_task(const Job& job, Duration service) {
  const Duration units =
      is_processor_sharing() ? service * (1 << virtual_time_fraction_bits) : service;
  const Time end = saturating_add(advance_service_clock(), units);
  running_tasks_.emplace_back(end, tasks_begun_++, job);
  if (running_tasks_.size() > 1) std::push_heap(running_tasks_.begin(), running_tasks_.end());
  meter_busy_servers();
}

// Moves a job on after one of its stages has ended. Returns false after the last stage.
bool Endpoint::begin_next_stage(Job& job) {
  if (job.stage == Stage::first_half) {
    job.resource_wanted_at = now_;
    if (resource_holders_ < config_.shared_resource->concurrency) {
      enter_shared_resource(job);
    } else {
      waiting_for_resource_.push_back(job);
    }
    return true;
  }
  if (job.stage != Stage::shared_resource) return false;
  leave_shared_resource();
  job.stage = Stage::second_half;
  begin_task(job, job.service - job.service / 2);
  return true;
}

// The holding time is independent of the service time.
void Endpoint::enter_shared_resource(Job job) {
  ++resource_holders_;
  job.queued += now_ - job.resource_wanted_at;
  job.stage = Stage::shared_resource;
  begin_task(job,
             std::min(config_.shared_resource->hold_time.at(mix(job.redrawn.value_or(job.work))),
                      max_service_time));
}

void Endpoint::leave_shared_resource() {
  SIM_ASSERT(resource_holders_ > 0, "only a holder leaves the shared resource");
  --resource_holders_;
  if (waiting_for_resource_.empty()) return;
  const Job job = waiting_for_resource_.front();
  waiting_for_resource_.erase(waiting_for_resource_.begin());
  enter_shared_resource(job);
}

void Endpoint::meter_busy_servers() {
  if (is_load_metered_)
    meter_.set_busy_servers(std::min<std::size_t>(jobs_in_service(), config_.concurrency), now_);
}

[[gnu::flatten]] void Endpoint::finish_job(Job& job, JobEnd end, Step<Endpoint>& step) {
  meter_busy_servers();
  if (job.is_probe) return answer_probe(job, step);
  if (end.is_success() && is_hit_by_errors(job, step))
    end = {{FailureCause::of(FailureReason::error), step.self()}};
  // A degraded answer is not worth keeping.
  if (job.is_cache_hit == false && !end.failure)
    cache_->fill(job.key, saturating_add(now_, config_.cache->ttl.value_or(Duration::max())));
  report_and_reply(job, end, step);
}

void Endpoint::report_and_reply(const Job& job, const JobEnd& end, Step<Endpoint>& step) {
  if (job.in_flight_at_arrival > 0)
    meter_.record_outcome(end.is_success(), now_ - job.arrived, job.in_flight_at_arrival, now_);
  if (config_.reports) {
    const ReportWhen when = config_.reports->when;
    if (when == ReportWhen::with_answers && job.path.proxy) report_to(job.path.proxy, step);
    if (when == ReportWhen::idle && in_flight() == 0 && !balancers_.empty()) {
      report_to(balancers_[step.choose(balancers_.size())], step);
    }
  }
  reply(job, end, step);
}

void Endpoint::reply(const Job& job, const JobEnd& end, Step<Endpoint>& step) {
  step.reply(job.request, {end.is_success() ? Outcome::ok : Outcome::failed, 0, {}}, job.path,
             {end.failure, job.queued, now_ - job.arrived, job.is_cache_hit});
  release_connection(job, step);
}

// A connection is idle once its last job has been answered or cancelled.
void Endpoint::release_connection(const Job& job, Step<Endpoint>& step) {
  if (!config_.keepalive_timeout || !job.connection ||
      --open_requests_by_connection_[job.connection] > 0)
    return;
  open_requests_by_connection_.erase(job.connection);
  step.set_timer({Timer::idle, job.connection.value}, *config_.keepalive_timeout);
}

// Advances and returns the clock that Task::end refers to. Under processor sharing this is virtual
// time, which advances at the rate min(1, servers / jobs). Otherwise it is the work clock.
Time Endpoint::advance_service_clock() {
  const Time work = work_clock_.reading_at(now_);
  if (!is_processor_sharing()) return work;
  const auto jobs = static_cast<std::int64_t>(running_tasks_.size());
  const auto servers = static_cast<std::int64_t>(config_.concurrency);
  const Duration elapsed = (work - virtual_time_updated_at_) * (1 << virtual_time_fraction_bits);
  virtual_time_updated_at_ = work;
  if (jobs > servers) {
    virtual_time_ += {static_cast<std::int64_t>(static_cast<Wide>(elapsed.ns) *
                                                static_cast<std::uint64_t>(servers) /
                                                static_cast<std::uint64_t>(jobs))};
  } else {
    virtual_time_ += elapsed;
  }
  return virtual_time_;
}

// A single timer is set for the earliest end. It moves if a new task ends sooner, or if the rate of
// processor sharing changes.
void Endpoint::set_done_timer(Step<Endpoint>& step) {
  if (running_tasks_.empty()) return;
  Time end = running_tasks_.front().end;
  if (is_processor_sharing()) {
    const Duration left = end - advance_service_clock();
    const auto jobs = std::max<Wide>(running_tasks_.size(), config_.concurrency);
    const Wide unit = Wide{config_.concurrency} << virtual_time_fraction_bits;
    const Wide wait =
        (static_cast<Wide>(static_cast<std::uint64_t>(std::max<std::int64_t>(left.ns, 0))) * jobs +
         unit - 1) /
        unit;
    end = saturating_add(work_clock_.reading_at(now_), {static_cast<std::int64_t>(wait)});
  }
  end = std::max(work_clock_.time_of(end), now_);
  if (is_processor_sharing() ? end == done_timer_at_ : end >= done_timer_at_) return;
  done_timer_at_ = end;
  step.set_timer(Timer::done, done_timer_at_ - now_);
}

// --- Reports -------------------------------------------------------------------------------------

[[gnu::noinline]] void Endpoint::report_to(NodeId balancer, Step<Endpoint>& step) {
  step.send(balancer, meter_.report(in_flight(), now_));
}

void Endpoint::remember_balancer(NodeId balancer) {
  const auto place = std::lower_bound(balancers_.begin(), balancers_.end(), balancer);
  if (place == balancers_.end() || *place != balancer) balancers_.insert(place, balancer);
}

bool Endpoint::is_draining() const {
  if (is_stopping_) return true;
  return config_.drain && is_during(now_, config_.drain->from, config_.drain->lasts);
}

}  // namespace ballast
