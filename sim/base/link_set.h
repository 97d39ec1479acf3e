// Sets of nodes and of directed links. Their cost depends on their description, and not on the
// number of their elements: all links among 3,000 nodes take four numbers.
#pragma once

#include <algorithm>
#include <memory>
#include <span>
#include <vector>

#include "sim/base/ids.h"

namespace ballast {

class NodeSet {
 public:
  NodeSet() = default;
  NodeSet(NodeId node) : bounds_{node.value, node.value + 1} {}
  // In any order, and with any repetitions.
  NodeSet(std::vector<NodeId> nodes);
  // The nodes from 1 to `count`.
  static NodeSet first(std::uint32_t count);

  bool contains(NodeId node) const {
    return (std::ranges::upper_bound(bounds_, node.value) - bounds_.begin()) % 2 == 1;
  }
  bool empty() const { return bounds_.empty(); }
  std::uint32_t size() const;
  // The lowest node. REQUIRES that there is one.
  NodeId front() const { return {bounds_.front()}; }
  std::vector<NodeId> nodes() const;
  // For each run of consecutive nodes, its first number and the one after its last; ascending.
  std::span<const std::uint32_t> bounds() const { return bounds_; }

  friend NodeSet operator|(const NodeSet& a, const NodeSet& b);
  friend NodeSet operator&(const NodeSet& a, const NodeSet& b);
  friend NodeSet operator-(const NodeSet& a, const NodeSet& b);
  friend bool operator==(const NodeSet&, const NodeSet&) = default;

 private:
  template <class Keeps>
  static NodeSet merged(const NodeSet& a, const NodeSet& b, Keeps keeps);

  std::vector<std::uint32_t> bounds_;
};

// The links from each node of `from` to each other node of `to`.
struct LinkBlock {
  NodeSet from;
  NodeSet to;

  bool empty() const { return from.empty() || to.empty() || (from == to && from.size() == 1); }
  friend bool operator==(const LinkBlock&, const LinkBlock&) = default;
};

// A union of blocks, which may overlap. The set is immutable, so copies share it.
class LinkSet {
 public:
  LinkSet() = default;
  LinkSet(NodeSet from, NodeSet to);
  explicit LinkSet(std::vector<LinkBlock> blocks);
  // In both directions.
  static LinkSet between(const NodeSet& a, const NodeSet& b);

  bool contains(NodeId from, NodeId to) const;
  // Whether the node is an end of any link.
  bool touches(NodeId node) const;
  bool intersects(const LinkSet& other) const;
  bool empty() const { return content_ == nullptr; }
  NodeSet ends() const;
  // None of them is empty.
  std::span<const LinkBlock> blocks() const {
    return empty() ? std::span<const LinkBlock>() : content_->blocks;
  }
  // Identifies the list of blocks; 0 for the empty set.
  std::uint64_t digest() const { return digest_; }

  friend LinkSet operator-(const LinkSet& a, const LinkSet& b);

 private:
  // A chain or a ring has a block for each sender, and contains() must not try them all. So a set
  // of many blocks has an index.
  struct IndexEntry {
    NodeId sender;  // A block with several senders is listed under no node.
    std::uint32_t block = 0;
  };
  struct Content {
    std::vector<LinkBlock> blocks;
    std::vector<IndexEntry> by_sender;
  };

  static std::vector<IndexEntry> index_of(std::span<const LinkBlock> blocks);

  std::shared_ptr<const Content> content_;
  std::uint64_t digest_ = 0;
};

}  // namespace ballast
