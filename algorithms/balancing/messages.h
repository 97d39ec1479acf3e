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
#include <string_view>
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
  static constexpr std::string_view name = "Forward";
  static constexpr auto fields =
      Fields{field("ticket", &Forward::ticket), field("request", &Forward::request),
             field("work", &Forward::work)};
};

struct Done {
  Ticket ticket;
  RequestId request;
  friend constexpr auto operator<=>(const Done&, const Done&) = default;
  static constexpr std::string_view name = "Done";
  static constexpr auto fields =
      Fields{field("ticket", &Done::ticket), field("request", &Done::request)};
};

struct Refused {  // the queue is full: nothing was done, and nothing will be
  Ticket ticket;
  RequestId request;
  friend constexpr auto operator<=>(const Refused&, const Refused&) = default;
  static constexpr std::string_view name = "Refused";
  static constexpr auto fields =
      Fields{field("ticket", &Refused::ticket), field("request", &Refused::request)};
};

struct Probe {
  std::uint64_t round = 0;
  friend constexpr auto operator<=>(const Probe&, const Probe&) = default;
  static constexpr std::string_view name = "Probe";
  static constexpr auto fields = Fields{field("round", &Probe::round)};
};

struct ProbeReply {
  std::uint64_t round = 0;
  friend constexpr auto operator<=>(const ProbeReply&, const ProbeReply&) = default;
  static constexpr std::string_view name = "ProbeReply";
  static constexpr auto fields = Fields{field("round", &ProbeReply::round)};
};

// A Forward with a priority: 0 is the most urgent.
struct ForwardUrgent {
  Ticket ticket;
  RequestId request;
  std::uint64_t work = 0;
  std::uint64_t priority = 0;
  friend constexpr auto operator<=>(const ForwardUrgent&, const ForwardUrgent&) = default;
  static constexpr std::string_view name = "ForwardUrgent";
  static constexpr auto fields =
      Fields{field("ticket", &ForwardUrgent::ticket), field("request", &ForwardUrgent::request),
             field("work", &ForwardUrgent::work), field("priority", &ForwardUrgent::priority)};
};

struct Failed {  // the endpoint accepted the request and failed it
  Ticket ticket;
  RequestId request;
  friend constexpr auto operator<=>(const Failed&, const Failed&) = default;
  static constexpr std::string_view name = "Failed";
  static constexpr auto fields =
      Fields{field("ticket", &Failed::ticket), field("request", &Failed::request)};
};

struct Cancel {  // the balancer no longer needs an answer
  Ticket ticket;
  RequestId request;
  friend constexpr auto operator<=>(const Cancel&, const Cancel&) = default;
  static constexpr std::string_view name = "Cancel";
  static constexpr auto fields =
      Fields{field("ticket", &Cancel::ticket), field("request", &Cancel::request)};
};

struct Draining {  // answers a Probe: the endpoint is up but wants no new requests
  std::uint64_t round = 0;
  friend constexpr auto operator<=>(const Draining&, const Draining&) = default;
  static constexpr std::string_view name = "Draining";
  static constexpr auto fields = Fields{field("round", &Draining::round)};
};

struct AskLoad {
  friend constexpr auto operator<=>(const AskLoad&, const AskLoad&) = default;
  static constexpr std::string_view name = "AskLoad";
  static constexpr auto fields = Fields{};
};

// A Forward with a prompt.
struct Generate {
  Ticket ticket;
  RequestId request;
  Prompt prompt;
  friend constexpr auto operator<=>(const Generate&, const Generate&) = default;
  static constexpr std::string_view name = "Generate";
  static constexpr auto fields =
      Fields{field("ticket", &Generate::ticket), field("request", &Generate::request),
             field("prompt", &Generate::prompt)};
};

// The answer to a Generate has begun.
struct FirstToken {
  Ticket ticket;
  RequestId request;
  friend constexpr auto operator<=>(const FirstToken&, const FirstToken&) = default;
  static constexpr std::string_view name = "FirstToken";
  static constexpr auto fields =
      Fields{field("ticket", &FirstToken::ticket), field("request", &FirstToken::request)};
};

// Asks an inference server for an EngineReport.
struct AskEngine {
  friend constexpr auto operator<=>(const AskEngine&, const AskEngine&) = default;
  static constexpr std::string_view name = "AskEngine";
  static constexpr auto fields = Fields{};
};

// Balancers and endpoints share one message type, as nodes that talk to each other must.
using Message =
    std::variant<Forward, Done, Refused, Probe, ProbeReply, ForwardUrgent, Failed, Cancel, Draining,
                 AskLoad, LoadReport, Generate, FirstToken, AskEngine, EngineReport>;

// Balancers and endpoints persist nothing.
using Record = std::variant<NoRecord>;

}  // namespace ballast::balancing
