#include "sim/extensions/observability/tracing/tracer.h"

#include <algorithm>
#include <charconv>
#include <utility>
#include <variant>

namespace ballast::tracing {
namespace {

// Adds each value that has the three fields of a RequestId. Programs write them as a list, which
// counts if a client has invoked that request.
template <class IsInvoked>
void collect_ids(const Value& v, const IsInvoked& is_invoked, std::vector<RequestId>& found) {
  RequestId id;
  const auto take = [&](std::size_t i, std::string_view key, auto& number) {
    const Value& part = v.children[i];
    const char* end = part.text.data() + part.text.size();
    return part.is(Value::Kind::number) && (v.is(Value::Kind::array) || part.key == key) &&
           std::from_chars(part.text.data(), end, number) == std::from_chars_result{end, {}};
  };
  if (v.children.size() == 3 && take(0, "client", id.client.value) &&
      take(1, "session", id.session) && take(2, "sequence", id.sequence)) {
    if (id.client && (!v.is(Value::Kind::array) || is_invoked(id))) found.push_back(id);
  }
  for (const Value& child : v.children) collect_ids(child, is_invoked, found);
}

std::string_view error_of(const OccurrenceDetails& details) {
  const Outcome outcome = details.role() == MessageRole::answer ? details.outcome() : Outcome::ok;
  return outcome == Outcome::ok || outcome == Outcome::redirect ? "" : name_of(outcome);
}

}  // namespace

Tracer::Key Tracer::key(const RequestId& request, NodeId node) {
  return {node.value, request.client.value, request.session, request.sequence};
}

std::size_t Tracer::find(const Index& index, const Key& wanted) {
  const auto found = index.find(wanted);
  return found == index.end() ? none : found->second;
}

OccurrenceMask Tracer::wants() const { return all_occurrences | mask_of(OccurrenceKind::held_up); }

void Tracer::prepare(const Scenario& scenario) {
  names_ = scenario.node_names();
  pauses_.resize(scenario.server_count() + scenario.client_count() + 1);
  const std::vector<Group> groups = scenario.node_groups();
  for (std::size_t g = 0; g < scenario.groups.size(); ++g) {
    const NodeGroup& group = scenario.groups[g];
    if (group.algorithm != nullptr && group.traits().answers_http)
      answers_each_copy_.insert_range(groups[g].nodes);
  }
  if (scenario.workload) fan_out_ = scenario.workload->fan_out;
}

void Tracer::begin(const Scenario& scenario, const World&) { prepare(scenario); }

void Tracer::see(const Occurrence& seen, const World& world) {
  follow(seen, DetailsOfWorld(seen, world));
}

// Only a full trace has a record for each step. In others, the first effect of a step stands in.
void Tracer::read(const StoredTrace& trace, const Scenario& outline) {
  prepare(outline);
  const bool lacks_steps = trace.level() != TraceLevel::full || trace.left_out() > 0;
  trace.for_each([&](const StoredRecord& record) {
    const Occurrence& seen = record.seen;
    if (seen.what == OccurrenceKind::stated && seen.fact == nullptr) return;
    const bool is_effect = seen.what == OccurrenceKind::stated || seen.what == OccurrenceKind::sent;
    if (lacks_steps && is_effect && seen.at >= from_ && seen.at <= until_ && !run_.full &&
        !steps_.contains({seen.cause.value})) {
      Occurrence step = seen;
      step.event = seen.cause;
      add_step(step, "step");
    }
    follow(seen, DetailsOfRecord(record));
  });
}

void Tracer::follow(const Occurrence& seen, const OccurrenceDetails& details) {
  details_ = &details;
  if (seen.what == OccurrenceKind::stated && seen.fact->get_if<Invoked>() != nullptr)
    ++invocations_;
  track_hindrances(seen);
  if (seen.at < from_ || seen.at > until_) return;
  run_.full = run_.steps.size() + run_.spans.size() >= max_records;
  if (run_.full) return;
  run_.ended = seen.at;
  Pause& pause = pauses_[seen.node.value];
  switch (seen.what) {
    case OccurrenceKind::booted:
      pause = {};
      add_step(seen, "boot");
      return;
    case OccurrenceKind::fired:
      add_step(seen, "timer " + std::string(details.name()));
      return;
    case OccurrenceKind::received:
      return received(seen);
    case OccurrenceKind::sent:
      return sent(seen);
    case OccurrenceKind::stated:
      return stated(seen);
    case OccurrenceKind::held_up:
      if (const std::size_t message = find(messages_, {seen.message}); message != none)
        run_.messages[message].due[0] = seen.at;
      return;
    case OccurrenceKind::dropped:
      return dropped(seen);
    case OccurrenceKind::crashed:
      return crashed(seen);
    case OccurrenceKind::finished:
    case OccurrenceKind::flushed:
      if (const std::size_t step = find(steps_, {seen.cause.value}); step != none) {
        extend(run_.steps[step].scope, seen.at);
      }
      return;
    case OccurrenceKind::paused:
      if (pause.to != Time::max()) pause = {seen.at, Time::max()};
      return;
    case OccurrenceKind::resumed:
      if (!details.is_paused()) pause.to = seen.at;
      return;
    case OccurrenceKind::lifted:
      if (std::get_if<condition::Clog>(seen.condition) == nullptr) return;
      unclogged_.emplace_back(seen.at, *seen.links);
      return;
    default:
      return;
  }
}

void Tracer::track_hindrances(const Occurrence& seen) {
  using Kind = OccurrenceKind;
  std::string_view name;
  if (seen.what == Kind::paused || seen.what == Kind::resumed) name = "pause";
  if (seen.what == Kind::crashed || seen.what == Kind::booted) name = "crash";
  if (seen.what == Kind::imposed || seen.what == Kind::lifted) {
    for (const std::string_view each : {condition::Stall::name, condition::SlowFlush::name}) {
      if (seen.target == FaultTarget::disk && seen.sentence == each) name = each;
    }
  }
  if (name.empty()) return;
  const bool begins =
      seen.what == Kind::paused || seen.what == Kind::crashed || seen.what == Kind::imposed;
  for (Hindrance& each : run_.hindrances) {
    const bool ends = begins ? name == "crash" && each.name == "pause" : each.name == name;
    if (!ends || each.node != seen.node || each.to != Time::max()) continue;
    each.to = seen.at;
    if (!begins) break;
  }
  if (begins) run_.hindrances.push_back({seen.node, name, seen.at});
}

std::size_t Tracer::add_step(const Occurrence& seen, std::string trigger) {
  run_.steps.push_back({seen.node, seen.at, std::move(trigger), none, seen.at, none});
  return steps_[{seen.event.value}] = run_.steps.size() - 1;
}

std::size_t Tracer::open(const Occurrence& seen, std::string_view name, std::size_t parent,
                         std::size_t step) {
  const std::size_t index = run_.spans.size();
  Span& span = run_.spans.emplace_back();
  span.root = parent == none ? index : run_.spans[parent].root;
  span.parent = parent;
  span.name = name;
  span.node = seen.node;
  span.start = details_->local_time();
  span.truth = {seen.at, seen.at, seen.event, {}};
  contexts_.push_back({{}, seen.incarnation, details_->drift_ppb(), step, step});
  return index;
}

void Tracer::extend(std::size_t span, Time to) {
  if (span == none || contexts_[span].closed) return;
  run_.spans[span].truth.end = std::max(run_.spans[span].truth.end, to);
}

void Tracer::close(std::size_t span, Time at, std::string_view error) {
  if (contexts_[span].closed) return;
  extend(span, at);
  contexts_[span].closed = true;
  run_.spans[span].error = error;
}

Origin Tracer::origin(std::size_t step, std::size_t span) const {
  // A step's effects may wait for the disk while later steps run.
  const Context& context = contexts_[span];
  return {step, span, context.first_step,
          context.last_step < step ? context.last_step : context.first_step};
}

// A fact names the request for which a call is made, but not its copy. Copies begin their calls in
// the order of their arrival, and later calls follow from the answers to earlier ones.
std::size_t Tracer::calling_copy(const Occurrence& seen, std::size_t step,
                                 const RequestId& request) {
  const auto found = copies_.find(key(request, seen.node));
  if (found == copies_.end()) return find(handlers_, key(request, seen.node));
  const std::vector<std::size_t>& open = found->second;
  if (std::ranges::contains(open, run_.steps[step].scope)) return run_.steps[step].scope;
  const auto fresh =
      std::ranges::find(open, false, [&](std::size_t each) { return contexts_[each].has_called; });
  const std::size_t copy = fresh != open.end() ? *fresh : open.front();
  contexts_[copy].has_called = true;
  return copy;
}

// Returns the span of the copy that an answer is for, or none, and strikes it off. See
// AnswerHeader.
std::size_t Tracer::answered_copy(const Occurrence& seen, std::size_t step,
                                  const RequestId& request) {
  const auto found = copies_.find(key(request, seen.node));
  if (found == copies_.end()) return none;
  std::vector<std::size_t>& open = found->second;
  auto copy = open.begin();
  if (const std::optional<Duration> held = details_->held()) {
    answers_each_copy_.insert(seen.node);
    copy = std::ranges::min_element(open, {}, [&](std::size_t each) {
      return std::abs((run_.steps[step].at - *held - run_.spans[each].truth.start).ns);
    });
  }
  const std::size_t span = *copy;
  open.erase(copy);
  if (open.empty() || !answers_each_copy_.contains(seen.node)) {
    copies_.erase(found);
  } else {
    handlers_[key(request, seen.node)] = open.front();
  }
  return span;
}

// A node that answers each copy has worked on the unanswered ones, or kept them waiting, until now.
void Tracer::forget_copies(NodeId node, Time at, std::string_view error) {
  auto each = copies_.lower_bound({node.value});
  for (; each != copies_.end() && each->first[0] == node.value; each = copies_.erase(each)) {
    for (const std::size_t span : each->second) {
      if (answers_each_copy_.contains(node)) close(span, at, error);
    }
  }
  // So has a real server. Closing an answered span changes nothing.
  for (const auto& [connection, span] : std::ranges::subrange(
           connections_.lower_bound({node.value}), connections_.lower_bound({node.value + 1})))
    close(span, at, error);
}

// A request reaches a real server as bytes, and the answer returns on the same connection. Returns
// the span for which such bytes are sent, or none for any other part of a connection.
std::size_t Tracer::scope_of_segment(const Occurrence& seen, const StreamSegment& segment) {
  if (segment.kind != SegmentKind::Data) return none;
  if (segment.request.id.client == seen.node)
    return find(open_requests_, key(segment.request.id, seen.node));
  // A client's own program does not say for which request it sends.
  const auto first = open_requests_.lower_bound({seen.node.value});
  const auto end = open_requests_.lower_bound({seen.node.value + 1});
  if (first != end) return std::next(first) == end ? first->second : none;
  return find(connections_, {seen.node.value, seen.peer.value, segment.to.port});
}

// A step's packets leave before its facts, so the span that they have begun becomes the request's.
std::size_t Tracer::open_request(const Occurrence& seen, std::size_t step, const Invoked& invoked) {
  if (!early_packets_ || early_packets_->step != step)
    return open(seen, name_of(invoked.operation), none, step);
  const std::size_t root = run_.steps[step].scope;
  run_.spans[root].name = name_of(invoked.operation);
  for (const std::size_t call : std::exchange(early_packets_, {})->data) {
    run_.spans[call].kind = SpanKind::client;
    contexts_[call].request = invoked.request;
    contexts_[call].is_request = true;
    attempts_[key(invoked.request, seen.node)] = call;
  }
  return root;
}

void Tracer::stated(const Occurrence& seen) {
  const std::size_t step = find(steps_, {seen.cause.value});
  if (step == none) return;
  if (const auto* invoked = seen.fact->get_if<Invoked>()) {
    const std::size_t root = open_request(seen, step, *invoked);
    run_.spans[root].request = invocations_ - 1;
    RequestId part = contexts_[root].request = invoked->request;
    open_requests_[key(part, seen.node)] = root;
    for (std::uint32_t i = 0; i < fan_out_; ++i, ++part.sequence) {
      handlers_[key(part, seen.node)] = root;
    }
    if (run_.steps[step].scope == none) run_.steps[step].scope = root;
  } else if (const auto* called = seen.fact->get_if<Called>()) {
    const std::size_t handler = calling_copy(seen, step, called->parent);
    if (handler != none) handlers_.try_emplace(key(called->request, seen.node), handler);
  } else if (const auto* ended = seen.fact->get_if<AttemptEnded>()) {
    // An answer has closed the span already, so this only ends an attempt that got none.
    const std::size_t attempt = find(attempts_, key(ended->request, seen.node));
    if (attempt != none) close(attempt, seen.at, "no answer");
  } else if (const auto* returned = seen.fact->get_if<Returned>()) {
    const std::size_t root = find(open_requests_, key(returned->request, seen.node));
    if (root == none) return;
    open_requests_.erase(key(returned->request, seen.node));
    const std::string_view error = returned->outcome == Completion::fail ? "failed" : "timeout";
    close(root, seen.at, returned->outcome == Completion::ok ? "" : error);
    run_.returns.push_back(origin(step, root));
  }
}

// Returns the span for which a step sends a message, and sets the request that the message serves.
// A request that the message names takes precedence over the cause of the step.
std::size_t Tracer::scope_of(const Occurrence& seen, std::size_t step, RequestId& request) {
  std::size_t& own = run_.steps[step].scope;
  const RequestId current = own == none ? RequestId{} : contexts_[own].request;
  std::size_t scope = none;
  request = current;
  const auto is_invoked = [&](const RequestId& id) {
    return handlers_.contains(key(id, id.client));
  };
  std::vector<RequestId> requests;
  collect_ids(details_->fields(), is_invoked, requests);
  for (const RequestId& named : requests) {
    if (named == current) {
      request = current;
      scope = own;
      break;
    }
    const std::size_t handler = find(handlers_, key(named, seen.node));
    const bool known = handler != none && contexts_[handler].incarnation == seen.incarnation &&
                       contexts_[handler].first_step <= step;
    if (known) scope = handler;
    if (known || scope == none) request = named;
  }
  if (details_->role() == MessageRole::answer) {
    if (const std::size_t copy = answered_copy(seen, step, request); copy != none) return copy;
  }
  if (scope != none) return scope;
  // The other packets of a real server may or may not serve the request that it has just got.
  if (own != none && run_.spans[own].is_opaque)
    return open(seen, run_.steps[step].trigger, none, step);
  if (own == none) own = open(seen, run_.steps[step].trigger, none, step);
  return own;
}

// Returns the call that a message answers, or none.
std::size_t Tracer::answered_call(const Occurrence& seen, std::size_t scope,
                                  const RequestId& request) const {
  if (seen.peer == seen.node || details_->role() == MessageRole::request) return none;
  const bool is_response = details_->role() == MessageRole::answer;
  const std::size_t call = run_.spans[scope].parent;
  if (call != none && run_.spans[call].node == seen.peer && !contexts_[scope].closed &&
      contexts_[call].is_request == is_response &&
      (!is_response || contexts_[call].request == request)) {
    return call;
  }
  // Another node than the one that was asked may respond, as the tail of a chain does.
  return is_response ? find(attempts_, key(request, seen.peer)) : none;
}

void Tracer::sent(const Occurrence& seen) {
  const std::size_t step = find(steps_, {seen.cause.value});
  if (step == none) return;
  RequestId request;
  const StreamSegment* const segment = details_->segment();
  const std::size_t of_bytes = segment != nullptr ? scope_of_segment(seen, *segment) : none;
  const std::size_t scope = of_bytes != none ? of_bytes : scope_of(seen, step, request);
  const bool is_opaque = of_bytes != none && run_.spans[scope].is_opaque;
  if (of_bytes != none) request = contexts_[scope].request;
  if (is_opaque) contexts_[scope].closed = false;  // An answer may have several parts.
  extend(scope, seen.at);
  messages_[{seen.message}] = run_.messages.size();
  TracedMessage& message = run_.messages.emplace_back();
  message.origin = origin(step, scope);
  message.name = details_->name();
  message.sent = seen.at;
  const Pause& pause = pauses_[seen.node.value];
  message.paused =
      std::max(std::min(pause.to, seen.at) - std::max(pause.from, run_.steps[step].at), Duration{});
  message.due.fill(Time::max());
  if (seen.delivery != nullptr)
    std::copy_n(seen.delivery->at.begin(), seen.delivery->arrivals, message.due.begin());
  message.call = is_opaque          ? run_.spans[scope].parent
                 : of_bytes != none ? none
                                    : answered_call(seen, scope, request);
  message.is_answer = message.call != none;
  if (message.is_answer) {
    run_.spans[message.call].kind = SpanKind::client;
    if (run_.spans[scope].parent == message.call) close(scope, seen.at, error_of(*details_));
    return;
  }
  const std::size_t call = message.call = open(seen, message.name, scope, step);
  const bool is_request = details_->role() == MessageRole::request || of_bytes != none;
  // A node that forwards a request expects no answer: the response goes to the client.
  const bool waits = is_request && (request.client == seen.node || details_->is_proxied());
  run_.spans[call].kind = waits ? SpanKind::client : SpanKind::producer;
  run_.spans[call].peer = seen.peer;
  contexts_[call].request = request;
  contexts_[call].is_request = is_request;
  if (waits) attempts_[key(request, seen.node)] = call;
  const bool begins_trace = run_.spans[scope].parent == none && contexts_[scope].first_step == step;
  if (segment == nullptr || !begins_trace || contexts_[scope].request.client) return;
  if (!early_packets_ || early_packets_->step != step) early_packets_ = {step, {}};
  if (segment->kind == SegmentKind::Data) early_packets_->data.push_back(call);
}

void Tracer::received(const Occurrence& seen) {
  const std::string name(details_->name());
  const std::size_t index = add_step(seen, name + " from " + names_.id(seen.peer));
  TracedStep& step = run_.steps[index];
  step.message = find(messages_, {seen.message});
  if (step.message == none) return;  // from an operator, or from before the trace
  TracedMessage& message = run_.messages[step.message];
  Time due = std::exchange(*std::min_element(message.due.begin(), message.due.end()), Time::max());
  for (auto clog = unclogged_.rbegin(); clog != unclogged_.rend() && clog->first > due; ++clog) {
    if (clog->second.contains(seen.peer, seen.node)) due = clog->first;
  }
  step.arrived = std::min(due, seen.at);

  const std::size_t call = message.call;
  if (message.is_answer) {
    if (contexts_[call].incarnation != seen.incarnation) return;  // the caller has crashed since
    Span& answerer = run_.spans[message.origin.span];
    if (answerer.parent == call && !contexts_[call].closed) answerer.awaited = true;
    close(call, seen.at, error_of(*details_));
    step.scope = run_.spans[call].parent;
    contexts_[step.scope].last_step = index;
    extend(step.scope, seen.at);
    return;
  }
  // The span of a duplicate is internal, so that the call counts once.
  const bool duplicate = std::exchange(contexts_[call].delivered, true);
  step.scope = open(seen, duplicate ? name + " (duplicate)" : name, call, index);
  if (!duplicate) {
    run_.spans[step.scope].kind = SpanKind::consumer;
    run_.spans[step.scope].peer = seen.peer;
  }
  const StreamSegment* const segment = details_->segment();
  if (segment && (segment->kind == SegmentKind::Close || segment->kind == SegmentKind::Reset)) {
    const Key connection{seen.node.value, seen.peer.value, segment->from.port};
    if (const auto ended = connections_.extract(connection))
      close(ended.mapped(), seen.at, "no answer");
  }
  const RequestId request = contexts_[step.scope].request = contexts_[call].request;
  if (!request.client) return;
  if (segment && contexts_[call].is_request) {
    run_.spans[step.scope].is_opaque = true;
    connections_[{seen.node.value, seen.peer.value, segment->from.port}] = step.scope;
  } else if (contexts_[call].is_request && !duplicate) {
    copies_[key(request, seen.node)].push_back(step.scope);
  } else if (const auto open = copies_.find(key(request, seen.node));
             open != copies_.end() && answers_each_copy_.contains(seen.node) && !duplicate) {
    // Any other word about a request tells such a node to cancel it.
    for (const std::size_t span : open->second) close(span, seen.at, "cancelled");
    copies_.erase(open);
  }
  // The node goes on working in an earlier span that has not answered yet.
  const std::size_t earlier = find(handlers_, key(request, seen.node));
  if (earlier == none || contexts_[earlier].closed ||
      contexts_[earlier].incarnation != seen.incarnation) {
    handlers_[key(request, seen.node)] = step.scope;
  }
}

void Tracer::dropped(const Occurrence& seen) {
  const std::size_t index = find(messages_, {seen.message});
  if (index == none) return;
  const TracedMessage& message = run_.messages[index];
  run_.spans[message.call].truth.dropped = name_of(seen.reason);
}

void Tracer::crashed(const Occurrence& seen) {
  forget_copies(seen.node, seen.at, "crashed");
  auto each = open_requests_.lower_bound({seen.node.value});
  while (each != open_requests_.end() && each->first[0] == seen.node.value) {
    close(each->second, seen.at, "crashed");
    each = open_requests_.erase(each);
  }
}

TracedRun Tracer::take() {
  for (NodeId node{1}; node.value < pauses_.size(); node = node.next())
    forget_copies(node, run_.ended, "unfinished");
  for (const auto& request : open_requests_) close(request.second, run_.ended, "unfinished");
  for (std::size_t i = 0; i < run_.spans.size(); ++i) {
    Span& span = run_.spans[i];
    if (span.kind == SpanKind::client) close(i, run_.spans[span.parent].truth.end, "no answer");
    if (span.kind == SpanKind::consumer && run_.spans[span.parent].kind == SpanKind::client) {
      span.kind = SpanKind::server;
    }
    const Clock monotonic({}, contexts_[i].drift_ppb);
    span.duration = monotonic.local(Time{} + span.truth.duration()) - Time{};
  }
  return std::move(run_);
}

}  // namespace ballast::tracing
