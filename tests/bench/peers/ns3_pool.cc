// The pool of floor.cc on ns-3's scheduler, with the same six events for a request, and with no
// fingerprint and no checks.
//
//   ns3_pool REQUESTS    prints the mean latency in nanoseconds
#if __has_include(<ns3/core-module.h>)  // The linters also run without ns-3.
#include <ns3/core-module.h>

#include <array>
#include <cstdint>
#include <deque>
#include <iostream>
#include <string>

namespace {

using ns3::Simulator;
using ns3::Time;

class Pool {
 public:
  explicit Pool(std::int64_t requests) : requests_(requests) {}

  void arrive() {
    Simulator::Schedule(link_delay_, &Pool::route, this, Simulator::Now());
    Simulator::Schedule(exponential(111'111), &Pool::arrive, this);
  }
  std::int64_t mean_latency() const { return sum_ / requests_; }

 private:
  static constexpr std::uint32_t endpoints = 100;

  Time exponential(double mean) {
    return ns3::NanoSeconds(static_cast<std::uint64_t>(times_->GetValue(mean, 0)));
  }
  void route(const Time& invoked) {
    const std::uint32_t a = choices_->GetInteger(0, endpoints - 1);
    const std::uint32_t b = choices_->GetInteger(0, endpoints - 1);
    const std::uint32_t chosen = loads_[b] < loads_[a] ? b : a;
    ++loads_[chosen];
    Simulator::Schedule(link_delay_, &Pool::enqueue, this, chosen, invoked);
  }
  void enqueue(std::uint32_t endpoint, const Time& invoked) {
    queues_[endpoint].push_back(invoked);
    if (queues_[endpoint].size() == 1) serve(endpoint);
  }
  void serve(std::uint32_t endpoint) {
    Simulator::Schedule(exponential(10'000'000), &Pool::finish, this, endpoint);
  }
  void finish(std::uint32_t endpoint) {
    Simulator::Schedule(link_delay_, &Pool::pass_back, this, endpoint, queues_[endpoint].front());
    queues_[endpoint].pop_front();
    if (!queues_[endpoint].empty()) serve(endpoint);
  }
  void pass_back(std::uint32_t endpoint, const Time& invoked) {
    --loads_[endpoint];
    Simulator::Schedule(link_delay_, &Pool::answer, this, invoked);
  }
  void answer(const Time& invoked) {
    sum_ += (Simulator::Now() - invoked).GetNanoSeconds();
    if (++answered_ == requests_) Simulator::Stop();
  }

  Time link_delay_ = ns3::MicroSeconds(100);
  ns3::Ptr<ns3::ExponentialRandomVariable> times_ =
      ns3::CreateObject<ns3::ExponentialRandomVariable>();
  ns3::Ptr<ns3::UniformRandomVariable> choices_ = ns3::CreateObject<ns3::UniformRandomVariable>();
  std::array<int, endpoints> loads_{};
  std::array<std::deque<Time>, endpoints> queues_;
  std::int64_t requests_;
  std::int64_t answered_ = 0;
  std::int64_t sum_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 64;
  Pool pool(std::stoll(argv[1]));
  Simulator::ScheduleNow(&Pool::arrive, &pool);
  Simulator::Run();
  std::cout << pool.mean_latency() << '\n';
  Simulator::Destroy();
}
#endif
