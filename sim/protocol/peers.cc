#include "sim/protocol/peers.h"

#include <algorithm>

#include "sim/protocol/register.h"

namespace ballast {

bool PeerGroup::serves(Operation operation) const { return algorithm->serves(*config, operation); }

bool Peers::may_be_asked(Operation operation) const {
  return std::count(never_asked.begin(), never_asked.end(), operation) == 0;
}

const PeerGroup* Peers::find(std::string_view name) const {
  for (const PeerGroup& group : groups) {
    if (group.name == name) return &group;
  }
  return nullptr;
}

}  // namespace ballast
