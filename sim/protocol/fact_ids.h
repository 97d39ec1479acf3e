// The identifiers that facts share: terms, log positions, ballots and values.
#pragma once

#include <cstdint>

#include "sim/base/describe.h"
#include "sim/base/ids.h"
#include "sim/base/sentence.h"

namespace ballast {

// Numbers the periods of leadership; 0 is "before the first".
using Term = Id<struct TermTag>;
// A position in a replicated log, from 1; 0 is "before the first entry".
using LogIndex = Id<struct LogIndexTag>;
// The number of one decision among many; single-decree algorithms use 1.
using Slot = Id<struct SlotTag>;
// Identifies a proposed, appended or decided value by the digest of its content.
using ValueDigest = Id<struct ValueDigestTag>;

// A proposal number: unique to its proposer, ordered by round, then by proposer.
// The default is below every ballot that a proposer can choose.
struct Ballot {
  std::uint64_t round = 0;
  NodeId proposer;
  friend constexpr auto operator<=>(const Ballot&, const Ballot&) = default;
  BALLAST_DESCRIBE(Ballot, round, proposer);
};

// The term in which a log entry was written. As a subject it selects the leader of that term for a
// story, where a Term selects the whole election.
using EntryTerm = Id<struct EntryTermTag>;
constexpr EntryTerm entry_term(Term term) { return {term.value}; }

// The key of a register, counter, queue or lock, as a subject.
using KeyId = Id<struct KeyIdTag>;

// A log index is the same subject as the slot of that number.
Subject subject_of(LogIndex index);
Subject subject_of(const Ballot& ballot);

// A small digest reads "-7", a large one "#00c3...", and a ballot "3.n2".
Sentence to_sentence(ValueDigest value);
Sentence to_sentence(const Ballot& ballot);

}  // namespace ballast
