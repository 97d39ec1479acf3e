// Reads, writes and describes a workload: its fields, and a key for each job model.
#include "sim/load/workload.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/packed_list.h"
#include "sim/base/wide.h"

namespace ballast {
namespace {

constexpr Limits speed_limits{0, 1'000'000};

std::optional<std::uint64_t> greatest_replayed_key(const Workload& workload) {
  std::optional<std::uint64_t> greatest;
  if (const auto* replay = std::get_if<Replay>(&workload.arrivals)) {
    for (const ReplayedRequest& each : replay->requests) greatest = std::max(greatest, each.key);
  }
  return greatest;
}

// This comes before the other keys, because it changes their defaults.
void read_template(const Value& v, ObjectReader& object, Workload& out, Reader& r) {
  if (v.find(TestTemplate::name) != nullptr) {
    out = Workload::for_template();
    TestTemplate::fields.each([&](const auto& field) {
      object.may_have(field.name, (*out.test_template).*field.member, field.limits);
    });
    return;
  }
  TestTemplate::fields.each([&](const FieldSpec& field) {
    const Value* given = object.take(field.name);
    if (given == nullptr) return;
    r.error(ErrorCode::conflict, given->key_at,
            formatted("{}.{} needs a \"template\"", r.path(), field.name));
    object.fail();
  });
}

bool exceeds(const Arrivals& arrivals, std::uint64_t per_second) {
  const auto is_above = [&](const Rate& rate) {
    return Wide{rate.count} * 1'000'000'000 >
           Wide{per_second} * static_cast<std::uint64_t>(rate.per.ns);
  };
  if (const auto* poisson = std::get_if<Poisson>(&arrivals)) return is_above(poisson->rate);
  if (const auto* periodic = std::get_if<Periodic>(&arrivals)) return is_above(periodic->rate);
  if (const auto* bursts = std::get_if<Bursts>(&arrivals))
    return is_above(bursts->rate) || is_above(bursts->base_rate);
  const auto* curve = std::get_if<RateCurve>(&arrivals);
  return curve != nullptr && std::ranges::any_of(curve->points, is_above, &RatePoint::rate);
}

}  // namespace

BALLAST_SHARED_LIST(std::string);

OperationMix::Weights OperationMix::weights() const {
  Weights all;
  fields.each([&](const auto& field) {
    if (this->*field.member > 0) all.emplace_back(operation_named(field.name), this->*field.member);
  });
  for (const auto& [operation, weight] : custom) {
    if (weight > 0) all.emplace_back(operation, weight);
  }
  SIM_ASSERT(std::ranges::is_sorted(all), "the fields have the order of Operation");
  return all;
}

std::uint64_t OperationMix::total() const {
  std::uint64_t sum = 0;
  for (const auto& [operation, weight] : weights()) sum += weight;
  return sum;
}

bool read(const Value& v, OperationMix& out, Reader& r, const Limits&) {
  ObjectReader object(v, r);
  for (auto& [operation, weight] : out.custom)
    object.may_have(name_of(operation), weight, {0, OperationMix::max_weight});
  OperationMix::fields.each(
      [&](const auto& field) { object.may_have(field.name, out.*field.member, field.limits); });
  return object.finish();
}

void write_json(JsonWriter& w, const OperationMix& mix) {
  write_members(w.begin_object(), mix);
  for (const auto& [operation, weight] : mix.weights()) {
    if (is_custom(operation)) w.member(name_of(operation), weight);
  }
  w.end_object();
}

Workload Workload::for_template() {
  Workload workload;
  workload.arrivals = Poisson{Rate{1, 1_s}};
  workload.timeout = 60_s;
  workload.retry_after.reset();
  workload.test_template.emplace();
  return workload;
}

std::string Workload::why_no_request_is_drawn() const {
  if (!script) return {};
  return test_template ? "the script lists every start" : "the script lists every request";
}

std::string Workload::why_no_time_is_drawn() const {
  return jobs.recorded_count() > 0 ? jobs.recording() + " gives the time of every request" : "";
}

// Beside a script, `keys` gets a note of its own.
std::string Workload::why_no_key_is_drawn() const {
  if (script) return {};
  if (operations.propose > 0 && operations.propose == operations.total())
    return "propose takes no key";
  return has_fresh_keys() ? "write_once and append choose their own keys" : "";
}

std::string Workload::why_no_popularity() const {
  if (jobs.recorded_count() > 0) return {};
  if (keys == 1) return "keys is 1";
  const auto* replay = std::get_if<Replay>(&arrivals);
  const auto has_key = [](const ReplayedRequest& each) { return each.key.has_value(); };
  if (replay == nullptr || !std::ranges::all_of(replay->requests, has_key)) return {};
  return "every replayed request has its key";
}

std::uint64_t OperationMix::built_in_total() const {
  std::uint64_t sum = total();
  for (const auto& [operation, weight] : custom) sum -= weight;
  return sum;
}

std::size_t Workload::recorded_count() const {
  const auto* replay = std::get_if<Replay>(&arrivals);
  return jobs.recorded_count() > 0 || replay == nullptr ? jobs.recorded_count()
                                                        : replay->requests.size();
}

Duration Workload::recorded_at(std::size_t index) const {
  const Duration at = jobs.recorded_count() > 0 ? jobs->recorded_at(index)
                                                : std::get<Replay>(arrivals).requests[index].at;
  const Wide ns = static_cast<Wide>(at.ns) * speed.denominator / speed.numerator;
  return {static_cast<std::int64_t>(std::min(ns, static_cast<Wide>(Duration::max().ns)))};
}

std::string Workload::problem() const {
  constexpr std::uint64_t max_per_second = 100'000'000;
  if (exceeds(arrivals, max_per_second))
    return "the arrival rate is above " + with_commas(max_per_second) + "/s, which is the limit";
  if (speed.is_zero()) return "speed is 0: nothing would ever come";
  if (speed != Ratio{1, 1} && recorded_count() == 0) return "speed needs a recording to play";
  if (const auto key = greatest_replayed_key(*this); key && *key >= keys) {
    return "a replayed request is about key " + std::to_string(*key) + ", but keys is " +
           std::to_string(keys);
  }
  if (has_fresh_keys() && (!key_names.empty() || recorded_count() > 0))
    return "write_once and append choose their own keys, and go with no recording or key_names";
  if (write_once && operations.built_in_total() > std::uint64_t{operations.read} + operations.write)
    return "write_once goes only with the operations read and write, and with custom ones";
  if (key_names.empty()) return {};
  if (key_names.size() > max_keys) return "there are more key_names than there may be keys";
  const auto is_nameless = [&](const ScriptedOperation& each) {
    return each.command().key >= keys;
  };
  if (script && std::any_of(script->begin(), script->end(), is_nameless)) {
    return "the script has a key beyond the last of key_names";
  }
  return {};
}

bool read(const Value& v, Workload& out, Reader& r, const Limits&) {
  ObjectReader object(v, r);
  read_template(v, object, out, r);
  Workload::fields.each([&]<class T, class C>(const Field<Workload, T, C>& field) {
    object.read_member(field, &(out.*field.member), &read_erased<T>);
  });
  for (const JobModelInfo& model : job_models()) {
    const Value* given = object.take(model.name);
    if (given == nullptr || given->is(Value::Kind::null)) continue;
    if (out.jobs && out.jobs.info != &model) {
      r.error(ErrorCode::conflict, given->key_at,
              "a workload has one job model; remove " + in_quotes(model.name) + " or " +
                  in_quotes(out.jobs.name()));
      object.fail();
    }
    const Reader::Level level = r.enter(model.name);
    out.jobs = {&model, model.config.defaults};
    if (!model.config.read(*given, out.jobs.config, r)) object.fail();
  }
  object.may_have("speed", out.speed, speed_limits);
  object.may_have("key_names", out.key_names);
  if (!out.key_names.empty()) {
    out.keys = out.key_names.size();
  } else if (const auto key = greatest_replayed_key(out); key && v.find("keys") == nullptr) {
    out.keys = std::min(*key, Workload::max_keys - 1) + 1;
  }
  return object.finish() && accept_unless(out.problem(), v, r);
}

void write_json(JsonWriter& w, const Workload& v) {
  w.begin_object();
  if (v.test_template) write_members(w, *v.test_template);
  write_members(w, v);
  if (v.speed != Ratio{1, 1} && v.recorded_count() > 0) write_json(w.key("speed"), v.speed);
  if (!v.key_names.empty()) write_json(w.key("key_names"), v.key_names);
  for (const JobModelInfo& model : job_models()) {
    w.key(model.name);
    if (v.jobs.info == &model) {
      model.config.write(w, v.jobs.config);
    } else {
      w.null();
    }
  }
  w.end_object();
}

TypeInfo make_type_info(Type<Workload>, const Limits&) {
  TypeInfo info = object_info(Workload{}, Workload::fields);
  // The further keys of the mix are custom operations.
  std::ranges::find(info.fields, OperationMix::name, &FieldInfo::name)->type.parts = {TypeInfo{}};
  for (FieldInfo& each : type_info<TestTemplate>().fields)
    info.fields.push_back(std::move(each).under("Test templates"));
  info.fields.push_back(
      FieldInfo::optional(
          "speed", type_info<Ratio>(speed_limits),
          "Plays a recording this many times as fast. Service times stay as they are.", "1")
          .under("Recordings"));
  info.fields.push_back(
      FieldInfo::optional("key_names", type_info<SharedList<std::string>>(),
                          "The text of each key, for policies that hash it. Their number replaces "
                          "keys. A recording whose keys are text sets this.",
                          "[]")
          .under("Recordings"));
  for (const JobModelInfo& model : job_models()) {
    TypeInfo options = model.config.info();
    options.may_be_null = true;
    info.fields.push_back(FieldInfo::optional(model.name, options, options.doc, "null"));
    info.fields.back().topic = "Jobs with a content";
  }
  return info;
}

}  // namespace ballast
