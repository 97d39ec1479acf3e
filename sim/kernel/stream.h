// The messages of a TCP connection that carries bytes, as those of real servers do.
#pragma once

#include <optional>
#include <string>

#include "sim/protocol/host/sockets.h"

namespace ballast {

struct SocketAddress {
  std::uint32_t ip = 0;  // 0x0a000001 is 10.0.0.1
  Port port = 0;
  friend constexpr auto operator<=>(const SocketAddress&, const SocketAddress&) = default;
  BALLAST_DESCRIBE(SocketAddress, ip, port);
  bool is_loopback() const { return ip >> 24 == 127; }
};
// Both use "10.0.0.1:80", or "10.0.0.1" for the port 0.
std::string to_text(SocketAddress address);
std::optional<SocketAddress> parse_address(std::string_view text);

//   Connect       the last packet of the handshake
//   Data          one write, or a piece of it
//   Shutdown      the sender writes no more, and still reads
//   Close, Reset  the sender has closed its socket; see Sockets::close_after()
//   Window        the sender has read another `window_step` bytes
BALLAST_ENUM(SegmentKind, Connect, Data, Shutdown, Close, Reset, Window);

// The bytes that can be written but not read, in the buffers of both ends together.
inline constexpr std::uint64_t window_size = 4 << 20;
inline constexpr std::uint64_t window_step = 1 << 20;

struct StreamSegment {
  SegmentKind kind = SegmentKind::Data;
  SocketAddress from = {};
  SocketAddress to = {};
  Port port = 0;  // the listener's
  std::string bytes = {};
  static constexpr std::string_view name = "segment";
  static constexpr auto fields =
      Fields{field("kind", &StreamSegment::kind), field("from", &StreamSegment::from),
             field("to", &StreamSegment::to), field("port", &StreamSegment::port),
             field("bytes", &StreamSegment::bytes)};
  // For observers: the request for which a client sends this, and the server that it has chosen.
  Request request = {};
  NodeId server = {};
};

// Whether the bytes are printable ASCII and white space.
bool is_text(std::string_view bytes);
// Writes what a trace shows of a packet: the port, the length and its packet_text().
void write_packet(JsonWriter& w, Port port, const std::string& bytes);
// Flips the bit that the random word picks. Returns false if there are no bytes.
bool flip_one_bit(std::string& bytes, std::uint64_t word);

// A trace shows the kind of a segment as its name.
template <>
std::string_view Pool<StreamSegment>::message_name(std::uint32_t slot) const;
template <>
void Pool<StreamSegment>::write_members(std::uint32_t slot, JsonWriter& w) const;
template <>
std::optional<std::uint32_t> Pool<StreamSegment>::put_damaged(std::uint32_t slot,
                                                              std::uint64_t word);

// Null if the payload has another type.
template <class Message>
const Message* payload_as(const Pools& pools, PayloadRef payload) {
  if (pools[payload].message_type() != typeid(Message)) return nullptr;
  return &static_cast<const Pool<Message>&>(pools[payload])[payload.slot];
}

}  // namespace ballast
