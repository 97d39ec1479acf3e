#include "sim/kernel/stream.h"

#include <algorithm>
#include <charconv>

#include "sim/base/random.h"
#include "sim/kernel/packet_text.h"

namespace ballast {

std::string to_text(SocketAddress address) {
  std::string text;
  for (const int shift : {24, 16, 8, 0}) text += std::to_string(address.ip >> shift & 255) + '.';
  text.pop_back();
  return address.port == 0 ? text : text + ':' + std::to_string(address.port);
}

std::optional<SocketAddress> parse_address(std::string_view text) {
  SocketAddress address;
  const char *at = text.data(), *end = at + text.size();
  for (int i = 0; i < 4; ++i) {
    std::uint8_t byte = 0;
    at = std::from_chars(at, end, byte).ptr;
    at += at != end;
    address.ip = address.ip << 8 | byte;
  }
  std::from_chars(at, end, address.port);
  return to_text(address) == text ? std::optional(address) : std::nullopt;
}

bool is_text(std::string_view bytes) {
  return std::ranges::all_of(
      bytes, [](char c) { return (c >= ' ' && c <= '~') || c == '\n' || c == '\r' || c == '\t'; });
}

void write_packet(JsonWriter& w, Port port, const std::string& bytes) {
  w.member("port", std::uint32_t{port});
  if (bytes.empty()) return;
  w.member("length", bytes.size());
  if (const std::string text = packet_text(bytes); !text.empty()) w.member("text", text);
}

bool flip_one_bit(std::string& bytes, std::uint64_t word) {
  if (bytes.empty()) return false;
  char& byte = bytes[scale(mix(word), bytes.size())];
  byte = static_cast<char>(byte ^ 1 << word % 8);
  return true;
}

template <>
std::string_view Pool<StreamSegment>::message_name(std::uint32_t slot) const {
  return name_of((*this)[slot].kind);
}

template <>
void Pool<StreamSegment>::write_members(std::uint32_t slot, JsonWriter& w) const {
  write_packet(w, (*this)[slot].port, (*this)[slot].bytes);
}

template <>
std::optional<std::uint32_t> Pool<StreamSegment>::put_damaged(std::uint32_t slot,
                                                              std::uint64_t word) {
  StreamSegment copy = (*this)[slot];
  if (!flip_one_bit(copy.bytes, word)) return {};
  return put(std::move(copy));
}

}  // namespace ballast
