// Lets any algorithm stand behind a proxy. A proxy keeps a request's id, so that servers recognise
// retries, and a server replies to that id. This table holds the calls on which proxies wait, and
// turns such a reply into answers to them. See sim/protocol/README.md.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "sim/base/hash_index.h"
#include "sim/base/slab.h"
#include "sim/protocol/request.h"

namespace ballast {

// Identifies an open call of Step::proxy().
using CallId = Id<struct CallTag, std::uint32_t>;

// Invariant: a call is open from open() until its proxy closes it or crashes, and no longer.
class ProxyCalls {
 public:
  // Nodes that were never added are in group 0.
  void add_node(NodeId node, std::uint32_t group);

  CallId open(const RequestId& request, ReturnPath path, NodeId server);
  // REQUIRES that the call is open.
  void close(CallId call);
  void close_all(NodeId proxy);
  // `from` has passed the request on with Step::forward(), so `to` now owes the answer.
  void forward(const RequestId& request, NodeId from, NodeId to);

  // Whether the proxy still waits for an answer with this ticket. Another node of the server's
  // group may give it, unless `is_exact`.
  bool is_open(const RequestId& request, ReturnPath path, NodeId server, bool is_exact) const;

  // A real proxy does not say which attempt of a request it sends. So its endpoints count them
  // here. Returns how often the request has arrived before.
  std::uint32_t count_arrival(const RequestId& request);

  // Whether a proxy has ever called a node of the server's group. Others need no further lookups.
  bool is_behind_proxy(NodeId server) const {
    return group_of(server) < last_proxy_.size() && !last_proxy_[group_of(server)].empty();
  }

  // The receivers of a reply, each once; none if the client is the receiver. Valid until the next
  // use of the table.
  //
  // A server may answer for another of its group, and once for all copies of a request, so a
  // success goes to all calls to the group. Other outcomes go only to the calls to this server, if
  // it has any. A late reply goes to the client's last proxy, without a ticket.
  const std::vector<ReturnPath>& receivers(const RequestId& request, NodeId server,
                                           Outcome outcome);

 private:
  struct Call {
    RequestId request;
    ReturnPath path;
    NodeId server;
  };

  std::uint32_t group_of(NodeId node) const {
    return node.value < groups_.size() ? groups_[node.value] : 0;
  }
  void note_proxy(const Call& call);
  // The proxy through which the client last reached the server's group, if any.
  NodeId last_proxy(NodeId server, const RequestId& request) const;
  template <class Visit>
  void each_call(const RequestId& request, Visit visit);

  Slab<Call> calls_;
  HashIndex by_request_;
  std::vector<std::uint32_t> groups_;            // by node
  std::vector<std::vector<NodeId>> last_proxy_;  // by group and client
  std::vector<ReturnPath> receivers_;
  struct Arrivals {
    std::uint64_t sequence = 0;
    std::uint32_t count = 0;
  };
  // Has the latest request of each session. The key is a RequestId without its sequence number.
  std::map<RequestId, Arrivals> arrivals_;
};

}  // namespace ballast
