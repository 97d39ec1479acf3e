// Reads and changes the JSON bodies of messages.
#pragma once

#include <optional>

#include "sim/external/item.h"
#include "sim/external/line.h"

namespace ballast::maelstrom {

// On the simulated network, these members of a body hold "src" and "dest" where those are not the
// ends of the link: for a service, or for a request that a node passes on in its client's name.
constexpr std::string_view other_source = "@src";
constexpr std::string_view other_destination = "@dest";

// REQUIRES valid JSON.
Value parsed(std::string_view json);
// A missing member is null.
const Value& get(const Value& object, std::string_view key);
// Removes a member, and returns it.
Value take(Value& object, std::string_view key);
// Adds or replaces a member.
void put(Value& object, std::string_view key, std::string_view json);
// Nothing unless the value is a whole number that a history can hold.
std::optional<std::int64_t> integer_of(const Value& v);
// JSON with sorted members, so that equal values have equal texts.
std::string canonical(const Value& v);

// An item's type is the member "type" of the body.
external::Item item_of(Value body);
Value body_of(const external::Item& item);

}  // namespace ballast::maelstrom
