#include "sim/extensions/programs/host/interfaces.h"

#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <cerrno>

#include "sim/extensions/programs/host/socket_names.h"

namespace ballast::external {
namespace {

constexpr int transmit_queue_length = 1000;

std::string route_attribute(unsigned short type, const std::string& value) {
  std::string bytes =
      packed(rtattr{static_cast<unsigned short>(sizeof(rtattr) + value.size()), type}) + value;
  bytes.resize(RTA_ALIGN(bytes.size()));
  return bytes;
}

std::string address_attribute(unsigned short type, std::uint32_t ip) {
  return route_attribute(type, packed(htonl(ip)));
}

std::string describe_link(const NetworkInterface& link) {
  constexpr std::uint8_t unknown_state = 0, up_state = 6;  // These are from RFC 2863.
  constexpr unsigned has_carrier = 1 << 16;                // The C library lacks IFF_LOWER_UP.
  const bool is_loopback = link.type == ARPHRD_LOOPBACK;
  return packed(ifinfomsg{AF_UNSPEC, 0, link.type, link.index, link.flags | has_carrier, 0}) +
         route_attribute(IFLA_IFNAME, link.name + '\0') +
         route_attribute(IFLA_TXQLEN, packed(transmit_queue_length)) +
         route_attribute(IFLA_OPERSTATE, packed(is_loopback ? unknown_state : up_state)) +
         route_attribute(IFLA_MTU, packed(link.mtu)) +
         route_attribute(IFLA_ADDRESS, link.hardware_address) +
         route_attribute(IFLA_BROADCAST, std::string(6, is_loopback ? '\0' : '\xff'));
}

std::string describe_address(const NetworkInterface& link, std::uint32_t ip) {
  const bool is_loopback = link.type == ARPHRD_LOOPBACK;
  const std::uint8_t scope = is_loopback ? RT_SCOPE_HOST : RT_SCOPE_UNIVERSE;
  return packed(ifaddrmsg{AF_INET, link.prefix_length, IFA_F_PERMANENT, scope,
                          static_cast<std::uint32_t>(link.index)}) +
         address_attribute(IFA_ADDRESS, ip) + address_attribute(IFA_LOCAL, ip) +
         (is_loopback ? "" : address_attribute(IFA_BROADCAST, ip | ~link.netmask())) +
         route_attribute(IFA_LABEL, link.name + '\0');
}

// Returns the default route, whose gateway has the last address of the subnet, and the subnet's.
std::vector<std::string> describe_routes(const NetworkInterface& link) {
  const std::uint32_t own = link.addresses.front();
  const auto route = [&](std::uint8_t prefix_length, std::uint8_t origin, std::uint8_t scope) {
    return packed(
               rtmsg{AF_INET, prefix_length, 0, 0, RT_TABLE_MAIN, origin, scope, RTN_UNICAST, 0}) +
           route_attribute(RTA_OIF, packed(link.index));
  };
  return {route(0, RTPROT_BOOT, RT_SCOPE_UNIVERSE) +
              address_attribute(RTA_GATEWAY, (own | ~link.netmask()) - 1),
          route(link.prefix_length, RTPROT_KERNEL, RT_SCOPE_LINK) +
              address_attribute(RTA_DST, own & link.netmask()) +
              address_attribute(RTA_PREFSRC, own)};
}

sockaddr ipv4_sockaddr(std::uint32_t ip) {
  return unpacked<sockaddr>(sockaddr_of(AF_INET, {.internet = {ip}}));
}

std::string list_interface_addresses(const NetworkInterfaces& interfaces) {
  std::string list;
  for (const NetworkInterface& link : interfaces) {
    for (const std::uint32_t ip : link.addresses) {
      auto entry = unpacked<ifreq>(link.name);
      entry.ifr_addr = ipv4_sockaddr(ip);
      list += packed(entry);
    }
  }
  return list;
}

// Returns false for an unknown request.
bool fill_interface_request(const NetworkInterface& link, long long request, ifreq& entry) {
  const std::uint32_t ip = link.addresses.front();
  switch (request) {
    case SIOCGIFNAME:
      entry = unpacked<ifreq>(link.name);
      [[fallthrough]];
    case SIOCGIFINDEX:
      entry.ifr_ifindex = link.index;
      return true;
    case SIOCGIFFLAGS:
      entry.ifr_flags = static_cast<short>(link.flags);
      return true;
    case SIOCGIFMTU:
      entry.ifr_mtu = link.mtu;
      return true;
    case SIOCGIFTXQLEN:
      entry.ifr_qlen = transmit_queue_length;
      return true;
    case SIOCGIFADDR:
      entry.ifr_addr = ipv4_sockaddr(ip);
      return true;
    case SIOCGIFNETMASK:
      entry.ifr_netmask = ipv4_sockaddr(link.netmask());
      return true;
    case SIOCGIFBRDADDR:
      entry.ifr_broadaddr = ipv4_sockaddr(link.type == ARPHRD_LOOPBACK ? 0 : ip | ~link.netmask());
      return true;
    case SIOCGIFHWADDR:
      entry.ifr_hwaddr = unpacked<sockaddr>(packed(link.type) + link.hardware_address);
      return true;
    default:
      return false;
  }
}

}  // namespace

NetworkInterfaces interfaces_of(NodeId node, const AddressBook& addresses) {
  std::vector<std::uint32_t> own{addresses.ip_of(node)};
  for (const auto& [address, owner] : addresses.aliases) {
    if (owner == node && address.port == 0 && !address.is_loopback() &&
        std::ranges::count(own, address.ip) == 0)
      own.push_back(address.ip);
  }
  // Like Docker, this makes a locally administered hardware address from the IP address.
  const std::string hardware_address = "\x02\x42" + packed(htonl(own.front()));
  return {{.index = NetworkInterface::loopback_index,
           .name = "lo",
           .flags = IFF_UP | IFF_RUNNING | IFF_LOOPBACK,
           .type = ARPHRD_LOOPBACK,
           .mtu = 65'536,
           .hardware_address = std::string(6, '\0'),
           .addresses = {INADDR_LOOPBACK},
           .prefix_length = 8},
          {.index = NetworkInterface::ethernet_index,
           .name = "eth0",
           .flags = IFF_UP | IFF_RUNNING | IFF_BROADCAST | IFF_MULTICAST,
           .type = ARPHRD_ETHER,
           .mtu = 1500,
           .hardware_address = hardware_address,
           .addresses = own,
           .prefix_length = 16}};
}

std::vector<std::string> answer_netlink(const NetworkInterfaces& interfaces,
                                        std::string_view request, std::uint32_t port) {
  if (request.size() <= sizeof(nlmsghdr)) return {};
  const auto header = unpacked<nlmsghdr>(request);
  const auto message = [&](std::uint16_t type, const std::string& body) {
    const auto size = static_cast<std::uint32_t>(sizeof header + body.size());
    return packed(nlmsghdr{size, type, NLM_F_MULTI, header.nlmsg_seq, port}) + body;
  };
  const bool wants_ipv4 = request[sizeof header] != AF_INET6;
  std::string list;
  switch ((header.nlmsg_flags & NLM_F_DUMP) != 0 ? header.nlmsg_type : NLMSG_NOOP) {
    case RTM_GETLINK:
      for (const NetworkInterface& link : interfaces)
        list += message(RTM_NEWLINK, describe_link(link));
      break;
    case RTM_GETADDR:
      if (!wants_ipv4) break;
      for (const NetworkInterface& link : interfaces) {
        for (const std::uint32_t ip : link.addresses)
          list += message(RTM_NEWADDR, describe_address(link, ip));
      }
      break;
    case RTM_GETROUTE:
      if (!wants_ipv4) break;
      for (const std::string& route : describe_routes(interfaces.back()))
        list += message(RTM_NEWROUTE, route);
      break;
    default:
      return {};
  }
  const std::string end = message(NLMSG_DONE, packed(0));
  return list.empty() ? std::vector{end} : std::vector{list, end};
}

long long answer_interface_ioctl(const NetworkInterfaces& interfaces, long long request,
                                 std::string& bytes) {
  if (request == SIOCGIFCONF) return std::ssize(bytes = list_interface_addresses(interfaces));
  auto entry = unpacked<ifreq>(bytes);
  const std::string name = bytes.substr(0, bytes.find('\0'));
  const auto link = std::ranges::find_if(interfaces, [&](const NetworkInterface& each) {
    return request == SIOCGIFNAME ? each.index == entry.ifr_ifindex : each.name == name;
  });
  if (link == interfaces.end()) return -ENODEV;
  if (!fill_interface_request(*link, request, entry)) return -EOPNOTSUPP;
  return std::ssize(bytes = packed(entry));
}

}  // namespace ballast::external
