#include "algorithms/consensus/paxos/types.h"

#include <algorithm>

namespace ballast::paxos {

bool Preparing::has_promise_of(NodeId acceptor) const {
  return std::any_of(promises.begin(), promises.end(),
                     [&](const PromiseHeard& promise) { return promise.acceptor == acceptor; });
}

bool Learner::update(NodeId acceptor, const Vote& vote) {
  bool known = false;
  for (VoteHeard& heard : votes) {
    if (heard.acceptor != acceptor) continue;
    known = true;
    if (vote.ballot >= heard.vote.ballot) heard.vote = vote;
  }
  return known;
}

std::vector<NodeId> Learner::voters_for(const Vote& vote) const {
  std::vector<NodeId> voters;
  voters.reserve(votes.size());
  for (const VoteHeard& heard : votes) {
    if (heard.vote == vote) voters.push_back(heard.acceptor);
  }
  return voters;
}

std::vector<NodeId> acceptors_of(const Promises& promises) {
  std::vector<NodeId> acceptors;
  acceptors.reserve(promises.size());
  for (const PromiseHeard& promise : promises) acceptors.push_back(promise.acceptor);
  return acceptors;
}

void add_waiting(std::vector<RequestId>& waiting, const RequestId& id) {
  std::erase_if(waiting, [&](const RequestId& other) {
    return other.client == id.client && other.session == id.session;
  });
  waiting.push_back(id);
}

ReportedState account_of(const Ballot& promised, const std::optional<Vote>& vote) {
  ReportedState held;
  held.promised = promised;
  if (vote) {
    held.accepted = vote->ballot;
    held.value = digest_of(vote->value);
  }
  return held;
}

}  // namespace ballast::paxos
