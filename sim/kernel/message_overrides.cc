#include "sim/kernel/message_overrides.h"

#include <algorithm>
#include <utility>

namespace ballast {

MessageOverrides::MessageOverrides(std::vector<MessageOverride> fates) {
  for (MessageOverride& fate : fates) {
    auto kind = std::find_if(kinds_.begin(), kinds_.end(), [&](const Kind& known) {
      return known.from == fate.from && known.to == fate.to && known.message == fate.message;
    });
    if (kind == kinds_.end()) {
      kinds_.push_back({fate.from, fate.to, fate.message, 0, {}});
      kind = kinds_.end() - 1;
    }
    kind->fates.push_back(std::move(fate));
  }
}

void MessageOverrides::change(NodeId from, NodeId to, std::string_view message, Time now,
                              Delivery& delivery) {
  for (Kind& kind : kinds_) {
    if (kind.from != from || kind.to != to || kind.message != message) continue;
    const std::uint64_t nth = ++kind.sent;
    const auto fate = std::find_if(kind.fates.begin(), kind.fates.end(),
                                   [&](const MessageOverride& each) { return each.nth == nth; });
    if (fate == kind.fates.end()) return;
    if (delivery.arrivals == 0 && delivery.reason != DropReason::lost) return;
    if (fate->lost) {
      delivery = {};
      return;
    }
    if (fate->delay) {
      delivery.arrivals = std::max<std::uint8_t>(delivery.arrivals, 1);
      delivery.at[0] = saturating_add(now, *fate->delay);
    }
    if (fate->copy && delivery.arrivals > 0) {
      delivery.arrivals = 2;
      delivery.at[1] = saturating_add(now, *fate->copy);
    }
    return;
  }
}

}  // namespace ballast
