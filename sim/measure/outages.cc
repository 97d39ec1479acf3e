#include "sim/measure/outages.h"

#include <utility>

#include "sim/base/assert.h"
#include "sim/base/wide.h"

namespace ballast {
namespace {

// The first of the two wins a tie.
std::optional<Outage> longer_outage(const std::optional<Outage>& a,
                                    const std::optional<Outage>& b) {
  return b && (!a || b->downtime() > a->downtime()) ? b : a;
}

}  // namespace

[[gnu::flatten]] const Outage* OutageTracker::record(RequestEvent event, Time at) {
  if (event == RequestEvent::began) {
    if (!ongoing_) ongoing_ = Outage{{at, at}, {}, 0, 0, /*is_first=*/!has_succeeded_};
    if (open_++ == 0) ongoing_->pause += at - ongoing_->to;
    if (std::exchange(is_abandoned_, false)) excused_ = ongoing_->pause;
    ++ongoing_->requests;
    return nullptr;
  }
  SIM_ASSERT(open_ > 0 && ongoing_, "a request ends only after it has begun");
  --open_;
  if (event == RequestEvent::failed) {
    ++ongoing_->failures;
    if (!doubts_failures_) ongoing_->pause = excused_;
    ongoing_->to = at;
    return nullptr;
  }
  if (event == RequestEvent::abandoned) {
    is_abandoned_ = open_ == 0;
    if (is_abandoned_) excused_ = ongoing_->pause;
    ongoing_->to = at;
    return nullptr;
  }
  has_succeeded_ = true;
  return end_outage(at);
}

const Outage* OutageTracker::record_other_success(Time at) {
  if (!ongoing_) return nullptr;
  has_succeeded_ = true;
  return end_outage(open_ > 0 ? at : ongoing_->to);
}

const Outage* OutageTracker::end_outage(Time at) {
  ended_ = *ongoing_;
  ended_.to = at;
  std::optional<Outage>& longest = ended_.is_first ? longest_first_ : longest_later_;
  if (!longest || ended_.downtime() > longest->downtime()) longest = ended_;
  ongoing_.reset();
  excused_ = {};
  if (open_ > 0) ongoing_ = Outage{{at, at}};
  return &ended_;
}

std::optional<Outage> OutageTracker::ongoing(Time now) const {
  std::optional<Outage> outage = ongoing_;
  if (outage) outage->is_final = true;
  if (open_ > 0) outage->to = now;
  return outage;
}

std::optional<Outage> OutageTracker::longest(Time now) const {
  return longer_outage(longer_outage(longest_first_, longest_later_), ongoing(now));
}

std::optional<Outage> OutageTracker::longest_after_first_success(Time now) const {
  return has_succeeded_ ? longer_outage(longest_later_, ongoing(now)) : std::nullopt;
}

// The chance is at most attempts * (unserved / asked) ^ streak, by the union bound.
bool is_streak_significant(std::uint64_t streak, std::uint64_t unserved, std::uint64_t asked,
                           std::uint64_t attempts) {
  constexpr Wide certain = Wide{1} << 40, level = certain / 20;
  if (unserved >= asked) return false;
  Wide chance = certain * attempts;
  for (; streak > 0 && chance >= level; --streak) chance = chance * unserved / asked;
  return chance < level;
}

}  // namespace ballast
