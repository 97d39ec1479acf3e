// Turns the JSON of messages, records, states and faults into short text for stories. Nodes get
// their names if the JSON has the style JsonWriter::Style::typed.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/fault/fault.h"
#include "sim/output/text/names.h"
#include "sim/protocol/fact.h"

namespace ballast {

// With `full`, a list shows its first and last objects, and the text may be longer.
enum class Detail : std::uint8_t { brief, full };

// The members of a JSON object without its punctuation: {"term":7,"vote":"granted"} becomes
// "term 7, vote granted". Lists of objects are counted, and longer text is cut short.
std::string members_text(std::string_view json, const Names& names, std::size_t longest = 110);

// The same for a node's state. Omits empty members, and spells out lists that have an entry for
// each node.
std::string state_text(std::string_view json, const Names& names, std::size_t longest = 220);

// Returns the difference between two states, "role follower -> leader, term 3 -> 4", or an empty
// string. Of a long member it gives only the parts that differ: "log[7].term 3 -> 4".
std::string state_change(std::string_view before, std::string_view after, const Names& names);

struct MemberChange {
  std::string key;
  std::optional<std::int64_t> increase;  // It is set if both values are integers.
  friend bool operator==(const MemberChange&, const MemberChange&) = default;
};
// Lists the members in which two states differ.
std::vector<MemberChange> changed_members(std::string_view before, std::string_view after);

// The options of a fault that differ from their defaults: "n3, unflushed prefix".
std::string options_text(const FaultAction& action, const Scenario& scenario);

// [{"TermAndVote":{"term":7,"voted_for":{"$node":1}}}] becomes "TermAndVote (term 7, voted_for
// n1)".
std::string records_text(std::string_view json, const Names& names, Detail detail = Detail::brief);
// Returns each type of these records once: "TermAndVote".
std::vector<std::string> record_types(std::string_view json);

// "RequestVote (term 7, last_index 3)". A client request is worded as in the history.
std::string message_text(std::string_view name, std::string_view json, const Names& names,
                         Detail detail = Detail::brief);

}  // namespace ballast
