// A router makes one store of several replicated groups, as TiDB does of TiKV's regions, mongos of
// replica sets, and a Kafka client of a topic's partitions. Each of its member groups is a shard,
// and may run any algorithm. The router passes a request to the node of its key's shard that served
// last, follows redirects within that shard, and gives the answer to the client.
//
// The router repeats a request only where it has had no effect: after a redirect, or a refused
// connection. After a silence the client retries, and its retry goes to the next node.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "algorithms/common/store_call.h"
#include "algorithms/placement/config.h"

namespace ballast::placement {

// Both are keyed by ticket.
BALLAST_ENUM(RouterTimer, suspect, timeout);

// Invariants:
//   - All attempts of a request go to the shard of its key.
//   - A pending request has one open call and both timers, until `suspect` has fired.
class Router : public WithMutants<Router> {
 public:
  static constexpr std::string_view name = "shard_router";
  static constexpr std::string_view summary =
      "Divides the keys among its member groups, of any replicated algorithm, and finds the leader "
      "of each.";
  static constexpr std::array operations{Operation::read,    Operation::write,   Operation::cas,
                                         Operation::propose, Operation::work,    Operation::delete_,
                                         Operation::add,     Operation::enqueue, Operation::dequeue,
                                         Operation::acquire, Operation::release};
  enum class Goal : std::uint8_t { silent_node_left };
  static constexpr std::array goals = {GoalInfo{
      "silent_node_left", "A node of a shard was silent, and the router went on to another."}};
  using Config = RouterConfig;
  using Timer = RouterTimer;
  enum Unhandled { on_start };
  struct State {
    std::uint64_t in_flight = 0;
    std::vector<NodeId> contacts;  // by shard
    BALLAST_DESCRIBE(State, in_flight, contacts);
  };

  explicit Router(const Config& config);

  void on_request(const Request& request, Step<Router>& step);
  void on_answer(NodeId from, const Answer& answer, Step<Router>& step);
  void on_connection_error(const ConnectionError& error, Step<Router>& step);
  void on_timer(Timer timer, Step<Router>& step);
  State state() const;

 protected:
  struct Pending {
    Request request;
    ReturnPath path;
    std::size_t shard = 0;
    NodeId asked = {};
    ballast::CallId call = {};
    std::size_t attempts = 0;
  };

  // Mutants override this rule.
  virtual void on_silence(const Pending& pending) { contacts_[pending.shard].avoid(pending.asked); }

  std::vector<Contact> contacts_;  // by shard

 private:
  using Table = std::map<Ticket, Pending>;

  Table::iterator find(Ticket ticket, const RequestId& request);
  void send(Table::iterator entry, Step<Router>& step);
  void try_again(Table::iterator entry, const RequestFailure& failure, Step<Router>& step);
  void finish(Table::iterator entry, Response response, const RequestFailure& failure,
              Step<Router>& step);

  Config config_;
  Table pending_;
  Ticket last_ticket_;
};

}  // namespace ballast::placement
