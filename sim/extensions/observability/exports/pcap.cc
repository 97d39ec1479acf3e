#include "sim/extensions/observability/exports/pcap.h"

#include "sim/output/files/epoch.h"

namespace ballast {
namespace {

constexpr unsigned fin_flag = 1, syn_flag = 2, reset_flag = 4, push_flag = 8, ack_flag = 16;

std::string big_endian(std::uint64_t number, int bytes) {
  std::string out;
  while (bytes-- > 0) out += static_cast<char>(number >> 8 * bytes);
  return out;
}

// RFC 1071.
std::string internet_checksum(std::string_view bytes) {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i)
    sum += std::uint64_t{static_cast<unsigned char>(bytes[i])} << (i % 2 == 0 ? 8 : 0);
  return big_endian(0xffff - ((sum - 1) % 0xffff + 1), 2);
}

}  // namespace

void Pcap::see(const Occurrence& seen, const World& world) {
  constexpr std::size_t max_packet = 32'768;
  if (const auto* datagram = payload_as<UdpDatagram>(world.pools(), seen.payload))
    return add_datagram(seen.at, *datagram);
  const auto* segment = payload_as<StreamSegment>(world.pools(), seen.payload);
  if (segment == nullptr) return;
  const SocketAddress from = segment->from, to = segment->to;
  switch (segment->kind) {
    case SegmentKind::Connect:
      directions_[{from, to}] =
          directions_[{to, from}] = {static_cast<std::uint32_t>(seen.message)};
      add(seen.at, from, to, syn_flag);
      add(seen.at, to, from, syn_flag | ack_flag);
      return add(seen.at, from, to, ack_flag);
    case SegmentKind::Data:
      for (std::size_t at = 0; at < segment->bytes.size(); at += max_packet)
        add(seen.at, from, to, push_flag | ack_flag, segment->bytes.substr(at, max_packet));
      return;
    case SegmentKind::Shutdown:
    case SegmentKind::Close:
      if (!std::exchange(directions_[{from, to}].has_finished, true))
        add(seen.at, from, to, fin_flag | ack_flag);
      return;
    case SegmentKind::Reset:
      return add(seen.at, from, to, reset_flag | ack_flag);
    case SegmentKind::Window:
      return;
  }
}

void Pcap::add(Time at, SocketAddress from, SocketAddress to, unsigned flags,
               std::string_view bytes) {
  const std::uint32_t sequence = directions_[{from, to}].next;
  directions_[{from, to}].next +=
      static_cast<std::uint32_t>(bytes.size() + ((flags & (syn_flag | fin_flag)) != 0));
  // RFC 9293: five words of header, and the largest window.
  std::string tcp = big_endian(from.port, 2) + big_endian(to.port, 2) + big_endian(sequence, 4) +
                    big_endian(flags == syn_flag ? 0 : directions_[{to, from}].next, 4) +
                    big_endian(0x5000 | flags, 2) + big_endian(0xffff, 2) + big_endian(0, 4) +
                    std::string(bytes);
  add_ip_packet(at, from, to, Protocol::tcp, std::move(tcp));
}

// RFC 768.
void Pcap::add_datagram(Time at, const UdpDatagram& datagram) {
  constexpr std::size_t header_size = 8;
  if (datagram.is_refusal) return;
  add_ip_packet(at, datagram.from, datagram.to, Protocol::udp,
                big_endian(datagram.from.port, 2) + big_endian(datagram.to.port, 2) +
                    big_endian(header_size + datagram.bytes.size(), 2) + big_endian(0, 2) +
                    datagram.bytes);
}

void Pcap::add_ip_packet(Time at, SocketAddress from, SocketAddress to, Protocol protocol,
                         std::string content) {
  constexpr std::uint64_t second = 1'000'000'000, header_size = 20;
  if (at < from_ || at > until_) return;
  const auto number = static_cast<std::uint64_t>(protocol);
  const std::string addresses = big_endian(from.ip, 4) + big_endian(to.ip, 4);
  const std::string pseudo_header =
      addresses + big_endian(number, 2) + big_endian(content.size(), 2);
  const std::size_t checksum_offset = protocol == Protocol::tcp ? 16 : 6;
  content.replace(checksum_offset, 2, internet_checksum(pseudo_header + content));
  // RFC 791: version 4, not to be fragmented, and 64 hops.
  const std::uint64_t size = header_size + content.size();
  std::string ip = big_endian(0x4500, 2) + big_endian(size, 2) + big_endian(0x4000, 4) +
                   big_endian(64, 1) + big_endian(number, 1) + big_endian(0, 2) + addresses;
  ip.replace(10, 2, internet_checksum(ip));
  const auto time = static_cast<std::uint64_t>(unix_nanoseconds(at));
  for (const std::uint64_t word : {time / second, time % second, size, size})
    file_ += big_endian(word, 4);
  file_ += ip + content;
  ++packets_;
}

}  // namespace ballast
