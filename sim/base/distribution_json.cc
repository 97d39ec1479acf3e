// Distributions in scenarios: read, written and described.
#include "sim/base/distribution.h"
#include "sim/base/packed_list.h"
#include "sim/base/read.h"
#include "sim/base/type_info.h"
#include "sim/base/value.h"

namespace ballast {
namespace {

// {"name": value}, which reads as {"name": {"first member": value}}.
template <class T>
void write_short(JsonWriter& w, std::string_view name, const T& value) {
  w.begin_object().key(name);
  write_json(w, value);
  w.end_object();
}

}  // namespace

BALLAST_SHARED_LIST(Duration);

void write_json(JsonWriter& w, const Distribution& d) {
  if (const auto* constant = std::get_if<distributions::Constant>(&d.parameters())) {
    write_json(w, constant->value);
  } else if (const auto* uniform = std::get_if<distributions::Uniform>(&d.parameters())) {
    write_short(w, distributions::Uniform::name, uniform->range);
  } else if (const auto* empirical = std::get_if<distributions::Empirical>(&d.parameters());
             empirical != nullptr && !empirical->mean) {
    write_short(w, distributions::Empirical::name, empirical->points);
  } else if (const auto* recorded = std::get_if<distributions::Recorded>(&d.parameters());
             recorded != nullptr && recorded->values.size() <= longest_plain_list) {
    write_short(w, distributions::Recorded::name, recorded->values);
  } else {
    write_json(w, d.parameters());
  }
}

bool read(const Value& v, Distribution& out, Reader& r, const Limits& limits) {
  Distribution::Parameters parameters;
  if (v.is(Value::Kind::string)) {
    Duration value;
    if (!read(v, value, r, limits)) return false;
    parameters = distributions::Constant{value};
  } else if (v.is(Value::Kind::object)) {
    if (!read(v, parameters, r)) return false;
  } else {
    return r.wrong(v,
                   "a duration such as \"250ms\" or a distribution such as {\"uniform\": [\"1ms\", "
                   "\"20ms\"]}",
                   ExampleFrom::caller);
  }
  out = Distribution(std::move(parameters));
  return true;
}

TypeInfo make_type_info(Type<Distribution>, const Limits& limits) {
  // With a temporary list, GCC 15 warns of a bad delete that is not there.
  const std::vector parts{type_info<Duration>(limits), type_info<Distribution::Parameters>()};
  TypeInfo info = TypeInfo::one_of(parts);
  info.name = "distribution";
  info.definition = "distribution";
  info.doc = "A duration, or a distribution of durations.";
  return info;
}

void write_json(JsonWriter& w, const distributions::Point& point) {
  w.begin_array();
  write_json(w, point.quantile);
  write_json(w, point.value);
  w.end_array();
}

bool read(const Value& v, distributions::Point& out, Reader& r, const Limits&) {
  if (!v.is(Value::Kind::array) || v.children.size() != 2) {
    return r.wrong(v, "a quantile and its value, such as [\"50%\", \"1ms\"]", ExampleFrom::caller);
  }
  bool good = true;
  {
    const Reader::Level level = r.enter(0);
    good = read(v.children[0], out.quantile, r);
  }
  const Reader::Level level = r.enter(1);
  return read(v.children[1], out.value, r) && good;
}

TypeInfo make_type_info(Type<distributions::Point>, const Limits&) {
  return TypeInfo::list_of(TypeInfo::one_of({type_info<Ratio>(), type_info<Duration>()}));
}

}  // namespace ballast
