#include "sim/extensions/programs/servers/membership.h"

#include <algorithm>
#include <utility>

#include "sim/protocol/host/payload.h"

namespace ballast::external {
namespace {

std::ptrdiff_t removals_of(const StepContext& context) {
  return std::ranges::count_if(context.pools->commands, [&](const OperatorCommand& each) {
    return each.what() == Administration::remove && !each.was_refused() &&
           each.request.command.value == context.self.value;
  });
}

}  // namespace

bool Membership::note_start(const StepContext& context, bool is_listed_as_spare) {
  removals_at_start_ = removals_of(context);
  if (std::exchange(has_started_, true)) return false;
  is_spare_ = is_listed_as_spare;
  return is_spare_;
}

void Membership::note_joining() {
  is_spare_ = false;
  removals_before_joining_ = removals_at_start_;
}

bool Membership::may_be_removed(const StepContext& context) const {
  return removals_of(context) > removals_before_joining_;
}

}  // namespace ballast::external
