// The network interfaces of a node, which depend on its scenario alone: lo, and eth0 with the
// node's addresses and a default route. Programs ask for them by netlink or by ioctl.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/extensions/programs/host/setup.h"

namespace ballast::external {

struct NetworkInterface {
  static constexpr int loopback_index = 1, ethernet_index = 2;

  int index = 0;
  std::string name;
  unsigned flags = 0;      // These are IFF_UP and its like.
  std::uint16_t type = 0;  // This is ARPHRD_LOOPBACK or ARPHRD_ETHER.
  int mtu = 0;
  std::string hardware_address;          // This has six bytes.
  std::vector<std::uint32_t> addresses;  // The first is the primary one.
  std::uint8_t prefix_length = 0;

  std::uint32_t netmask() const { return UINT32_MAX << (32 - prefix_length); }
};
using NetworkInterfaces = std::vector<NetworkInterface>;

NetworkInterfaces interfaces_of(NodeId node, const AddressBook& addresses);

// Returns the datagrams with which the kernel answers a request of rtnetlink(7) from a socket with
// this port id. It lists links, addresses and routes, and has no answer to anything else.
std::vector<std::string> answer_netlink(const NetworkInterfaces& interfaces,
                                        std::string_view request, std::uint32_t port);

// Serves a request of netdevice(7), and replaces the struct ifreq in `bytes` by the result. For
// SIOCGIFCONF, that is one such struct for each address. Returns its size, or a negative error.
long long answer_interface_ioctl(const NetworkInterfaces& interfaces, long long request,
                                 std::string& bytes);

}  // namespace ballast::external
