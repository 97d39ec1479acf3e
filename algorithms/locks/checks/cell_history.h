// The tracker that the checks of the lock service share.
#pragma once

#include <vector>

#include "algorithms/locks/facts.h"
#include "sim/protocol/checker.h"

namespace ballast::locks {

// Follows the cell's log, independently of Database. Only the first statement of a revision is
// notable.
class CellHistory final : public FactListener {
 public:
  // A change, with the time and the event of its first statement.
  struct Entry : CellChanged {
    Time at;
    EventId event;
  };
  struct Key {
    Entry grant;    // the latest; revision 0 if there is none
    Entry release;  // of that grant
    Entry previous_grant;
    Entry previous_release;
    std::vector<Entry> versions;  // writes and removals
  };

  void subscribe(Subscriptions& to) override;
  void clock_changed(NodeId, const ClockChange&) override { clock_faulted_ = true; }
  Notable on(const CellChanged& change, const HeardFact& heard);

  // Null if the session has not expired.
  const Entry* expiry(SessionId session) const { return expiries_.find(session); }
  const Key& of(KeyId key) { return keys_[key]; }
  // The last version of a file up to a revision, and the first after it. Null if there is none.
  const Entry* version_at(KeyId key, Revision revision);
  const Entry* version_after(KeyId key, Revision revision);

  bool any_clock_faulted() const { return clock_faulted_; }
  // Whether a clock fault waives the promise of a lease for this LockUsed or FileRead.
  template <class Use>
  bool excuses(const Use& use) const {
    return clock_faulted_ && use.excuse_clock_faults;
  }

 private:
  std::size_t versions_up_to(KeyId key, Revision revision);

  Revision revision_ = 0;
  FlatMap<SessionId, Entry> expiries_;
  FlatMap<KeyId, Key> keys_;
  bool clock_faulted_ = false;
};

}  // namespace ballast::locks
