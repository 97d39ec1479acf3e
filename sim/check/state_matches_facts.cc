#include "sim/check/state_matches_facts.h"

#include <algorithm>
#include <utility>

namespace ballast {
namespace {

Sentence part_words(AccountPart part, const Account& of) {
  switch (part) {
    case AccountPart::term:
      return {"term {}", of.term};
    case AccountPart::vote:
      if (!of.voted_for) return {"no vote in term {}", of.term};
      return {"a vote for {} in term {}", of.voted_for, of.term};
    case AccountPart::log:
      if (!of.last_index) return "an empty log";
      return {"a log up to entry {}", of.last_index};
    case AccountPart::promise:
      return {"a promise of ballot {}", of.promised};
    case AccountPart::accepted:
      if (of.accepted == Ballot{}) return "no vote";
      return {"a vote for {} in ballot {}", of.value, of.accepted};
    case AccountPart::slots:
      return {"votes up to slot {}", of.last_slot};
    case AccountPart::commit:
      return {"a commit index of {}", of.commit_index};
    case AccountPart::leadership:
      return of.leads ? "the leadership" : "no leadership";
    case AccountPart::none:
      break;
  }
  return {};
}

AccountPart first_difference(const Account& a, const Account& b) {
  if (a.term != b.term) return AccountPart::term;
  if (a.voted_for != b.voted_for) return AccountPart::vote;
  if (a.last_index != b.last_index) return AccountPart::log;
  if (a.promised != b.promised) return AccountPart::promise;
  if (a.accepted != b.accepted || a.value != b.value) return AccountPart::accepted;
  if (a.last_slot != b.last_slot) return AccountPart::slots;
  if (a.commit_index != b.commit_index) return AccountPart::commit;
  return a.leads != b.leads ? AccountPart::leadership : AccountPart::none;
}

using NodeAccount = StateMatchesFacts::Known;

AccountPart update(const TermStarted& f, NodeAccount& known) {
  if (known.stated.term == f.term) return AccountPart::none;
  known.stated.term = f.term;
  known.stated.voted_for = {};
  return AccountPart::term;
}
AccountPart update(const VoteGranted& f, NodeAccount& known) {
  known.stated.voted_for = f.candidate;
  return AccountPart::vote;
}
AccountPart update(const Elected& /*f*/, NodeAccount& known) {
  known.stated.leads = true;
  return AccountPart::leadership;
}
AccountPart update(const SteppedDown& /*f*/, NodeAccount& known) {
  known.stated.leads = false;
  return AccountPart::leadership;
}
AccountPart update(const Appended& f, NodeAccount& known) {
  known.stated.last_index = f.index;
  return AccountPart::log;
}
AccountPart update(const Truncated& f, NodeAccount& known) {
  known.stated.last_index = f.last_kept;
  return AccountPart::log;
}
AccountPart update(const Committed& f, NodeAccount& known) {
  known.stated.commit_index = f.index;
  return AccountPart::commit;
}
AccountPart update(const SnapshotTaken& f, NodeAccount& known) {
  known.snapshot = f.index;
  return AccountPart::none;
}
AccountPart update(const SnapshotInstalled& f, NodeAccount& known) {
  known.stated.last_index = known.snapshot = f.index;
  return AccountPart::log;
}
AccountPart update(const Promised& f, NodeAccount& known) {
  known.stated.promised = std::max(known.stated.promised, f.ballot);
  return AccountPart::promise;
}
AccountPart update(const Accepted& f, NodeAccount& known) {
  known.stated.promised = std::max(known.stated.promised, f.ballot);
  if (f.ballot < known.stated.accepted) return AccountPart::none;
  known.stated.accepted = f.ballot;
  known.stated.value = f.value;
  return AccountPart::accepted;
}
AccountPart update(const SlotAccepted& f, NodeAccount& known) {
  known.stated.promised = std::max(known.stated.promised, f.ballot);
  known.stated.last_slot = std::max(known.stated.last_slot, f.slot);
  return AccountPart::slots;
}
// If the log is kept in memory, a checkpoint says nothing about votes.
AccountPart update(const Checkpointed& f, NodeAccount& known) {
  if (known.on_disk) known.stated.last_slot = std::max(known.stated.last_slot, f.slot);
  return AccountPart::none;
}
AccountPart update(const Fact& other, NodeAccount& known) {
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
  to.hear<TermStarted, VoteGranted, Elected, SteppedDown, Appended, Truncated, Committed,
          SnapshotTaken, SnapshotInstalled, Promised, Accepted, SlotAccepted, Checkpointed>(this);
  for (const FactKind* kind : fact_kinds()) {
    if (kind->changes_account) to.hear(this, *kind);
  }
}

template <class F>
void StateMatchesFacts::on(const F& fact, const HeardFact& heard) {
  Known& known = nodes_[heard.node];
  const AccountPart part = update(fact, known);
  if (part != AccountPart::none)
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

void StateMatchesFacts::compare(const Account& held, const HeardFact& here) {
  Known& known = nodes_[here.node];
  const Life earlier = std::exchange(known.life, here.life);
  const AccountPart part = first_difference(held, known.stated);
  if (part == AccountPart::none) return;
  const Said& said = known.said[static_cast<std::size_t>(part)];
  const bool restarted = earlier < here.life && here.life > Life{1};
  Sentence sentence(restarted ? "{} restarted with {} at {}, although it had stated {}"
                              : "{} has {} at {}, but has stated {}",
                    here.node, part_words(part, held), here.at, part_words(part, known.stated));
  if (said.event) sentence += Sentence(" at {}", said.at);
  raise(here, sentence, {said.event == here.event ? EventId{} : said.event});
}

}  // namespace ballast
