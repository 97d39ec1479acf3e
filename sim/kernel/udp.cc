#include "sim/kernel/udp.h"

namespace ballast {

std::optional<UdpDatagram> UdpDatagram::refusal() const {
  if (!is_from_connected_socket) return std::nullopt;
  return UdpDatagram{.from = to, .to = from, .is_refusal = true};
}

Outgoing outgoing_datagram(Pools& pools, NodeId to, UdpDatagram datagram) {
  const std::uint32_t type = pools.index_of<UdpDatagram>();
  return {to, {type, pools.typed<UdpDatagram>(type).put(std::move(datagram), 1)}, connectionless};
}

template <>
std::string_view Pool<UdpDatagram>::message_name(std::uint32_t slot) const {
  return (*this)[slot].is_refusal ? "PortUnreachable" : "Datagram";
}

template <>
void Pool<UdpDatagram>::write_members(std::uint32_t slot, JsonWriter& w) const {
  const UdpDatagram& datagram = (*this)[slot];
  write_packet(w, datagram.is_refusal ? datagram.from.port : datagram.to.port, datagram.bytes);
}

template <>
std::optional<std::uint32_t> Pool<UdpDatagram>::put_damaged(std::uint32_t slot,
                                                            std::uint64_t word) {
  UdpDatagram copy = (*this)[slot];
  if (!flip_one_bit(copy.bytes, word)) return {};
  return put(std::move(copy));
}

}  // namespace ballast
