#include "sim/kernel/cpu.h"

#include <utility>

namespace ballast {
namespace {

// A flood of requests thus slows a node down, but cannot stop it.
constexpr std::uint32_t paid_refusals = 10;

// `cost` times `factor`, at most about 36 years, so that sums of a few cannot overflow.
Duration multiplied(Duration cost, Ratio factor) {
  const Wide ns = Wide{static_cast<std::uint64_t>(cost.ns)} * factor.numerator / factor.denominator;
  return {static_cast<std::int64_t>(std::min(ns, Wide{1} << 60))};
}

}  // namespace

void Cpu::enqueue(Waiting waiting) {
  waiting.order = arrivals_++;
  const bool is_request = waiting.work >= Work::request;
  messages_ += !is_request && waiting.work != Work::timer;
  (is_request ? requests_ : queue_).push() = waiting;
}

Time Cpu::next_start(Time now) const {
  return std::max({now, costs_ ? std::ranges::min(free_at_) : now, slowed_until_.value_or(now)});
}

Cpu::Waiting Cpu::pop(Time now) {
  const auto overtakes = [&] {
    return costs_ && costs_->overtake_after &&
           now - queue_.front().since >= *costs_->overtake_after;
  };
  const bool is_request =
      queue_.empty() ||
      (!requests_.empty() && requests_.front().order < queue_.front().order && !overtakes());
  Ring<Waiting>& part = is_request ? requests_ : queue_;
  const Waiting head = part.front();
  part.pop();
  messages_ -= !is_request && head.work != Work::timer;
  end_service();
  return head;
}

void Cpu::clear(Time now, std::vector<std::uint32_t>& entries) {
  while (has_waiting()) entries.push_back(pop(now).entry);
  last_end_ = now;
  std::ranges::fill(free_at_, now);
}

void Cpu::charge(const Bill& bill, Activity activity, std::string_view message, Duration cost) {
  if (cost == Duration{}) return;
  if (bill.factor) cost = multiplied(cost, *bill.factor);
  bill.busy.add(activity, message, cost);
  due_ = saturating_add(Time{} + due_, cost) - Time{};
}

void Cpu::charge_message(const Bill& bill, Activity activity, Work work, std::string_view name,
                         std::uint64_t bytes) {
  const CpuSpec& costs = *costs_;
  const auto drawn = [&](const Distribution& cost, std::uint64_t times = 1) {
    return multiplied(cost.at(draws_.next()), {times, 1});
  };
  const bool is_batched =
      work == Work::reply && costs.batched_reply && std::exchange(has_replied_, true);
  Duration cost = drawn(activity == Activity::receiving ? costs.receive
                        : is_batched                    ? *costs.batched_reply
                                                        : costs.send);
  cost += drawn(costs.per_byte, bytes);
  if (work >= Work::request)
    cost += drawn(work == Work::read_request && costs.read_request ? *costs.read_request
                                                                   : costs.request);
  charge(bill, activity, name, cost);
}

void Cpu::charge_commands(const Bill& bill, const std::vector<Fact>& facts) {
  for (const Fact& fact : facts) executes_ = executes_ || fact.kind().executes_command;
  for (const Fact& fact : facts) {
    if (executes_ ? !fact.kind().executes_command : !fact.is<Decided>()) continue;
    charge(bill, Activity::applying, {}, costs_->apply.at(draws_.next()));
  }
}

// Lets the first free core pay what is due. Returns when it has done so.
Time Cpu::pay(Time now) {
  Time& core = first_free();
  return core = saturating_add(std::max(core, now), std::exchange(due_, {}));
}

Time Cpu::end_step(Time now) {
  refusals_ = 0;
  has_replied_ = false;
  return last_end_ = std::max(last_end_, pay(now));
}

void Cpu::pay_refusal(const Bill& bill, Time now) {
  if (!has_free_core(now) && refusals_ >= paid_refusals) return;
  ++refusals_;
  const std::uint64_t word = draws_.next();
  charge(bill, Activity::refusing, {},
         costs_->refuse ? costs_->refuse->at(word) : costs_->receive.at(word) / 10);
  pay(now);
}

}  // namespace ballast
