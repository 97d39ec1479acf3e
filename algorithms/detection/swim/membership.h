// SWIM (Das, Gupta and Motivala 2002) with Lifeguard (Dadgar, Phillips and Currey 2018), after
// HashiCorp's memberlist.
//
// In each period a node pings one member. Without an ack it asks helpers to try, and at the end of
// the period it suspects the member. Suspicions spread by gossip. A suspect that hears of one
// refutes it with a higher incarnation; otherwise it is declared failed. Nothing is kept on disk.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "algorithms/detection/swim/config.h"
#include "algorithms/detection/swim/types.h"

namespace ballast::detection::swim {

// The part of a Step that Membership needs. swim.cc implements it, and so do the tests.
class Host {
 public:
  virtual Time now() const = 0;
  virtual std::uint64_t choose(std::uint64_t n) = 0;
  virtual void send(NodeId to, Packet packet) = 0;
  virtual void set_timer(Timer timer, Duration after) = 0;
  virtual void observe(const Believes&) {}
  virtual void observe(const Watching&) {}
  virtual void observe(const ProbeEnded&) {}
  virtual void reach(Goal) {}

 protected:
  ~Host() = default;
};

class Membership {
 public:
  using Config = swim::Config;
  static std::unique_ptr<Membership> make(const Config& config);
  explicit Membership(const Config& config);
  Membership(const Membership&);
  virtual ~Membership();
  virtual std::unique_ptr<Membership> clone() const;

  void start(NodeId self, std::span<const NodeId> members, Host& host);
  void on_packet(NodeId from, const Packet& packet, Host& host);
  void on_timer(Timer timer, Host& host);

  // REQUIRES that `member` was passed to start().
  Belief belief(NodeId member) const {
    return member == self_ ? Belief{incarnation_} : members_[member.value].belief;
  }
  bool has_declared_failed(NodeId node) const {
    return is_listed(node) && belief(node).status == Status::failed;
  }
  std::uint32_t incarnation() const { return incarnation_; }
  // Lifeguard's local health score: 0 is healthy.
  std::int64_t health() const { return health_; }

 protected:
  struct Member {
    bool listed = false;
    Belief belief;
    Time since;
    std::vector<NodeId> accusers;  // while suspected
  };
  struct Probe {
    NodeId target;  // none if all members have failed
    std::uint32_t incarnation = 1;
    std::uint64_t sequence = 0;
    Time ask_helpers_at = Time::max();
    bool answered = false;
    bool has_helpers = false;
    std::vector<NodeId> silent_helpers = {};
  };

  // The rules that mutants break.
  virtual void ask_helpers(Host& host);
  virtual void suspect_target(Host& host);
  virtual void receive(NodeId from, const Packet& packet, Host& host);
  virtual void adopt(const Update& update, Host& host);
  virtual void cancel_suspicion(NodeId member);
  virtual void declare_failed(NodeId member, Host& host);

  NodeId self_;
  std::vector<Member> members_;  // by node number
  Probe probe_;

 private:
  // A ping that this node has sent for another.
  struct Relay {
    NodeId requester;
    std::uint64_t their_sequence = 0;
    std::uint64_t sequence = 0;
    Time nack_at;  // Time::max() if no nack is due
    Time expires;
  };
  struct Suspicion {
    NodeId member;
    Time deadline;
  };
  struct Broadcast {
    Update update;
    std::uint32_t transmissions = 0;
  };

  // membership.cc
  void read_clock(Host& host);
  void begin_period(Host& host);
  void meet_deadlines(Host& host);
  void arm_deadline(Host& host) const;
  Watching guarantees() const;
  // Draws up to `count` members that have not been failed for `grace` or longer.
  std::vector<NodeId> draw(std::size_t count, Host& host, Duration grace = {},
                           NodeId except = {}) const;
  bool is_listed(NodeId id) const {
    return id.value < members_.size() && members_[id.value].listed;
  }
  std::size_t size() const { return others_.size() + 1; }

  // probes.cc
  void begin_probe(Host& host);
  NodeId next_target(Host& host);
  void ping(NodeId target, Host& host);
  void relay_ping(NodeId requester, const Packet& request, Host& host);
  void on_ack(NodeId from, std::uint64_t sequence, Host& host);
  void end_probe(Host& host);
  void change_health(std::int64_t by);
  void reconnect(Host& host);

  // gossip.cc
  void merge(const Update& update, Host& host);
  void refute(Belief claim, Host& host);
  void confirm(const Update& update, Host& host);
  void add_accuser(NodeId member, NodeId accuser);
  void broadcast(const Update& update);
  void gossip(Host& host);
  void send(NodeId to, Packet packet, Host& host);
  void send_state(NodeId to, Kind kind, Host& host) const;
  Update update_about(NodeId member) const;

  Config config_;
  std::vector<NodeId> others_;
  std::uint32_t incarnation_ = 1;
  std::int64_t health_ = 0;
  std::uint64_t sequence_ = 0;    // of the latest ping
  std::vector<NodeId> unprobed_;  // the rest of the current pass
  std::size_t reconnected_ = 0;   // an index into others_
  std::vector<Relay> relays_;
  std::vector<Suspicion> suspicions_;
  std::vector<Broadcast> broadcasts_;  // fewest transmissions first
  Time last_reading_;
  Time now_;  // the local clock without its backward jumps; all other times refer to it
  Duration gossip_phase_;
  Time gossip_at_ = Time::max();
  Time push_pull_at_;
  Time reconnect_at_;
};

}  // namespace ballast::detection::swim
