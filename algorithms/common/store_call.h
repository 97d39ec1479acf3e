// Calls a replicated store of any algorithm, and finds the node that serves.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "sim/protocol/step.h"

namespace ballast {

// The node of a group that should get the next request: the one that answered last, or the leader
// that a redirect has named. A node that is silent or knows no leader yields to the next one.
class Contact {
 public:
  Contact() = default;
  explicit Contact(std::vector<NodeId> nodes) : nodes_(std::move(nodes)) {}

  // REQUIRES that the group has nodes.
  NodeId node() const { return nodes_[index_]; }
  std::size_t size() const { return nodes_.size(); }
  // Returns false, and changes nothing, if the node is not in the group.
  bool prefer(NodeId node) {
    const auto found = std::ranges::find(nodes_, node);
    if (found != nodes_.end()) index_ = static_cast<std::size_t>(found - nodes_.begin());
    return found != nodes_.end();
  }
  // Many requests may fail at one node, and only the first of them moves the contact.
  void avoid(NodeId failed) {
    if (node() == failed) index_ = (index_ + 1) % nodes_.size();
  }

 private:
  std::vector<NodeId> nodes_;
  std::size_t index_ = 0;
};

// A session with a store. The owner sets a timer, and calls retry() until the answer has come.
//
// Invariant: all copies of a call have one id, so a store that removes duplicates executes it once.
class StoreCall {
 public:
  StoreCall() = default;
  explicit StoreCall(std::vector<NodeId> nodes) : contact_(std::move(nodes)) {}

  bool is_open() const { return is_open_; }
  // Of the latest call.
  const Command& command() const { return request_.command; }

  // Abandons an open call. A random session keeps the calls of a node's incarnations apart.
  template <class P>
  void begin(const Command& command, Step<P>& step) {
    if (!request_.id.client)
      request_.id = {step.self(), static_cast<std::uint32_t>(step.choose(std::uint64_t{1} << 32))};
    ++request_.id.sequence;
    request_.command = command;
    is_open_ = true;
    send(step);
  }
  // Repeats the open call, if any, at the next node.
  template <class P>
  void retry(Step<P>& step) {
    if (!is_open_) return;
    contact_.avoid(contact_.node());
    send(step);
  }
  // Returns the result if the answer completes the open call. Follows one redirect for each
  // attempt, because stale hints can form a cycle.
  template <class P>
  std::optional<std::int64_t> take(NodeId from, const Answer& answer, Step<P>& step) {
    if (!is_open_ || answer.request != request_.id) return std::nullopt;
    const Response& response = answer.response;
    if (response.outcome == Outcome::ok) {
      is_open_ = false;
      contact_.prefer(from);
      return response.value;
    }
    if (response.leader && !std::exchange(is_redirected_, true))
      step.call(response.leader, request_);
    return std::nullopt;
  }

 private:
  template <class P>
  void send(Step<P>& step) {
    is_redirected_ = false;
    step.call(contact_.node(), request_);
  }

  Contact contact_;
  Request request_;
  bool is_open_ = false;
  bool is_redirected_ = false;
};

}  // namespace ballast
