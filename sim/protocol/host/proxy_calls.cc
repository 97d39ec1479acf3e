#include "sim/protocol/host/proxy_calls.h"

#include <algorithm>

#include "sim/base/random.h"
#include "sim/protocol/host/broken_rule.h"

namespace ballast {
namespace {

std::uint64_t hash_of(const RequestId& id) {
  return draw(std::uint64_t{id.client.value} << 32 | id.session, id.sequence);
}

}  // namespace

template <class Visit>
void ProxyCalls::each_call(const RequestId& request, Visit visit) {
  by_request_.find(hash_of(request), [&](std::uint32_t slot) {
    if (calls_[slot].request == request) visit(calls_[slot]);
    return false;
  });
}

void ProxyCalls::add_node(NodeId node, std::uint32_t group) {
  if (groups_.size() <= node.value) groups_.resize(node.value + 1);
  groups_[node.value] = group;
}

[[gnu::flatten]] CallId ProxyCalls::open(const RequestId& request, ReturnPath path, NodeId server) {
  const std::uint32_t slot = calls_.acquire();
  note_proxy(calls_[slot] = {request, path, server});
  by_request_.add(slot, hash_of(request));
  return {slot + 1};
}

void ProxyCalls::note_proxy(const Call& call) {
  const std::uint32_t group = group_of(call.server);
  if (last_proxy_.size() <= group) last_proxy_.resize(group + 1);
  std::vector<NodeId>& by_client = last_proxy_[group];
  const std::uint32_t client = call.request.client.value;
  if (by_client.size() <= client) by_client.resize(client + 1);
  by_client[client] = call.path.proxy;
}

void ProxyCalls::close(CallId call) {
  enforce(by_request_.contains(call.value - 1),
          {"hung_up_twice", "a proxy hangs up once on each call"});
  by_request_.remove(call.value - 1);
  calls_.release(call.value - 1);
}

bool ProxyCalls::is_open(const RequestId& request, ReturnPath path, NodeId server,
                         bool is_exact) const {
  return by_request_.find(hash_of(request), [&](std::uint32_t slot) {
    const Call& call = calls_[slot];
    return call.request == request && call.path == path && (!is_exact || call.server == server);
  }) != HashIndex::none;
}

void ProxyCalls::close_all(NodeId proxy) {
  for (std::uint32_t slot = 0; slot < by_request_.limit(); ++slot) {
    if (by_request_.contains(slot) && calls_[slot].path.proxy == proxy) close({slot + 1});
  }
}

NodeId ProxyCalls::last_proxy(NodeId server, const RequestId& request) const {
  const std::uint32_t group = group_of(server);
  const std::uint32_t client = request.client.value;
  const bool is_known = group < last_proxy_.size() && client < last_proxy_[group].size();
  return is_known ? last_proxy_[group][client] : NodeId{};
}

void ProxyCalls::forward(const RequestId& request, NodeId from, NodeId to) {
  // The proxy may have hung up already, and must still get the late reply.
  if (const NodeId proxy = last_proxy(from, request)) note_proxy({request, {proxy, {}}, to});
  each_call(request, [&](Call& call) {
    if (call.server != from) return;
    call.server = to;
    note_proxy(call);
  });
}

const std::vector<ReturnPath>& ProxyCalls::receivers(const RequestId& request, NodeId server,
                                                     Outcome outcome) {
  receivers_.clear();
  const std::uint32_t group = group_of(server);
  const auto add = [&](const Call& call) {
    if (std::count(receivers_.begin(), receivers_.end(), call.path) == 0) {
      receivers_.push_back(call.path);
    }
  };
  each_call(request, [&](const Call& call) {
    if (call.server == server) add(call);
  });
  if (outcome == Outcome::ok || receivers_.empty()) {
    each_call(request, [&](const Call& call) {
      if (group_of(call.server) == group) add(call);
    });
  }
  if (receivers_.empty()) {
    if (const NodeId proxy = last_proxy(server, request)) receivers_.push_back({proxy, {}});
  }
  return receivers_;
}

std::uint32_t ProxyCalls::count_arrival(const RequestId& request) {
  Arrivals& latest = arrivals_[{request.client, request.session, 0}];
  if (request.sequence > latest.sequence) latest = {request.sequence, 0};
  return latest.count++;
}

}  // namespace ballast
