#include "sim/load/history.h"

#include <utility>

#include "sim/base/assert.h"

namespace ballast {

[[gnu::always_inline]] inline HistoryRecorder::Session& HistoryRecorder::session_of(
    const RequestId& request) {
  const std::size_t client = request.client.value;
  if (client >= sessions_by_client_.size()) sessions_by_client_.resize(client + 1);
  std::vector<Session>& sessions = sessions_by_client_[client];
  if (request.session >= sessions.size()) {
    session_count_ += request.session + 1 - sessions.size();
    sessions.resize(request.session + 1);
  }
  return sessions[request.session];
}

HistoryLine HistoryRecorder::hear(const StatedFact& heard, NodeId sender) {
  if (const auto* begun = heard.fact->get_if<Invoked>()) {
    Session& session = session_of(begun->request);
    SIM_ASSERT(!session.open, "a session has one operation open at a time");
    // An operation with an unknown outcome may still be under way, and a Jepsen process has only
    // one operation at a time. So the session continues as a new process.
    if (!session.has_jepsen_process || session.current.outcome == Completion::info) {
      session.current.process = next_jepsen_process_++;
      session.has_jepsen_process = true;
    }
    session.open = true;
    session.relays.clear();
    session.silent_receivers.clear();
    session.owing_server = {};
    session.current.number = invoked_count_;
    session.current.client = begun->request.client;
    session.current.request = begun->request;
    session.current.operation = begun->operation;
    session.current.key = begun->key;
    session.current.value = begun->value;
    session.current.expected = begun->expected;
    session.current.result = 0;
    session.current.server = {};
    session.current.invoked = heard.at;
    session.current.returned = Time::max();
    session.current.outcome = Completion::info;
    ++invoked_count_;
    ++open_count_;
    if (keeps_operations_) {
      session.kept_index = kept_operations_.size();
      kept_operations_.push_back(session.current);
    }
    return {.invocation = true, .operation = &session.current, .event = heard.event};
  }
  const auto& returned = heard.fact->get<Returned>();
  Session& session = session_of(returned.request);
  SIM_ASSERT(session.open, "only an open operation returns");
  // Follow the answer back through the proxies. If the client has it from p1, p1 from p2, and p2
  // from n3, the server is n3. Each step searches only earlier relays, so a cycle cannot trap it.
  for (auto end = session.relays.end(); end != session.relays.begin();) {
    const auto relay = std::find_if(session.relays.begin(), end, [&](const RelayedAnswer& each) {
      return each.proxy == sender && each.value == returned.value;
    });
    if (relay == std::exchange(end, relay)) break;
    sender = relay->from;
  }
  if (returned.outcome == Completion::ok) session.current.server = sender;
  session.current.is_degraded = returned.outcome == Completion::ok && returned.failure;
  end_operation(session, returned.outcome, returned.value, heard.at);
  HistoryLine line{.invocation = false, .operation = &session.current, .event = heard.event};
  if (returned.outcome == Completion::ok) return line;
  // The driver of a template, or the client of another protocol, may give no reason.
  line.failure = returned.failure
                     ? returned.failure
                     : RequestFailure{FailureCause::of(FailureReason::error), heard.node};
  if (line.failure.place != heard.node || !line.failure.peer ||
      line.failure.cause.reason() != FailureReason::timeout)
    return line;
  if (session.owing_server &&
      heard.at - session.owing_since > session.owing_since - session.current.invoked) {
    line.failure.peer = session.owing_server;
  } else if (!session.silent_receivers.empty()) {
    line.failure.peer = session.silent_receivers.back();
  }
  return line;
}

HistoryRecorder::Session* HistoryRecorder::open_session_of(const RequestId& request) {
  const std::size_t client = request.client.value;
  if (client >= sessions_by_client_.size() || request.session >= sessions_by_client_[client].size())
    return nullptr;
  Session& session = session_of(request);
  return session.open && session.current.request == request ? &session : nullptr;
}

void HistoryRecorder::note_arrival(const RequestId& request, NodeId server) {
  Session* session = open_session_of(request);
  if (session == nullptr) return;
  std::erase(session->silent_receivers, server);
  session->silent_receivers.push_back(server);
}

void HistoryRecorder::note_arrival_of_answer(const RequestId& request, NodeId server) {
  if (Session* session = open_session_of(request)) std::erase(session->silent_receivers, server);
}

void HistoryRecorder::note_passing_on(const RequestId& request, NodeId from, NodeId to, Time at) {
  Session* session = open_session_of(request);
  if (session == nullptr) return;
  // A proxy's next attempt goes on with the wait for those before it.
  if (!session->owing_server || session->owing_server == from) session->owing_since = at;
  session->owing_server = to;
}

void HistoryRecorder::note_answer(const RequestId& request, NodeId server) {
  Session* session = open_session_of(request);
  if (session != nullptr && session->owing_server == server) session->owing_server = {};
}

void HistoryRecorder::note_relayed_answer(const RequestId& request, std::int64_t value, NodeId from,
                                          NodeId proxy) {
  if (Session* session = open_session_of(request)) session->relays.push_back({value, from, proxy});
}

void HistoryRecorder::end_operation(Session& session, Completion outcome, std::int64_t value,
                                    Time at) {
  session.open = false;
  session.current.outcome = outcome;
  session.current.result = value;
  session.current.returned = at;
  --open_count_;
  ++ended_by_outcome_[static_cast<std::size_t>(outcome)];
  if (outcome == Completion::ok) last_success_at_ = at;
  if (!keeps_operations_) return;
  ClientOperation& kept = kept_operations_[session.kept_index];
  const std::uint32_t slot = kept.slot;  // keep_only() may have set the slot.
  kept = session.current;
  kept.slot = slot;
}

std::vector<ClientOperation> HistoryRecorder::crashed(NodeId client, Time at) {
  std::vector<ClientOperation> cut_short;
  if (client.value >= sessions_by_client_.size()) return cut_short;
  for (Session& session : sessions_by_client_[client.value]) {
    if (!session.open) continue;
    end_operation(session, Completion::info, 0, at);
    cut_short.push_back(session.current);
  }
  return cut_short;
}

HistoryRecorder HistoryRecorder::without_kept_operations() const {
  HistoryRecorder copy(/*keep=*/false);
  copy.next_jepsen_process_ = next_jepsen_process_;
  copy.sessions_by_client_ = sessions_by_client_;
  copy.session_count_ = session_count_;
  copy.last_success_at_ = last_success_at_;
  copy.invoked_count_ = invoked_count_;
  copy.open_count_ = open_count_;
  copy.ended_by_outcome_ = ended_by_outcome_;
  return copy;
}

std::deque<ClientOperation> HistoryRecorder::take() {
  keeps_operations_ = false;
  return std::exchange(kept_operations_, {});
}

void HistoryRecorder::keep_only(std::deque<ClientOperation> operations) {
  kept_operations_ = std::move(operations);
  for (std::size_t i = 0; i < kept_operations_.size(); ++i) {
    if (kept_operations_[i].is_open()) session_of(kept_operations_[i].request).kept_index = i;
  }
}

namespace {

// The simulator uses 0 for an unwritten register or an empty queue. Histories use null.
void write_value_or_null(JsonWriter& w, std::int64_t value) {
  if (value == 0) {
    w.null();
  } else {
    w.value(value);
  }
}

void write_value(JsonWriter& w, const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  const bool ok = !line.invocation && op.outcome == Completion::ok;
  switch (op.operation) {
    case Operation::read:
    case Operation::dequeue:
    case Operation::acquire:
      ok ? write_value_or_null(w, op.result) : static_cast<void>(w.null());
      break;
    case Operation::write:
      write_value_or_null(w, op.value);
      break;
    case Operation::enqueue:
    case Operation::append:
    case Operation::add:
      w.value(op.value);
      break;
    case Operation::cas:
      w.begin_array();
      write_value_or_null(w, op.expected);
      write_value_or_null(w, op.value);
      w.end_array();
      break;
    case Operation::propose:
      w.value(ok ? op.result : op.value);
      break;
    case Operation::delete_:
    case Operation::release:
    case Operation::work:
    case Operation::administer:
      w.null();
      break;
  }
}

void write_operation(JsonWriter& w, const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  w.member("f", name_of(op.operation));
  w.member("key", op.key);
  if (is_custom(op.operation)) {
    w.member("other_key", op.expected).member("value", op.value);
    return;
  }
  w.key("value");
  write_value(w, line);
  // An operation such as a cas that did not match has still observed the state. So it is recorded
  // as ok, with "applied": false.
  const bool ok = !line.invocation && op.outcome == Completion::ok;
  const bool may_be_refused =
      op.operation == Operation::cas || op.operation == Operation::delete_ ||
      op.operation == Operation::acquire || op.operation == Operation::release;
  if (ok && may_be_refused) w.member("applied", op.result != 0);
  if (ok && op.operation == Operation::add) w.member("sum", op.result);
}

}  // namespace

void write_json(JsonWriter& w, const HistoryLine& line, std::uint64_t index,
                std::string_view client, std::string_view operation, std::string_view error) {
  const ClientOperation& op = *line.operation;
  w.begin_object();
  w.member("index", index);
  w.member("process", op.process);
  w.member("type", line.invocation ? std::string_view("invoke") : name_of(op.outcome));
  if (operation.empty()) {
    write_operation(w, line);
  } else {
    w.raw(operation);
  }
  w.member("time", line.at().ns);
  w.member("client", client);
  w.member("session", op.request.session);
  w.member("event", line.event.value);
  if (!error.empty()) w.key("error").raw(error);
  w.end_object();
}

}  // namespace ballast
