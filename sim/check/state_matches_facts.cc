#include "sim/check/state_matches_facts.h"

#include <algorithm>
#include <utility>

namespace ballast {
namespace {

Sentence part_words(ReportedPart part, const ReportedState& of) {
  switch (part) {
    case ReportedPart::term:
      return {"term {}", of.term};
    case ReportedPart::vote:
      if (!of.voted_for) return {"no vote in term {}", of.term};
      return {"a vote for {} in term {}", of.voted_for, of.term};
    case ReportedPart::log:
      if (!of.last_index) return "an empty log";
      return {"a log up to entry {}", of.last_index};
    case ReportedPart::promise:
      return {"a promise of ballot {}", of.promised};
    case ReportedPart::accepted:
      if (of.accepted == Ballot{}) return "no vote";
      return {"a vote for {} in ballot {}", of.value, of.accepted};
    case ReportedPart::slots:
      return {"votes up to slot {}", of.last_slot};
    case ReportedPart::commit:
      return {"a commit index of {}", of.commit_index};
    case ReportedPart::leadership:
      return of.leads ? "the leadership" : "no leadership";
    case ReportedPart::none:
      break;
  }
  return {};
}

ReportedPart first_difference(const ReportedState& a, const ReportedState& b) {
  if (a.term != b.term) return ReportedPart::term;
  if (a.voted_for != b.voted_for) return ReportedPart::vote;
  if (a.last_index != b.last_index) return ReportedPart::log;
  if (a.promised != b.promised) return ReportedPart::promise;
  if (a.accepted != b.accepted || a.value != b.value) return ReportedPart::accepted;
  if (a.last_slot != b.last_slot) return ReportedPart::slots;
  if (a.commit_index != b.commit_index) return ReportedPart::commit;
  return a.leads != b.leads ? ReportedPart::leadership : ReportedPart::none;
}

using NodeReport = StateMatchesFacts::Known;

ReportedPart update(const TermStarted& f, NodeReport& known) {
  if (known.stated.term == f.term) return ReportedPart::none;
  known.stated.term = f.term;
  known.stated.voted_for = {};
  return ReportedPart::term;
}
ReportedPart update(const VoteGranted& f, NodeReport& known) {
  known.stated.voted_for = f.candidate;
  return ReportedPart::vote;
}
ReportedPart update(const Elected& /*f*/, NodeReport& known) {
  known.stated.leads = true;
  return ReportedPart::leadership;
}
ReportedPart update(const SteppedDown& /*f*/, NodeReport& known) {
  known.stated.leads = false;
  return ReportedPart::leadership;
}
ReportedPart update(const Appended& f, NodeReport& known) {
  known.stated.last_index = f.index;
  return ReportedPart::log;
}
ReportedPart update(const Truncated& f, NodeReport& known) {
  known.stated.last_index = f.last_kept;
  return ReportedPart::log;
}
ReportedPart update(const Committed& f, NodeReport& known) {
  known.stated.commit_index = f.index;
  return ReportedPart::commit;
}
ReportedPart update(const SnapshotTaken& f, NodeReport& known) {
  known.snapshot = f.index;
  return ReportedPart::none;
}
ReportedPart update(const SnapshotInstalled& f, NodeReport& known) {
  known.stated.last_index = known.snapshot = f.index;
  return ReportedPart::log;
}
ReportedPart update(const Promised& f, NodeReport& known) {
  known.stated.promised = std::max(known.stated.promised, f.ballot);
  return ReportedPart::promise;
}
ReportedPart update(const Accepted& f, NodeReport& known) {
  known.stated.promised = std::max(known.stated.promised, f.ballot);
  if (f.ballot < known.stated.accepted) return ReportedPart::none;
  known.stated.accepted = f.ballot;
  known.stated.value = f.value;
  return ReportedPart::accepted;
}
ReportedPart update(const SlotAccepted& f, NodeReport& known) {
  known.stated.promised = std::max(known.stated.promised, f.ballot);
  known.stated.last_slot = std::max(known.stated.last_slot, f.slot);
  return ReportedPart::slots;
}
// If the log is kept in memory, a checkpoint says nothing about votes.
ReportedPart update(const Checkpointed& f, NodeReport& known) {
  if (known.on_disk) known.stated.last_slot = std::max(known.stated.last_slot, f.slot);
  return ReportedPart::none;
}
ReportedPart update(const Fact& other, NodeReport& known) {
  return other.kind().update(known, other);
}

const RegisterCheck<StateMatchesFacts> state_matches_facts_check({
    .name = "state_matches_facts",
    .summary = "A node holds what it has stated, after a restart too: term, vote, log, promise.",
    .source = "etcd, Traceetcdraft.tla; Ongaro and Ousterhout 2014, Figure 2, persistent state",
    .rank = 40,
});

}  // namespace

void StateMatchesFacts::subscribe(Subscriptions& to) {
  to.subscribe<TermStarted, VoteGranted, Elected, SteppedDown, Appended, Truncated, Committed,
               SnapshotTaken, SnapshotInstalled, Promised, Accepted, SlotAccepted, Checkpointed>(
      this);
  for (const FactKind* kind : fact_kinds()) {
    if (kind->changes_account) to.subscribe(this, *kind);
  }
}

template <class F>
void StateMatchesFacts::on(const F& fact, const StatedFact& heard) {
  Known& known = nodes_[heard.node];
  const ReportedPart part = update(fact, known);
  if (part != ReportedPart::none)
    known.said[static_cast<std::size_t>(part)] = {heard.event, heard.at};
}

void StateMatchesFacts::crashed(NodeId node, Time /*at*/) {
  Known& known = nodes_[node];
  if (known.on_disk) {
    known.stated.leads = false;
    known.stated.commit_index = known.snapshot;
  } else {
    known.stated = {};
  }
}

void StateMatchesFacts::compare(const ReportedState& held, const StatedFact& here) {
  Known& known = nodes_[here.node];
  const Incarnation earlier = std::exchange(known.incarnation, here.incarnation);
  const ReportedPart part = first_difference(held, known.stated);
  if (part == ReportedPart::none) return;
  const Said& said = known.said[static_cast<std::size_t>(part)];
  const bool restarted = earlier < here.incarnation && here.incarnation > Incarnation{1};
  Sentence sentence =
      restarted ? Sentence("{} restarted with {} at {}, although it had stated {}", here.node,
                           part_words(part, held), here.at, part_words(part, known.stated))
                : Sentence("{} has {} at {}, but has stated {}", here.node, part_words(part, held),
                           here.at, part_words(part, known.stated));
  if (said.event) sentence += Sentence(" at {}", said.at);
  raise(here, restarted ? "after_restart" : "while_running", sentence,
        {said.event == here.event ? EventId{} : said.event});
}

}  // namespace ballast
