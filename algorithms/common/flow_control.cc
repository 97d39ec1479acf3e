#include "algorithms/common/flow_control.h"

#include <string>

#include "sim/base/rounded.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"

namespace ballast {

void note_slow_catch_up(std::uint64_t values, std::string_view option, Duration interval,
                        const Peers& peers, const Notes& notes) {
  const auto count = static_cast<std::int64_t>(values);
  const Duration sending = std::min(peers.value_sending_time, Duration::max() / count) * count;
  if (sending <= interval || peers.own().nodes.size() == 1) return;
  notes.adopt(
      setting_note("slow_catch_up", std::string(option),
                   formatted("may decide what a fault costs: it is {}, but a lagging replica may "
                             "get {} in one message, which occupies the NIC for {}",
                             rounded(interval), counted(values, "value"), rounded(sending)))
          .with("interval_ns", interval)
          .with("sending_ns", sending));
}

}  // namespace ballast
