#include "sim/output/story/step_wording.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/output/story/claims.h"
#include "sim/output/story/fault_wording.h"
#include "sim/output/text/json_text.h"

namespace ballast {
namespace {

// Cuts a long line of a server's log, between two words if it can.
std::string shortened_quote(const std::string& log_line) {
  constexpr std::size_t max_quote_bytes = 110;
  if (log_line.size() <= max_quote_bytes) return log_line;
  const std::size_t end = std::min(log_line.rfind(' ', max_quote_bytes), max_quote_bytes);
  return utf8(log_line.substr(0, end)) + " ...";
}

struct StepWords {
  std::string text;
  std::string detail = {};
};

// Each overload words one kind of statement. The step shows the time, so no sentence repeats it.
class StatementWriter {
 public:
  StatementWriter(const Statement& statement, const StorySelection& selection,
                  const RecordWords& words, const RunOutcome& outcome)
      : record_(statement.record),
        selection_(selection),
        words_(words),
        names_(words.names()),
        outcome_(outcome),
        node_(record_ == nullptr ? "" : names_.label(record_->node)) {}

  StepWords operator()(const Statement::Happened& happened) const {
    const std::string why = happened.trigger == nullptr ? "" : words_.trigger(*happened.trigger);
    return {joined({node_ + " " + words_.action(*record_), why}) + "."};
  }

  StepWords operator()(const Statement::DeliveredTwice& delivered) const {
    return {names_.brief(
        {"{} received {} from {}{}.", record_->node, *record_->request, record_->peer,
         delivered.is_first ? "" : ", its second delivery. " + outcome_.evidence.why_repeated})};
  }

  StepWords operator()(const Statement::Answered& answered) const {
    const Returned& result = *answered.result;
    const Invoked* begun = words_.invocation(result.request);
    if (begun == nullptr)
      return {names_.brief({"{} answered {}.", record_->node, result.request}), state_detail()};
    // The result of reading a list is in the headline, which shows it as a list.
    const std::optional<Linearizable>& check = words_.scenario().check.linearizable;
    const bool shows_result = begun->operation != Operation::write &&
                              begun->operation != Operation::enqueue &&
                              !(check && check->model == ModelOption::list);
    const std::string answer = begun->operation == Operation::cas
                                   ? (result.value == 0 ? " with a refusal" : " with success")
                               : shows_result ? formatted(" with {}", result.value)
                                              : "";
    return {
        formatted("{} answered {}'s {}{} of key {}{}.", node_, names_.label(result.request.client),
                  name_of(begun->operation),
                  begun->value == 0 ? "" : " " + std::to_string(begun->value), begun->key, answer),
        state_detail()};
  }

  StepWords operator()(const Statement::LeaderAtAnswer& leader) const {
    const std::string state =
        leader.last_state == nullptr
            ? ""
            : words_.state("At the time of the answer, it had ", leader.last_state->state);
    return {formatted("{} was elected leader of term {}.", node_, leader.term), ended(state)};
  }

  StepWords operator()(Statement::Logged) const {
    return {node_ + " logged: " + shortened_quote(record_->name)};
  }

  StepWords operator()(const Statement::Injected& injected) const {
    const Scenario& scenario = words_.scenario();
    if (injected.crashed_node)
      return {spoiled_pause_sentence(*injected.fault, injected.crashed_node, names_)};
    std::optional<Time> liveness_start = outcome_.healing.at;
    if (scenario.check.heals(Heal::all) && outcome_.ended > Time{} + scenario.length())
      liveness_start = Time{} + scenario.length();
    return {fault_sentence(*injected.fault, scenario, liveness_start)};
  }

  StepWords operator()(const Statement::UntoldFaults& untold) const {
    return {formatted("The first of {} faults began. Only a few near the end are told here.",
                      with_commas(untold.count))};
  }

