#include "algorithms/balancing/endpoint.h"

#include <algorithm>

#include "sim/base/mean.h"
#include "sim/base/random.h"

namespace ballast {

using balancing::AskLoad;
using balancing::Cancel;
using balancing::Discipline;
using balancing::Draining;
using balancing::GrayFailure;
using balancing::GrayFailureOptions;
using balancing::ProbeReply;
using balancing::ReportWhen;

namespace {

// Service times are capped at ten years, so that they fit into 64 bits even in virtual time.
constexpr Duration longest_job{std::int64_t{10} * 365 * 86'400 * 1'000'000'000};

// Returns how long a job takes at this speed, if it takes `service` at speed 1.
Duration at_speed(Duration service, const Ratio& speed, std::uint32_t slowdown) {
  if (slowdown == 1 && speed == Ratio{1, 1}) return std::min(service, longest_job);
  const Wide ns = static_cast<Wide>(service.ns) * speed.denominator / speed.numerator * slowdown;
  return {static_cast<std::int64_t>(std::min<Wide>(ns, static_cast<Wide>(longest_job.ns)))};
}

bool is_during(Time now, Duration from, Duration lasts) {
  const Time begins = Time{} + from;
  return begins <= now && now < saturating_add(begins, lasts);
}

// Decides whether a gray failure affects one request or probe. It may draw a random number.
bool gray_failure_applies(const GrayFailureOptions& failure, Time now, Step<Endpoint>& step) {
  const Ratio& share = failure.share;
  return is_during(now, failure.from, failure.lasts) && !share.is_zero() &&
         (!(share < Ratio{1, 1}) || step.choose(share.denominator) < share.numerator);
}

// Virtual time counts in 1/16 ns. More bits would reduce rounding errors, but overflow sooner.
constexpr int virtual_time_fraction_bits = 4;

}  // namespace

std::string balancing::EndpointConfig::problem() const {
  if (shared_resource && discipline == Discipline::processor_sharing) {
    return "shared_resource needs servers that work on one request each, not processor_sharing";
  }
  return speed.is_zero() ? "speed must be more than 0, or no request is ever done" : "";
}

std::uint64_t balancing::EndpointConfig::capacity() const {
  Duration service_mean = mean_of(service);
  if (!kinds.empty()) {
    Wide sum = 0;
    std::uint64_t shares = 0;
    for (const KindOptions& kind : kinds) {
      sum += static_cast<Wide>(mean_of(kind.service).ns) * kind.share;
      shares += kind.share;
    }
    service_mean = {static_cast<std::int64_t>(sum / shares)};
  }
  const auto per_second = [](std::uint32_t servers, Duration mean) {
    const auto ns = static_cast<std::uint64_t>(std::max<std::int64_t>(mean.ns, 1));
    constexpr std::uint64_t milli = std::uint64_t{1'000} * 1'000'000'000;
    return static_cast<std::uint64_t>(static_cast<Wide>(milli) * servers / ns);
  };
  const Duration mean = at_speed(service_mean, speed, 1);
  if (!shared_resource) return per_second(concurrency, mean);
  const Duration held = std::min(mean_of(shared_resource->hold_time), longest_job);
  return std::min(per_second(concurrency, mean + held),
                  per_second(shared_resource->concurrency, held));
}

// `work` selects the kind of the request first, and then a quantile within that kind.
Duration balancing::EndpointConfig::service_of(std::uint64_t work) const {
  if (kinds.empty()) return service.at(work);
  std::uint64_t shares = 0;
  for (const KindOptions& kind : kinds) shares += kind.share;
  Wide place = static_cast<Wide>(work) * shares;
  for (const KindOptions& kind : kinds) {
    const Wide width = Wide{kind.share} << 64;
    if (place < width) return kind.service.at(static_cast<std::uint64_t>(place / kind.share));
    place -= width;
  }
  return kinds.back().service.at(work);
}

Endpoint::Endpoint(Config config) : config_(std::move(config)) {
  const balancing::ReportOptions defaults;
  meter_ = {config_.reports ? config_.reports->window : defaults.window, config_.concurrency};
  metered_ = config_.reports.has_value();
}

void Endpoint::on_start(Step<Endpoint>& step) {
  if (config_.reports && config_.reports->when == ReportWhen::periodic) {
    step.set_timer(Timer::report, config_.reports->interval);
  }
}

void Endpoint::on_message(NodeId from, const Message& message, Step<Endpoint>& step) {
  now_ = step.monotonic();
  if (const auto probe = probe_in(message)) {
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
  } else if (std::holds_alternative<AskLoad>(message)) {
    metered_ = true;
    report_to(from, step);
  }
}

void Endpoint::on_request(const Request& request, Step<Endpoint>& step) {
  now_ = step.monotonic();
  Job job;
  job.path = step.return_path();
  job.request = request.id;
  job.priority = request.command.key % config_.priority_levels;
  job.work = request.command.work;
  job.connection = step.connection();
  if (config_.keepalive_timeout && job.connection && request.command.operation == Operation::work &&
      open_requests_[job.connection]++ == 0)
    step.cancel_timer({Timer::idle, job.connection.value});
  request.command.operation == Operation::read ? accept_probe(job, step) : accept_job(job, step);
}

void Endpoint::on_timer(Timer timer, Step<Endpoint>& step) {
  now_ = step.monotonic();
  if (timer == Timer::report) {
    for (const NodeId balancer : balancers_) report_to(balancer, step);
    step.set_timer(Timer::report, config_.reports->interval);
    return;
  }
  if (timer == Timer::expire) return expire(step);
  if (timer == Timer::idle) return step.close({static_cast<std::uint32_t>(step.timer_key())});
  done_timer_at_ = Time::max();
  while (!in_progress_.empty() && in_progress_.front().end <= service_clock()) {
    std::pop_heap(in_progress_.begin(), in_progress_.end());
    const Job job = in_progress_.back().job;
    in_progress_.pop_back();
    if (begin_next_stage(job)) continue;
    finish(job, step);
    begin_next_job();
  }
  set_done_timer(step);
}

// --- Work ----------------------------------------------------------------------------------------

void Endpoint::accept_job(Job& job, Step<Endpoint>& step) {
  step.reach(Goal::job_arrived);
  if (metered_) {
    job.arrived = now_;
    job.in_flight_at_arrival = static_cast<std::uint32_t>(in_flight() + 1);
    if (job.path.proxy) remember_balancer(job.path.proxy);
  }
  if (!config_.gray_failures.empty()) {
    apply_gray_failure(job, step);
    if (job.will_fail && job.slowdown == 0) return answer(job, /*good=*/false, step);
  }
  const bool has_free_server = jobs_in_service() < config_.concurrency;
  if (has_free_server ||
      (is_processor_sharing() && in_progress_.size() < config_.concurrency + config_.queue_limit)) {
    begin(job);
    set_done_timer(step);
  } else if (!is_processor_sharing() && waiting_count() < config_.queue_limit) {
    enqueue(job, step);
  } else {
    refuse(job, step);
  }
}

void Endpoint::enqueue(Job& job, Step<Endpoint>& step) {
  if (config_.max_wait) job.expires = saturating_add(now_, *config_.max_wait);
  push_to_queue(job);
  if (config_.max_wait && !is_expire_timer_set_) {
    is_expire_timer_set_ = true;
    step.set_timer(Timer::expire, *config_.max_wait);
  }
}

void Endpoint::accept_probe(Job& probe, Step<Endpoint>& step) {
  probe.is_probe = true;
  if (!config_.queue_probes || is_processor_sharing() || jobs_in_service() < config_.concurrency)
    return answer_probe(probe, step);
  if (waiting_count() < config_.queue_limit) enqueue(probe, step);
}

void Endpoint::answer_probe(const Job& probe, Step<Endpoint>& step) const {
  const bool fails =
      std::ranges::any_of(config_.gray_failures, [&](const GrayFailureOptions& each) {
        return each.kind == GrayFailure::unavailable && gray_failure_applies(each, now_, step);
      });
  if (probe.request.client)
    return step.reply(probe.request, {fails || draining() ? Outcome::failed : Outcome::ok, 0, {}},
                      probe.path);
  if (fails)
    return step.send(probe.path.proxy, balancing::ProbeFailed{probe.work}, probe.connection);
  if (draining()) return step.send(probe.path.proxy, Draining{probe.work}, probe.connection);
  step.send(probe.path.proxy, ProbeReply{probe.work}, probe.connection);
}

// Only the first gray failure that affects the job applies.
void Endpoint::apply_gray_failure(Job& job, Step<Endpoint>& step) const {
  for (const GrayFailureOptions& failure : config_.gray_failures) {
    if (!gray_failure_applies(failure, now_, step)) continue;
    switch (failure.kind) {
      case GrayFailure::black_hole:
      case GrayFailure::unavailable:
        job.will_fail = true;
        job.slowdown = 0;
        return;
      case GrayFailure::zombie:
        job.will_fail = true;
        return;
      case GrayFailure::slow:
        job.slowdown = failure.factor;
        return;
    }
  }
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
      ranked_heap_.push_back({job.priority, jobs_ranked_, job});
      break;
  }
  std::push_heap(ranked_heap_.begin(), ranked_heap_.end());
}

// Begins the next queued job, if any.
void Endpoint::begin_next_job() {
  while (!fifo_queue_.empty()) {
    const bool cancelled = fifo_queue_.front().cancelled;
    if (!cancelled) begin(fifo_queue_.front());
    fifo_queue_.pop();
    if (!cancelled) return;
    --cancelled_in_queue_;
  }
  while (!ranked_heap_.empty()) {
    std::pop_heap(ranked_heap_.begin(), ranked_heap_.end());
    const Job job = ranked_heap_.back().job;
    ranked_heap_.pop_back();
    if (!job.cancelled) return begin(job);
    --cancelled_in_queue_;
  }
}

// Refuses the jobs that have waited too long, and sets the timer for the next expiry.
void Endpoint::expire(Step<Endpoint>& step) {
  Time next_expiry = Time::max();
  while (!fifo_queue_.empty() &&
         (fifo_queue_.front().cancelled || fifo_queue_.front().expires <= now_)) {
    if (fifo_queue_.front().cancelled) {
      --cancelled_in_queue_;
    } else {
      refuse(fifo_queue_.front(), step);
    }
    fifo_queue_.pop();
  }
  if (!fifo_queue_.empty()) next_expiry = fifo_queue_.front().expires;
  for (RankedJob& each : ranked_heap_) {
    if (each.job.cancelled) continue;
    if (each.job.expires <= now_) {
      refuse(each.job, step);
      each.job.cancelled = true;
      ++cancelled_in_queue_;
    } else {
      next_expiry = std::min(next_expiry, each.job.expires);
    }
  }
  is_expire_timer_set_ = next_expiry != Time::max();
  if (is_expire_timer_set_) step.set_timer(Timer::expire, next_expiry - now_);
}

void Endpoint::refuse(const Job& job, Step<Endpoint>& step) {
  if (!job.is_probe) reply(job, /*good=*/false, step);
}

// A queued job is only marked, and skipped later. A job in service frees its server at once.
void Endpoint::cancel(NodeId balancer, const Cancel& message, Step<Endpoint>& step) {
  const auto is_target = [&](const Job& job) {
    return job.path == ReturnPath{balancer, message.ticket} && job.request == message.request &&
           !job.cancelled;
  };
  for (std::size_t i = 0; i < in_progress_.size(); ++i) {
    if (!is_target(in_progress_[i].job)) continue;
    service_clock();
    // Restore the heap by sorting it. The order is total, so the result is deterministic.
    const bool was_shared_resource = in_progress_[i].job.stage == Stage::shared_resource;
    in_progress_.erase(in_progress_.begin() + static_cast<std::ptrdiff_t>(i));
    std::sort(in_progress_.begin(), in_progress_.end());
    std::reverse(in_progress_.begin(), in_progress_.end());
    if (was_shared_resource) leave_shared_resource();
    if (metered_) meter_.busy(std::min<std::size_t>(jobs_in_service(), config_.concurrency), now_);
    begin_next_job();
    // If the timer was set for the cancelled job, it fires early and is set again.
    return set_done_timer(step);
  }
  const auto blocked = std::find_if(blocked_.begin(), blocked_.end(), is_target);
  if (blocked != blocked_.end()) {
    blocked_.erase(blocked);
    begin_next_job();
    return set_done_timer(step);
  }
  for (std::size_t i = 0; i < fifo_queue_.size(); ++i) {
    if (!is_target(fifo_queue_[i])) continue;
    fifo_queue_[i].cancelled = true;
    ++cancelled_in_queue_;
    return;
  }
  for (RankedJob& waiting : ranked_heap_) {
    if (!is_target(waiting.job)) continue;
    waiting.job.cancelled = true;
    ++cancelled_in_queue_;
    return;
  }
}

void Endpoint::begin(const Job& job) {
  if (job.is_probe) return work_on(job, {});
  const Duration service =
      at_speed(config_.service_of(job.work), config_.speed, std::max(job.slowdown, 1u));
  if (!config_.shared_resource) return work_on(job, service);
  Job half = job;
  half.stage = Stage::before;
  work_on(half, service / 2);
}

void Endpoint::work_on(const Job& job, Duration service) {
  const Duration units =
      is_processor_sharing() ? service * (1 << virtual_time_fraction_bits) : service;
  const Time end = saturating_add(service_clock(), units);
  Task& task = in_progress_.emplace_back();
  task.end = end;
  task.sequence = tasks_begun_++;
  task.job = job;
  if (in_progress_.size() > 1) std::push_heap(in_progress_.begin(), in_progress_.end());
  if (metered_) {
    meter_.busy(std::min<std::size_t>(jobs_in_service(), config_.concurrency), now_);
  }
}

// Moves a job on after one of its stages has ended. Returns false after the last stage.
bool Endpoint::begin_next_stage(Job job) {
  if (job.stage == Stage::before) {
    if (resource_holders_ < config_.shared_resource->concurrency) {
      enter_shared_resource(job);
    } else {
      blocked_.push_back(job);
    }
    return true;
  }
  if (job.stage != Stage::shared_resource) return false;
  leave_shared_resource();
  job.stage = Stage::after;
  const Duration service =
      at_speed(config_.service_of(job.work), config_.speed, std::max(job.slowdown, 1u));
  work_on(job, service - service / 2);
  return true;
}

// The holding time is a property of the request, independent of its service time.
void Endpoint::enter_shared_resource(Job job) {
  ++resource_holders_;
  job.stage = Stage::shared_resource;
  work_on(job, std::min(config_.shared_resource->hold_time.at(mix(job.work)), longest_job));
}

void Endpoint::leave_shared_resource() {
  SIM_ASSERT(resource_holders_ > 0, "only a holder leaves the shared resource");
  --resource_holders_;
  if (blocked_.empty()) return;
  const Job job = blocked_.front();
  blocked_.erase(blocked_.begin());
  enter_shared_resource(job);
}

void Endpoint::finish(const Job& job, Step<Endpoint>& step) {
  if (metered_) {
    meter_.busy(std::min<std::size_t>(jobs_in_service(), config_.concurrency), now_);
  }
  if (job.is_probe) return answer_probe(job, step);
  answer(job, !job.will_fail, step);
}

void Endpoint::answer(const Job& job, bool good, Step<Endpoint>& step) {
  if (job.in_flight_at_arrival > 0)
    meter_.ended(good, now_ - job.arrived, job.in_flight_at_arrival, now_);
  if (config_.reports) {
    const ReportWhen when = config_.reports->when;
    if (when == ReportWhen::with_answers && job.path.proxy) report_to(job.path.proxy, step);
    if (when == ReportWhen::idle && in_flight() == 0 && !balancers_.empty()) {
      report_to(balancers_[step.choose(balancers_.size())], step);
    }
  }
  reply(job, good, step);
}

void Endpoint::reply(const Job& job, bool good, Step<Endpoint>& step) {
  step.reply(job.request, {good ? Outcome::ok : Outcome::failed, 0, {}}, job.path);
  if (!config_.keepalive_timeout || !job.connection || --open_requests_[job.connection] > 0) return;
  open_requests_.erase(job.connection);
  step.set_timer({Timer::idle, job.connection.value}, *config_.keepalive_timeout);
}

// Advances and returns the clock that Task::end refers to. Under processor sharing this is virtual
// time, which advances at the rate min(1, servers / jobs). Otherwise it is the monotonic clock.
Time Endpoint::service_clock() {
  if (!is_processor_sharing()) return now_;
  const auto jobs = static_cast<std::int64_t>(in_progress_.size());
  const auto servers = static_cast<std::int64_t>(config_.concurrency);
  const Duration elapsed = (now_ - virtual_time_updated_at_) * (1 << virtual_time_fraction_bits);
  virtual_time_updated_at_ = now_;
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
  if (in_progress_.empty()) return;
  Time end = in_progress_.front().end;
  if (is_processor_sharing()) {
    const Duration left = end - service_clock();
    const auto jobs = std::max<Wide>(in_progress_.size(), config_.concurrency);
    const Wide unit = Wide{config_.concurrency} << virtual_time_fraction_bits;
    const Wide wait =
        (static_cast<Wide>(static_cast<std::uint64_t>(std::max<std::int64_t>(left.ns, 0))) * jobs +
         unit - 1) /
        unit;
    end = saturating_add(now_, {static_cast<std::int64_t>(wait)});
    if (end == done_timer_at_) return;
  } else if (end >= done_timer_at_) {
    return;
  }
  done_timer_at_ = end;
  step.set_timer(Timer::done, done_timer_at_ - now_);
}

// --- Reports -------------------------------------------------------------------------------------

void Endpoint::report_to(NodeId balancer, Step<Endpoint>& step) {
  step.send(balancer, meter_.report(in_flight(), now_));
}

void Endpoint::remember_balancer(NodeId balancer) {
  const auto place = std::lower_bound(balancers_.begin(), balancers_.end(), balancer);
  if (place == balancers_.end() || *place != balancer) balancers_.insert(place, balancer);
}

bool Endpoint::draining() const {
  return config_.drain && is_during(now_, config_.drain->from, config_.drain->lasts);
}

}  // namespace ballast
