#include "sim/extensions/programs/maelstrom/services.h"

#include "sim/extensions/programs/maelstrom/body.h"

namespace ballast::maelstrom {
namespace {

std::string error_reply(int code, const std::string& text) {
  return R"({"type":"error","code":)" + std::to_string(code) + R"(,"text":)" + to_json(text) + "}";
}

// Applies a read, a write or a cas to the value of its key, and returns the reply.
std::string apply_to(std::string& value, const Value& request) {
  const std::string& type = get(request, "type").text;
  if (type == "write") {
    value = canonical(get(request, "value"));
    return R"({"type":"write_ok"})";
  }
  if (type != "read" && type != "cas") return error_reply(10, "expected read, write or cas");
  const bool creates = type == "cas" && get(request, "create_if_not_exists").truth;
  if (value.empty() && !creates) return error_reply(20, "key does not exist");
  if (type == "read") return R"({"type":"read_ok","value":)" + value + "}";
  if (!value.empty() && value != canonical(get(request, "from"))) {
    return error_reply(22, "the key holds another value");
  }
  value = canonical(get(request, "to"));
  return R"({"type":"cas_ok"})";
}

}  // namespace

std::string Services::serve(std::string_view service, NodeId caller, const Value& request,
                            Stream& random) {
  if (service == "lin-tso") {
    if (get(request, "type").text != "ts") return error_reply(10, "expected ts");
    return R"({"type":"ts_ok","ts":)" + std::to_string(++time_) + "}";
  }
  Versions& versions = keys_[std::string(service) + canonical(get(request, "key"))];
  if (versions.empty()) versions.push_back({});
  if (service == "seq-kv") return sequential(versions, caller, request, random);
  if (service == "lww-kv") return last_write_wins(versions, request, random);
  return apply_to(versions[0].value, request);
}

// A request that changes nothing may take place in the past, but not before the caller's last one.
std::string Services::sequential(Versions& all, NodeId caller, const Value& request,
                                 Stream& random) {
  if (seen_.size() <= caller.value) seen_.resize(caller.value + 1);
  std::uint64_t& seen = seen_[caller.value];
  seen += random.below(sequential_time_ - seen + 1);
  std::size_t then = all.size() - 1;
  while (all[then].time > seen) --then;
  std::string value = all[then].value;
  std::string reply = apply_to(value, request);
  if (value == all[then].value) return reply;

  value = all.back().value;
  reply = apply_to(value, request);
  if (value != all.back().value) all.push_back({++sequential_time_, value});
  seen = sequential_time_;
  return reply;
}

// Each request goes to one of two replicas, which half of the time has heard from the other.
std::string Services::last_write_wins(Versions& replicas, const Value& request, Stream& random) {
  if (replicas.size() < 2) replicas.push_back({});
  const std::uint64_t chosen = random.below(2);
  Version& own = replicas[chosen];
  const Version& other = replicas[1 - chosen];
  if (random.below(2) == 0 && other.time > own.time) own = other;
  const std::string before = own.value;
  const std::string reply = apply_to(own.value, request);
  if (own.value != before || get(request, "type").text == "write") own.time = ++time_;
  return reply;
}

}  // namespace ballast::maelstrom
