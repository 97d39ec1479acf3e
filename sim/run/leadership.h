// Tracks the current leader and measures leader changes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "sim/base/ids.h"
#include "sim/base/time.h"
#include "sim/protocol/fact.h"

namespace ballast {

// The duration of a leader change, from the start of the run or from when the previous leader
// crashed or stepped down. `followed` is the time that Figure 16 of the Raft paper measures.
struct LeaderChange {
  Duration elected;   // until this leader was elected
  Duration followed;  // until every other member of its group that is up had heard from it
  Term term;          // of the new leader
};

// A leader change is complete when all followers have heard from the new leader. Replacing a leader
// that is still in office, as in a partition, is not measured, because it has no clear start.
class Leadership {
 public:
  // `others` are the nodes that must hear from the new leader.
  void elected(Term term, NodeId node, Time at, EventId event, std::vector<NodeId> others) {
    if (term <= term_) return;
    term_ = term;
    node_ = node;
    since_ = at;
    event_ = event;
    if (vacant_since_) unaware_ = std::move(others);
    if (vacant_since_ && unaware_.empty()) conclude(at);
  }
  void stepped_down(Term term, NodeId node, Time at) {
    if (term == term_ && node == node_) lose(at);
  }
  void crashed(NodeId node, Time at) {
    if (node == node_) {
      lose(at);
    } else {
      heard(node, at);
    }
  }
  // `node` received a message that `from` sent in the event `sent_in`.
  void received(NodeId node, NodeId from, EventId sent_in, Time at) {
    if (from == node_ && sent_in >= event_) heard(node, at);
  }

  // Whether a follower has yet to hear from the leader.
  bool awaits() const { return !unaware_.empty(); }
  // The election time of the leader of the highest term; Time::max() if it has left office.
  Time since() const { return since_; }
  std::optional<Time> in_office_since() const {
    return since_ < Time::max() ? std::optional<Time>(since_) : std::nullopt;
  }
  // The longest complete leader change; the earliest one if there is a tie.
  const std::optional<LeaderChange>& longest() const { return longest_; }

 private:
  void lose(Time at) {
    since_ = Time::max();
    unaware_.clear();
    if (!vacant_since_) vacant_since_ = at;
  }
  void heard(NodeId node, Time at) {
    if (std::erase(unaware_, node) > 0 && unaware_.empty()) conclude(at);
  }
  void conclude(Time at) {
    const LeaderChange now{since_ - *vacant_since_, at - *vacant_since_, term_};
    if (!longest_ || now.followed > longest_->followed) longest_ = now;
    vacant_since_.reset();
  }

  Term term_;
  NodeId node_;
  Time since_ = Time::max();
  EventId event_;                              // of the election
  std::optional<Time> vacant_since_ = Time{};  // nothing while all follow a leader
  std::vector<NodeId> unaware_;
  std::optional<LeaderChange> longest_;
};

}  // namespace ballast
