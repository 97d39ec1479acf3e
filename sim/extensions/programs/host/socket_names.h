// Converts between a struct sockaddr and the simulator's addresses.
//
// A node is like a Linux with net.ipv6.conf.all.disable_ipv6 = 1, as most containers are. It has
// sockets of the family AF_INET6, but no IPv6 address. Such a socket can bind to [::], and talks to
// IPv4 peers under their mapped addresses, such as ::ffff:10.0.0.2.
#pragma once

#include <string>
#include <string_view>

#include "sim/kernel/stream.h"

namespace ballast::external {

// Both convert a struct of the kernel's interface. Bytes that are missing count as zeros.
template <class Struct>
std::string packed(const Struct& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}
template <class Struct>
Struct unpacked(std::string_view bytes) {
  Struct value{};
  bytes.copy(reinterpret_cast<char*>(&value), sizeof value);
  return value;
}

// The address of a unix socket; see unix(7).
struct UnixName {
  // This is empty for an unnamed socket, and begins with a zero byte for an abstract name.
  std::string path;
  // A path leads to the socket through this file, so it makes no difference how it is spelled.
  long long file = 0;

  bool leads_to(const UnixName& bound) const {
    return file != 0 ? file == bound.file : !path.empty() && path == bound.path;
  }
};

// An address that a program has given to a call. Only the member for its family is set.
struct SocketName {
  int error = 0;  // If this is not 0, the call fails with this error number.
  SocketAddress internet = {};
  UnixName unix_name = {};
  std::uint32_t netlink_port = 0;
};

// Reads a struct sockaddr that is meant for a socket of this family.
SocketName read_socket_name(int family, std::string_view bytes, long long file);
// Returns the bytes of the struct sockaddr.
std::string sockaddr_of(int family, const SocketName& name);

}  // namespace ballast::external
