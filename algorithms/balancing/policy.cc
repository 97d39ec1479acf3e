#include "algorithms/balancing/policy.h"

#include <algorithm>
#include <utility>

#include "sim/base/similar_names.h"
#include "sim/protocol/register.h"

namespace ballast::balancing {
namespace {

// Policies register while static objects are constructed, in an order that the linker chooses. The
// list is kept sorted, so that nothing can depend on that order.
std::vector<PolicyEntry>& policy_entries() {
  static std::vector<PolicyEntry> all;
  return all;
}

const PolicyEntry* find_policy(std::string_view name) {
  for (const PolicyEntry& entry : policy_entries()) {
    if (entry.name == name) return &entry;
  }
  return nullptr;
}

// A product's name for a policy.
struct Alias {
  std::string_view name;
  std::string_view policy;
  // Unless it is empty, this becomes the value of the policy's first option.
  std::string_view dialect = {};
};
constexpr Alias policy_aliases[] = {{"roundrobin", "haproxy_round_robin"},
                                    {"static-rr", "static_round_robin"},
                                    {"leastconn", "least_connections", "haproxy_2"},
                                    {"least_conn", "least_connections"},
                                    {"ip_hash", "nginx_hash", "ip_hash"},
                                    {"ROUND_ROBIN", "edf_weighted_round_robin"},
                                    {"LEAST_REQUEST", "least_request"},
                                    {"RANDOM", "random"},
                                    {"RING_HASH", "ring_hash"},
                                    {"MAGLEV", "maglev"}};

Alias resolve_policy(std::string_view name) {
  for (const Alias& alias : policy_aliases) {
    if (alias.name == name) return alias;
  }
  return {name, name};
}

}  // namespace

void Policy::changed(const Change&) {}
void Policy::finished(const Finish&) {}
void Policy::reported(std::uint32_t, const LoadReport&, Time) {}
std::string Policy::validate(std::size_t, std::uint64_t) const { return {}; }
std::vector<std::uint64_t> Policy::ring_shares(std::span<const Host>) const { return {}; }
Weighing Policy::weighing() const { return Weighing::current; }

void register_policy(const PolicyEntry& entry) {
  register_entry({"policy", entry.name, entry.summary, entry.source, entry.options, entry.products,
                  entry.topic});
  std::vector<PolicyEntry>& all = policy_entries();
  const auto place = std::find_if(
      all.begin(), all.end(), [&](const PolicyEntry& other) { return entry.name < other.name; });
  all.insert(place, entry);
}

std::unique_ptr<Policy> make_policy(const PolicyChoice& choice) {
  const PolicyEntry* entry = find_policy(choice.text);
  return entry == nullptr ? nullptr : entry->make(choice.options);
}

void note_unused(const Notes& notes, std::string_view name, const PolicyChoice& choice,
                 const Peers& peers, const PolicyChoice& /*usual*/) {
  if (!choice.options.has_value()) return;
  find_policy(choice.text)->note_unused(notes.within(name), choice.text, choice.options, peers);
}

std::vector<std::string_view> policy_names() {
  std::vector<std::string_view> names;
  for (const PolicyEntry& entry : policy_entries()) names.push_back(entry.name);
  return names;
}

bool read(const Value& v, PolicyChoice& out, Reader& r, const Limits&) {
  const std::string expected = "the name of a policy (see `ballast list policies`)";
  const std::optional<NamedBody> named = read_named(
      v, expected + R"(, or one with its options, as in {"least_request": {"choices": 2}})", r,
      ExampleFrom::caller);
  if (!named) return false;
  const Alias resolved = resolve_policy(named->name);
  const PolicyEntry* entry = find_policy(resolved.policy);
  if (entry == nullptr) {
    std::vector<std::string_view> names = policy_names();
    for (const Alias& alias : policy_aliases) names.push_back(alias.name);
    return r.error(
        ErrorCode::unknown_name, named->name_at,
        std::string(r.path()) + " is " + in_quotes(named->name) + "; expected " + expected,
        closest(named->name, names));
  }
  const bool may_have_balancer_options =
      named->body != nullptr && resolved.policy == "smooth_weighted_round_robin";
  for (const char* key : {"max_fails", "fail_timeout"}) {
    if (const Value* misplaced = may_have_balancer_options ? named->body->find(key) : nullptr)
      return r.error(
          ErrorCode::unknown_key, misplaced->key_at,
          "max_fails and fail_timeout are options of the balancer; write them beside policy");
  }
  const ConfigSpec spec = entry->options();
  std::any options = spec.defaults;
  const Reader::Level level = r.enter(named->name);
  if (!resolved.dialect.empty()) {
    const Value dialect{.kind = Value::Kind::string, .text = std::string(resolved.dialect)};
    if (!spec.read_body({resolved.policy, &dialect}, options, r)) return false;
  }
  if (!spec.read_body(*named, options, r)) return false;
  const bool uses_defaults = named->body == nullptr && resolved.dialect.empty();
  out = {std::string(resolved.policy), uses_defaults ? std::any{} : std::move(options)};
  return true;
}

// The schema cannot name the policies: it is made before all of them have registered themselves.
TypeInfo make_type_info(Type<PolicyChoice>, const Limits&) {
  return TypeInfo::one_of(
      {TypeInfo::of(TypeInfo::Kind::text), TypeInfo::map_of(TypeInfo::of(TypeInfo::Kind::any))});
}

void write_json(JsonWriter& w, const PolicyChoice& v) {
  const PolicyEntry* entry = find_policy(v.text);
  if (entry == nullptr || !v.options.has_value()) {
    w.value(std::string_view(v.text));
    return;
  }
  w.begin_object().key(v.text);
  entry->options().write(w, v.options);
  w.end_object();
}

}  // namespace ballast::balancing
