#include "sim/base/node_names.h"

#include <algorithm>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/text.h"

namespace ballast {

std::string node_id_text(NodeId node, std::uint32_t servers) {
  return node.value <= servers ? to_text(node) : 'c' + std::to_string(node.value - servers);
}

void NodeNames::add_group(std::string name, std::uint32_t count) {
  groups_.push_back({std::move(name), servers() + count});
}

std::string NodeNames::label(NodeId node) const {
  if (groups_.empty()) return to_text(node);  // Without a scenario, no node is known as a client.
  if (groups_.size() < 2 || !node || node.value > servers()) return id(node);
  const auto group = std::ranges::lower_bound(groups_, node.value, {}, &NamedGroup::last_node);
  return visible(group->name) + "/" + id(node);
}

}  // namespace ballast
