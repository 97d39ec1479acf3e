#include "sim/load/client.h"

#include <algorithm>
#include <type_traits>
#include <utility>

namespace ballast {
namespace {

// A recorded request's work is the quantile of its service time: the middle of the range of words
// that the recorded distribution maps to that time.
std::uint64_t work_of(Duration service, const SharedList<Duration>& ascending) {
  const Duration* place = std::lower_bound(ascending.begin(), ascending.end(), service);
  const auto twice_rank = static_cast<std::uint64_t>(place - ascending.begin()) * 2 + 1;
  return static_cast<std::uint64_t>((static_cast<Wide>(twice_rank) << 63) / ascending.size());
}

}  // namespace

Client::Client(ClientSettings settings)
    : settings_(std::move(settings)),
      picker_(settings_.workload.popularity, settings_.workload.keys),
      weights_(settings_.workload.operations.weights()),
      weight_total_(settings_.workload.operations.total()),
      preferred_(settings_.number % static_cast<std::uint32_t>(settings_.targets.size())) {
  if (settings_.workload.jobs.recorded_count() > 0) settings_.workload.arrivals = Replay{};
  set_pacer();
  reseed(settings_.seed);
  const Workload& workload = settings_.workload;
  if (workload.script) {
    for (const ScriptedOperation& each : *workload.script) {
      if (each.client == settings_.number + 1) script_.push_back(each);
    }
    std::stable_sort(script_.begin(), script_.end(),
                     [](const auto& a, const auto& b) { return a.at.ns < b.at.ns; });
    settings_.workload.read_back = false;
    settings_.workload.script->clear();  // only this client's part is needed
    return;
  }
  // Each client generates an equal share of the rate.
  if (const auto* poisson = std::get_if<Poisson>(&workload.arrivals)) {
    gaps_ = Distribution::exponential(poisson->rate.time_of(workload.clients));
  } else if (const auto* periodic = std::get_if<Periodic>(&workload.arrivals)) {
    gaps_ = Distribution::constant(periodic->rate.time_of(workload.clients));
    first_gap_ = periodic->rate.time_of(settings_.number + std::uint64_t{1});
  } else if (auto* closed_loop = std::get_if<Closed>(&settings_.workload.arrivals)) {
    closed_loop->sessions = closed_loop->sessions_of(settings_.number, workload.clients);
    sessions_.resize(closed_loop->sessions);
  } else if (auto* replay = std::get_if<Replay>(&settings_.workload.arrivals)) {
    if (!settings_.service_times) settings_.service_times = replay->service_times();
  }
  if (workload.operations.read == 0) settings_.workload.read_back = false;
  if (workload.operations.cas > 0 || workload.read_back) last_seen_.resize(workload.keys);
}

void Client::set_pacer() {
  if (settings_.workload.script) return;
  const auto with = [&](const auto& law) {
    if constexpr (std::is_constructible_v<Pacer, decltype(law), std::uint32_t>) {
      pacer_.emplace(law, settings_.workload.clients);
    }
  };
  std::visit(with, settings_.workload.arrivals);
}

void Client::reseed(std::uint64_t seed) {
  if (pacer_) pacer_->reseed(seed);
  arrivals_ = Stream(seed, Purpose::arrival, settings_.number);
  operations_ = Stream(seed, Purpose::operation, settings_.number);
  keys_ = Stream(seed, Purpose::key, settings_.number);
  works_ = Stream(seed, Purpose::work, settings_.number);
  submits_ = Stream(seed, Purpose::submit, settings_.number);
}

std::uint32_t Client::timer_count() const {
  const Closed* closed_loop = closed();
  return first_session_timer + (closed_loop == nullptr ? 0 : closed_loop->sessions);
}

std::string_view Client::timer_name(std::uint32_t timer) const {
  if (timer == arrival_timer) return "arrival";
  return timer == deadline_timer ? "deadline" : "think";
}

std::uint64_t Client::state_digest() const { return sessions_.size() - idle_.size(); }

void Client::write_state(JsonWriter& w) const {
  std::uint64_t outstanding = 0;
  for (const Session& session : sessions_) outstanding += session.busy;
  w.member("outstanding", outstanding);
}

std::unique_ptr<Process> Client::clone() const { return std::make_unique<Client>(*this); }

void Client::start(StepContext& context) {
  read_changed_keys(context);
  if (settings_.jobs) {
    settings_.jobs->start(Time{} + settings_.workload.start, settings_.workload.timeout, context);
  }
  if (settings_.workload.script) {
    // Skip the requests that were due while the client was down.
    next_scripted_ = 0;
    while (next_scripted_ < script_.size() && script_[next_scripted_].at < context.local_now) {
      ++next_scripted_;
    }
    play_script(context);
    return;
  }
  const Duration wait = std::max(Time{} + settings_.workload.start - context.local_now, Duration{});
  if (const Closed* closed_loop = closed()) {
    for (std::uint32_t i = 0; i < closed_loop->sessions; ++i) {
      set_timer(first_session_timer + i, wait + think(*closed_loop), context);
    }
  } else if (replays()) {
    // Skip the requests that were due while the client was down.
    const Workload& workload = settings_.workload;
    next_replayed_ = settings_.number;
    const Duration since = since_start(context);
    while (next_replayed_ < workload.recorded_count() &&
           workload.recorded_at(next_replayed_) < since) {
      next_replayed_ += workload.clients;
    }
    await_arrival(context);
  } else if (pacer_) {
    await_arrival(context);
  } else {
    const Duration gap = gaps_.at(arrivals_.next());
    set_timer(arrival_timer, wait + first_gap_.value_or(gap), context);
  }
}

void Client::await_arrival(StepContext& context) {
  const Duration since = since_start(context);
  if (replays()) {
    if (next_replayed_ >= settings_.workload.recorded_count()) return;
    const Duration at = settings_.workload.recorded_at(next_replayed_);
    set_timer(arrival_timer, std::max(at - since, Duration{}), context);
  } else if (pacer_) {
    const std::uint64_t word = arrivals_.next();
    const auto due = pacer_->next(std::max(since, Duration{}), word, load_.pace);
    if (due) set_timer(arrival_timer, *due - since, context);
  } else {
    // The gap is at least 1 ns; otherwise a client could stop time.
    const Duration gap = paced(gaps_.at(arrivals_.next()));
    set_timer(arrival_timer, std::max(gap, Duration{1}), context);
  }
}

// Sends all recorded requests that are due, and sets the timer for the next.
void Client::play_replay(StepContext& context) {
  const Duration since = since_start(context);
  const Workload& workload = settings_.workload;
  for (;
       next_replayed_ < workload.recorded_count() && workload.recorded_at(next_replayed_) <= since;
       next_replayed_ += workload.clients) {
    Command command = next_command();
    if (workload.jobs.recorded_count() > 0) {
      command.work = next_replayed_;
    } else {
      const ReplayedRequest& replayed =
          std::get<Replay>(workload.arrivals).requests[next_replayed_];
      command.key = replayed.key.value_or(command.key);
      if (replayed.service) command.work = work_of(*replayed.service, *settings_.service_times);
    }
    begin(free_session(), command, context);
  }
  await_arrival(context);
}

// At least a nanosecond: an operation that begins at the instant at which another one returns would
// count as concurrent with it, though the session's own order says otherwise.
Duration Client::think(const Closed& closed_loop) {
  return std::max(paced(closed_loop.think.at(arrivals_.next())), Duration{1});
}

// Divides a pause by the current rate multiplier.
Duration Client::paced(Duration pause) const {
  if (load_.pace == Ratio{1, 1}) return pause;
  const Wide ns = static_cast<Wide>(static_cast<std::uint64_t>(pause.ns)) * load_.pace.denominator /
                  load_.pace.numerator;
  const auto longest = static_cast<Wide>(Duration::max().ns);
  return {static_cast<std::int64_t>(std::min(ns, longest))};
}

// To servers, a restarted client is a new client: its sessions get fresh numbers. The outcome of
// its earlier requests stays unknown.
void Client::crash(std::uint64_t) {
  first_session_ += static_cast<std::uint32_t>(sessions_.size());
  const std::size_t kept = closed() != nullptr ? closed()->sessions : 0;
  sessions_.assign(kept, {});
  idle_.clear();
  to_read_back_.clear();
  open_final_reads_ = 0;
  timeouts_.clear();
  retries_.clear();
  armed_ = Time::max();
}

void Client::fire(std::uint32_t timer, StepContext& context) {
  if (timer == deadline_timer) {
    expire(context);
    read_back(context);
    read_changed_keys(context);
    if (is_partly_open()) continue_sessions(context);
    return;
  }
  if (settings_.workload.script) {
    play_script(context);
    return;
  }
  const std::optional<Duration>& stop = settings_.workload.stop;
  if (stop && context.local_now >= Time{} + *stop) return;
  if (const Duration left = pause_left(context.local_now); left > Duration{})
    return set_timer(timer, left, context);
  if (timer >= first_session_timer) {
    begin(timer - first_session_timer, next_command(), context);
    return;
  }
  if (replays()) {
    play_replay(context);
    return;
  }
  await_arrival(context);
  const Command command = next_command();
  if (settings_.jobs) {
    if (!settings_.jobs->opens_session(command)) return;
    continue_sessions(context);  // so that no turn of this instant takes the arrival
  }
  begin(free_session(), command, context);
}

// Sends the turns whose think time is over. The deadline timer also serves for the next one.
void Client::continue_sessions(StepContext& context) {
  const std::optional<Duration>& stop = settings_.workload.stop;
  if (stop && context.local_now >= Time{} + *stop) return;
  while (settings_.jobs->next_ready() <= context.local_now) begin(free_session(), {}, context);
  arm(settings_.jobs->next_ready(), context);
}

std::uint32_t Client::free_session() {
  if (idle_.empty()) {
    idle_.push_back(static_cast<std::uint32_t>(sessions_.size()));
    sessions_.emplace_back();
  }
  const std::uint32_t session = idle_.back();
  idle_.pop_back();
  return session;
}

// Sends all scripted requests that are due, and sets the timer for the next.
void Client::play_script(StepContext& context) {
  while (next_scripted_ < script_.size() && script_[next_scripted_].at <= context.local_now) {
    const ScriptedOperation& next = script_[next_scripted_++];
    begin(free_session(), next.command(), context, index_of(next.server));
  }
  if (next_scripted_ == script_.size()) return;
  set_timer(arrival_timer, script_[next_scripted_].at - context.local_now, context);
}

void Client::see_reply_begun(PayloadRef payload, StepContext& context) {
  if ((*context.pools)[payload].message_type() != typeid(ReplyBegun)) {  // a bug in the sender
    context.effects->broken_rule = "clients are sent nothing but answers";
    return;
  }
  const RequestId request = context.pools->typed<ReplyBegun>(payload.type)[payload.slot].request;
  const std::uint32_t index = request.session - first_session_;
  if (index >= sessions_.size()) return;
  Session& session = sessions_[index];
  if (!session.busy || session.streaming || session.sequence != request.sequence) return;
  session.streaming = true;
  if (settings_.jobs) settings_.jobs->reply_begun(request, context);
}

void Client::deliver(NodeId from, PayloadRef payload, StepContext& context) {
  if (const auto* error = context.pools->connection_error(payload)) {
    return take_error(*error, context);
  }
  if (payload.type != Pools::answer_type) return see_reply_begun(payload, context);
  const Answer& answer = context.pools->answers()[payload.slot];
  const std::uint32_t index = answer.request.session - first_session_;
  if (index >= sessions_.size()) return;  // the request is from before a crash
  Session& session = sessions_[index];
  const std::uint64_t part = answer.request.sequence - session.sequence;
  if (!session.busy || part >= parts(session)) {  // late or duplicate
    const bool late = answer.request.sequence == session.given_up;
    if (late && answer.response.outcome == Outcome::ok && !settings_.workload.sticky) prefer(from);
    return;
  }
  for (Connection& each : session.connections) {
    if (each.server == from) each.awaits_answer = false;
  }
  const bool leaves = settings_.leaves_after_errors && answer.response.outcome != Outcome::ok;
  const Duration pause = leaves ? reconnect_pause : Duration{};
  if (leaves) avoid(session);
  switch (answer.response.outcome) {
    case Outcome::ok:
      last_ok_ = context.local_now;
      if (!session.directed && !settings_.workload.sticky) {
        preferred_ = session.target;
        prefer(from);
      }
      if (!mark_answered(session, part)) return;
      end(index, Completion::ok, answer.response.value, context);
      return;
    case Outcome::failed:
      end(index, Completion::fail, 0, context, pause);
      return;
    case Outcome::unknown:
      if (retries(session)) return;
      session.given_up = session.sequence;
      end(index, Completion::info, 0, context, pause);
      return;
    case Outcome::overloaded:
      return take_refusal(index, context);
    case Outcome::redirect:
      break;
  }
  if (const std::optional<std::uint32_t> leader = index_of(answer.response.leader)) {
    if (settings_.workload.sticky && from == settings_.targets[preferred_]) preferred_ = *leader;
    session.target = *leader;
    session.leader = {};
  } else if (answer.response.leader && answer.response.leader.value <= settings_.servers) {
    // The server is a proxy; the redirect names a node behind it.
    session.leader = answer.response.leader;
  } else {
    return;  // no known leader: the retry will go to the next server
  }
  if (session.redirections++ < max_redirections) send(index, context);
}

// A request whose server was killed goes to the next server at once, or ends if the client does not
// retry. A refused write is unknown, because the network may have duplicated it.
void Client::take_error(const ConnectionError& error, StepContext& context) {
  // Over datagrams, a reset concerns every session.
  const bool is_reset = error.failure == ConnectionFailure::reset && !error.connection;
  const std::uint32_t first = is_reset ? 0 : error.request.session - first_session_;
  const std::size_t last =
      is_reset ? sessions_.size() : std::min<std::size_t>(first + 1, sessions_.size());
  for (std::uint32_t index = first; index < last; ++index) {
    Session& session = sessions_[index];
    const auto has_failed = [&](const Connection& each) { return each.id == error.connection; };
    if (error.connection && std::erase_if(session.connections, has_failed) == 0) continue;
    const NodeId server = session.leader ? session.leader : settings_.targets[session.target];
    if (!session.busy || server != error.peer) continue;
    if (!is_reset && !error.connection &&
        error.request.sequence - session.sequence >= parts(session))
      continue;
    avoid(session);
    const Operation operation = session.command.operation;
    if (!retries(session) || settings_.workload.retry_after >= settings_.workload.timeout) {
      session.given_up = session.sequence;
      const bool has_no_effect = operation == Operation::read || operation == Operation::work;
      end(index, has_no_effect ? Completion::fail : Completion::info, 0, context, reconnect_pause);
    } else if (operation != Operation::work && session.redirections++ < max_redirections) {
      session.retried = true;
      if (may_retry()) retry(index, context);
    }
  }
}

// A client sheds the load that a working system refuses. If nothing has succeeded lately, the
// server may be a deposed leader, so the request is retried elsewhere. A refused retry says nothing
// of the first copy. A refused write is unknown too, because the network may have duplicated it.
void Client::take_refusal(std::uint32_t index, StepContext& context) {
  const Session& session = sessions_[index];
  const Workload& workload = settings_.workload;
  const Duration lately = retries(session) ? *workload.retry_after : workload.timeout;
  const bool works = last_ok_ && context.local_now - *last_ok_ < lately;
  if (retries(session) && (session.retried || !works)) return;
  if (!works) avoid(session);
  const Operation operation = session.command.operation;
  const bool has_no_effect = operation == Operation::read || operation == Operation::work;
  end(index, has_no_effect ? Completion::fail : Completion::info, 0, context);
}

bool Client::awaits_value(const RequestId& request) const {
  const std::uint32_t index = request.session - first_session_;
  if (index >= sessions_.size()) return false;
  const Operation operation = sessions_[index].command.operation;
  return operation == Operation::read || operation == Operation::dequeue;
}

RequestId Client::id(std::uint32_t session, StepContext& context, std::uint32_t part) const {
  return {context.self, first_session_ + session, sessions_[session].sequence + part};
}

bool Client::mark_answered(Session& session, std::uint64_t part) const {
  if (session.answered.empty()) return true;
  if (!session.answered[part]) --session.open;
  session.answered[part] = true;
  return session.open == 0;
}

bool Client::retries(const Session& session) const {
  const Workload& workload = settings_.workload;
  return workload.retry_after &&
         (session.command.operation != Operation::work || workload.attempts > 1);
}

bool Client::may_retry() {
  const std::optional<Ratio>& budget = settings_.workload.retry_budget;
  if (!budget) return true;
  if (retry_credit_ < budget->denominator) return false;
  retry_credit_ -= budget->denominator;
  return true;
}

// Draws the same number of words whatever the operation turns out to be, so that a change of the
// mix leaves keys and work as they were.
Command Client::next_command() {
  Command command;
  std::uint64_t pick = operations_.below(weight_total_);
  std::size_t kind = 0;
  while (pick >= weights_[kind]) pick -= weights_[kind++];
  command.operation = static_cast<Operation>(kind);
  const std::uint64_t key = picker_.pick(keys_.next());
  const std::uint64_t work = works_.next();
  switch (command.operation) {
    case Operation::read:
    case Operation::delete_:
    case Operation::dequeue:
    case Operation::acquire:
    case Operation::release:
      command.key = key;
      break;
    case Operation::cas:
      command.expected = last_seen_[key];
      [[fallthrough]];
    case Operation::write:
    case Operation::add:
    case Operation::enqueue:
    case Operation::append:
      command.key = key;
      [[fallthrough]];
    case Operation::propose:
      // Every written value is unique, so a read identifies the write that it saw.
      command.value = next_value_++ * settings_.workload.clients + settings_.number + 1;
      break;
    case Operation::work:
      command.key = key;
      command.work = work;
      break;
    case Operation::administer:
      break;  // only in a script
  }
  if (settings_.workload.has_fresh_keys()) choose_fresh_key(command);
  return command;
}

void Client::begin(std::uint32_t index, const Command& asked, StepContext& context,
                   std::optional<std::uint32_t> target) {
  Session& session = sessions_[index];
  session.busy = true;
  session.sequence += session.sequence == 0 ? 1 : settings_.workload.fan_out;
  session.command = asked;
  if (settings_.jobs) {
    session.command = settings_.jobs->ask(index, asked, context.local_now);
    session.streaming = false;
  }
  if (const auto& other = settings_.workload.substitution; other && other->key == asked.key) {
    if (asked.value == other->value) session.command.value = other->by;
    if (asked.expected == other->value) session.command.expected = other->by;
  }
  if (settings_.workload.final_reads && asked.value != 0 &&
      asked.operation != Operation::administer)
    changed_keys_.insert(asked.key);
  session.attempts = 1;
  session.retried = session.reads_back = false;
  session.open = parts(session);
  if (session.open > 1 || !session.answered.empty()) {
    session.answered.assign(session.open > 1 ? session.open : 0, false);
  }
  if (const std::optional<Ratio>& budget = settings_.workload.retry_budget) {
    constexpr std::uint64_t in_a_row = 10;
    const Wide most = static_cast<Wide>(budget->denominator) * in_a_row;
    retry_credit_ = std::min(retry_credit_ + budget->numerator, most);
  }
  aim(index, target);
  const Command& command = session.command;
  append(context.effects->facts, Invoked{id(index, context), command.operation, command.key,
                                         command.value, command.expected});
  const Time now = context.local_now;
  const Workload& workload = settings_.workload;
  const Time given_up = saturating_add(now, workload.timeout);
  // Drop the timeouts of finished requests early. The armed timer is still early enough for the
  // rest.
  while (!timeouts_.empty() && timeouts_.front().at <= given_up && is_finished(timeouts_.front())) {
    timeouts_.pop();
  }
  timeouts_.push({given_up, index, session.sequence});
  Time due = timeouts_.front().at;
  if (retries(session)) {
    retries_.push({saturating_add(now, *workload.retry_after), index, session.sequence});
    due = std::min(due, retries_.front().at);
  }
  arm(due, context);
  send(index, context);
}

void Client::send(std::uint32_t index, StepContext& context) {
  const Session& session = sessions_[index];
  for (std::uint32_t part = 0; part < parts(session); ++part) {
    if (session.answered.empty() || !session.answered[part]) send_part(index, part, context);
  }
}

void Client::send_to(NodeId server, PayloadRef request, Session& session, StepContext& context) {
  append(context.effects->sends, server, request);
  if (context.sockets == nullptr) return;
  auto found = std::ranges::find(session.connections, server, &Connection::server);
  if (found == session.connections.end())
    found = session.connections.insert(found, {server, context.connect(server)});
  found->awaits_answer = true;
  context.effects->sends.back().connection = found->id;
}

void Client::send_part(std::uint32_t index, std::uint32_t part, StepContext& context) {
  Session& session = sessions_[index];
  Command command = session.command;
  if (part > 0) command.work = draw(session.command.work, part);
  const PayloadRef payload{Pools::request_type, context.pools->requests().put(
                                                    Request{id(index, context, part), command}, 1)};
  const auto& targets = settings_.targets;
  const NodeId to = session.leader ? session.leader : targets[session.target];
  send_to(to, payload, session, context);
  if (load_.twice.is_zero() || !load_.twice.happens(submits_.next())) return;
  const std::size_t second = (session.target + (load_.elsewhere ? 1u : 0u)) % targets.size();
  context.pools->requests().retain(payload.slot, 1);
  send_to(targets[second], payload, session, context);
}

void Client::end(std::uint32_t index, Completion outcome, std::int64_t value, StepContext& context,
                 Duration pause) {
  Session& session = sessions_[index];
  session.busy = false;
  if (std::exchange(session.is_final_read, false)) {
    --open_final_reads_;
    if (!final_reads_.empty()) arm(context.local_now + Duration{1}, context);
  }
  // After a timeout or a retry, the client closes the connections that still owe an answer.
  if (context.sockets != nullptr && (outcome == Completion::info || session.retried)) {
    std::erase_if(session.connections, [&](const Connection& each) {
      if (each.awaits_answer) context.close(each.id);
      return each.awaits_answer;
    });
  }
  if (outcome == Completion::ok && !last_seen_.empty()) note_value(session, value, context);
  if (settings_.jobs && outcome == Completion::ok) {
    // The end of an answer may overtake its beginning.
    if (!session.streaming) settings_.jobs->reply_begun(id(index, context), context);
    settings_.jobs->answered(index, context.local_now);
    if (is_partly_open()) arm(std::max(settings_.jobs->next_ready(), context.local_now), context);
  }
  append(context.effects->facts, Returned{id(index, context), outcome, value});
  if (const Closed* closed_loop = closed(); closed_loop && index < closed_loop->sessions) {
    set_timer(first_session_timer + index, std::max(think(*closed_loop), pause), context);
  } else {
    idle_.push_back(index);
  }
}

bool Client::is_finished(const Due& due) const {
  const Session& session = sessions_[due.session];
  return !session.busy || session.sequence != due.sequence;
}

// Handles due timeouts and retries. Each queue uses a constant delay, so it is sorted by time.
// Entries of finished requests are dropped lazily.
void Client::expire(StepContext& context) {
  armed_ = Time::max();
  const Time now = context.local_now;
  while (!timeouts_.empty() && (timeouts_.front().at <= now || is_finished(timeouts_.front()))) {
    const Due due = timeouts_.front();
    timeouts_.pop();
    if (is_finished(due)) continue;
    Session& session = sessions_[due.session];
    avoid(session);
    session.given_up = due.sequence;
    end(due.session, Completion::info, 0, context);
  }
  while (!retries_.empty() && (retries_.front().at <= now || is_finished(retries_.front()))) {
    const Due due = retries_.front();
    retries_.pop();
    if (is_finished(due)) continue;
    Session& session = sessions_[due.session];
    session.retried = true;
    const bool job = session.command.operation == Operation::work;
    if (!job || ++session.attempts < settings_.workload.attempts) {
      retries_.push(
          {saturating_add(now, *settings_.workload.retry_after), due.session, due.sequence});
    }
    session.redirections = 0;
    if (may_retry()) retry(due.session, context);
  }
  Time due = Time::max();
  if (!timeouts_.empty()) due = std::min(due, timeouts_.front().at);
  if (!retries_.empty()) due = std::min(due, retries_.front().at);
  if (due != Time::max()) arm(due, context);
}

void Client::arm(Time at, StepContext& context) {
  if (armed_ <= at) return;
  armed_ = at;
  set_timer(deadline_timer, at - context.local_now, context);
}

void Client::set_timer(std::uint32_t timer, Duration after, StepContext& context) {
  context.effects->timers.emplace_back(TimerChange{timer, false, after, after});
}

}  // namespace ballast
