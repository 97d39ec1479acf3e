// SWIM (Das, Gupta and Motivala 2002) with Lifeguard (Dadgar, Phillips and Currey 2018), after
// HashiCorp's memberlist.
//
// In each period a node pings one member. Without an ack it asks helpers to try, and at the end of
// the period it suspects the member. Suspicions spread by gossip. A suspect that hears of one
// refutes it with a higher incarnation; otherwise it is declared failed. Nothing is kept on disk.
//
// A node that leaves says so by gossip, and nobody suspects it. A node joins with an incarnation
// above that of its departure. After a restart, a spare is outside again, and any other node
// inside.
#pragma once

#include <algorithm>
#include <variant>
#include <vector>

#include "algorithms/detection/swim/config.h"
#include "algorithms/detection/swim/types.h"
#include "sim/base/flat_map.h"
#include "sim/protocol/mutant.h"

namespace ballast::detection::swim {

struct State {
  std::uint32_t incarnation = 1;
  std::int64_t health = 0;  // Lifeguard's local health score: 0 is healthy
  bool left = false;
  BALLAST_DESCRIBE(State, incarnation, health, left);
};

// Invariants:
//   - members_ holds only other members. Those without an entry are alive at incarnation 1.
//   - The belief about another member only rises, in the order of Belief.
//   - A suspected member has a suspicion timer and at least one accuser, and no accuser twice.
//     Any other member has neither a timer nor an accuser.
//   - broadcasts_ has at most one update for each member, in ascending order of transmissions. Each
//     update has been sent less often than the limit.
//   - health_ lies between 0 and max_slowdown() - 1.
class Swim : public WithMutants<Swim> {
 public:
  static constexpr std::string_view name = "swim";
  static constexpr std::string_view summary =
      "Failure detection by probes and gossip: SWIM (Das, Gupta and Motivala 2002) with suspicion "
      "and Lifeguard, after memberlist.";
  static constexpr auto goals = swim::goals;
  using Config = swim::Config;
  using Message = std::variant<Packet>;
  using Timer = swim::Timer;
  enum Unhandled { on_connection_error, on_main_step, on_main_flush };

  explicit Swim(const Config& config) : config_(config) {}

  void on_start(Step<Swim>& step);
  void on_message(NodeId from, const Message& message, Step<Swim>& step);
  void on_timer(Timer timer, Step<Swim>& step);
  void on_request(const Request& request, Step<Swim>& step);
  State state() const { return {incarnation_, health_, has_left_}; }

  // REQUIRES that `member` is one of the members.
  Belief belief(NodeId member) const {
    if (member == self_) return {incarnation_, has_left_ ? Status::left : Status::alive};
    const Member* known = members_.find(member);
    return known == nullptr ? Belief{} : known->belief;
  }
  bool has_declared_failed(NodeId node) const { return belief(node).status == Status::failed; }
  std::uint64_t bytes_held() const { return size() * 4 + members_.size() * 64; }

 protected:
  struct Member {
    Belief belief;
    Time since;
    std::vector<NodeId> accusers;  // while suspected
    Time fails_at;                 // likewise
  };
  struct Probe {
    NodeId target;  // none if all members have failed
    std::uint32_t incarnation = 1;
    std::uint64_t sequence = 0;
    bool answered = false;
    bool has_helpers = false;
    std::vector<NodeId> silent_helpers = {};
  };

  // The rules that mutants break.
  virtual void ask_helpers(Step<Swim>& step);
  virtual void suspect_target(Step<Swim>& step);
  virtual void receive(NodeId from, const Packet& packet, Step<Swim>& step);
  virtual void refute(Belief claim, Step<Swim>& step);
  virtual void adopt(const Update& update, Step<Swim>& step);
  virtual void cancel_suspicion(NodeId member, Step<Swim>& step);
  virtual void declare_failed(NodeId member, Step<Swim>& step);
  virtual Status in_full_state(Status status) const;

  NodeId self_;
  FlatMap<NodeId, Member> members_;
  Probe probe_;

 private:
  // A ping that this node has sent for another.
  struct Relay {
    NodeId requester;
    std::uint64_t their_sequence = 0;
    std::uint64_t sequence = 0;
    Time expires;
  };
  struct Broadcast {
    Update update;
    std::uint32_t transmissions = 0;
  };

  // swim.cc
  void list_members(Step<Swim>& step);
  void join(Step<Swim>& step);
  void leave(Step<Swim>& step);
  bool is_spare(NodeId node, const Step<Swim>& step) const;
  void begin_period(Step<Swim>& step);
  Watching guarantees() const;
  // Draws up to `count` members that have not left, and not been failed for `grace` or longer.
  std::vector<NodeId> draw(std::size_t count, Step<Swim>& step, Duration grace = {},
                           NodeId except = {}) const;
  bool is_listed(NodeId id, const Step<Swim>& step) const {
    return !has_left_ && id != self_ && std::ranges::binary_search(step.members(), id);
  }
  std::size_t size() const { return others_ + 1; }

  // probes.cc
  void begin_probe(Step<Swim>& step);
  NodeId next_target(Step<Swim>& step);
  void ping(NodeId target, Step<Swim>& step);
  void relay_ping(NodeId requester, const Packet& request, Step<Swim>& step);
  void send_nack(std::uint64_t sequence, Step<Swim>& step);
  void on_ack(NodeId from, std::uint64_t sequence, Step<Swim>& step);
  void end_probe(Step<Swim>& step);
  void change_health(std::int64_t by);
  void reconnect(Step<Swim>& step);

  // gossip.cc
  void merge(const Update& update, Step<Swim>& step);
  void confirm(const Update& update, Step<Swim>& step);
  void add_accuser(NodeId member, NodeId accuser, Step<Swim>& step);
  void suspicion_timed_out(NodeId member, Step<Swim>& step);
  void broadcast(const Update& update, Step<Swim>& step);
  void gossip(Step<Swim>& step);
  void send(NodeId to, Packet packet, Step<Swim>& step);
  void send_state(NodeId to, Kind kind, Step<Swim>& step) const;
  Update update_about(NodeId member) const;

  Config config_;
  std::size_t others_ = 0;
  std::uint32_t incarnation_ = 1;
  bool has_left_ = false;
  std::int64_t health_ = 0;
  std::uint64_t sequence_ = 0;    // of the latest ping
  std::vector<NodeId> unprobed_;  // the rest of the current pass
  NodeId reconnected_;            // the turn goes to the next failed member after this one
  std::vector<Relay> relays_;
  std::vector<Broadcast> broadcasts_;  // fewest transmissions first
  Time now_;  // the monotonic time of this step; all other times refer to it
  Duration gossip_phase_;
  bool gossiping_ = false;  // the gossip timer is set
  Time push_pull_at_;
  Time reconnect_at_;
};

}  // namespace ballast::detection::swim
