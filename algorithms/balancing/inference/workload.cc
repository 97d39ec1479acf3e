// Reads, writes and describes the settings of workload.h.
#include "algorithms/balancing/inference/workload.h"

#include <algorithm>

#include "sim/base/type_info.h"

namespace ballast::balancing {
namespace {

struct LognormalCount {
  std::int64_t median = 1;
  Ratio sigma;
  std::int64_t max = CountDistribution::most;
  static constexpr std::string_view name = "lognormal";
  static constexpr auto fields =
      Fields{field("median", &LognormalCount::median, "Half of the values are smaller.")
                 .at_least(1)
                 .at_most(CountDistribution::most)
                 .needed(),
             field("sigma", &LognormalCount::sigma, "The standard deviation of the logarithm.")
                 .at_most(distributions::Lognormal::greatest_sigma)
                 .needed(),
             field("max", &LognormalCount::max, "Greater values are clamped to this.")
                 .at_least(1)
                 .at_most(CountDistribution::most)};
};

Limits count_limits(const Limits& given) {
  return {given.min < 0 ? 0 : given.min, CountDistribution::most};
}

bool read_count_distribution(std::string_view name, const Value& body,
                             Distribution::Parameters& out, Reader& r, const Limits& limits) {
  if (name == "exponential") {
    std::int64_t mean = 0;
    if (!read(body, mean, r, {1, limits.max})) return false;
    out = distributions::Exponential{{mean}, {}, {}};
  } else if (name == "lognormal") {
    LognormalCount given;
    if (!read(body, given, r)) return false;
    out = distributions::Lognormal{{given.median}, given.sigma, {}, Duration{given.max}};
  } else {
    std::vector<std::uint32_t> counts;
    if (!read(body, counts, r, limits)) return false;
    std::vector<Duration> values;
    for (const std::uint32_t count : counts) values.push_back({count});
    if (name == "recorded") {
      out = distributions::Recorded{std::move(values)};
    } else if (counts.size() == 2 && counts[0] <= counts[1]) {
      out = distributions::Uniform{{{counts[0]}, {counts[1]}}};
    } else {
      return r.wrong(body, "the smallest and the largest value, such as [100, 300]",
                     ExampleFrom::caller);
    }
  }
  return accept_unless(Distribution::problem(out), body, r);
}

}  // namespace

bool read(const Value& v, CountDistribution& out, Reader& r, const Limits& limits) {
  constexpr std::string_view expected =
      "a number such as 200 or a distribution such as {\"uniform\": [100, 300]}";
  static constexpr std::string_view distributions[] = {"uniform", "exponential", "lognormal",
                                                       "recorded"};
  if (v.is(Value::Kind::number)) {
    std::int64_t count = 0;
    if (!read(v, count, r, count_limits(limits))) return false;
    out.distribution = Distribution::constant({count});
    return true;
  }
  const std::optional<NamedBody> named = read_named(v, expected, r, ExampleFrom::caller);
  if (!named) return false;
  if (named->body == nullptr) return r.wrong(v, expected, ExampleFrom::caller);
  for (const std::string_view name : distributions) {
    if (name != named->name) continue;
    const Reader::Level level = r.enter(name);
    Distribution::Parameters parameters;
    if (!read_count_distribution(name, *named->body, parameters, r, count_limits(limits)))
      return false;
    out.distribution = Distribution(std::move(parameters));
    return true;
  }
  return r.unknown(named->name_at, named->name, distributions);
}

void write_json(JsonWriter& w, const CountDistribution& v) {
  const Distribution::Parameters& parameters = v.distribution.parameters();
  if (const auto* constant = std::get_if<distributions::Constant>(&parameters))
    return write_json(w, constant->value.ns);
  w.begin_object().key(name_of(v.distribution.kind()));
  if (const auto* exponential = std::get_if<distributions::Exponential>(&parameters)) {
    w.value(exponential->mean.ns);
  } else if (const auto* lognormal = std::get_if<distributions::Lognormal>(&parameters)) {
    write_json(w, LognormalCount{lognormal->median.ns, lognormal->sigma, lognormal->max->ns});
  } else if (const auto* uniform = std::get_if<distributions::Uniform>(&parameters)) {
    w.begin_array().value(uniform->range.min.ns).value(uniform->range.max.ns).end_array();
  } else {
    w.begin_array();
    for (const Duration each : std::get<distributions::Recorded>(parameters).values)
      w.value(each.ns);
    w.end_array();
  }
  w.end_object();
}

TypeInfo make_type_info(Type<CountDistribution>, const Limits& limits) {
  const TypeInfo count = type_info<std::int64_t>(count_limits(limits));
  const auto form = [](std::string_view name, const TypeInfo& body, std::string_view doc) {
    return TypeInfo::object(name, doc, {FieldInfo::required(name, body, doc)});
  };
  return TypeInfo::one_of(
      {count, form("uniform", TypeInfo::list_of(count), "The smallest and the largest value."),
       form("exponential", count, "The mean."),
       form("lognormal", type_info<LognormalCount>(), "The usual shape of measured lengths."),
       form("recorded", TypeInfo::list_of(count), "Values that are equally likely.")});
}

std::string InferenceWorkload::problem() const {
  for (std::size_t i = 0; i < trace.size(); ++i) {
    const std::string request = "request " + std::to_string(i + 1) + " of the trace ";
    if (i > 0 && trace[i].timestamp < trace[i - 1].timestamp) {
      return request + "is earlier than the one before it; sort the trace by timestamp";
    }
    const std::size_t hashes = trace[i].hash_ids.size();
    if (hashes > trace[i].input_length / trace_block + 1) {
      return request + "has " + std::to_string(hashes) + " hash_ids for " +
             std::to_string(trace[i].input_length) +
             " tokens; set trace_block to the tokens that each stands for";
    }
  }
  return {};
}

bool InferenceWorkload::has_hash_ids() const {
  return std::any_of(trace.begin(), trace.end(),
                     [](const TracedPrompt& each) { return !each.hash_ids.empty(); });
}

}  // namespace ballast::balancing
