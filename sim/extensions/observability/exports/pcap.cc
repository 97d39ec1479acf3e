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
  constexpr std::uint64_t second = 1'000'000'000, header_size = 20, protocol = 6;
  const std::uint32_t sequence = directions_[{from, to}].next;
  directions_[{from, to}].next +=
      static_cast<std::uint32_t>(bytes.size() + ((flags & (syn_flag | fin_flag)) != 0));
  if (at < from_ || at > until_) return;
  const std::string addresses = big_endian(from.ip, 4) + big_endian(to.ip, 4);
  // RFC 9293: five words of header, and the largest window.
  std::string tcp = big_endian(from.port, 2) + big_endian(to.port, 2) + big_endian(sequence, 4) +
                    big_endian(flags == syn_flag ? 0 : directions_[{to, from}].next, 4) +
                    big_endian(0x5000 | flags, 2) + big_endian(0xffff, 2) + big_endian(0, 4) +
                    std::string(bytes);
  tcp.replace(
      16, 2,
      internet_checksum(addresses + big_endian(protocol, 2) + big_endian(tcp.size(), 2) + tcp));
  // RFC 791: version 4, not to be fragmented, and 64 hops.
  const std::uint64_t size = header_size + tcp.size();
  std::string ip = big_endian(0x4500, 2) + big_endian(size, 2) + big_endian(0x4000, 4) +
                   big_endian(64, 1) + big_endian(protocol, 1) + big_endian(0, 2) + addresses;
  ip.replace(10, 2, internet_checksum(ip));
  const auto time = static_cast<std::uint64_t>(unix_nanoseconds(at));
  for (const std::uint64_t word : {time / second, time % second, size, size})
    file_ += big_endian(word, 4);
  file_ += ip + tcp;
  ++packets_;
}

}  // namespace ballast
