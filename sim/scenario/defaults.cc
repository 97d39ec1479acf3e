#include "sim/scenario/defaults.h"

#include <algorithm>

#include "sim/scenario/notes.h"
#include "sim/scenario/offered_load.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/stores.h"

namespace ballast {
namespace {

// Unless the file says otherwise, the workload begins when the real servers are ready. A slow
// start does not use up the default duration of a template.
bool await_servers(const Value& file, Scenario& s, Reader& r) {
  const std::optional<Duration> ready = programs().await_servers(s, r);
  if (!ready || !s.workload || s.workload->script || s.workload->start) return ready.has_value();
  s.workload->start = *ready;
  if (s.has_template() && s.open_keys.duration && *ready * 2 > s.duration) s.duration += *ready;
  return *ready < s.duration ||
         r.error(ErrorCode::conflict, file.at,
                 formatted("the servers are ready only after {}; raise the duration", *ready));
}

}  // namespace

void derive_early_defaults(const Value& file, Scenario& s) {
  const Value* workload = file.find("workload");
  const auto lacks = [&](const char* key) { return s.workload && workload->find(key) == nullptr; };
  s.open_keys = {.duration = file.find("duration") == nullptr,
                 .transport = !s.network.transport,
                 .retry_after = lacks("retry_after"),
                 .final_reads = lacks("final_reads"),
                 .write_once = lacks("write_once"),
                 .rate = s.workload && s.workload->load};
  const auto uses_tcp = [](const NodeGroup& group) { return group.traits().uses_tcp; };
  if (!s.network.transport && (!s.hardware.empty() || std::ranges::any_of(s.groups, uses_tcp)))
    s.network.transport = Transport::tcp;
  if (s.workload && s.open_keys.duration)
    s.duration = std::max(s.duration, end_of_recording(*s.workload));
}

bool derive_late_defaults(const Value& file, Scenario& s, const Value* earlier_trial, Reader& r) {
  const Value* workload = file.find("workload");
  if (s.open_keys.retry_after && reaches_product_without_retries(s))
    s.workload->retry_after.reset();
  if (const std::string problem = apply_load(s); !problem.empty())
    return r.error(ErrorCode::conflict, workload->key_at, problem);
  if (!s.check.safety && !s.check.linearizable) s.check.linearizable = usual_linearizable(s);
  if (needs_for_metrics(s, MetricNeeds::final_reads)) turn_on_final_reads(s);
  if (earlier_trial != nullptr) programs().recall_trial(s, *earlier_trial);
  return earlier_trial != nullptr || s.all_have(Ability::instant_start) ||
         await_servers(file, s, r);
}

// Whether the user has asked a question that fresh keys would answer too well.
static bool needs_contention(const Scenario& s) {
  const auto needs_it = [&](const Metric& each) { return needs_shared_keys(each, s); };
  return (s.check.linearizable && !s.check.linearizable->as_promised) ||
         std::ranges::any_of(s.asked_metrics, needs_it);
}

void turn_on_final_reads(Scenario& s) {
  // An option may ask that question after the file has been read.
  if (s.operations_on_shared_keys && needs_contention(s)) {
    s.workload->operations = *std::exchange(s.operations_on_shared_keys, {});
    s.workload->write_once = false;
  }
  if (s.client_count() == 0 || !s.open_keys.final_reads || s.workload->final_reads) return;
  Workload& workload = *s.workload;
  const std::vector<const NodeGroup*> stores = s.serving_groups(s.workload_target());
  const auto serves_reads = [](const NodeGroup* each) {
    return each->support(Operation::read).served;
  };
  if (stores.empty() || !std::ranges::all_of(stores, serves_reads) ||
      (s.has_pinned_clients() && !s.check.linearizable))
    return;
  workload.final_reads.emplace();
  if (!s.open_keys.write_once || workload.script || workload.keys > 1 ||
      workload.operations.write == 0 || shows_overwritten_losses(s) || needs_contention(s))
    return;
  Workload fresh = workload;
  fresh.write_once = true;
  if (fresh.operations.weights() == served_operations(*stores.front()).weights())
    fresh.operations = {.read = 1, .write = 1, .custom = fresh.operations.custom};
  if (!fresh.problem().empty()) return;
  s.operations_on_shared_keys = std::exchange(workload, std::move(fresh)).operations;
}

bool shows_overwritten_losses(const Scenario& s) {
  return s.workload->write_once ||
         (is_held_to_linearizability(s) && s.all_have(Ability::own_checks));
}

OperationMix served_operations(const NodeGroup& group) {
  const auto serves = [&](Operation o) { return group.support(o).served; };
  OperationMix mix{serves(Operation::read),
                   serves(Operation::write),
                   0,
                   serves(Operation::propose),
                   serves(Operation::work),
                   serves(Operation::delete_),
                   serves(Operation::add),
                   serves(Operation::enqueue),
                   serves(Operation::dequeue),
                   serves(Operation::acquire),
                   serves(Operation::release),
                   serves(Operation::append) && !serves(Operation::write)};
  for (const Operation each : group.algorithm->operations) {
    if (is_custom(each)) mix.custom[each] = serves(each);
  }
  return mix;
}

bool reaches_product_without_retries(const Scenario& s) {
  return std::ranges::any_of(s.reached_from(s.workload_target()), [](const NodeGroup* group) {
    return !group->traits().has_retrying_clients;
  });
}

Workload default_workload(const Scenario& s) {
  Workload usual = s.has_template() ? Workload::for_template() : Workload{};
  // The default target of a template is the first group with commands, which may be a later one.
  if (!s.has_template() || s.groups.size() == 1) usual.target = s.groups.front().name;
  return usual;
}

}  // namespace ballast
