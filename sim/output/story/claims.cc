#include "sim/output/story/claims.h"

#include "sim/base/assert.h"

namespace ballast {
namespace {

// Each overload writes the members of one kind of claim.
class ClaimWriter {
 public:
  ClaimWriter(JsonWriter& w, const TraceRecord* record, const Invoked* update, const Names& names)
      : w_(w), record_(record), update_(update), names_(names) {}

  void operator()(const Statement::Happened& happened) {
    is("happened");
    write_event("trigger", happened.trigger);
  }
  void operator()(const Statement::DeliveredTwice&) {
    is("delivered_twice");
    write_json(w_.key("request"), *record_->request);
  }
  void operator()(const Statement::Answered& answered) {
    is("answered").member("value", answered.result->value);
    write_json(w_.key("request"), answered.result->request);
  }
  void operator()(const Statement::LeaderAtAnswer& leader) {
    is("elected").member("term", leader.term);
  }
  void operator()(Statement::Logged) { is("logged").member("line", record_->name); }

  void operator()(const Statement::Injected& injected) {
    is("fault").member("fault", name_of(injected.fault->action));
    if (injected.crashed_node) w_.member("crashed_node", names_.of(injected.crashed_node));
  }
  void operator()(const Statement::UntoldFaults& untold) {
    is("untold_faults").member("count", untold.count);
  }
  void operator()(const Statement::ScriptedMessage& scripted) {
    is("scripted_message").member("message", record_->message).member("lost", scripted.fate->lost);
  }
  void operator()(const Statement::Crashed& crashed) {
    is("crashed").member("lost_records", record_->records);
    write_event("restart", crashed.restart);
  }
  void operator()(const Statement::Restarted&) { is("restarted"); }

  void operator()(const Statement::UpdateAcknowledged& acknowledged) {
    of_update("acknowledged");
    write_nodes("reached", acknowledged.reached);
    if (acknowledged.recorded_by) write_nodes("recorded_by", *acknowledged.recorded_by);
  }
  void operator()(Statement::UpdateIgnored) { of_update("ignored"); }
  void operator()(Statement::UpdateNeverSent) { of_update("never_sent"); }
  void operator()(const Statement::UpdateUndelivered& undelivered) {
    of_update("undelivered").member("message", record_->message);
    write_event("drop", undelivered.drop);
  }
  void operator()(const Statement::UpdateReceived& received) {
    of_update("received");
    write_event("write", received.write);
  }
  void operator()(const Statement::UpdateDropped& dropped) {
    of_update("dropped").member("how", name_of(dropped.loss.kind));
    if (dropped.loss.kind == LossKind::crash) w_.member("had_record", dropped.loss.had_record);
  }
  void operator()(const Statement::UpdateKept& kept) {
    of_update("kept");
    if (kept.has_record) w_.member("has_record", *kept.has_record);
    write_event("last_sign", kept.last_sign);
  }
  void operator()(const Statement::LastPeerMessage& message) {
    of_update("acted_on_message").member("message", record_->message);
    if (message.sender_had_update) w_.member("sender_had_update", *message.sender_had_update);
  }

 private:
  JsonWriter& is(std::string_view kind) { return w_.member("is", kind); }

  JsonWriter& of_update(std::string_view kind) {
    SIM_ASSERT(update_ != nullptr, "a trail has an update");
    write_json(is(kind).key("request"), update_->request);
    return w_.member("key", update_->key).member("value", update_->value);
  }

  void write_event(std::string_view key, const TraceRecord* record) {
    if (record != nullptr) w_.member(key, record->event.value);
  }

  void write_nodes(std::string_view key, const std::vector<NodeId>& nodes) {
    w_.key(key).begin_array();
    for (const NodeId node : nodes) w_.value(names_.of(node));
    w_.end_array();
  }

  JsonWriter& w_;
  const TraceRecord* record_;
  const Invoked* update_;
  const Names& names_;
};

}  // namespace

std::string claim_json(const Statement& statement, const Invoked* update, const Names& names) {
  std::string json;
  JsonWriter w(json);
  std::visit(ClaimWriter(w.begin_object(), statement.record, update, names), statement.content);
  w.end_object();
  return json;
}

}  // namespace ballast
