// A server stores the shards that the map gives it, and routes all other requests.
//
//   client --> any server --Route--> primary --Replicate--> other replicas and the learner
//      ^------------------------------- | <------Ack------- (all of them)
//
// Safety needs no clocks, and rests on three rules (compare PacificA, Lin et al. 2008):
//
//   1. The primary answers a request, even a read, only when all replicas and the learner have
//      stored the row in the present epoch. So any replica can be the next primary.
//   2. A server acknowledges only the epoch that its durable map shows. The next primary therefore
//      fences the old one merely by learning the new map.
//   3. A row of a later epoch replaces one of an earlier epoch. So an unacknowledged write cannot
//      reappear after a later primary has answered without it.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/placement/config.h"
#include "algorithms/placement/goals.h"
#include "algorithms/placement/messages.h"
#include "sim/protocol/step.h"

namespace ballast::placement {

struct Booted {
  NodeId self;
  Incarnation incarnation;
  BALLAST_DESCRIBE(Booted, self, incarnation);
};

struct ServerState {
  Epoch epoch;
  std::uint64_t rows = 0;
  std::uint64_t requests = 0;
  std::uint64_t copies = 0;
  BALLAST_DESCRIBE_AS("State", ServerState, epoch, rows, requests, copies);
};

BALLAST_ENUM(ServerTimer, heartbeat, retransmit, report_load);

// Invariants:
//   - The map's epoch never falls, and each change of the map or of a row is journaled in its step.
//   - A stored row is replaced only by a later version: a later epoch, or a later revision of one.
//   - A session has at most one pending request. That request belongs to the present epoch of its
//     shard, and lacks at least one acknowledgement.
//   - transfers_ has one entry for each shard that has a learner and this server as its primary.
//   - The retransmit timer is set while a request is pending or a transfer exists.
class Server : public WithMutants<Server> {
 public:
  static constexpr std::string_view name = "shard_server";
  static constexpr std::string_view summary =
      "A node of a sharded, linearizable key-value store. Holds the shards that shard_directory "
      "assigns to it.";
  static constexpr bool uses_members = false;
  static constexpr std::array operations = {Operation::read, Operation::write, Operation::cas};
  static constexpr auto goals = server_goals;
  using Config = ServerConfig;
  using Message = placement::Message;
  using Record = std::variant<Booted, MapUpdate, Row>;
  using Timer = ServerTimer;
  enum Unhandled { on_write_error, on_connection_error };
  using State = ServerState;

  explicit Server(const Config& config);
  Server(const Server&);
  Server& operator=(const Server&) = default;

  void on_recover(const Record& record);
  void on_start(Step<Server>& step);
  void on_message(NodeId from, const Message& message, Step<Server>& step);
  void on_timer(Timer timer, Step<Server>& step);
  void on_request(const Request& request, Step<Server>& step);
  State state() const;

 protected:
  // Mutants override these rules.
  virtual void install(const Shard& shard);
  virtual const Shard& shard_at(Token token) const { return map_.at(token); }
  virtual Replicas must_confirm(const Shard& shard, const Command& command) const;
  virtual Row row_to_copy(const Row& row) const { return row; }

  NodeId self_;   // durable
  ShardMap map_;  // durable

 private:
  // Orders the rows so that those of a shard are adjacent.
  struct Address {
    Token token;
    std::uint64_t key = 0;
    friend auto operator<=>(const Address&, const Address&) = default;
  };
  struct Stored {
    Row row;                     // durable
    std::uint64_t requests = 0;  // in this load window
  };
  using Table = std::map<Address, Stored>;

  // A request that the primary has executed but not yet answered.
  struct Pending {
    CallId call;
    Request request;
    std::int64_t result = 0;
    Epoch epoch;
    Replicas unconfirmed;
    std::uint32_t age = 0;  // in retransmit intervals
  };
  // A copy from this primary to a learner, one batch at a time.
  struct Transfer {
    Shard shard;
    Copy batch = {};
    bool done = false;
    std::uint32_t age = 0;
  };

  void report(const Message& message, Step<Server>& step) const;
  Address address_of(std::uint64_t key) const;
  Table::iterator begin_of(const Shard& shard);
  Table::iterator end_of(const Shard& shard);
  bool is_current(Token token, Epoch epoch) const;
  void store(const Row& row, Step<Server>& step);
  void on_map(const MapUpdate& update, Step<Server>& step);

  void on_route(const Route& route, Step<Server>& step);
  void serve(const Request& request, const Shard& shard, Step<Server>& step);
  void replicate(const Pending& pending, Step<Server>& step);
  void on_replicate(NodeId from, const Replicate& message, Step<Server>& step);
  void on_ack(NodeId from, const Ack& ack, Step<Server>& step);
  void answer(const Pending& pending, Step<Server>& step);

  void start_transfers(Epoch since, Step<Server>& step);
  void send_next_batch(Transfer& transfer, Step<Server>& step);
  void transmit(const Transfer& transfer, Step<Server>& step);
  void on_copy(NodeId from, const Copy& copy, Step<Server>& step);

  CallId new_call() { return {incarnation_, ++calls_}; }
  void arm_retransmit(Step<Server>& step);
  void retransmit(Step<Server>& step);
  void report_load(const Shard& shard, Step<Server>& step);
  std::uint64_t load_limit() const;
  Token load_median(const Shard& shard, std::uint64_t requests);

  Config config_;
  Incarnation incarnation_;  // durable
  Table rows_;
  std::uint64_t calls_ = 0;
  std::vector<Pending> pending_;  // at most one for each session
  std::vector<Transfer> transfers_;
  bool retransmit_armed_ = false;
  Epoch window_epoch_;  // of the map when the load window began
};

}  // namespace ballast::placement
