// Says who led each group, from when to when. A run has one timeline, which selectors, checks,
// metrics, findings, stories and the page all read.
//
// A node is *in office* from its election until it steps down or crashes. It announces both with
// the facts Elected and SteppedDown or, in a group that states none, with the `role` of its state.
// Several nodes may be in office at once, because a deposed leader need not know of its successor.
//
// A group has a *working leader* while a node of its latest term is in office and is neither frozen
// nor isolated. A *failover* is a time without one, after the group has had one.
//
// A leader can also fail in ways that show only when it steps down or is replaced, as with a
// hanging disk. Its failover then began when the clients' outage did, or when its successor stood
// for election if that was earlier.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "sim/measure/period.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"
#include "sim/protocol/host/standing.h"

namespace ballast {

// A node's time in office. It ends at Time::max() while the node is in office.
struct Tenure : Period {
  NodeId node;
  std::size_t group = 0;
  Ballot term;               // This is zero if the node shows no term.
  EventId election;          // The event in which the node took office.
  bool is_reported = false;  // The node reported its election; it was not read from its state.
  bool is_renewal = false;   // The leader has only moved to a new term, as for a change of members.
};

// A period in which a group has lost its working leader, and has no new one yet.
struct Failover : Period {
  std::size_t group = 0;
  NodeId old_leader;        // This node was the working leader before the failover.
  bool is_complete = true;  // This is false if the run ended first.
};

// The duration of a leader change, from the start of the run or from when the previous leader
// crashed or stepped down. `followed` is the time that Figure 16 of the Raft paper measures.
struct LeaderChange {
  Duration elected;   // The new leader was elected after this time.
  Duration followed;  // After this time, all running members had heard from it.
  Term term;          // The new leader was elected in this term.
};

// Records which node led each group at each time, and derives the failovers from that.
class LeaderTimeline {
 public:
  // A node belongs to the first of the groups that has it, or else to group 0.
  explicit LeaderTimeline(std::span<const Group> groups = {});

  // --- Input, in the order of time ---

  static FactSet interests() { return facts<Campaigned, Elected, SteppedDown>(); }
  // Records a node's report that it has campaigned, won or stepped down, and ignores other reports.
  void hear(const StatedFact& heard);
  // Takes the role that a node's state shows after an event. Returns whether it has taken office.
  bool see(NodeId node, const Standing& shown, Time at, EventId event);
  void crashed(NodeId node, Time at);
  // Says whether a node in office is frozen or isolated from now on.
  void set_unreachable(NodeId node, bool is_unreachable, Time at);
  // The start of the clients' ongoing outage; Time::max() if there is none.
  void set_client_outage_start(Time since) { client_outage_start_ = since; }

  // --- Results ---

  // There is one tenure for each election or renewal, in the order of time.
  const std::vector<Tenure>& tenures() const { return tenures_; }
  std::uint64_t elections() const { return election_count_; }
  const std::vector<NodeId>& in_office() const { return in_office_; }
  // Returns null unless the node is in office.
  const Tenure* tenure_of(NodeId node) const;
  // The election of the highest term in the node's group, up to an event. Null if there was none.
  const Tenure* latest_election(NodeId member, EventId last) const;
  // The election time of the leader of the highest term; Time::max() if it has left office.
  Time in_office_since() const;
  bool reports_elections(std::size_t group) const { return groups_[group].reports_elections; }
  // Whether the nodes of the group say who leads: the scenario shows that, or one of them has stood
  // for election or taken office.
  bool states_leader(std::size_t group) const { return groups_[group].states_leader; }
  // Returns the first such group.
  std::optional<std::size_t> first_stating_group() const { return first_stating_group_; }
  // Grows whenever a node takes or leaves office.
  std::uint64_t change_count() const { return 2 * tenures_.size() - in_office_.size(); }
  bool has_campaigned(NodeId id) const {
    const Node* node = nodes_.find(id);
    return node != nullptr && node->last_campaign_term != Term{};
  }
  // Returns the failovers of all groups. One that is still under way ends at `now`.
  std::vector<Failover> failovers(Time now) const;

  // --- The time until all followers know a new leader ---

  // Call this after the fact Elected, with the nodes that must hear from that leader. Replacing a
  // leader that is still in office is not measured.
  void await_followers(NodeId leader, std::vector<NodeId> followers);
  // `node` has received a message that `from` sent in the event `sent_in`.
  void received(NodeId node, NodeId from, EventId sent_in, Time at);
  // Whether a follower has yet to hear from its leader. Only then is received() needed.
  bool has_unaware_followers() const { return unaware_follower_count_ > 0; }
  // The longest complete leader change; the earliest one if there is a tie.
  const std::optional<LeaderChange>& longest_change() const { return longest_change_; }

 private:
  struct Node {
    std::size_t group = 0;
    std::optional<std::size_t> tenure;  // An index into tenures_, while the node is in office.
    bool is_unreachable = false;
    Term last_campaign_term;  // The last term in which it has stood for election.
    Time candidate_since;
  };
  struct GroupState {
    Ballot term;    // The highest term in office at the last election.
    NodeId leader;  // The last working leader.
    Time working_since;
    std::optional<Time> failover_start;  // This is set during a failover.
    bool reports_elections = false;
    bool states_leader = false;
    std::optional<Time> vacant_since = Time{};  // This is set until all follow a new leader.
    Tenure new_leader_tenure;                   // The tenure of that leader.
    std::vector<NodeId> unaware_followers;      // These have not heard from that leader yet.
  };

  void mark_as_stating(std::size_t group);
  void take_office(NodeId node, Ballot term, Time at, EventId event);
  void record_reported_election(const StatedFact& heard, Term term);
  // Closes the record of the node's time in office, and does nothing else.
  void end_tenure(NodeId node, Time at);
  // Like leave_office(), but dates a resulting failover back to when clients went unserved.
  void step_down(NodeId node, Time at);
  void backdate_failover(GroupState& group, Time latest) const;
  // Calls end_tenure(), and updates the group's failover and its time without a leader.
  void leave_office(NodeId node, Time at);
  void update_failover(std::size_t group, Time at);
  void set_unaware_followers(GroupState& group, std::vector<NodeId> followers);
  void stop_awaiting_follower(NodeId follower, Time at);
  void record_leader_change(GroupState& group, Time at);

  PerNode<Node> nodes_;
  std::vector<GroupState> groups_;
  std::vector<Tenure> tenures_;
  std::vector<NodeId> in_office_;
  std::optional<std::size_t> first_stating_group_;
  Ballot highest_term_;
  std::uint64_t election_count_ = 0;
  Time client_outage_start_ = Time::max();
  std::vector<Failover> complete_failovers_;
  std::size_t unaware_follower_count_ = 0;
  std::optional<LeaderChange> longest_change_;
};

}  // namespace ballast
