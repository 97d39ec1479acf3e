// Maelstrom's services: three key-value stores and a timestamp oracle, which nodes may call.
#pragma once

#include <algorithm>
#include <array>
#include <map>

#include "sim/base/ids.h"
#include "sim/base/random.h"
#include "sim/base/value.h"

namespace ballast::maelstrom {

constexpr std::array<std::string_view, 4> service_names{"lin-kv", "seq-kv", "lww-kv", "lin-tso"};
inline bool is_service(std::string_view id) {
  return std::count(service_names.begin(), service_names.end(), id) > 0;
}

class Services {
 public:
  // Returns the body of the reply, without "in_reply_to".
  std::string serve(std::string_view service, NodeId caller, const Value& request, Stream& random);

 private:
  struct Version {
    std::uint64_t time = 0;
    std::string value;  // canonical JSON; empty if the key does not exist
  };
  using Versions = std::vector<Version>;

  std::string sequential(Versions& all, NodeId caller, const Value& request, Stream& random);
  std::string last_write_wins(Versions& replicas, const Value& request, Stream& random);

  std::map<std::string, Versions> keys_;  // by service and key
  std::vector<std::uint64_t> seen_;       // by node: the latest time of seq-kv that it has seen
  std::uint64_t sequential_time_ = 0;
  std::uint64_t time_ = 0;  // of lww-kv and lin-tso
};

}  // namespace ballast::maelstrom