  StepWords operator()(const Statement::ScriptedMessage& scripted) const {
    const MessageSpec& fate = *scripted.fate;
    const std::string what =
        fate.lost ? "was lost"
                  : joined({fate.delay ? "took " + rounded(*fate.delay) : "",
                            fate.copy ? "arrived again after " + rounded(*fate.copy) : ""},
                           " and ");
    return {formatted("{} sent {} to {}, which {}.", node_,
                      message_text(record_->name, record_->json, names_),
                      names_.label(record_->peer), what)};
  }

  StepWords operator()(const Statement::Crashed& crashed) const {
    const std::string downtime =
        crashed.restart == nullptr
            ? ""
            : ", was down for " + rounded(crashed.restart->at - record_->at) + ",";
    return {formatted("{} {}{} and {}.", node_, RecordWords::crash(*record_), downtime,
                      words_.loss(*record_))};
  }

  StepWords operator()(const Statement::Restarted& restarted) const {
    const TraceRecord* before = restarted.state_before_crash;
    const std::string change =
        before == nullptr ? "" : state_change(before->state, record_->json, names_).text;
    return {node_ + " started again" + words_.state(" with ", record_->json) + ".",
            change.empty() ? "" : "The restart changed " + change + "."};
  }

  StepWords operator()(const Statement::UpdateAcknowledged& update) const {
    const bool has_proxy = std::ranges::any_of(words_.scenario().groups, &NodeGroup::forwards);
    Sentence text("{} acknowledged {}. {} had reached {}{}", record_->node, update_text(),
                  has_proxy ? "Behind the proxy, it" : "It",
                  update.reached.size() == 1 ? "only " : "", update.reached);
    if (update.recorded_by == update.reached) {
      text += ", which had a record of it";
    } else if (update.recorded_by) {
      text += update.recorded_by->empty()
                  ? Sentence(", and nobody had a record of it")
                  : Sentence(", and {} had a record of it", *update.recorded_by);
    }
    return {names_.brief(text) + ".", state_detail()};
  }

  StepWords operator()(Statement::UpdateIgnored) const {
    return {formatted("{} received {} from {}, but wrote no record of it.", node_, update_text(),
                      names_.label(record_->peer))};
  }

  StepWords operator()(Statement::UpdateNeverSent) const {
    return {formatted("No server had sent {} to {}.", update_text(), node_)};
  }

  StepWords operator()(const Statement::UpdateUndelivered& update) const {
    const std::string reader = names_.label(record_->peer);
    const std::string fate =
        update.drop != nullptr
            ? formatted("was dropped ({}); {} never got it", update.drop->reason, reader)
            : formatted("had not arrived when {} answered", reader);
    return {formatted("{} sent {} to {} in {}, which {}.", node_, update_text(), reader,
                      record_->name, fate)};
  }

  StepWords operator()(const Statement::UpdateReceived& update) const {
    return {formatted("{} got {} {}, and {}.", node_, update_text(), words_.trigger(*record_),
                      update.write == nullptr ? "wrote no record of it" : "wrote a record of it"),
            written_detail(update.write)};
  }

  StepWords operator()(const Statement::UpdateDropped& dropped) const {
    const UpdateLoss& loss = dropped.loss;
    const std::string update = update_text();
    std::string what;
    switch (loss.kind) {
      case LossKind::crash:
        return {loss.had_record ? formatted("{}'s record of {} was not durable yet.", node_, update)
                                : formatted("{} had no durable record of {}.", node_, update)};
      case LossKind::replaced:
        what = "replaced its journal by a record without " + update;
        break;
      case LossKind::truncated:
        what = "removed " + update + " from its log";
        break;
      case LossKind::overwritten:
        what =
            formatted("wrote a record without {} for the same position ({})", update, loss.place);
        break;
      case LossKind::file_gone:
        what = formatted("destroyed its copy of {} in the file {}", update, loss.place);
        break;
      case LossKind::superseded:
        what = "wrote the next record of the same type without " + update;
        break;
      case LossKind::state:
        what = formatted("dropped {} from its state ({})", update,
                         state_change(record_->state, record_->state_after, names_).text);
        break;
    }
    return {formatted("{} {}, {}.", node_, what, words_.trigger(*record_)),
            written_detail(loss.write)};
  }

