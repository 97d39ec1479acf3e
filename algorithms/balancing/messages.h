// The messages between balancers and endpoints.
//
//   client          balancer                endpoint
//      |-- request -->|                        |
//      |              |--- Forward ----------->|  queued, then served
//      |              |<-- Done, Refused or Failed
//      |<-- answer ---|                        |
//                     |--- Probe ------------->|
//                     |<-- ProbeReply or Draining
//                     |--- AskLoad ----------->|
//                     |<-- LoadReport ---------|  also unasked, with the option `reports`
//
// With an inference server, Generate replaces Forward, and FirstToken precedes Done.
#pragma once

#include <compare>
#include <cstdint>
#include <variant>

#include "algorithms/balancing/facts.h"
#include "algorithms/balancing/load_report.h"
#include "sim/protocol/prompt.h"
#include "sim/protocol/step.h"

namespace ballast::balancing {

// The ticket is the balancer's number for the request. The answer repeats the request's id as well,
// because a balancer reuses tickets after a crash.
struct Forward {
  Ticket ticket;
  RequestId request;
  std::uint64_t work = 0;  // the size of the request: see Command::work
  friend constexpr auto operator<=>(const Forward&, const Forward&) = default;
  BALLAST_DESCRIBE(Forward, ticket, request, work);
};

struct Done {
  Ticket ticket;
  RequestId request;
  friend constexpr auto operator<=>(const Done&, const Done&) = default;
  BALLAST_DESCRIBE(Done, ticket, request);
};

struct Refused {  // the queue is full: nothing was done, and nothing will be
  Ticket ticket;
  RequestId request;
  friend constexpr auto operator<=>(const Refused&, const Refused&) = default;
  BALLAST_DESCRIBE(Refused, ticket, request);
};

struct Probe {
  std::uint64_t round = 0;
  friend constexpr auto operator<=>(const Probe&, const Probe&) = default;
  BALLAST_DESCRIBE(Probe, round);
};

struct ProbeReply {
  std::uint64_t round = 0;
  friend constexpr auto operator<=>(const ProbeReply&, const ProbeReply&) = default;
  BALLAST_DESCRIBE(ProbeReply, round);
};

// A Forward with a priority: 0 is the most urgent.
struct ForwardUrgent {
  Ticket ticket;
  RequestId request;
  std::uint64_t work = 0;
  std::uint64_t priority = 0;
  friend constexpr auto operator<=>(const ForwardUrgent&, const ForwardUrgent&) = default;
  BALLAST_DESCRIBE(ForwardUrgent, ticket, request, work, priority);
};

struct Failed {  // the endpoint accepted the request and failed it
  Ticket ticket;
  RequestId request;
  friend constexpr auto operator<=>(const Failed&, const Failed&) = default;
  BALLAST_DESCRIBE(Failed, ticket, request);
};

struct Cancel {  // the balancer no longer needs an answer
  Ticket ticket;
  RequestId request;
  friend constexpr auto operator<=>(const Cancel&, const Cancel&) = default;
  BALLAST_DESCRIBE(Cancel, ticket, request);
};

struct Draining {  // answers a Probe: the endpoint is up but wants no new requests
  std::uint64_t round = 0;
  friend constexpr auto operator<=>(const Draining&, const Draining&) = default;
  BALLAST_DESCRIBE(Draining, round);
};

struct AskLoad {
  friend constexpr auto operator<=>(const AskLoad&, const AskLoad&) = default;
  BALLAST_DESCRIBE(AskLoad);
};

// A Forward with a prompt.
struct Generate {
  Ticket ticket;
  RequestId request;
  Prompt prompt;
  friend constexpr auto operator<=>(const Generate&, const Generate&) = default;
  BALLAST_DESCRIBE(Generate, ticket, request, prompt);
};

// The answer to a Generate has begun.
struct FirstToken {
  Ticket ticket;
  RequestId request;
  friend constexpr auto operator<=>(const FirstToken&, const FirstToken&) = default;
  BALLAST_DESCRIBE(FirstToken, ticket, request);
};

// Asks an inference server for an EngineReport.
struct AskEngine {
  friend constexpr auto operator<=>(const AskEngine&, const AskEngine&) = default;
  BALLAST_DESCRIBE(AskEngine);
};

// Balancers and endpoints share one message type, as nodes that talk to each other must.
using Message =
    std::variant<Forward, Done, Refused, Probe, ProbeReply, ForwardUrgent, Failed, Cancel, Draining,
                 AskLoad, LoadReport, Generate, FirstToken, AskEngine, EngineReport>;

}  // namespace ballast::balancing
