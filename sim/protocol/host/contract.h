// Checks that a class is an algorithm as algorithm.h describes it. The compiler reports the first
// rule that the class breaks, in one sentence.
#pragma once

#include <concepts>
#include <iterator>
#include <vector>

#include "sim/protocol/algorithm.h"
#include "sim/protocol/host/process.h"

namespace ballast {

template <class P>
using StateOf = decltype(std::declval<const P&>().state());

// Whether the class has a public handler of this name that takes the event.
template <class P>
concept HasOnRecover =
    requires(P node, const typename P::Record& record) { node.on_recover(record); };
template <class P>
concept HasOnStart = requires(P node, Step<P>& step) { node.on_start(step); };
template <class P>
concept HasOnStop = requires(P node, Step<P>& step) { node.on_stop(step); };
template <class P>
concept HasOnRequest =
    requires(P node, const Request& request, Step<P>& step) { node.on_request(request, step); };
template <class P>
concept HasOnMessage = requires(P node, const typename P::Message& message, Step<P>& step) {
  node.on_message(NodeId{}, message, step);
};
template <class P>
concept HasOnTimer =
    requires(P node, typename P::Timer timer, Step<P>& step) { node.on_timer(timer, step); };
template <class P>
concept HasOnWriteError = requires(P node, const std::vector<typename P::Record>& lost,
                                   Step<P>& step) { node.on_write_error(lost, step); };
template <class P>
concept HasOnConnectionError = requires(P node, const ConnectionError& error, Step<P>& step) {
  node.on_connection_error(error, step);
};
template <class P>
concept HasOnMainStep = requires(P node, const MainStep& main) { node.on_main_step(main); };
template <class P>
concept HasOnMainFlush = requires(P node) { node.on_main_flush(Duration{}); };
template <class P>
concept DetectsFailures = requires { &P::has_declared_failed; };

// Goes on to the next rule only if this one holds, so that one mistake gives one error.
#define BALLAST_RULE(sentence, ...)          \
  if constexpr (!(__VA_ARGS__)) {            \
    static_assert(sizeof(P) == 0, sentence); \
    return false;                            \
  } else
#define BALLAST_UNHANDLED(handler) requires { P::Unhandled::handler; }

// A failure detector can run as a sidecar.
template <class P, bool IsSidecar = DetectsFailures<P>>
constexpr bool meets_contract() {
  // clang-format off
  BALLAST_RULE("an algorithm derives publicly from Algorithm or WithMutants",
               std::derived_from<P, Algorithm>)
  BALLAST_RULE("an algorithm can be copied and assigned: it has no unique_ptr, reference or const "
               "field", std::copyable<P>)
  BALLAST_RULE("Config derives from AlgorithmConfig, and is described (sim/base/describe.h)",
               std::derived_from<typename P::Config, AlgorithmConfig> &&
               Described<typename P::Config>)
  BALLAST_RULE("Message is a std::variant of structs that each have BALLAST_DESCRIBE: "
               "using Message = std::variant<Ask, Echo>;", Encodable<typename P::Message>)
  BALLAST_RULE("Record is a std::variant of structs that each have BALLAST_DESCRIBE, even of one: "
               "using Record = std::variant<Store>;", described_variant<typename P::Record>)
  BALLAST_RULE("Timer is an enumeration of BALLAST_ENUM: BALLAST_ENUM(Timer, retry);",
               NamedEnum<typename P::Timer>)
  BALLAST_RULE("state() is const, and returns a struct that has BALLAST_DESCRIBE",
               requires { StateOf<P>::fields; })
  BALLAST_RULE("an algorithm with a Record has on_recover(const Record&)", HasOnRecover<P>)
  BALLAST_RULE("an algorithm with a Message has on_message(NodeId, const Message&, Step<P>&)",
               HasOnMessage<P>)
  BALLAST_RULE("an algorithm with a Timer has on_timer(Timer, Step<P>&)", HasOnTimer<P>)
  BALLAST_RULE("an algorithm that lists operations has on_request(const Request&, Step<P>&)",
               HasOnRequest<P> || std::empty(P::operations))
  BALLAST_RULE("an algorithm has on_request(const Request&, Step<P>&), or says "
               "enum Unhandled { on_request };", HasOnRequest<P> || BALLAST_UNHANDLED(on_request))
  BALLAST_RULE("an algorithm has on_start(Step<P>&), or says enum Unhandled { on_start };",
               HasOnStart<P> || BALLAST_UNHANDLED(on_start))
  BALLAST_RULE("an algorithm with a Record has on_write_error(const std::vector<Record>&, "
               "Step<P>&), or says enum Unhandled { on_write_error };",
               std::same_as<typename P::Record, Algorithm::Record> || HasOnWriteError<P> ||
               BALLAST_UNHANDLED(on_write_error))
  BALLAST_RULE("an algorithm has on_connection_error(const ConnectionError&, Step<P>&), or says "
               "enum Unhandled { on_connection_error };",
               HasOnConnectionError<P> || BALLAST_UNHANDLED(on_connection_error))
  BALLAST_RULE("on_stop takes a Step<P>&", HasOnStop<P> || !requires { &P::on_stop; })
  BALLAST_RULE("a sidecar or failure detector has on_main_step(const MainStep&), or says "
               "enum Unhandled { on_main_step };",
               !IsSidecar || HasOnMainStep<P> || BALLAST_UNHANDLED(on_main_step))
  BALLAST_RULE("a sidecar or failure detector has on_main_flush(Duration), or says "
               "enum Unhandled { on_main_flush };",
               !IsSidecar || HasOnMainFlush<P> || BALLAST_UNHANDLED(on_main_flush))
  return true;
  // clang-format on
}

#undef BALLAST_RULE
#undef BALLAST_UNHANDLED

template <class P>
concept Protocol = meets_contract<P>();

}  // namespace ballast
