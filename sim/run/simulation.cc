#include "sim/run/simulation.h"

#include <vector>

#include "sim/kernel/request_interceptor.h"
#include "sim/run/readiness.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

// Suppresses the duplicates of a request in a rerun, to test whether they have caused a violation.
//
// Acts like a store with sessions, for a single request. From `first_event` on, no node sees a copy
// of the request. The copy gets the latest successful answer instead, if a node has sent one.
class RequestDeduplicator final : public RequestInterceptor {
 public:
  RequestDeduplicator(RequestId request, EventId first_event)
      : request_(request), first_event_(first_event) {}

  std::unique_ptr<RequestInterceptor> clone() const override {
    return std::make_unique<RequestDeduplicator>(*this);
  }
  void see_answer(const Answer& answer) override {
    if (answer.request == request_ && answer.response.outcome == Outcome::ok) answer_ = answer;
  }
  bool intercepts(const RequestId& request, EventId event) const override {
    return event >= first_event_ && request == request_;
  }
  std::optional<Answer> substitute_answer() const override { return answer_; }

 private:
  RequestId request_;
  EventId first_event_;
  std::optional<Answer> answer_;
};

}  // namespace

Simulation::Simulation(const Scenario& scenario, const RunDemands& demands,
                       const RunOptions& options)
    : workload_start(Time{} + start_of_workload(scenario)),
      world(build_world(scenario, workload_start - Time{})),
      injector(scenario.faults, scenario.named_groups(), scenario.seed),
      driver(scenario.has_template() ? programs().make_driver(scenario) : nullptr),
      observer(scenario, demands, options, injector, driver.get()),
      catch_ups(scenario, observer.voters()) {
  observer.listen(catch_ups);
  if (const auto& duplicate = options.request_to_deduplicate)
    world.intercept_requests(
        std::make_unique<RequestDeduplicator>(duplicate->first, duplicate->second));
}

Simulation::Simulation(const Simulation& other)
    : workload_start(other.workload_start),
      world(other.world),
      injector(other.injector),
      driver(other.driver ? other.driver->clone() : nullptr),
      observer(other.observer, injector, driver.get()),
      catch_ups(other.catch_ups) {
  observer.listen(catch_ups);
  world.observe(&observer);
}

void Simulation::boot() {
  world.observe(&observer);
  world.boot();
  if (driver) driver->act(world, injector);
  observer.after_step(world);
}

// The driver may have let faults resume, so the injector acts after it.
Simulation::Step Simulation::step_with_driver(Time limit) {
  const Time due = driver->next_at();
  Step done = step_world(std::min(limit, due));
  if (done == Step::idle) {
    if (due > limit || due == Time::max()) return done;
    world.advance(due);
    done = Step::faults;
  }
  if (!observer.violations().empty()) return done;
  driver->act(world, injector);
  inject_faults();
  observer.after_step(world);
  return done;
}

void Simulation::inject_faults() {
  observer.update_leaders(world);  // A fault may wait for the role that the last event has given.
  injector.act(world);
  if (injector.rollouts().empty()) return;
  std::vector<NodeId> behind = injector.nodes_to_catch_up();
  std::erase_if(behind, [this](NodeId node) { return catch_ups.has_caught_up(node, world.now()); });
  injector.continue_rollouts(world, behind);
}

}  // namespace ballast