  StepWords operator()(const Statement::UpdateKept& kept) const {
    const char* record = !kept.has_record   ? ""
                         : *kept.has_record ? ", although it still had a record of it"
                                            : ", and had no record of it";
    return {formatted("{} had shown no sign of {} since {}{}.", node_, update_text(),
                      to_brief_text(kept.last_sign->at), record)};
  }

  StepWords operator()(const Statement::LastPeerMessage& message) const {
    const std::string change = short_state_change();
    std::string text = formatted("{} {} {}.", node_,
                                 change.empty() ? "acted" : "changed its state (" + change + ")",
                                 words_.trigger(*record_));
    if (message.sender_had_update) {
      text += formatted(" {} had {} {} when it sent that, at {}.", names_.label(record_->peer),
                        *message.sender_had_update ? "already got" : "not got", update_text(),
                        to_brief_text(message.sending->at));
    }
    return {text};
  }

 private:
  static std::string ended(const std::string& sentence) {
    return sentence.empty() ? sentence : sentence + ".";
  }
  // Returns the first changes that the step has made to the state. The timeline has all of them.
  std::string short_state_change() const {
    constexpr std::size_t cutoff_bytes = 40;
    const std::string change = state_change(record_->state, record_->state_after, names_).text;
    const std::size_t arrow = change.find(" -> ", cutoff_bytes);
    const std::size_t end = arrow == std::string::npos ? arrow : change.rfind(", ", arrow);
    return end == std::string::npos ? change : change.substr(0, end) + ", ...";
  }
  std::string state_detail() const { return ended(words_.state("Its state: ", record_->state)); }
  std::string written_detail(const TraceRecord* write) const {
    return write == nullptr ? ""
                            : "It wrote " + records_text(write->json, names_, Detail::full) + ".";
  }

  // Names the update that the trail follows: "write 4".
  std::string update_text() const {
    SIM_ASSERT(selection_.followed_update != nullptr, "a trail has an update");
    const Invoked& update = *selection_.followed_update;
    return formatted("{} {}",
                     update.operation == Operation::cas ? "the cas to" : name_of(update.operation),
                     update.value);
  }

  const TraceRecord* record_;
  const StorySelection& selection_;
  const RecordWords& words_;
  const Names& names_;
  const RunOutcome& outcome_;
  std::string node_;
};

// All that one event did forms one step, and so do faults that follow each other.
bool share_step(const Statement& earlier, const Statement& later) {
  if (earlier.tells_fault() != later.tells_fault()) return false;
  return later.tells_fault() || earlier.event() == later.event();
}

}  // namespace

std::vector<StoryStep> steps_in_words(const StorySelection& selection, const RecordWords& words,
                                      const RunOutcome& outcome) {
  std::vector<StoryStep> steps;
  const Statement* previous = nullptr;
  for (const Statement& statement : selection.statements) {
    if (previous == nullptr || !share_step(*previous, statement)) steps.emplace_back();
    previous = &statement;
    auto [text, detail] =
        std::visit(StatementWriter(statement, selection, words, outcome), statement.content);
    StepSentence sentence{.line = {std::move(text), statement.at(), statement.event()},
                          .detail = std::move(detail),
                          .is_witness = statement.is_witness,
                          .claim = claim_json(statement, selection.followed_update, words.names())};
    if (const TraceRecord* record = statement.record) {
      sentence.node = words.names().of(record->node);
      sentence.kind = record->fact ? record->fact->name() : name_of(record->what);
    }
    steps.back().push_back(std::move(sentence));
  }
  return steps;
}

}  // namespace ballast
