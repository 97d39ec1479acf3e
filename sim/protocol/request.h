// Client requests and responses. All algorithms use the same types, so they share one client, one
// history format and one checker.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "sim/base/describe.h"
#include "sim/base/sentence.h"
#include "sim/base/time.h"
#include "sim/protocol/failure.h"

namespace ballast {

class Reader;
struct Value;

// The operations that a client can request.
//   read, write, cas  on a register that `key` names; a register is 0 until it is first written
//   delete            resets the register to its initial state
//   propose           a value to a single decision (Paxos): the answer is the value decided
//   work              a job of a certain size, for servers behind a balancer
//   add               to the counter that `key` names, which starts at 0; `read` reads it, too
//   enqueue, dequeue  at the ends of a queue, first in, first out
//   acquire, release  a lock, which a session of a client holds
//   administer        the group itself: see Administration
//   append            an element from 1 to 9 to the list that `key` names; `read` reads the list
// Response lists the result of each operation. Further values stand for custom operations.
enum class Operation : std::uint32_t {
  read,
  write,
  cas,
  propose,
  work,
  delete_,
  add,
  enqueue,
  dequeue,
  acquire,
  release,
  administer,
  append
};
constexpr auto enumerators(Operation) {
  return std::to_array<std::string_view>({"read", "write", "cas", "propose", "work", "delete",
                                          "add", "enqueue", "dequeue", "acquire", "release",
                                          "administer", "append"});
}

// A custom operation has a name that the user has chosen, such as "transfer". Its Command has a
// key, a second key in `expected`, and a value that no other request has. It may change data, and
// no built-in check knows its result. An algorithm lists it like this:
//
//   static inline const std::array operations{operation_named("transfer")};
constexpr bool is_custom(Operation operation) { return operation > Operation::append; }
// Returns the built-in operation of this name, or else a custom one. The value of that is a hash of
// the name, so a run does not depend on which other names the process has seen. Throws
// std::invalid_argument unless the name has 1 to 128 letters, digits, dots, hyphens and
// underscores, or if another name has the same hash.
Operation operation_named(std::string_view name);
std::string_view name_of(Operation operation);
// Reads the name of any operation.
bool read(const Value& v, Operation& out, Reader& r, const Limits& limits = {});

// A list is the number whose decimal digits are its elements: 132 is [1, 3, 2], and 0 is empty.
// Clients append each element at most once to a key, so only duplicates can fill all 18 digits.
inline constexpr std::int64_t greatest_element = 9;
constexpr std::int64_t appended(std::int64_t list, std::int64_t element) {
  return list < 100'000'000'000'000'000 ? list * 10 + element : list;
}

// Administrative commands, stored in Command::key. Command::value is the node that the command
// refers to; for set_voters it is a bit set of nodes, with n1 as the lowest bit.
//   transfer_leadership  the leader makes the node its successor; with 0 the leader chooses
//   add_learner          the node receives the log, but does not vote
//   add_voter            the node becomes a voter
//   remove               the node leaves the group
//   set_voters           exactly these nodes become the voters
//   disable, enable      a balancer sends its member no new requests, or sends them again
BALLAST_ENUM(Administration, transfer_leadership, add_learner, add_voter, remove, set_voters,
             disable, enable);
constexpr bool changes_members(Administration command) {
  return command >= Administration::add_learner && command <= Administration::set_voters;
}
// Returns "add_voter n4", or "set_voters n1, n2". `value` is that of the Command.
Sentence command_words(Administration command, std::int64_t value);

// Identifies a request: client, session, sequence number. A client node holds one or more sessions;
// a session has at most one request outstanding and numbers its requests from 1. A retry repeats
// the same id, which is how a server detects duplicates (Raft section 8).
struct RequestId {
  NodeId client;
  std::uint32_t session = 0;
  std::uint64_t sequence = 0;
  friend constexpr auto operator<=>(const RequestId&, const RequestId&) = default;
  BALLAST_DESCRIBE(RequestId, client, session, sequence);
};
Subject subject_of(const RequestId& request);
// Returns "request 7 of session 2 of n4".
Sentence to_sentence(const RequestId& request);

struct Command {
  Operation operation = Operation::read;
  std::uint64_t key = 0;      // administer: an Administration
  std::int64_t value = 0;     // the value to write, add or append; work: see count_attempt()
  std::int64_t expected = 0;  // cas: the expected current value; work: see time_left()
  std::uint64_t work = 0;     // the job's size, as a quantile of the service time
  friend constexpr auto operator<=>(const Command&, const Command&) = default;
  BALLAST_DESCRIBE(Command, operation, key, value, expected, work);

  // A plain job may say how long its sender will wait for it. As with the header grpc-timeout, the
  // time is relative, so that the clocks of the nodes need not agree.
  constexpr std::optional<Duration> time_left() const {
    return expected > 0 ? std::optional(Duration{expected}) : std::nullopt;
  }
  // Sets time_left(), unless it is shorter already. A deadline that has passed becomes 1 ns.
  constexpr void limit_time(Duration left) {
    if (expected <= 0 || left.ns < expected) expected = left.ns > 0 ? left.ns : 1;
  }

  // A server that was slow by chance need not be slow again, so each attempt of a plain job draws
  // its own service time. Every sender that may repeat the job calls this with the number of its
  // earlier attempts. `value` then tells apart all attempts, also those of several senders in a
  // row.
  constexpr void count_attempt(std::uint32_t earlier) {
    constexpr std::uint64_t max_attempts = 2048, positive_bits = ~std::uint64_t{0} >> 1;
    if (value == fixed_size) return;
    value = static_cast<std::int64_t>((static_cast<std::uint64_t>(value) * max_attempts + earlier) &
                                      positive_bits);
  }
  // A job with this `value` has its size from a script or a recording, and keeps it.
  static constexpr std::int64_t fixed_size = -1;
  constexpr bool is_repeated_job() const { return value > 0; }

