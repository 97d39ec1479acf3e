
#include "algorithms/balancing/policy.h"
#include "sim/base/ring.h"

namespace ballast::balancing::join_idle_queue_policy {
namespace {

BALLAST_ENUM(Idle, own, reported);

struct Options {
  Idle idle = Idle::own;
  static constexpr std::string_view name = "join_idle_queue";
  static constexpr auto fields = Fields{field(
      "idle", &Options::idle,
      "How the balancer learns that an endpoint is idle. own: from its own requests, which is "
      "exact for a single balancer. reported: from endpoints with the option reports: idle.")};
};

// Keeps a queue of idle endpoints, without duplicates. With several balancers, an endpoint stays in
// the queue even if another balancer sends it a request. Papers differ on this point, and it
// changes the mean response time.
struct JoinIdleQueue final : PolicyOf<JoinIdleQueue, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "join_idle_queue";
  static constexpr std::string_view topic = "Least load";
  static constexpr std::string_view summary =
      "The endpoint that has been idle for longest, as far as known; if none is, any at random.";
  static constexpr std::string_view source =
      "Lu et al., Join-Idle-Queue, Performance Evaluation 2011";
  static constexpr PickRule rule = PickRule::nothing;

  Ring<std::uint32_t> queue;
  std::vector<std::uint8_t> queued;  // by endpoint: whether it is in the queue
  std::vector<std::uint32_t> active;
  static constexpr auto fields =
      Fields{field("queued", &JoinIdleQueue::queued), field("active", &JoinIdleQueue::active)};

  void changed(const Change& change) override {
    const bool begins = queued.empty();
    queued.resize(change.hosts.size());
    active.resize(change.hosts.size());
    if (!begins) return;
    for (const Candidate& candidate : change.candidates) join(candidate.endpoint);
  }
  void finished(const Finish& f) override {
    if (--active[f.endpoint] == 0 && options.idle == Idle::own) join(f.endpoint);
  }
  void reported(std::uint32_t endpoint, const LoadReport& report, Time) override {
    if (report.in_flight == 0 && options.idle == Idle::reported) join(endpoint);
  }

  Weighing weighing() const override { return Weighing::none; }

  const Candidate& pick(const Pick& p) override {
    const Candidate* picked = nullptr;
    while (!queue.empty() && picked == nullptr) {
      picked = p.candidates.find(queue.front());
      queued[queue.front()] = 0;
      queue.pop();
    }
    if (picked == nullptr) picked = &p.candidates[p.choose(p.candidates.size())];
    ++active[picked->endpoint];
    return *picked;
  }

 private:
  void join(std::uint32_t endpoint) {
    if (queued[endpoint] != 0) return;
    queue.push(endpoint);
    queued[endpoint] = 1;
  }
};

const RegisterPolicy<JoinIdleQueue> registered;

}  // namespace
}  // namespace ballast::balancing::join_idle_queue_policy
