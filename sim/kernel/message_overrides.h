// Overrides the network's random choices for single messages, so that a schedule found at random
// can be written down explicitly.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/kernel/network.h"

namespace ballast {

// The fate of the nth message of one type on one directed link, counted from 1. Unlike an event
// number, this identity stays valid when other messages are removed.
struct MessageOverride {
  NodeId from;
  NodeId to;
  std::string message;  // "RequestVote"
  std::uint64_t nth = 1;
  bool lost = false;
  std::optional<Duration> delay;  // instead of the one drawn
  std::optional<Duration> copy;   // the delay of a duplicate
};

// The overrides of a run, and the message counts so far. Cuts and missing routes still drop a
// message. A message with an explicit delay ignores the order of a fifo link.
class MessageOverrides {
 public:
  MessageOverrides() = default;
  explicit MessageOverrides(std::vector<MessageOverride> fates);

  bool empty() const { return kinds_.empty(); }
  // Applies the message's override, if any. REQUIRES a call for every message, in sending order.
  void change(NodeId from, NodeId to, std::string_view message, Time now, Delivery& delivery);

 private:
  // Messages of one name on one link.
  struct Kind {
    NodeId from;
    NodeId to;
    std::string message;
    std::uint64_t sent = 0;
    std::vector<MessageOverride> fates;
  };
  std::vector<Kind> kinds_;
};

}  // namespace ballast
