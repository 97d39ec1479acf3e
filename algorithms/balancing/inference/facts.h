// The facts of inference servers.
#pragma once

#include <cstdint>
#include <string_view>

#include "sim/protocol/fact.h"

namespace ballast::balancing {

// The server has begun to run steps, or has become idle.
struct BusySet {
  bool busy = false;
  static constexpr std::string_view name = "busy_set";
  static constexpr auto fields = Fields{field("busy", &BusySet::busy)};
};

// The server has computed a prompt, and with it the first token.
struct Prefilled {
  RequestId request;
  std::uint32_t prompt = 0;  // tokens
  std::uint32_t cached = 0;  // those that were cached when the request was first scheduled
  static constexpr std::string_view name = "prefilled";
  static constexpr auto fields =
      Fields{field("request", &Prefilled::request), field("prompt", &Prefilled::prompt),
             field("cached", &Prefilled::cached)};
};

// The server has run out of blocks, and has put a running request back into its queue.
struct Preempted {
  RequestId request;
  static constexpr std::string_view name = "preempted";
  static constexpr auto fields = Fields{field("request", &Preempted::request)};
};

// The server has generated its last token for a request.
struct Generated {
  RequestId request;
  std::uint32_t prompt = 0;
  std::uint32_t wanted = 0;  // the length of the answer; 1 if another server decodes
  std::uint32_t generated = 0;
  std::uint32_t reused = 0;  // tokens found in the cache, or transferred
  std::uint32_t computed = 0;
  std::uint32_t discarded = 0;  // by preemptions
  static constexpr std::string_view name = "generated";
  static constexpr auto fields =
      Fields{field("request", &Generated::request),    field("prompt", &Generated::prompt),
             field("wanted", &Generated::wanted),      field("generated", &Generated::generated),
             field("reused", &Generated::reused),      field("computed", &Generated::computed),
             field("discarded", &Generated::discarded)};
};

// The server has counted its blocks and tokens, request by request.
struct EngineAudited {
  std::uint32_t capacity = 0;  // blocks
  std::uint32_t empty = 0;
  std::uint32_t cached = 0;
  std::uint32_t unshared = 0;    // the private blocks that the lengths of the requests call for
  std::uint32_t references = 0;  // to cached segments, as the cache counts them
  std::uint32_t holds = 0;       // the same, as the requests count them
  std::uint64_t scheduled = 0;   // the tokens of all steps
  std::uint64_t credited = 0;    // the tokens computed for all requests
  static constexpr std::string_view name = "engine_audited";
  static constexpr auto fields = Fields{
      field("capacity", &EngineAudited::capacity),     field("empty", &EngineAudited::empty),
      field("cached", &EngineAudited::cached),         field("unshared", &EngineAudited::unshared),
      field("references", &EngineAudited::references), field("holds", &EngineAudited::holds),
      field("scheduled", &EngineAudited::scheduled),   field("credited", &EngineAudited::credited)};
};

}  // namespace ballast::balancing
