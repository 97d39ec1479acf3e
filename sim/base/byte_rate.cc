#include "sim/base/byte_rate.h"

#include "sim/base/parse.h"

namespace ballast {
namespace {

struct BandwidthUnit {
  std::string_view name;
  std::uint64_t bits;
};
// In the order in which to_text() prefers them. No name ends in an earlier one.
constexpr BandwidthUnit bandwidth_units[] = {
    {"Gbit/s", 1'000'000'000}, {"GB/s", 8'000'000'000}, {"MB/s", 8'000'000}, {"Mbit/s", 1'000'000},
    {"kB/s", 8'000},           {"kbit/s", 1'000},       {"B/s", 8},          {"bit/s", 1}};

}  // namespace

std::optional<ByteRate> parse_byte_rate(std::string_view text) {
  for (const auto& [name, bits] : bandwidth_units) {
    if (!text.ends_with(name)) continue;
    text.remove_suffix(name.size());
    if (text.find_first_not_of("0123456789.") != std::string_view::npos) break;
    const std::optional<Ratio> number = parse_ratio(text).value;
    if (!number || number->is_zero()) break;
    const Wide total = Wide{number->numerator} * bits;
    if (total % number->denominator != 0 || total / number->denominator >> 60 != 0) break;
    return ByteRate{static_cast<std::uint64_t>(total / number->denominator)};
  }
  return std::nullopt;
}

std::string to_text(ByteRate rate) {
  const BandwidthUnit* unit = bandwidth_units;
  while (rate.bits_per_second % unit->bits != 0) ++unit;
  return std::to_string(rate.bits_per_second / unit->bits) + std::string(unit->name);
}

bool read(const Value& v, ByteRate& out, Reader& r, const Limits&) {
  const auto parsed = parse_byte_rate(v.is(Value::Kind::string) ? v.text : std::string());
  if (!parsed)
    return r.wrong(v, R"(a bandwidth such as "1Gbit/s" or "400MB/s")", ExampleFrom::caller);
  out = *parsed;
  return true;
}

TypeInfo make_type_info(Type<ByteRate>, const Limits&) {
  return TypeInfo::of(TypeInfo::Kind::bandwidth);
}

}  // namespace ballast
