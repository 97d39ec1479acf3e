// Reads and changes the JSON bodies of messages.
#pragma once

#include "sim/extensions/programs/item.h"
#include "sim/extensions/programs/line.h"

namespace ballast::maelstrom {

// On the simulated network, these members of a body hold "src" and "dest" where those are not the
// ends of the link: for a service, or for a request that a node passes on in its client's name.
constexpr std::string_view other_source = "@src";
constexpr std::string_view other_destination = "@dest";

using external::Bodies;
using external::get;
using external::integer_of;
using external::parsed;
using external::put;
using external::take;

// JSON with sorted members, so that equal values have equal texts.
std::string canonical(const Value& v);

// An item's type is the member "type" of the body.
external::Item item_of(Value body);
// The lists and objects in the body stay text.
Value body_of(const external::Item& item);
// Parses those too.
inline Value opened(const Value& body) { return parsed(to_json(body)); }

}  // namespace ballast::maelstrom
