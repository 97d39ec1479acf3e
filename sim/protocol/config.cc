#include "sim/protocol/config.h"

#include "sim/protocol/host/process.h"

namespace ballast {

std::uint64_t draw_threshold(Stream& random, std::uint64_t least, std::uint64_t most) {
  return random.below(3) == 0 ? least : log_uniform(random, least + 1, most + 1) - 1;
}

Traits AlgorithmConfig::traits() const { return {}; }
Support AlgorithmConfig::support(Operation) const { return {}; }
std::string AlgorithmConfig::problem() const { return {}; }
std::string AlgorithmConfig::validate(const Peers&) const { return {}; }
std::string AlgorithmConfig::connect(const Peers&) { return {}; }
void AlgorithmConfig::notes(const Peers&, Notes) const {}
std::vector<TimeoutOption> AlgorithmConfig::timeouts(const Peers&) const {
  const std::optional<DurationRange> election = traits().election_timeout;
  if (!election) return {};
  return {{"election_timeout", election->min}};
}
std::string AlgorithmConfig::summary(const Peers&) const { return {}; }
KeyMap AlgorithmConfig::route(const Peers&, std::span<const std::string>,
                              std::span<const NodeId>) const {
  return {};
}
void AlgorithmConfig::vary(Stream&, Duration) {}
bool AlgorithmConfig::can_reach(std::size_t) const { return true; }
std::unique_ptr<Process> AlgorithmConfig::sidecar(NodeId) const { return nullptr; }

}  // namespace ballast
