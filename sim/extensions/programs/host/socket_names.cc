#include "sim/extensions/programs/host/socket_names.h"

#include <linux/netlink.h>
#include <netinet/in.h>
#include <sys/un.h>

#include <cerrno>

namespace ballast::external {
namespace {

SocketName read_ipv6_name(std::string_view bytes) {
  if (bytes.size() < offsetof(sockaddr_in6, sin6_scope_id)) return {EINVAL};
  const auto given = unpacked<sockaddr_in6>(bytes);
  if (!IN6_IS_ADDR_UNSPECIFIED(&given.sin6_addr) && !IN6_IS_ADDR_V4MAPPED(&given.sin6_addr))
    return {EADDRNOTAVAIL};
  return {.internet = {ntohl(given.sin6_addr.s6_addr32[3]), ntohs(given.sin6_port)}};
}

SocketName read_unix_name(std::string_view bytes, long long file) {
  if (bytes.size() > sizeof(sockaddr_un)) return {EINVAL};
  std::string path(bytes.substr(sizeof(sa_family_t)));
  if (!path.starts_with('\0')) path = path.substr(0, path.find('\0'));
  return {.unix_name = {path, file}};
}

}  // namespace

SocketName read_socket_name(int family, std::string_view bytes, long long file) {
  if (bytes.size() < sizeof(sa_family_t)) return {EINVAL};
  if (unpacked<sa_family_t>(bytes) != family) return {family == AF_UNIX ? EINVAL : EAFNOSUPPORT};
  if (family == AF_INET6) return read_ipv6_name(bytes);
  if (family == AF_UNIX) return read_unix_name(bytes, file);
  if (family == AF_NETLINK) return {.netlink_port = unpacked<sockaddr_nl>(bytes).nl_pid};
  if (bytes.size() < sizeof(sockaddr_in)) return {EINVAL};
  const auto given = unpacked<sockaddr_in>(bytes);
  return {.internet = {ntohl(given.sin_addr.s_addr), ntohs(given.sin_port)}};
}

std::string sockaddr_of(int family, const SocketName& name) {
  if (family == AF_NETLINK) return packed(sockaddr_nl{AF_NETLINK, 0, name.netlink_port, 0});
  if (family == AF_UNIX) {
    const std::string terminator(name.unix_name.file != 0 ? 1 : 0, '\0');
    return packed(sa_family_t{AF_UNIX}) + name.unix_name.path + terminator;
  }
  const auto [ip, port] = name.internet;
  if (family == AF_INET) return packed(sockaddr_in{AF_INET, htons(port), {htonl(ip)}, {}});
  sockaddr_in6 mapped{AF_INET6, htons(port), 0, {}, 0};
  mapped.sin6_addr.s6_addr32[2] = ip == 0 ? 0 : htonl(0xffff);
  mapped.sin6_addr.s6_addr32[3] = htonl(ip);
  return packed(mapped);
}

}  // namespace ballast::external
