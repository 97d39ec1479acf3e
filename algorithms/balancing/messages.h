// The messages between balancers and their members. Requests and answers are those of any client.
// The others are optional: responder.cc answers for a member that does not know them.
//
//   client          balancer                 member
//      |-- request -->|--- request ----------->|
//      |              |<-- FirstToken ---------|  only from an inference server
//      |<-- answer ---|<-- answer -------------|
//                     |--- Cancel ------------>|
//                     |--- Probe ------------->|
//                     |<-- ProbeReply, ProbeFailed or Draining
//                     |--- ScaledUp ---------->|
//                     |--- AskLoad ----------->|
//                     |<-- LoadReport ---------|  also unasked, with the option `reports`
#pragma once

#include <compare>
#include <cstdint>
#include <variant>

#include "algorithms/balancing/facts.h"
#include "algorithms/balancing/inference/prompt.h"
#include "algorithms/balancing/load_report.h"
#include "sim/protocol/step.h"

namespace ballast::balancing {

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

// Tells a member that the balancer no longer needs an answer.
struct Cancel {
  Ticket ticket;
  RequestId request;
  friend constexpr auto operator<=>(const Cancel&, const Cancel&) = default;
  BALLAST_DESCRIBE(Cancel, ticket, request);
};

// Answers a probe: the endpoint is up, but wants no new requests.
struct Draining {
  std::uint64_t round = 0;
  friend constexpr auto operator<=>(const Draining&, const Draining&) = default;
  BALLAST_DESCRIBE(Draining, round);
};

struct AskLoad {
  friend constexpr auto operator<=>(const AskLoad&, const AskLoad&) = default;
  BALLAST_DESCRIBE(AskLoad);
};

// The answer to a prompt has begun.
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

// The question of a probe:
//   status   whether the server answers with success, as with HAProxy's option httpchk
//   connect  only whether it accepts a connection, as the machine of a frozen process does too
//   primary  whether it leads, as with Patroni's /primary
//   replica  whether it does not
BALLAST_ENUM(ProbeType, status, connect, primary, replica);

// A probe of any type. A plain Probe asks for the status.
struct TypedProbe {
  std::uint64_t round = 0;
  ProbeType type = ProbeType::status;
  friend constexpr auto operator<=>(const TypedProbe&, const TypedProbe&) = default;
  BALLAST_DESCRIBE(TypedProbe, round, type);
};

// Answers a probe with an error, like an HTTP 503.
struct ProbeFailed {
  std::uint64_t round = 0;
  friend constexpr auto operator<=>(const ProbeFailed&, const ProbeFailed&) = default;
  BALLAST_DESCRIBE(ProbeFailed, round);
};

// The autoscaler has started the endpoint, which therefore stands for a new machine from now on.
struct ScaledUp {
  friend constexpr auto operator<=>(const ScaledUp&, const ScaledUp&) = default;
  BALLAST_DESCRIBE(ScaledUp);
};

// Balancers and endpoints share one message type, as nodes that talk to each other must.
using Message = std::variant<Probe, ProbeReply, Cancel, Draining, AskLoad, LoadReport, FirstToken,
                             AskEngine, EngineReport, TypedProbe, ProbeFailed, ScaledUp>;

inline Message make_probe(std::uint64_t round, ProbeType type) {
  return type == ProbeType::status ? Message{Probe{round}} : TypedProbe{round, type};
}
inline std::optional<TypedProbe> as_probe(const Message& message) {
  if (const auto* plain = std::get_if<Probe>(&message)) return TypedProbe{plain->round};
  const auto* typed = std::get_if<TypedProbe>(&message);
  return typed == nullptr ? std::nullopt : std::optional(*typed);
}

// Passes the first token of an answer on, to the client or to the balancer that waits for it.
template <class P>
void begin_reply(RequestId request, ReturnPath path, Step<P>& step) {
  if (!path.proxy) return step.begin_reply(request);
  step.send(path.proxy, FirstToken{path.ticket, request});
}

}  // namespace ballast::balancing
