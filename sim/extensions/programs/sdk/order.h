// A program's answer says in which order its effects came, but not when it wrote to the SDK.
#pragma once

#include <span>

#include "sim/protocol/host/broken_rule.h"
#include "sim/protocol/user_event.h"
#include "sim/scenario/event_checks.h"

namespace ballast::external {

// Returns what makes the run inconclusive, if a check depends on the order of two events of which
// one is an effect and the other is a message of the SDK.
std::optional<BrokenRule> unknown_order(std::span<const EventCheck> checks,
                                        std::span<const UserEvent* const> effects,
                                        const UserEvent& of_sdk);

}  // namespace ballast::external
