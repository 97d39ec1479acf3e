// The storage server that the locks protect. It refuses an access whose token is lower than one
// that it has accepted (the sequencers of the Chubby paper, 2.4).
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <variant>

#include "algorithms/locks/facts.h"
#include "algorithms/locks/goals.h"
#include "sim/protocol/config.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/step.h"

namespace ballast::locks {

using ResourceBug = MutantOption<struct ResourceBugTag>;  // names a class of mutants.cc

// Invariants:
//   - The highest token of a key is that of its latest Fence record, or 0 without a record.
//   - The highest token never falls while the node runs. No accepted access has a token below the
//     highest at its arrival.
class Resource : public WithMutants<Resource> {
 public:
  static constexpr std::string_view name = "fenced_resource";
  static constexpr std::string_view summary =
      "A resource behind a lock, which refuses writes with an old fencing token (Burrows 2006).";
  static constexpr bool uses_members = false;
  static constexpr auto goals = resource_goals;
  struct Config : AlgorithmConfig {
    ResourceBug bug = {};
    static constexpr std::string_view name = "fenced_resource";
    static constexpr auto fields =
        Fields{field("bug", &Config::bug, "Runs a mutant with this bug.")};
  };
  struct Fence {
    KeyId key;
    Revision token = 0;
    BALLAST_DESCRIBE(Fence, key, token);
  };
  using Message = locks::Message;
  using Record = std::variant<Fence>;
  enum Unhandled { on_write_error, on_connection_error };
  struct State {
    FlatMap<std::uint64_t, Revision> highest;  // by key
    BALLAST_DESCRIBE(State, highest);
  };

  explicit Resource(const Config&) {}

  virtual void on_recover(const Record& record);
  void on_start(Step<Resource>& step);
  void on_message(NodeId from, const Message& message, Step<Resource>& step);
  void on_request(const Request& request, Step<Resource>& step);
  State state() const { return state_; }

 protected:
  virtual bool accepts(Revision token, Revision highest) const;

  State state_;
};

}  // namespace ballast::locks
