// The finite resources of a node: CPU, NIC and disk. A resource without a cost
// schedules no event. sim/kernel/README.md gives the reasons for this model.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/byte_rate.h"
#include "sim/base/describe.h"
#include "sim/base/distribution.h"

namespace ballast {

struct CpuSpec {
  Distribution receive;
  Distribution send;
  Distribution per_byte;
  Distribution apply;
  Distribution request;
  std::optional<Distribution> read_request;
  std::optional<Distribution> batched_reply;
  std::optional<Distribution> refuse;
  std::uint32_t cores = 1;
  std::uint32_t queue = 10'000;
  std::optional<Duration> overtake_after = Duration{50'000'000};

  bool has_costs() const;
  static constexpr std::string_view name = "cpu";
  static constexpr std::string_view doc =
      "The CPU of each server. Messages and timers wait in one queue. A step occupies a core "
      "for the sum of its costs, and its records and messages leave when it ends.";
  static constexpr std::string_view example = R"({"receive": "20us"})";
  static constexpr Applies with_costs{&CpuSpec::has_costs, "every cost of a step is 0"};
  static constexpr auto fields = Fields{
      field("receive", &CpuSpec::receive, "The cost of each message from another node."),
      field("send", &CpuSpec::send, "The cost of each message to another node."),
      field("per_byte", &CpuSpec::per_byte, "The cost of each byte that is received or sent."),
      field("apply", &CpuSpec::apply,
            "The cost of each command that the node applies: of each fact `executed`, or of each "
            "`decided` if the algorithm states no other."),
      field("request", &CpuSpec::request,
            "The further cost of a client's request, such as parsing it and checking rights."),
      field("read_request", &CpuSpec::read_request,
            "Replaces `request` for a read; null for the same cost. A read that goes through the "
            "log also pays `apply`."),
      field("batched_reply", &CpuSpec::batched_reply,
            "Replaces `send` for each reply of a step after its first, because the replies to a "
            "batch share system calls; null for the same cost."),
      field("refuse", &CpuSpec::refuse,
            "The whole cost of a request that is refused before the queue; null for a tenth of "
            "`receive`. A busy CPU pays for at most ten refusals between two steps.")
          .applies(with_costs),
      field("cores", &CpuSpec::cores,
            "How many steps can run at once. Steps still begin and end in order. Most consensus "
            "libraries are one loop.")
          .at_least(1)
          .at_most(1'024)
          .applies(with_costs),
      field("queue", &CpuSpec::queue,
            "How many requests may wait, and how many other messages. Further requests are "
            "refused, and further messages are dropped. Timers always find room.")
          .at_least(1)
          .applies(with_costs),
      field("overtake_after", &CpuSpec::overtake_after,
            "A timer or a message of a peer that has waited this long goes before the requests of "
            "clients; null keeps the order of arrival.")
          .applies(with_costs)};
};

struct NicSpec {
  std::optional<ByteRate> bandwidth;
  std::optional<Duration> backlog = Duration{50'000'000};
  static constexpr std::string_view name = "nic";
  static constexpr std::string_view doc =
      "The NIC of each server. Datagrams leave one after the other, and TCP connections "
      "share it equally. A message has 8 bytes for each number in it, and the workload's "
      "value_size for each value.";
  static constexpr auto fields = Fields{
      field("bandwidth", &NicSpec::bandwidth, "The outgoing bandwidth; null for no limit."),
      field("backlog", &NicSpec::backlog,
            "Admission control: the node refuses requests while the NIC needs longer than "
            "this to send what waits for it; null for no limit. Over TCP, no peer counts "
            "for more than the least delayed of those that got the latest request, so a "
            "replica that catches up is no overload.")
          .only_if(&NicSpec::bandwidth, "the NIC has no bandwidth, so nothing waits for it")};
};

// The context of the conditions of DiskSpec; see sim/protocol/notes.h.
struct DiskFacts {
  std::string why_unwritten;  // This is empty if some node writes to the disk.
  bool has_delaying_fault = false;
};

struct DiskSpec {
  Distribution flush;
  std::optional<ByteRate> bandwidth = {};
  bool group_commit = true;
  static constexpr std::string_view name = "disk";
  static constexpr std::string_view doc =
      "Each node has a journal. A step's records become durable with a flush, and flushes run one "
      "at a time. Until then the step's messages wait, and a crash loses both records and "
      "messages.";
  static constexpr std::string_view example = R"({"flush": "2ms"})";
  static constexpr auto fields = Fields{
      field("flush", &DiskSpec::flush, "How long a flush takes; 0s flushes at once.")
          .for_example(R"("2ms")")
          .applies(&DiskFacts::why_unwritten),
      field("bandwidth", &DiskSpec::bandwidth,
            "Adds the time for the bytes of its records to each flush; null adds none.")
          .applies(&DiskFacts::why_unwritten),
      field("group_commit", &DiskSpec::group_commit,
            "Whether a flush covers all records that were written before it began. Otherwise each "
            "step that writes has a flush of its own.")
          .applies(&DiskFacts::why_unwritten)
          .only_if(
              [](auto& disk, const DiskFacts& facts) {
                return disk.flush.max() > Duration{} || disk.bandwidth || facts.has_delaying_fault;
              },
              "a flush takes no time; set flush")};
};

BALLAST_ENUM(Activity, receiving, sending, applying, refusing);

// The time for which a resource was busy, by activity and by the name of the message.
class BusyTime {
 public:
  struct Part {
    Activity activity = Activity::receiving;
    std::string message;  // empty for applying and refusing
    Duration time;
  };

  void add(Activity activity, std::string_view message, Duration time);
  // Adds all parts of `other`, or takes them away with a sign of -1.
  void add(const BusyTime& other, std::int64_t sign = 1);
  Duration total() const;
  const std::vector<Part>& parts() const { return parts_; }

 private:
  std::vector<Part> parts_;
};

// How much a node has used its resources. Work counts when it is taken on. The simulation never
// reads this.
struct Usage {
  BusyTime cpu;  // of all cores together
  BusyTime nic;
  // The time that grows with the load. A flush with group commit serves any number of steps, so
  // only the time for its bytes counts.
  Duration disk;
  std::uint64_t requests = 0;  // that have reached the algorithm
  std::uint64_t refused = 0;   // requests, before the CPU's queue

  void add(const Usage& other, std::int64_t sign = 1);
};

}  // namespace ballast
