// Finds the stacks of a guest's threads. Go, Java and Python print their own, and libdw unwinds
// native code.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "sim/protocol/host/program_view.h"

namespace ballast::external {

// What a waiting process has answered to inspection_signal; see control.h.
struct InspectedProcess {
  struct Thread {
    std::string description;
    std::string registers;  // These are the bytes of a gregset_t.
  };
  int real_id = 0;
  std::uint64_t id = 0;        // The guest sees this id.
  std::string arguments = {};  // Each ends with a zero byte.
  bool is_go = false;
  std::vector<Thread> threads = {};
  std::string output = {};  // The guest has printed this meanwhile.
};

// `dump` gives the guest a signal, and returns what it prints. It is called at most once.
ProcessStacks stacks_of(const InspectedProcess& process,
                        const std::function<std::string(int signal)>& dump);

}  // namespace ballast::external
