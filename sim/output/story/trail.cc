#include "sim/output/story/trail.h"

#include <algorithm>
#include <set>

#include "sim/output/story/holdings.h"
#include "sim/output/text/json_text.h"

namespace ballast {
namespace {

// Follows one update through the servers, to explain why a later answer does not reflect it.
class UpdateTracer {
 public:
  UpdateTracer(const Scenario& scenario, const EventLog& log, const Holdings& holdings,
               const Invoked& update, const TraceRecord& answer)
      : log_(log),
        names_(scenario),
        holdings_(holdings),
        update_(update),
        wrong_answer_(answer),
        reader_(answer.node) {
    for (std::uint64_t i = log.all().front().number; i < answer.number; ++i) {
      const TraceRecord& entry = log[i];
      if (!names_.is_client(entry.node) && holdings.holds(entry)) servers_.insert(entry.node);
    }
  }

  Trail follow() {
    trail_.update = &update_;
    find_acknowledgement();
    if (servers_.empty()) return {};
    const Holding reader = holdings_.of(reader_, wrong_answer_);
    const bool reader_had_update = reader.arrival != nullptr || acknowledging_server_ == reader_;
    reader_had_update ? explain_lost_update(reader) : explain_undelivered_update();
    if (!reader.loss) find_loss_at_other_server();
    find_last_peer_message();
    return std::move(trail_);
  }

 private:
  void find_acknowledgement() {
    // A proxy passes on the answer of a server behind it, so the first one counts.
    const TraceRecord* ack = first_after(log_.all().front(), [&](const TraceRecord& each) {
      return each.what == OccurrenceKind::sent && each.request == update_.request &&
             !is_request(each, names_) && each.response.outcome == Outcome::ok;
    });
    const TraceRecord* step = ack == nullptr ? nullptr : log_.start_of(ack->cause);
    if (step == nullptr) return;
    acknowledgement_ = ack;
    acknowledging_server_ = ack->node;
    servers_.insert(ack->node);
    Statement::UpdateAcknowledged acknowledged{{}, std::vector<NodeId>{}};
    for (const NodeId server : servers_) {
      const Holding holding = holdings_.of(server, *ack);
      if (holding.arrival != nullptr || server == ack->node) acknowledged.reached.push_back(server);
      if (!holding.has_record) acknowledged.recorded_by.reset();
      if (acknowledged.recorded_by && *holding.has_record)
        acknowledged.recorded_by->push_back(server);
      if (holding.arrival != nullptr) add_to_timeline(holding.arrival);
    }
    add_to_timeline(step);
    trail_.acknowledgement = ack->event;
    add_statement(*ack, std::move(acknowledged));
  }

  // The update never reached the server that answered.
  void explain_undelivered_update() {
    const TraceRecord *sent = nullptr, *forwarded = nullptr;
    for (std::uint64_t i = log_.all().front().number; i < wrong_answer_.number; ++i) {
      const TraceRecord& each = log_[i];
      if (!holdings_.holds(each) || names_.is_client(each.node) || names_.is_client(each.peer))
        continue;
      if (each.what == OccurrenceKind::sent && each.peer == reader_) sent = &each;
      if (each.what == OccurrenceKind::received && each.node == reader_) forwarded = &each;
    }
    if (forwarded != nullptr) {
      add_to_timeline(forwarded);
      return add_statement(*forwarded, Statement::UpdateIgnored{});
    }
    if (sent == nullptr) return add_statement(wrong_answer_, Statement::UpdateNeverSent{});
    const TraceRecord* drop = first_after(*sent, [&](const TraceRecord& each) {
      return each.what == OccurrenceKind::dropped && each.message == sent->message;
    });
    add_statement(*sent, Statement::UpdateUndelivered{drop});
  }

  // The server that answered has had the update.
  void explain_lost_update(const Holding& reader) {
    if (reader.arrival == nullptr) return;
    add_to_timeline(reader.arrival);
    // The acknowledgement already says that its server had the update. But if a crash may have
    // undone a write to a file, it matters how that was written and synced.
    if (acknowledging_server_ != reader_ || (reader.first_write != nullptr && !reader.has_record))
      add_statement(*reader.arrival, Statement::UpdateReceived{reader.first_write});
    // An answer may be wrong because it does hold the update, as after a second execution.
    if (holdings_.holds(wrong_answer_)) return;
    if (reader.loss) return add_loss(*reader.loss);
    // The statement above already says that the reader wrote no record.
    if (acknowledging_server_ != reader_ && reader.first_write == nullptr) return;
    // An acknowledgement is a sign of the update too, although it does not show the value.
    const bool acknowledged_last =
        acknowledging_server_ == reader_ && acknowledgement_->number > reader.last_sign->number;
    add_statement(wrong_answer_,
                  Statement::UpdateKept{reader.has_record,
                                        acknowledged_last ? acknowledgement_ : reader.last_sign});
  }

  // The reader may lack the update because the server that should have passed it on has lost it.
  // The first such loss stands for all.
  void find_loss_at_other_server() {
    std::optional<UpdateLoss> first;
    for (const NodeId server : servers_) {
      const std::optional<UpdateLoss> loss = holdings_.of(server, wrong_answer_).loss;
      if (loss && (!first || loss->record->number < first->record->number)) first = loss;
    }
    if (first && !holdings_.holds(wrong_answer_)) add_loss(*first);
  }

  void add_loss(const UpdateLoss& loss) {
    if (loss.kind == LossKind::crash) {
      trail_.crash = loss.record;
    } else {
      add_to_timeline(loss.record);
    }
    add_statement(*loss.record, Statement::UpdateDropped{loss});
  }

