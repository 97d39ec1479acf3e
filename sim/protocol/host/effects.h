// The effects that a step requests, as data. The host executes them; the algorithm never does.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/time.h"
#include "sim/protocol/fact.h"
#include "sim/protocol/host/broken_rule.h"
#include "sim/protocol/host/payload.h"

namespace ballast {

// Appends a fact. Constructs it in place to avoid a store-forwarding stall.
template <class F>
[[gnu::always_inline]] inline void append(std::vector<Fact>& facts, const F& fact) {
  FactKind::of<F>();  // throws before an unset fact is added
  facts.emplace_back().assign(fact);
}
inline void append(std::vector<Fact>& facts, const Fact& fact) { facts.emplace_back(fact); }

// In place of a connection, this sends a message as a datagram even where the link carries TCP.
inline constexpr ConnectionId connectionless{UINT32_MAX};

struct Outgoing {
  NodeId to;
  PayloadRef payload;
  ConnectionId connection = {};  // empty: the kernel chooses
};

[[gnu::always_inline]] inline void append(std::vector<Outgoing>& sends, NodeId to,
                                          PayloadRef payload) {
  Outgoing& last = sends.emplace_back();
  last.to = to;
  last.payload = payload;
}

// Sets a timer to a random duration from min to max on the node's clock, or cancels it.
struct TimerChange {
  std::uint32_t timer = 0;
  bool cancel = false;
  Duration min;
  Duration max;
  std::uint64_t key = 0;
};

// The host of a real server begins its own lines in the server's log with this prefix. A run
// reports such lines as warnings.
inline constexpr std::string_view host_warning_prefix = "ballast: ";

// A line of a real server's own log.
struct LogLine {
  std::string text;
  bool is_notable = false;  // the scenario has a pattern for it
};

// The kinds of writes that a fault can wait for, beside the types of a node's own records.
struct WriteKinds {
  static constexpr std::string_view replace = "replace";  // A record replaces the journal.
  // The others are changes of files.
  static constexpr std::string_view create = "create";
  static constexpr std::string_view rename = "rename";
  static constexpr std::string_view remove = "remove";
  static constexpr std::string_view truncate = "truncate";
  static constexpr std::string_view write = "write";
  static constexpr std::array rare_in_files{create, rename, remove, truncate};
};

// The effects of one step. Timers act at once, and messages that are sent ahead leave at once.
// Facts and messages, in this order, leave when the records of this and all earlier steps of the
// node are durable.
struct Effects {
  std::vector<TimerChange> timers;
  std::vector<Fact> facts;
  std::vector<Outgoing> sends;
  // Effects that do not wait for a flush; see send_ahead().
  std::vector<Fact> facts_ahead;
  std::vector<Outgoing> ahead;
  std::uint64_t record_bytes = 0;      // written by this step
  std::uint64_t record_padding = 0;    // further bytes of its records, such as client values
  std::uint64_t background_bytes = 0;  // see Step::write_data()
  std::uint64_t records = 0;           // how many
  // The position, from 1, of the step's last record that replaces the journal; 0 if none does.
  std::uint64_t replacing = 0;
  std::uint64_t records_digest = 0;         // of all of them, in order
  std::vector<std::uint32_t> facts_before;  // each record: how many facts were stated by then
  std::uint64_t reached = 0;                // goals, a bit for each; no event ever depends on them
  // If the step ends the process: how long the node stays down. See Step::restart().
  std::optional<Duration> restart_after;
  Duration restart_grace;  // This is set together with restart_after.
  bool exits = false;      // See Step::exit(). It waits like a message.
  // If the step has failed, none of its other effects take place.
  std::optional<BrokenRule> broken_rule;
  // Observers see these lines at once, and the world then resets the pointer. They are not part of
  // the fingerprint.
  const std::vector<LogLine>* log = nullptr;

  // Swaps what a step has yet to write and release, once its timers are set and its goals counted.
  void swap_pending(Effects& other) {
    facts.swap(other.facts);
    sends.swap(other.sends);
    ahead.swap(other.ahead);
    facts_before.swap(other.facts_before);
    std::swap(exits, other.exits);
    for (const auto count :
         {&Effects::record_bytes, &Effects::record_padding, &Effects::background_bytes,
          &Effects::records, &Effects::replacing, &Effects::records_digest})
      std::swap(this->*count, other.*count);
  }
  [[gnu::always_inline]] void clear() {
    timers.clear();
    facts.clear();
    sends.clear();
    facts_ahead.clear();
    ahead.clear();
    facts_before.clear();
    record_bytes = record_padding = background_bytes = records = records_digest = reached =
        replacing = 0;
    restart_after.reset();
    exits = false;
    broken_rule.reset();
  }
};

}  // namespace ballast
