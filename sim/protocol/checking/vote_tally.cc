#include "sim/protocol/checking/vote_tally.h"

namespace ballast {

bool VoteTally::add(const Vote& vote, std::vector<NodeId>& alike) {
  if (is_chosen(vote.value, vote.attributes)) return false;
  alike.clear();
  for (const Vote& other : votes_) {
    if (other.ballot != vote.ballot || other.value != vote.value) continue;
    if (other.attributes != vote.attributes) continue;
    if (other.acceptor == vote.acceptor) return false;
    alike.push_back(other.acceptor);
  }
  alike.push_back(vote.acceptor);
  votes_.reserve(4);
  votes_.push_back(vote);
  return true;
}

void VoteTally::choose(const Vote& vote) {
  chosen_ = true;
  value_ = vote.value;
  attributes_ = vote.attributes;
  votes_ = std::vector<Vote>();
}

Sentence VoteTally::words() const {
  const auto value_words = [](ValueDigest value, std::uint64_t attributes) {
    return !value && attributes != 0 ? "a no-op" : Sentence("{}", value);
  };
  if (chosen_) return {"{} is chosen", value_words(value_, attributes_)};
  if (votes_.empty()) return "nobody has accepted anything";
  Sentence all;
  for (const Vote& vote : votes_) {
    if (!all.empty()) all += ", ";
    all += Sentence("{} accepted {} in ballot {}", vote.acceptor,
                    value_words(vote.value, vote.attributes), vote.ballot);
  }
  return all;
}

std::vector<EventId> VoteTally::witnesses(EventId now) const {
  std::vector<EventId> events;
  for (const Vote& vote : votes_) {
    if (vote.event != now) events.push_back(vote.event);
  }
  return events;
}

}  // namespace ballast