  // Finds the last message from another server that caused a state transition of the reader. If
  // there is none, such a message that triggered the answer takes its place.
  void find_last_peer_message() {
    const TraceRecord* peer_message = nullptr;
    for (const TraceRecord& each : log_.all()) {
      if (each.event > wrong_answer_.cause) break;
      if (each.what != OccurrenceKind::received || each.node != reader_ || each.peer == reader_ ||
          names_.is_client(each.peer))
        continue;
      const bool triggered_answer = each.event == wrong_answer_.cause && peer_message == nullptr;
      if (triggered_answer || state_change(each.state, each.state_after, names_).is_turn)
        peer_message = &each;
    }
    const TraceRecord* sent =
        peer_message == nullptr ? nullptr : log_.sending(peer_message->message);
    const TraceRecord* step = sent == nullptr ? nullptr : log_.start_of(sent->cause);
    if (step == nullptr) return;
    add_to_timeline(step);
    add_to_timeline(peer_message);
    // The statement about a loss already names the message.
    const auto is_told = [&](const Statement& each) { return each.record == peer_message; };
    if (std::ranges::any_of(trail_.statements, is_told)) return;
    Statement::LastPeerMessage statement{sent, {}};
    const auto had_update = [&](NodeId server, const TraceRecord& end) {
      return holdings_.of(server, end).arrival != nullptr;
    };
    const bool sender_has_lost_it = holdings_.of(sent->node, *sent).loss.has_value();
    if (!sender_has_lost_it &&
        std::ranges::any_of(servers_, [&](NodeId each) { return had_update(each, *peer_message); }))
      statement.sender_had_update = holdings_.holds(*sent) || had_update(sent->node, *sent);
    // A proxy has had the request in its hands, although it has not taken the update up.
    if (statement.sender_had_update == false && has_seen_update(sent->node, *sent))
      statement.sender_had_update.reset();
    add_statement(*peer_message, statement);
  }

  bool has_seen_update(NodeId server, const TraceRecord& end) const {
    const TraceRecord* first = first_after(log_.all().front(), [&](const TraceRecord& each) {
      return each.node == server && holdings_.holds(each);
    });
    return first != nullptr && first->number < end.number;
  }

  // Returns the first wanted record between `start` and the answer, or null.
  const TraceRecord* first_after(const TraceRecord& start, const auto& is_wanted) const {
    for (std::uint64_t i = start.number + 1; i < wrong_answer_.number; ++i) {
      if (is_wanted(log_[i])) return &log_[i];
    }
    return nullptr;
  }
  void add_to_timeline(const TraceRecord* step) { trail_.steps.push_back(step); }
  void add_statement(const TraceRecord& record, Statement::Content content) {
    trail_.statements.push_back({&record, std::move(content)});
  }

  const EventLog& log_;
  Names names_;
  const Holdings& holdings_;
  const Invoked& update_;
  const TraceRecord& wrong_answer_;
  NodeId reader_;
  const TraceRecord* acknowledgement_ = nullptr;
  NodeId acknowledging_server_;
  std::set<NodeId> servers_;  // The update has passed through these.
  Trail trail_;
};

}  // namespace

Trail follow_update(const Scenario& scenario, const EventLog& log, RequestId update,
                    const TraceRecord& answer) {
  for (const TraceRecord& logged : log.all()) {
    const Invoked* begun = logged.fact ? logged.fact->get_if<Invoked>() : nullptr;
    if (begun == nullptr || begun->request != update) continue;
    // The bytes of a real server show neither its requests nor its steps.
    if (begun->value <= 0 || !scenario.all_have(Ability::visible_steps)) break;
    const std::optional<Holdings> holdings = Holdings::find(*begun, scenario, log, answer);
    if (holdings) return UpdateTracer(scenario, log, *holdings, *begun, answer).follow();
  }
  return {};
}

std::map<std::uint64_t, Relevance> rank_causal_past(const EventLog& log,
                                                    const std::vector<EventId>& steps,
                                                    const Names& names) {
  // The search parses two states for each step. The limit bounds that work in a long run, at the
  // price of missing older transitions.
  constexpr std::size_t max_candidates = 2000;
  std::map<std::uint64_t, Relevance> candidates;
  std::set<EventId> causal_steps(steps.begin(), steps.end());
  std::map<std::pair<NodeId, std::string>, std::uint64_t> arrivals;
  // The search runs backwards. Once a step of a node is needed, all its earlier steps may have
  // influenced it, and so may the steps that sent their messages.
  std::set<NodeId> involved;
  for (auto each = log.all().rbegin();
       each != log.all().rend() && candidates.size() < max_candidates; ++each) {
    if (!begins_step(*each) || names.is_client(each->node)) continue;
    if (causal_steps.contains(each->event)) involved.insert(each->node);
    if (!involved.contains(each->node)) continue;
    if (const TraceRecord* sent = log.sending(each->message)) causal_steps.insert(sent->cause);
    const StateChange change = state_change(each->state, each->state_after, names);
    // A repeated message that changes nothing is told only at its first arrival.
    if (change.text.empty() && each->message != 0) {
      const auto [later, is_new] =
          arrivals.try_emplace({each->node, each->name + each->json}, each->number);
      if (!is_new) candidates.erase(std::exchange(later->second, each->number));
    }
    if (change.is_turn) {
      candidates[each->number] = Relevance::state_transition;
    } else if (log.written_by(each->event) != nullptr) {
      candidates[each->number] = Relevance::writing_step;
    } else if (!change.text.empty()) {
      candidates[each->number] = Relevance::counting_step;
    }
  }
  return candidates;
}

}  // namespace ballast
