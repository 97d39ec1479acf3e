// Says how ballots, digests and requests appear in a Sentence.
#include "sim/base/text.h"
#include "sim/protocol/fact_ids.h"
#include "sim/protocol/request.h"

namespace ballast {

Subject subject_of(LogIndex index) { return Slot{index.value}; }

Subject subject_of(const Ballot& ballot) {
  return Subject::of<Ballot>(ballot.round, ballot.proposer.value);
}

Subject subject_of(const RequestId& request) {
  return Subject::of<RequestId>(request.sequence,
                                std::uint64_t{request.client.value} << 32 | request.session);
}

// A small digest is the value itself, as in single-decree Paxos; a large one is a hash.
Sentence to_sentence(ValueDigest value) {
  constexpr std::int64_t largest_plain = 1'000'000'000'000;
  constexpr std::size_t brief_digits = 6;
  const auto number = static_cast<std::int64_t>(value.value);
  if (-largest_plain < number && number < largest_plain) return {"{}", number};
  const std::string hash = formatted("#{}", to_hex(value.value));
  return Sentence::abbreviated(hash, hash.substr(0, 1 + brief_digits));
}

Sentence to_sentence(const Ballot& ballot) {
  Sentence sentence("{}", ballot.round);
  if (ballot != Ballot{}) sentence += Sentence(".{}", Sentence::name_only(ballot.proposer));
  return sentence.about(ballot);
}

Sentence to_sentence(const RequestId& request) {
  Sentence sentence("request {} of ", request.sequence);
  if (request.session > 0) sentence += Sentence("session {} of ", request.session);
  return sentence.about(request) += Sentence("{}", request.client);
}

}  // namespace ballast
