// A bandwidth, as people write it for NICs and disks: "1Gbit/s", "400MB/s".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sim/base/type_info.h"

namespace ballast {

struct ByteRate {
  std::uint64_t bits_per_second = 1;  // positive

  // The time that this many bytes take, to the nearest nanosecond.
  Duration time_of(std::uint64_t bytes) const { return Rate{bits_per_second}.time_of(bytes * 8); }
  friend bool operator==(ByteRate, ByteRate) = default;
};

// A decimal and one of the units bit/s, kbit/s, Mbit/s, Gbit/s, B/s, kB/s, MB/s and GB/s. The
// prefixes are powers of 1,000. Nothing unless that is a whole, positive number of bits.
std::optional<ByteRate> parse_byte_rate(std::string_view text);
// The exact form that is read back.
std::string to_text(ByteRate rate);

bool read(const Value& v, ByteRate& out, Reader& r, const Limits& limits = {});
inline void write_json(JsonWriter& w, ByteRate rate) { w.value(to_text(rate)); }
TypeInfo make_type_info(Type<ByteRate>, const Limits& limits);

}  // namespace ballast