  // Whether the command has the workload's value_size in every message and record that holds it.
  constexpr bool carries_value() const {
    return operation == Operation::write || operation == Operation::cas ||
           operation == Operation::propose || operation == Operation::work ||
           operation == Operation::enqueue || operation == Operation::append ||
           is_custom(operation);
  }
};
[[gnu::always_inline]] constexpr void fold(Fingerprint& f, const Command& command) {
  fold_fields(f, command, Command::fields);
  f.count_values(command.carries_value() ? 1 : 0);
}

struct Request {
  RequestId id;
  Command command;
  friend constexpr auto operator<=>(const Request&, const Request&) = default;
  BALLAST_DESCRIBE(Request, id, command);
};

// The outcome of a request, as reported by the server.
//   ok          it took effect; `value` is the result
//   failed      it did not take effect and never will
//   redirect    it did not take effect; retry at `leader`, if that is known
//   unknown     the server has given up, and it may still take effect; the same as no answer
//   overloaded  admission control has refused this copy of the request; another may take effect
BALLAST_ENUM(Outcome, ok, failed, redirect, unknown, overloaded);

struct Response {
  Outcome outcome = Outcome::ok;
  // The result, if the outcome is ok:
  //   read     the value                     dequeue  the value taken out; 0: the queue was empty
  //   write    0                             acquire  the next fencing token, counted from 1; 0:
  //   cas      1: it wrote; 0: refused                another session holds the lock
  //   delete   1: there was something to     release  1: it was released; 0: the session did not
  //            delete; 0: there was nothing           hold it
  //   add      the sum                       propose  the decision
  //   enqueue  0                             append   0
  std::int64_t value = 0;
  NodeId leader;
  friend constexpr auto operator<=>(const Response&, const Response&) = default;
  BALLAST_DESCRIBE(Response, outcome, value, leader);
};

// A command that the operator has sent. Its RequestId has no client.
struct OperatorCommand {
  Request request;
  NodeId sent_to;
  Time issued;
  std::optional<Outcome> outcome = {};  // This is that of the first answer.

  Administration what() const { return static_cast<Administration>(request.command.key); }
  bool was_refused() const {
    return outcome && outcome != Outcome::ok && outcome != Outcome::unknown;
  }
};

// A real server takes only bytes, so the operator's commands reach it through a client. Nor does it
// state its membership, so the simulator follows the voters from outside; see check/voters.h.
struct BlackBox {
  // So many nodes of the group vote at first, and only commands change that. 0 if that is unknown.
  std::uint32_t first_voters = 0;
  bool logs_voters = false;  // A pattern turns lines of its log into the fact Reconfigured.

  bool shows_voters() const { return first_voters > 0 || logs_voters; }
};

// A proxy's number for a request that it has taken in.
using Ticket = Id<struct TicketTag>;

// Says which proxy waits for the answer to one copy of a request. Empty if the client does.
struct ReturnPath {
  NodeId proxy;
  Ticket ticket;
  friend constexpr bool operator==(const ReturnPath&, const ReturnPath&) = default;
};

// What a server may tell the reports about an answer. It is no part of the message; see failure.h.
struct AnswerHeader {
  // Beside a success, this is the failure of an optional call. The answer is then degraded.
  RequestFailure failure = {};
  // The request has waited for this long in the server's queues.
  Duration queued = {};
  // The server has had this copy of the request for this long. That tells it from other copies. By
  // default, an answer is taken for that to the oldest copy.
  Duration held = Duration::max();
  std::optional<bool> is_cache_hit =
      {};  // This is empty unless the server has looked into a cache.
};

// A response on its way back to the client.
struct Answer {
  RequestId request;
  Response response;
  AnswerHeader header = {};

  // Returns why the request has failed. Without a reason in the header, the outcome gives one, and
  // the place is the sender. REQUIRES an outcome other than ok.
  RequestFailure failure(NodeId sender) const;
  static constexpr std::string_view name = "Response";
  static constexpr auto fields =
      Fields{field("request", &Answer::request), field("response", &Answer::response)};
};

// Identifies a TCP connection at both its ends. A world uses no number twice.
using ConnectionId = Id<struct ConnectionTag, std::uint32_t>;

// How a connection has failed.
//   refused      the peer's process was killed, and its machine has turned a message away
//   reset        the open requests to the peer are lost, because its process has been killed. Over
//                TCP also: the peer has closed or forgotten the connection, or it has timed out
//   unreachable  only over TCP: the connect timeout has passed, and the message has never left
BALLAST_ENUM(ConnectionFailure, refused, reset, unreachable);

// The kernel's message about a failed connection.
struct ConnectionError {
  ConnectionFailure failure = ConnectionFailure::refused;
  NodeId peer;
  // The request that was not delivered, if any. For a reset: the last one on a connection of
  // Step::connect().
  RequestId request;
  Ticket ticket;                 // of a request that a proxy has passed on
  ConnectionId connection = {};  // empty over datagrams
  BALLAST_DESCRIBE(ConnectionError, failure, peer, request, ticket, connection);

  // Returns the reason of a request that this error fails at the node `self`.
  RequestFailure request_failure(NodeId self) const;
};

// The message of Step::begin_reply().
struct ReplyBegun {
  RequestId request;
  BALLAST_DESCRIBE(ReplyBegun, request);
};

}  // namespace ballast
