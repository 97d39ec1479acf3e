#include "sim/extensions/programs/host/setup.h"

#include <algorithm>
#include <filesystem>

#include "sim/extensions/programs/host/control.h"

namespace ballast::external {
namespace {

constexpr std::uint32_t network = 0x0a000000, spare_network = 0xc6120000;

}  // namespace

std::string guest_path(const std::string& name) {
  const std::string path =
      (std::filesystem::path(BALLAST_GUEST_DIRECTORY) / name).lexically_normal();
  return path.starts_with("/var/run/") ? path.substr(path.find("/run/")) : path;
}

std::string scenario_path(const std::string& path) {
  if (!path.starts_with("/ballast/")) return path;
  return std::filesystem::path(path).lexically_relative(BALLAST_GUEST_DIRECTORY);
}

std::uint32_t AddressBook::ip_of(NodeId node) const {
  for (const Alias& each : aliases) {
    if (each.node == node && each.address.port == 0) return each.address.ip;
  }
  const NodeId owner = node_at({network + node.value});
  return (owner && owner != node ? spare_network : network) + node.value;
}

NodeId AddressBook::node_at(SocketAddress address) const {
  for (const Port port : {address.port, Port{0}}) {
    for (const Alias& each : aliases) {
      if (each.address == SocketAddress{address.ip, port}) return each.node;
    }
  }
  const std::uint32_t number = std::min(address.ip - network, address.ip - spare_network);
  return {number <= servers ? number : 0};
}

}  // namespace ballast::external
