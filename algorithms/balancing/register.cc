// Makes balancers and endpoints available to scenarios.
#include "sim/protocol/register.h"

#include <algorithm>

#include "algorithms/balancing/balancer.h"
#include "algorithms/balancing/endpoint.h"
#include "sim/base/text.h"
#include "sim/protocol/remarks.h"

namespace ballast {
namespace {

const Register<Balancer, Hook::inactivity_timeout, Hook::misfit_with, Hook::goals, Hook::can_reach,
               Hook::use_prompts, Hook::notes, Hook::misfit_member, Hook::longest_round_trip>
    registered_balancer;
const Register<Endpoint, Hook::problem, Hook::capacity, Hook::notes, Hook::goals>
    registered_endpoint;

// Lists each endpoint's share of the hash ring, or only the extremes if there are many endpoints.
std::string ring_remark(const std::any& given, std::span<const NodeId> endpoints) {
  const auto& config = std::any_cast<const balancing::BalancerConfig&>(given);
  std::vector<balancing::Host> hosts;
  for (const NodeId node : endpoints) {
    hosts.push_back({node, config.weights.empty() ? 1 : config.weights[hosts.size()], true});
  }
  const std::vector<std::uint64_t> shares =
      balancing::make_policy(config.policy)->ring_shares(hosts);
  if (shares.empty()) return {};
  const auto owns = [&](std::size_t i) {
    return to_text(hosts[i].node) + " " +
           fixed_point(static_cast<std::int64_t>((shares[i] + 500) / 1'000), 1) + " %";
  };
  if (shares.size() > 20) {
    const auto [least, most] = std::minmax_element(shares.begin(), shares.end());
    return "shares of the ring: from " + owns(static_cast<std::size_t>(least - shares.begin())) +
           " to " + owns(static_cast<std::size_t>(most - shares.begin()));
  }
  std::string text = "shares of the ring: ";
  for (std::size_t i = 0; i < shares.size(); ++i) text += (i == 0 ? "" : ", ") + owns(i);
  return text;
}
const RegisterRemark remarks_on_rings({"balancer", &ring_remark});

}  // namespace
}  // namespace ballast
