// The UDP datagrams of real servers. They cross a link like the datagrams of any algorithm, so they
// can be lost, duplicated, reordered and damaged.
#pragma once

#include "sim/kernel/stream.h"
#include "sim/protocol/host/effects.h"

namespace ballast {

struct UdpDatagram {
  SocketAddress from = {};
  SocketAddress to = {};
  std::string bytes = {};
  // Linux tells only a connected socket of a closed port, so other datagrams need no refusal.
  bool is_from_connected_socket = false;
  // A refusal is ICMP's "port unreachable". It has no bytes, and `from` is the closed port.
  bool is_refusal = false;
  BALLAST_DESCRIBE(UdpDatagram, from, to, bytes, is_from_connected_socket, is_refusal);

  // Returns the answer of a machine on which no socket has the port, if the sender needs one.
  std::optional<UdpDatagram> refusal() const;
};

// Stores the datagram with one reference, which the returned message holds.
Outgoing outgoing_datagram(Pools& pools, NodeId to, UdpDatagram datagram);

// A trace shows a datagram like a segment of TCP, under the name Datagram or PortUnreachable.
template <>
std::string_view Pool<UdpDatagram>::message_name(std::uint32_t slot) const;
template <>
void Pool<UdpDatagram>::write_members(std::uint32_t slot, JsonWriter& w) const;
template <>
std::optional<std::uint32_t> Pool<UdpDatagram>::put_damaged(std::uint32_t slot, std::uint64_t word);

}  // namespace ballast
