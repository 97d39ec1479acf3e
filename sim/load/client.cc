#include "sim/load/client.h"

#include <algorithm>
#include <utility>

namespace ballast {
namespace {

// Returns the workload with its conflicting options resolved. Recorded jobs replace the arrival
// process, and a script or a workload without reads gets no reads that it has not planned.
Workload effective_workload(Workload workload) {
  if (workload.jobs.recorded_count() > 0) workload.arrivals = Replay{};
  if (workload.script || workload.operations.read == 0)
    workload.read_back = workload.read_after_restart = false;
  return workload;
}

// The bucket starts empty, or many clients with few requests each would exceed the share.
RetryBudget budget_of(const Workload& workload) {
  if (!workload.retry_budget) return {};
  // Without a cap, a long healthy period would save up enough tokens for a retry storm.
  constexpr std::uint32_t max_retries_in_burst = 10;
  RetryBudget budget(budgets::Tokens{*workload.retry_budget, max_retries_in_burst});
  budget.clear();
  return budget;
}

Duration since_start(const Workload& workload, Time now) {
  return now - (Time{} + workload.earliest_start());
}

bool has_stopped(const Workload& workload, Time now) {
  return workload.stop && now >= Time{} + *workload.stop;
}

}  // namespace

Client::Client(ClientSettings settings)
    : workload_(effective_workload(std::move(settings.workload))),
      client_index_(settings.number),
      switches_server_on_error_(settings.switches_server_on_error),
      has_interchangeable_servers_(settings.has_interchangeable_servers),
      server_chooser_(workload_, client_index_, std::move(settings.targets), settings.servers,
                      has_interchangeable_servers_),
      arrivals_(workload_, client_index_),
      command_generator_(workload_, client_index_),
      jobs_(std::move(settings.jobs)),
      read_backs_(server_chooser_.target_count()),
      final_reads_(workload_.final_reads, server_chooser_.target_count()),
      retry_budget_(budget_of(workload_)) {
  reseed(settings.seed);
  if (workload_.script) {
    request_source_ = RequestSource::script;
    gives_job_sizes_ = true;
    script_ = ScriptPlayer(*workload_.script, client_index_);
    workload_.script->clear();  // A clone need not copy the operations of all other clients.
  } else if (const auto* closed_loop = std::get_if<Closed>(&workload_.arrivals)) {
    request_source_ = RequestSource::closed_loop;
    sessions_ = SessionTable(closed_loop->sessions_of(client_index_, workload_.clients));
  } else if (const auto* replay = std::get_if<Replay>(&workload_.arrivals)) {
    request_source_ = RequestSource::recording;
    if (!settings.service_times) settings.service_times = replay->service_times();
    gives_job_sizes_ = !settings.service_times->empty();
    recording_ = RecordingPlayer(client_index_, *settings.service_times);
  }
}

void Client::reseed(std::uint64_t seed) {
  arrivals_.reseed(seed);
  command_generator_.reseed(seed);
  server_chooser_.reseed(seed);
  duplicate_stream_ = Stream(seed, Purpose::submit, client_index_);
}

std::uint32_t Client::timer_count() const { return first_think_timer + sessions_.reserved_count(); }

std::string_view Client::timer_name(std::uint32_t timer) const {
  if (timer == arrival_timer) return "arrival";
  return timer == deadline_timer ? "deadline" : "think";
}

std::uint64_t Client::state_digest() const { return sessions_.size() - sessions_.free_count(); }

void Client::write_state(JsonWriter& w) const {
  std::uint64_t outstanding = 0;
  for (std::uint32_t i = 0; i < sessions_.size(); ++i) outstanding += sessions_[i].is_busy;
  w.member("outstanding", outstanding);
}

std::unique_ptr<Process> Client::clone() const { return std::make_unique<Client>(*this); }

// After a restart, a script or a recording skips what was due while the client was down.
void Client::start(StepContext& context) {
  begin_extra_reads(context);
  if (jobs_) jobs_->start(Time{} + workload_.earliest_start(), workload_.timeout, context);
  const Duration elapsed = since_start(workload_, context.local_now);
  switch (request_source_) {
    case RequestSource::open_loop:
      if (const auto delay = arrivals_.first_delay(elapsed, load_faults_.pace)) {
        set_timer(arrival_timer, *delay, context);
      }
      break;
    case RequestSource::closed_loop:
      for (std::uint32_t i = 0; i < sessions_.reserved_count(); ++i) {
        const Duration until_start = std::max(-elapsed, Duration{});
        set_timer(first_think_timer + i, until_start + arrivals_.think_time(load_faults_.pace),
                  context);
      }
      break;
    case RequestSource::script:
      script_.seek(context.local_now);
      play_script(context);
      break;
    case RequestSource::recording:
      recording_.seek(workload_, elapsed);
      if (const auto delay = recording_.next_delay(workload_, elapsed)) {
        set_timer(arrival_timer, *delay, context);
      }
      break;
  }
}

// The outcome of the outstanding requests stays unknown. The command generator keeps its state, so
// that written values stay unique.
void Client::crash(std::uint64_t) {
  sessions_.reset_after_crash();
  read_backs_.clear();
  final_reads_.forget_outstanding();
  timeout_deadlines_.clear();
  retry_deadlines_.clear();
  backoffs_.clear();
  deadline_timer_due_ = Time::max();
}

void Client::fire(std::uint32_t timer, StepContext& context) {
  if (timer == deadline_timer) {
    deadline_timer_due_ = Time::max();
    handle_deadlines(context);
    begin_extra_reads(context);
    if (is_partly_open_loop()) begin_due_follow_ups(context);
    return;
  }
  if (request_source_ == RequestSource::script) return play_script(context);
  if (has_stopped(workload_, context.local_now)) return;
  if (const Duration pause = final_reads_.workload_pause_left(context.local_now);
      pause > Duration{}) {
    set_timer(timer, pause, context);
  } else if (timer >= first_think_timer) {
    begin_random_request(timer - first_think_timer, context);
  } else if (request_source_ == RequestSource::recording) {
    play_recording(context);
  } else {
    begin_arrival(context);
  }
}

void Client::play_script(StepContext& context) {
  while (const ScriptedOperation* due = script_.take_due(context.local_now)) {
    begin_request(sessions_.acquire(), due->command(), context,
                  server_chooser_.index_of(due->server));
  }
  if (const auto delay = script_.next_delay(context.local_now)) {
    set_timer(arrival_timer, *delay, context);
  }
}

void Client::play_recording(StepContext& context) {
  const Duration elapsed = since_start(workload_, context.local_now);
  while (recording_.is_due(workload_, elapsed)) {
    const Command command = recording_.take(workload_, command_generator_.next());
    begin_request(sessions_.acquire(), command, context);
  }
  if (const auto delay = recording_.next_delay(workload_, elapsed)) {
    set_timer(arrival_timer, *delay, context);
  }
}

void Client::begin_arrival(StepContext& context) {
  const Duration elapsed = since_start(workload_, context.local_now);
  if (const auto delay = arrivals_.next_delay(elapsed, load_faults_.pace)) {
    set_timer(arrival_timer, *delay, context);
  }
  if (!jobs_) return begin_random_request(sessions_.acquire(), context);
  const Command command = command_generator_.next();
  if (!jobs_->opens_session(command)) return;
  // begin_request() would send an earlier user's follow-up request, if one is due, in place of this
  // new command. So the follow-ups that are due go first.
  begin_due_follow_ups(context);
  begin_request(sessions_.acquire(), command, context);
}

void Client::begin_random_request(std::uint32_t session_index, StepContext& context) {
  if (workload_.read_after_restart) {
    if (const std::optional<Command> read = restart_reads_.take(context.restarts)) {
      begin_request(session_index, *read, context);
      sessions_[session_index].origin = RequestOrigin::restart_read;
      return;
    }
  }
  begin_request(session_index, command_generator_.next(), context);
}

// Sends the follow-up request of each user whose think time is over. The command is left empty,
// because begin_request() gets it from `jobs_`.
void Client::begin_due_follow_ups(StepContext& context) {
  if (has_stopped(workload_, context.local_now)) return;
  while (jobs_->next_ready() <= context.local_now) begin_request(sessions_.acquire(), {}, context);
  arm_deadline_timer(jobs_->next_ready(), context);
}

void Client::begin_extra_reads(StepContext& context) {
  const auto begin_read = [&](const PlannedRead& planned, RequestOrigin origin) {
    const std::uint32_t session_index = sessions_.acquire();
    begin_request(session_index, planned.command(), context, planned.target);
    sessions_[session_index].origin = origin;
  };
  while (const auto planned = read_backs_.take()) begin_read(*planned, RequestOrigin::read_back);
  if (!workload_.final_reads) return;
  arm_deadline_timer(final_reads_.queue_due_turns(context.local_now), context);
  while (const auto planned = final_reads_.take()) begin_read(*planned, RequestOrigin::final_read);
}

void Client::arm_deadline_timer(Time at, StepContext& context) {
  if (deadline_timer_due_ <= at) return;
  deadline_timer_due_ = at;
  set_timer(deadline_timer, at - context.local_now, context);
}

void Client::set_timer(std::uint32_t timer, Duration after, StepContext& context) {
  context.effects->timers.emplace_back(TimerChange{.timer = timer, .min = after, .max = after});
}

}  // namespace ballast
