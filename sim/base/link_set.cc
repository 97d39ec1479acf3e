#include "sim/base/link_set.h"

#include "sim/base/random.h"
#include "sim/base/sort.h"

namespace ballast {

NodeSet::NodeSet(std::vector<NodeId> nodes) {
  if (!std::ranges::is_sorted(nodes)) sort_ascending(nodes);
  for (const NodeId node : nodes) {
    if (bounds_.empty() || bounds_.back() < node.value)
      bounds_.resize(bounds_.size() + 2, node.value);
    bounds_.back() = node.value + 1;
  }
}

NodeSet NodeSet::first(std::uint32_t count) {
  NodeSet set;
  if (count > 0) set.bounds_ = std::vector<std::uint32_t>{1, count + 1};
  return set;
}

std::uint32_t NodeSet::size() const {
  std::uint32_t count = 0;
  for (std::size_t i = 0; i < bounds_.size(); i += 2) count += bounds_[i + 1] - bounds_[i];
  return count;
}

std::vector<NodeId> NodeSet::nodes() const {
  std::vector<NodeId> all;
  for (std::size_t i = 0; i < bounds_.size(); i += 2) {
    for (std::uint32_t node = bounds_[i]; node < bounds_[i + 1]; ++node) all.push_back({node});
  }
  return all;
}

// A node is in a set if an odd number of its bounds have been passed.
template <class Keeps>
NodeSet NodeSet::merged(const NodeSet& a, const NodeSet& b, Keeps keeps) {
  NodeSet result;
  for (std::size_t i = 0, j = 0; i < a.bounds_.size() || j < b.bounds_.size();) {
    const std::uint32_t in_a = i < a.bounds_.size() ? a.bounds_[i] : ~0U;
    const std::uint32_t in_b = j < b.bounds_.size() ? b.bounds_[j] : ~0U;
    i += in_a <= in_b;
    j += in_b <= in_a;
    if (keeps(i % 2 == 1, j % 2 == 1) != (result.bounds_.size() % 2 == 1))
      result.bounds_.push_back(std::min(in_a, in_b));
  }
  return result;
}

NodeSet operator|(const NodeSet& a, const NodeSet& b) {
  return NodeSet::merged(a, b, [](bool in_a, bool in_b) { return in_a || in_b; });
}
NodeSet operator&(const NodeSet& a, const NodeSet& b) {
  return NodeSet::merged(a, b, [](bool in_a, bool in_b) { return in_a && in_b; });
}
NodeSet operator-(const NodeSet& a, const NodeSet& b) {
  return NodeSet::merged(a, b, [](bool in_a, bool in_b) { return in_a && !in_b; });
}

LinkSet::LinkSet(NodeSet from, NodeSet to)
    : LinkSet(std::vector{LinkBlock{std::move(from), std::move(to)}}) {}

LinkSet::LinkSet(std::vector<LinkBlock> blocks) {
  std::erase_if(blocks, [](const LinkBlock& block) { return block.empty(); });
  if (blocks.empty()) return;
  for (LinkBlock& block : blocks) {
    // So that the text of a block does not name a link of a node to itself.
    if (block.from.size() == 1 && block.to.contains(block.from.front()))
      block.to = block.to - block.from;
    if (block.to.size() == 1 && block.from.contains(block.to.front()))
      block.from = block.from - block.to;
    for (const NodeSet* end : {&block.from, &block.to}) {
      for (const std::uint32_t bound : end->bounds()) digest_ = mix(digest_ + bound);
      digest_ = mix(digest_);
    }
  }
  std::vector<IndexEntry> index = index_of(blocks);
  content_ = std::make_shared<const Content>(Content{std::move(blocks), std::move(index)});
}

std::vector<LinkSet::IndexEntry> LinkSet::index_of(std::span<const LinkBlock> blocks) {
  // Most sets have one or two blocks, and should not pay for building an index.
  constexpr std::size_t max_unindexed_blocks = 8;
  std::vector<IndexEntry> index;
  if (blocks.size() <= max_unindexed_blocks) return index;
  for (std::uint32_t i = 0; i < blocks.size(); ++i)
    index.push_back({blocks[i].from.size() == 1 ? blocks[i].from.front() : NodeId{}, i});
  sort_by(index, [](const IndexEntry& entry) { return entry.sender.value; });
  return index;
}

LinkSet LinkSet::between(const NodeSet& a, const NodeSet& b) {
  if (a == b) {
    return {a, b};
  }
  return LinkSet(std::vector{LinkBlock{a, b}, LinkBlock{b, a}});
}

bool LinkSet::contains(NodeId from, NodeId to) const {
  if (from == to || empty()) return false;
  const auto has_link = [&](const LinkBlock& block) {
    return block.from.contains(from) && block.to.contains(to);
  };
  if (content_->by_sender.empty()) return std::ranges::any_of(content_->blocks, has_link);
  for (const NodeId sender : {from, NodeId{}}) {
    const auto end = content_->by_sender.end();
    auto entry = std::ranges::lower_bound(content_->by_sender, sender, {}, &IndexEntry::sender);
    for (; entry != end && entry->sender == sender; ++entry) {
      if (has_link(content_->blocks[entry->block])) return true;
    }
  }
  return false;
}

bool LinkSet::touches(NodeId node) const {
  return std::ranges::any_of(blocks(), [&](const LinkBlock& block) {
    return block.from.contains(node) || block.to.contains(node);
  });
}

bool LinkSet::intersects(const LinkSet& other) const {
  for (const LinkBlock& a : blocks()) {
    for (const LinkBlock& b : other.blocks()) {
      if (!LinkBlock{a.from & b.from, a.to & b.to}.empty()) return true;
    }
  }
  return false;
}

NodeSet LinkSet::ends() const {
  NodeSet all;
  for (const LinkBlock& block : blocks()) all = all | block.from | block.to;
  return all;
}

LinkSet operator-(const LinkSet& a, const LinkSet& b) {
  LinkSet left = a;
  for (const LinkBlock& gone : b.blocks()) {
    std::vector<LinkBlock> parts;
    for (const LinkBlock& block : left.blocks()) {
      parts.push_back({block.from - gone.from, block.to});
      parts.push_back({block.from & gone.from, block.to - gone.to});
    }
    left = LinkSet(std::move(parts));
  }
  return left;
}

}  // namespace ballast
