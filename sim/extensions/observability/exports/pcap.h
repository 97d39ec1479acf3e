// Writes the TCP and UDP traffic of real servers as a capture for Wireshark or tcpdump
// (draft-ietf-opsawg-pcap). Each write is a packet at the time at which its process gets it. Lost
// packets, ICMP and plain acknowledgements are left out.
#pragma once

#include <map>
#include <string>

#include "sim/kernel/udp.h"
#include "sim/run/run.h"

namespace ballast {

class Pcap final : public Recorder {
 public:
  // Big-endian, with nanoseconds; version 2.4; an unusual length of snapshots, by which Ballast
  // knows its own file; raw IPv4.
  static constexpr std::string_view prefix{
      "\xa1\xb2\x3c\x4d\0\2\0\4\0\0\0\0\0\0\0\0\0\1\xba\x11\0\0\0\xe4", 24};

  Pcap(Time from, Time until) : from_(from), until_(until) {}
  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::received); }
  void see(const Occurrence& seen, const World& world) override;

  const std::string& file() const { return file_; }
  std::uint64_t packets() const { return packets_; }

 private:
  struct Direction {
    std::uint32_t next = 0;  // sequence number
    bool has_finished = false;
  };
  void add(Time at, SocketAddress from, SocketAddress to, unsigned flags,
           std::string_view bytes = {});
  void add_datagram(Time at, const UdpDatagram& datagram);
  enum class Protocol : std::uint8_t { tcp = 6, udp = 17 };
  // `content` is the header of the protocol, with zero for its checksum, and then the data.
  void add_ip_packet(Time at, SocketAddress from, SocketAddress to, Protocol protocol,
                     std::string content);

  Time from_, until_;
  std::map<std::pair<SocketAddress, SocketAddress>, Direction> directions_;
  std::string file_{prefix};
  std::uint64_t packets_ = 0;
};

}  // namespace ballast
