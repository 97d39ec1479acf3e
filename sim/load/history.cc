#include "sim/load/history.h"

#include <utility>

#include "sim/base/assert.h"

namespace ballast {

[[gnu::always_inline]] inline HistoryRecorder::Session& HistoryRecorder::session(
    const RequestId& request) {
  const std::size_t client = request.client.value;
  if (client >= sessions_.size()) sessions_.resize(client + 1);
  std::vector<Session>& of_client = sessions_[client];
  if (request.session >= of_client.size()) {
    session_count_ += request.session + 1 - of_client.size();
    of_client.resize(request.session + 1);
  }
  return of_client[request.session];
}

HistoryLine HistoryRecorder::hear(const StatedFact& heard, NodeId sender) {
  if (const auto* begun = heard.fact->get_if<Invoked>()) {
    Session& s = session(begun->request);
    SIM_ASSERT(!s.open, "a session has one operation open at a time");
    // Jepsen retires a process whose operation ended unknown: that operation may still be under
    // way.
    if (!s.has_process || s.current.outcome == Completion::info) {
      s.current.process = next_process_++;
      s.has_process = true;
    }
    s.open = true;
    s.relays.clear();
    s.current.number = invoked_;
    s.current.client = begun->request.client;
    s.current.request = begun->request;
    s.current.operation = begun->operation;
    s.current.key = begun->key;
    s.current.value = begun->value;
    s.current.expected = begun->expected;
    s.current.result = 0;
    s.current.server = {};
    s.current.invoked = heard.at;
    s.current.returned = Time::max();
    s.current.outcome = Completion::info;
    ++invoked_;
    ++open_count_;
    if (keep_) {
      s.place = kept_.size();
      kept_.push_back(s.current);
    }
    return {true, &s.current, heard.event};
  }
  const auto& over = heard.fact->get<Returned>();
  Session& s = session(over.request);
  SIM_ASSERT(s.open, "only an open operation returns");
  for (auto end = s.relays.end(); end != s.relays.begin();) {
    const auto relay = std::find_if(s.relays.begin(), end, [&](const Relay& each) {
      return each.proxy == sender && each.value == over.value;
    });
    if (relay == std::exchange(end, relay)) break;
    sender = relay->from;
  }
  if (over.outcome == Completion::ok) s.current.server = sender;
  end(s, over.outcome, over.value, heard.at);
  return {false, &s.current, heard.event};
}

void HistoryRecorder::relayed(const RequestId& request, std::int64_t value, NodeId from,
                              NodeId proxy) {
  const std::size_t client = request.client.value;
  if (client >= sessions_.size() || request.session >= sessions_[client].size()) return;
  Session& s = session(request);
  if (s.open && s.current.request == request) s.relays.push_back({value, from, proxy});
}

void HistoryRecorder::end(Session& s, Completion outcome, std::int64_t value, Time at) {
  s.open = false;
  s.current.outcome = outcome;
  s.current.result = value;
  s.current.returned = at;
  --open_count_;
  ++ended_[static_cast<std::size_t>(outcome)];
  const Duration waited = at - s.current.invoked;
  (outcome == Completion::ok ? latencies_ : failures_).record(counted(outcome, waited));
  if (outcome == Completion::ok) last_ok_ = at;
  if (!keep_) return;
  ClientOperation& kept = kept_[s.place];
  const std::uint32_t slot = kept.slot;  // see keep_only()
  kept = s.current;
  kept.slot = slot;
}

std::vector<ClientOperation> HistoryRecorder::crashed(NodeId client, Time at) {
  std::vector<ClientOperation> cut_short;
  if (client.value >= sessions_.size()) return cut_short;
  for (Session& s : sessions_[client.value]) {
    if (!s.open) continue;
    end(s, Completion::info, 0, at);
    cut_short.push_back(s.current);
  }
  return cut_short;
}

Wide HistoryRecorder::open_for(Time now) const {
  Wide sum = 0;
  for_each_open(
      [&](const ClientOperation& op) { sum += static_cast<std::uint64_t>((now - op.invoked).ns); });
  return sum;
}

std::deque<ClientOperation> HistoryRecorder::take() {
  keep_ = false;
  return std::exchange(kept_, {});
}

void HistoryRecorder::keep_only(std::deque<ClientOperation> operations) {
  kept_ = std::move(operations);
  for (std::size_t i = 0; i < kept_.size(); ++i) {
    if (kept_[i].is_open()) session(kept_[i].request).place = i;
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
  w.key("value");
  write_value(w, line);
  // A refused operation still observed the state, so it is ok with "applied": false.
  const bool ok = !line.invocation && op.outcome == Completion::ok;
  const bool may_be_refused =
      op.operation == Operation::cas || op.operation == Operation::delete_ ||
      op.operation == Operation::acquire || op.operation == Operation::release;
  if (ok && may_be_refused) w.member("applied", op.result != 0);
  if (ok && op.operation == Operation::add) w.member("sum", op.result);
}

}  // namespace

void write_json(JsonWriter& w, const HistoryLine& line, std::uint64_t index,
                std::string_view client, std::string_view operation) {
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
  w.end_object();
}

}  // namespace ballast
