#include "sim/protocol/fact.h"

#include "sim/protocol/register_fact.h"

namespace ballast {
namespace {

Sentence node_set_words(std::uint64_t set) {
  Sentence list;
  for (NodeId node{1}; set != 0; node = node.next(), set >>= 1) {
    if ((set & 1) != 0) list += list.empty() ? Sentence("{}", node) : Sentence(", {}", node);
  }
  return list.empty() ? "none" : list;
}

Sentence reconfigured_words(const Reconfigured& f) {
  Sentence words("works with the voters {}", node_set_words(f.voters));
  if (f.outgoing != 0) words += Sentence(", jointly with {}", node_set_words(f.outgoing));
  if (f.learners != 0) words += Sentence(" and the learners {}", node_set_words(f.learners));
  return words += Sentence(", by entry {}", f.index);
}

Sentence answer_words(const CommandAnswered& f) {
  Sentence words("answered the command {} with {}", command_words(f.command, f.value), f.outcome);
  return f.reason == Blob() ? words : words += Sentence(": {}", to_text(f.reason));
}

Sentence promised_words(const Promised& f) {
  if (f.accepted == Ballot{}) return {"promised ballot {}, having accepted nothing", f.ballot};
  return {"promised ballot {}, having accepted {} in ballot {}", f.ballot, f.value, f.accepted};
}

Sentence invoked_words(const Invoked& f) {
  Sentence words("began {}: {}", f.request, f.operation);
  switch (f.operation) {
    case Operation::propose:
      return words += Sentence(" {}", f.value);
    case Operation::read:
    case Operation::delete_:
    case Operation::dequeue:
    case Operation::acquire:
    case Operation::release:
      return words += Sentence(" key {}", f.key);
    case Operation::write:
    case Operation::add:
    case Operation::enqueue:
    case Operation::append:
      return words += Sentence(" {} to key {}", f.value, f.key);
    case Operation::cas:
      return words += Sentence(" {} to key {} over {}", f.value, f.key, f.expected);
    case Operation::administer:
      return words += Sentence(" {} {}", static_cast<Administration>(f.key), f.value);
    case Operation::work:
      return words;
  }
  return words += Sentence(" with key {}, other_key {} and value {}", f.key, f.expected, f.value);
}

// The fact does not name the operation, and one without a result, such as a write, has the value 0.
Sentence returned_words(const Returned& f) {
  if (f.outcome == Completion::fail) return {"saw {} fail", f.request};
  if (f.outcome == Completion::info) return {"gave up on {}", f.request};
  if (f.value == 0) return {"completed {}", f.request};
  return {"completed {} with the result {}", f.request, f.value};
}

const RegisterFact<Proposed> proposed_fact({
    .summary = "The node has proposed a value.",
    .code = 0,
    .words = [](const Proposed& f) { return Sentence("proposed {}", f.value); },
    .in_stories = InStories::never,
});

const RegisterFact<Decided> decided_fact({
    .summary = "The node has learnt which value is chosen for a slot.",
    .code = 1,
    .words = [](const Decided& f) { return Sentence("decided {} for slot {}", f.value, f.slot); },
});

const RegisterFact<TermStarted> term_started_fact({
    .summary = "The node has entered a term.",
    .code = 2,
    .words = [](const TermStarted& f) { return Sentence("entered term {}", f.term); },
    .in_stories = InStories::never,
});

const RegisterFact<Campaigned> campaigned_fact({
    .summary = "The node stands for election.",
    .code = 3,
    .words = [](const Campaigned& f) { return Sentence("stood for election in term {}", f.term); },
    .is_milestone = true,
    .activity = FactActivity::contest,
});

const RegisterFact<VoteGranted> vote_granted_fact({
    .summary = "The node has voted for a candidate, possibly itself.",
    .code = 4,
    .words =
        [](const VoteGranted& f) {
          return Sentence("voted for {} in term {}", f.candidate, f.term);
        },
    .related = [](const VoteGranted& f) { return Topics{f.candidate}; },
    .is_vote = true,
});

const RegisterFact<Elected> elected_fact({
    .summary = "The node has become the leader of a term.",
    .code = 5,
    .words = [](const Elected& f) { return Sentence("was elected leader of term {}", f.term); },
    .topics = [](const Elected& f) { return Topics{f.term, entry_term(f.term)}; },
    .is_milestone = true,
});

const RegisterFact<SteppedDown> stepped_down_fact({
    .summary = "The node is no longer a leader or candidate.",
    .code = 6,
    .words = [](const SteppedDown& f) { return Sentence("stepped down in term {}", f.term); },
    .is_milestone = true,
});

const RegisterFact<Appended> appended_fact({
    .summary = "The node's log now ends with this entry.",
    .code = 7,
    .words =
        [](const Appended& f) {
          return Sentence("appended entry {} of term {} ({})", f.index, entry_term(f.term),
                          f.value);
        },
    .related = [](const Appended& f) { return Topics{entry_term(f.term)}; },
    .activity = FactActivity::work,
});

// Stories select the next three facts by the range of entries that they cover, not by topic.

const RegisterFact<Truncated> truncated_fact({
    .summary = "The node has removed the end of its log.",
    .code = 8,
    .words =
        [](const Truncated& f) {
          return Sentence("removed everything after entry {}", f.last_kept);
        },
    .topics = [](const Truncated& f) { return Topics{f.last_kept.next()}; },
    .in_stories = InStories::never,
});

const RegisterFact<Committed> committed_fact({
    .summary = "The node has moved its commit index.",
    .code = 9,
    .words =
        [](const Committed& f) {
          return Sentence("committed the log up to entry {} in term {}", f.index, f.term);
        },
    .in_stories = InStories::never,
});

const RegisterFact<WriteAcknowledged> write_acknowledged_fact({
    .summary = "A primary or tail has acknowledged a write to its client.",
    .words =
        [](const WriteAcknowledged& f) {
          return Sentence("acknowledged entry {}, a write of key {}, in epoch {}", f.index, f.key,
                          f.epoch);
        },
    .topics = [](const WriteAcknowledged& f) { return Topics{f.index, f.request}; },
});

const RegisterFact<SnapshotTaken> snapshot_taken_fact({
    .summary = "The node has saved its state machine in a snapshot.",
    .code = 28,
    .words =
        [](const SnapshotTaken& f) {
          return Sentence("took a snapshot up to entry {} of term {}", f.index, entry_term(f.term));
        },
    .in_stories = InStories::never,
});

const RegisterFact<SnapshotInstalled> snapshot_installed_fact({
    .summary = "The node has replaced its state machine and its log by another node's snapshot.",
    .code = 29,
    .words =
        [](const SnapshotInstalled& f) {
          return Sentence("replaced its log by a snapshot up to entry {} of term {}", f.index,
                          entry_term(f.term));
        },
    .in_stories = InStories::always,
    .is_milestone = true,
});

const RegisterFact<Reconfigured> reconfigured_fact({
    .summary = "The node uses the membership that an entry of its log defines.",
    .code = 30,
    .words = reconfigured_words,
    .in_stories = InStories::always,
});

const RegisterFact<CommandAnswered> command_answered_fact({
    .summary = "The node has answered an operator's command. The simulator states this.",
    .words = answer_words,
    .is_milestone = true,
});

const RegisterFact<Prepared> prepared_fact({
    .summary = "Phase 1a: the proposer asks for promises.",
    .code = 10,
    .words = [](const Prepared& f) { return Sentence("prepared ballot {}", f.ballot); },
    .activity = FactActivity::contest,
});

const RegisterFact<Promised> promised_fact({
    .summary = "Phase 1b: the acceptor will accept nothing below this ballot.",
    .code = 11,
    .words = promised_words,
    .is_vote = true,
});

const RegisterFact<AcceptAsked> accept_asked_fact({
    .summary = "Phase 2a: the proposer asks the acceptors to accept a value.",
    .code = 12,
    .words =
        [](const AcceptAsked& f) {
          return Sentence("asked to accept {} in ballot {}", f.value, f.ballot);
        },
});

const RegisterFact<Accepted> accepted_fact({
    .summary = "Phase 2b: the acceptor has accepted a value.",
    .code = 13,
    .words =
        [](const Accepted& f) { return Sentence("accepted {} in ballot {}", f.value, f.ballot); },
    .is_vote = true,
});

const RegisterFact<RoundOpened> round_opened_fact({
    .summary = "A ballot is a fast round: acceptors may accept any proposed value.",
    .code = 37,
    .words =
        [](const RoundOpened& f) {
          return Sentence("opened ballot {} to any proposal: {} votes choose one", f.ballot,
                          f.quorum);
        },
});

const RegisterFact<SlotAsked> slot_asked_fact({
    .summary = "Phase 2a: the leader asks the acceptors to accept a value for a slot.",
    .code = 24,
    .words =
        [](const SlotAsked& f) {
          return Sentence("asked to accept {} for slot {} in ballot {}", f.value, f.slot, f.ballot);
        },
    .related = [](const SlotAsked& f) { return Topics{f.ballot}; },
});

const RegisterFact<SlotAccepted> slot_accepted_fact({
    .summary = "Phase 2b: the acceptor has accepted a value for a slot.",
    .code = 25,
    .words =
        [](const SlotAccepted& f) {
          return Sentence("accepted {} for slot {} in ballot {}", f.value, f.slot, f.ballot);
        },
    .related = [](const SlotAccepted& f) { return Topics{f.ballot}; },
});

const RegisterFact<Executed> executed_fact({
    .summary = "The node's state machine has executed the value of a slot.",
    .code = 26,
    .words = [](const Executed& f) { return Sentence("executed slot {}: {}", f.slot, f.value); },
});

const RegisterFact<Downloaded> downloaded_fact({
    .summary = "The node has fetched a further chunk of a snapshot.",
    .words =
        [](const Downloaded& f) {
          return Sentence("has {} of the {} bytes of a snapshot", f.bytes, f.size);
        },
    .activity = FactActivity::work,
});

const RegisterFact<Checkpointed> checkpointed_fact({
    .summary = "The node has a checkpoint of its state machine after a slot.",
    .code = 27,
    .words =
        [](const Checkpointed& f) {
          return Sentence("{} a checkpoint at slot {}", f.taken_over ? "took over" : "took",
                          f.slot);
        },
});

const RegisterFact<VotersChanged> voters_changed_fact({
    .summary = "The voters change from a slot on.",
    .code = 36,
    .words =
        [](const VotersChanged& f) {
          return Sentence("uses the voters {} from slot {} on", node_set_words(f.voters), f.from);
        },
    .in_stories = InStories::always,
    .is_milestone = true,
});

const RegisterFact<PolicySet> policy_set_fact({
    .summary = "The balancer picks endpoints by this rule from now on.",
    .code = 14,
    .words = [](const PolicySet& f) { return Sentence("began to pick by the rule {}", f.rule); },
    .in_stories = InStories::never,
});

const RegisterFact<Called> called_fact({
    .summary = "The node has called a dependency in order to serve a request, possibly as a retry.",
    .words =
        [](const Called& f) {
          return Sentence("sent {} to {}, for {}", f.request, f.server, f.parent);
        },
    .topics = [](const Called& f) { return Topics{f.request, f.parent}; },
});

const RegisterFact<AttemptEnded> attempt_ended_fact({
    .summary = "An attempt to call a dependency has succeeded, failed or timed out.",
    .words =
        [](const AttemptEnded& f) {
          return Sentence("saw an attempt of {} {}", f.request, f.succeeded ? "succeed" : "fail");
        },
    .topics = [](const AttemptEnded& f) { return Topics{f.request}; },
});

const RegisterFact<Routed> routed_fact({
    .summary = "The balancer has sent a request to an endpoint, possibly as a retry.",
    .code = 18,
    .words =
        [](const Routed& f) {
          return f.redirected
                     ? Sentence("sent {} (ticket {}) to {}, after a redirect", f.request, f.ticket,
                                f.endpoint)
                     : Sentence("sent {} (ticket {}) to {}", f.request, f.ticket, f.endpoint);
        },
    .topics = [](const Routed& f) { return Topics{f.ticket, f.request}; },
    .related = [](const Routed& f) { return Topics{f.endpoint}; },
});

const RegisterFact<Ended> ended_fact({
    .summary = "The balancer has finished with a request.",
    .code = 19,
    .words =
        [](const Ended& f) {
          return Sentence("ended {} (ticket {}) as {}", f.request, f.ticket, f.ending);
        },
    .topics = [](const Ended& f) { return Topics{f.ticket, f.request}; },
});

const RegisterFact<Invoked> invoked_fact({
    .summary = "The client has begun an operation.",
    .code = 20,
    .words = invoked_words,
});

const RegisterFact<Returned> returned_fact({
    .summary = "The client's operation has ended.",
    .code = 21,
    .words = returned_words,
});

const RegisterFact<LockGranted> lock_granted_fact({
    .summary =
        "The node believes that the holder has a lock. The fencing token is 0 if there is none.",
    .code = 22,
    .words =
        [](const LockGranted& f) {
          Sentence words("considered {} the holder of lock {}", f.holder, f.lock);
          if (f.token != 0) words += Sentence(", with token {}", f.token);
          return words;
        },
    .topics = [](const LockGranted& f) { return Topics{KeyId{f.lock}}; },
});

const RegisterFact<LockReleased> lock_released_fact({
    .summary = "A node no longer holds a lock: it was released, expired or revoked.",
    .code = 23,
    .words =
        [](const LockReleased& f) {
          return Sentence("no longer considered {} the holder of lock {}", f.holder, f.lock);
        },
    .topics = [](const LockReleased& f) { return Topics{KeyId{f.lock}}; },
});

}  // namespace
Sentence command_words(Administration command, std::int64_t value) {
  if (command == Administration::set_voters)
    return {"{} {}", command, node_set_words(static_cast<std::uint64_t>(value))};
  if (value == 0) return {"{}", command};
  return {"{} {}", command, NodeId{static_cast<std::uint32_t>(value)}};
}

}  // namespace ballast
