// A leaderless store after Dynamo (DeCandia et al. 2007). A key lives on n members, which a ring
// of hashes picks in different zones. A coordinator asks them all, and waits for r or w answers.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "algorithms/replication/quorum/config.h"
#include "algorithms/replication/quorum/object.h"
#include "algorithms/replication/quorum/ring.h"
#include "sim/base/flat_map.h"
#include "sim/protocol/step.h"

namespace ballast::replication {

// Pairs replies with their round. Tags are random, so they differ between the incarnations of a
// node.
using Tag = std::uint64_t;

struct Get {
  Tag tag = 0;
  std::uint64_t key = 0;
  BALLAST_DESCRIBE(Get, tag, key);
};

struct Put {
  Tag tag = 0;  // 0 for a read repair, which needs no reply
  Object object;
  BALLAST_DESCRIBE(Put, tag, object);
};

// Answers Get and Put with the replica's durable state.
struct Held {
  Tag tag = 0;
  Object object;
  BALLAST_DESCRIBE(Held, tag, object);
};

// Anti-entropy: a hash for each range of the keys that both nodes replicate.
struct Compare {
  Tag tag = 0;
  std::vector<std::uint64_t> hashes;
  BALLAST_DESCRIBE(Compare, tag, hashes);
};

// Answers Compare with the objects of the ranges that differ.
struct Repair {
  Tag tag = 0;
  std::vector<Object> objects;
  BALLAST_DESCRIBE(Repair, tag, objects);
};

// Writes that a replica has missed. In the journal, a hint without siblings marks the delivery.
struct Hint {
  NodeId replica;
  Tag tag = 0;
  Object object;
  BALLAST_DESCRIBE(Hint, replica, tag, object);
};

struct StoreState {
  std::uint64_t keys = 0;
  std::uint64_t rounds = 0;
  std::uint64_t hints = 0;
  BALLAST_DESCRIBE_AS("State", StoreState, keys, rounds, hints);
};

BALLAST_ENUM(StoreTimer, timeout, anti_entropy);

// Invariants:
//   - An object changes only by merge(), and is durable before a reply shows it.
//   - With vector clocks, a coordinator stores its version before it sends that version.
//   - Each round in rounds_ has a silent replica. No replica is both silent and answered.
//   - A round finishes at most once: when its r-th or w-th replica answers.
//   - A round ends at the second timeout after its start, or earlier.
//   - A hint stays until its replica acknowledges the hint's latest tag.
//   - homes_ has the keys of objects_, each with its replicas on the present ring.
class QuorumStore : public WithMutants<QuorumStore> {
 public:
  static constexpr std::string_view name = "quorum_store";
  static constexpr std::string_view summary =
      "A leaderless store with N, R and W, hinted hand-off and read repair (Dynamo, DeCandia et "
      "al. 2007). Not linearizable.";
  static constexpr std::array operations = {Operation::read, Operation::write, Operation::delete_,
                                            Operation::administer};
  static constexpr auto goals = store_goals;
  using Config = StoreConfig;
  using Message = std::variant<Get, Put, Held, Compare, Repair, Membership>;
  using Record = std::variant<Object, Hint, Membership>;
  using Timer = StoreTimer;
  enum Unhandled { on_write_error, on_connection_error };
  using State = StoreState;

  explicit QuorumStore(const Config& config);
  QuorumStore(const QuorumStore&);
  QuorumStore& operator=(const QuorumStore&) = default;

  void on_recover(const Record& record);
  void on_start(Step<QuorumStore>& step);
  void on_message(NodeId from, const Message& message, Step<QuorumStore>& step);
  virtual void on_timer(Timer timer, Step<QuorumStore>& step);
  void on_request(const Request& request, Step<QuorumStore>& step);
  bool is_overloaded(std::uint64_t queued) const { return config_.is_full(queued + unfinished_); }
  State state() const { return {objects_.size(), rounds_.size(), hints_.size()}; }

 protected:
  // One exchange with the replicas of a key. It outlives its quorum, for repairs and hints.
  struct Round {
    Request request;
    Object object;                        // to be written, or merged from the replies
    std::optional<Version> written = {};  // empty in a round that reads
    bool deletes_value = false;
    bool aged = false;  // the next timeout ends the round
    std::vector<NodeId> silent = {};
    std::vector<NodeId> answered = {};
  };

  virtual void merge(Object& into, const Object& other) const;
  virtual bool is_new_reply(Round& round, NodeId from) const {
    return std::erase(round.silent, from) > 0;
  }

  std::vector<NodeId> replicas_of(std::uint64_t key) const;
  void add_hint(NodeId replica, Object missed, Step<QuorumStore>& step);
  Object local(std::uint64_t key) const;
  // Returns whether the replica has learnt anything.
  bool store(const Object& incoming, Step<QuorumStore>& step);
  void begin(Round round, Step<QuorumStore>& step);
  void write(const Request& request, const Object& seen, Step<QuorumStore>& step);
  void receive(NodeId from, const Held& held, Step<QuorumStore>& step);
  void collect(Round& round, NodeId from, const Object& held, Step<QuorumStore>& step) const;
  void finish(const Round& round, Step<QuorumStore>& step);
  static Tag new_tag(Step<QuorumStore>& step) { return 1 + step.choose(Tag{1} << 53); }
  bool has_clocks() const { return config_.conflicts == Conflicts::vector_clocks; }
  std::size_t quorum_of(const Round& round) const { return round.written ? config_.w : config_.r; }

  // anti_entropy.cc
  virtual bool is_repaired(const Object&) const { return true; }
  std::vector<std::uint64_t> hashes_for(NodeId peer) const;
  void add_to_hashes(std::uint64_t key, std::uint64_t difference);
  void rebuild_hashes();
  // Replaces the object of a key, and updates the hashes. REQUIRES that homes_ has the key.
  void set_object(Object object);
  bool is_replica(NodeId node, std::uint64_t key) const;
  void compare_with_peers(Step<QuorumStore>& step) const;
  void receive(NodeId from, const Compare& compare, Step<QuorumStore>& step) const;
  void receive(NodeId from, const Repair& repair, Step<QuorumStore>& step);

  // membership.cc
  void administer(const Request& request, Step<QuorumStore>& step);
  void adopt(const Membership& news, Step<QuorumStore>& step);
  virtual void hand_over(const Object& object, const std::vector<NodeId>& former,
                         Step<QuorumStore>& step);
  virtual void gossip(Step<QuorumStore>& step);

  Config config_;
  NodeId self_;
  Membership membership_;  // durable
  MemberRing ring_;
  FlatMap<std::uint64_t, std::vector<NodeId>> homes_;
  // Holds, for each peer, a hash of each range of the keys of which both nodes are replicas.
  FlatMap<NodeId, std::vector<std::uint64_t>> range_hashes_;
  std::uint64_t gossip_rounds_ = 0;
  FlatMap<std::uint64_t, Object> objects_;                  // durable
  std::map<std::pair<NodeId, std::uint64_t>, Hint> hints_;  // durable; by replica and key
  std::map<Tag, Round> rounds_;
  std::uint64_t unfinished_ = 0;  // the rounds that lack their quorum
};

}  // namespace ballast::replication
