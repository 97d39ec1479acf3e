// The floor: the least that a kernel with Ballast's semantics must do for a pool of 100 servers
// with two choices. It keeps a total order of events, keyed random streams, a fingerprint of each
// event, message and fact, nodes that can crash, links that can be cut or lossy, a virtual call for
// each handler, and checks that hear facts. It has no tracing, processors, clocks, retries or
// health.
//
//   floor REQUESTS    prints the mean latency in nanoseconds
#include <array>
#include <bit>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <iostream>
#include <memory>
#include <queue>
#include <string>
#include <vector>

namespace {

using Word = std::uint64_t;
using Node = std::uint32_t;
__extension__ using Wide = unsigned __int128;

constexpr Node client = 0, balancer = 1, first_endpoint = 2, endpoints = 100;
constexpr Node node_count = first_endpoint + endpoints;
constexpr Word mean_gap = 111'111, mean_service = 10'000'000, link_delay = 100'000;
constexpr std::size_t max_open = 1 << 14;  // requests

constexpr Word mix(Word z) {
  z = (z ^ z >> 30) * 0xBF58476D1CE4E5B9U;
  z = (z ^ z >> 27) * 0x94D049BB133111EBU;
  return z ^ z >> 31;
}

struct Stream {
  Word key = 0;
  Word next() { return mix(key += 0x9E3779B97F4A7C15U); }
  Node below(Node n) { return static_cast<Node>(Wide{next()} * n >> 64); }
};

// Holds ln(1 + i / 1024) in units of 2 ^ -30.
const auto logarithms = [] {
  std::array<Word, 1025> table{};
  for (std::size_t i = 0; i < table.size(); ++i)
    table[i] = static_cast<Word>(std::log(1 + static_cast<double>(i) / 1024) * (1 << 30));
  return table;
}();

Word exponential(Word random, Word mean) {
  const int zeros = std::countl_zero(random | 1);
  const Word rest = random << zeros << 1, i = rest >> 54;
  const Word ln =
      logarithms[i] + ((logarithms[i + 1] - logarithms[i]) * (rest >> 38 & 0xFFFF) >> 16);
  const Word halvings = static_cast<Word>(zeros) + 1;
  return static_cast<Word>(Wide{halvings * logarithms.back() - ln} * mean >> 30) + 1;
}

struct Message {
  bool is_answer = false;
  Word request = 0;
  Word work = 0;
};
enum Fact : std::uint8_t { invoked, admitted, routed, ended, returned };

class World;
struct Process {
  virtual ~Process() = default;
  virtual void receive(World& world, Node from, const Message& message) = 0;
  virtual void fire(World& /*world*/) {}
};
struct Check {
  virtual ~Check() = default;
  virtual void hear(Fact fact, Word request, Word now) = 0;
};

class World {
 public:
  World() : links_(std::size_t{node_count} * node_count) {}

  void add(std::unique_ptr<Process> process) {
    nodes_.push_back({std::move(process), {mix(nodes_.size() + 1)}});
  }
  void listen(Check& check, std::initializer_list<Fact> facts) {
    for (const Fact fact : facts) checks_[fact].push_back(&check);
  }

  void send(Node to, const Message& message) {
    for (const Word word : {Word{to}, Word{message.is_answer}, message.request, message.work})
      fold(word);
    Link& link = link_of(self_, to);
    if (link.loss != 0 && link.random.next() < link.loss) return;
    deliveries_.push_back({{now_ + link_delay, ++sequence_, to}, self_, message});
  }
  void state(Fact fact, Word request, Node peer = 0) {
    for (const Word word : {Word{fact}, request, Word{peer}}) fold(word);
    for (Check* check : checks_[fact]) check->hear(fact, request, now_);
  }
  void set_timer(Word after) { timers_.push({now_ + after, ++sequence_, self_}); }
  Stream& random() { return nodes_[self_].random; }
  Word fingerprint() const { return fingerprint_; }

  void step() {
    if (deliveries_.empty() || (!timers_.empty() && deliveries_.front().due > timers_.top())) {
      const Due due = timers_.top();
      timers_.pop();
      if (begin(due)) nodes_[self_].process->fire(*this);
      return;
    }
    const Delivery next = deliveries_.front();
    deliveries_.pop_front();
    if (!link_of(next.from, next.due.node).is_cut && begin(next.due))
      nodes_[self_].process->receive(*this, next.from, next.message);
  }

 private:
  struct Due {
    Word at;
    Word sequence;
    Node node;
    auto operator<=>(const Due&) const = default;
  };
  struct Delivery {
    Due due;
    Node from;
    Message message;
  };
  struct Machine {
    std::unique_ptr<Process> process;
    Stream random;
    bool is_up = true;
  };
  struct Link {
    Stream random;
    Word loss = 0;
    bool is_cut = false;
  };

  Link& link_of(Node from, Node to) { return links_[std::size_t{from} * node_count + to]; }
  void fold(Word word) {
    fingerprint_ = (fingerprint_ ^ word) * 0x9FB21C651E98DF25U;
    fingerprint_ ^= fingerprint_ >> 32;
  }
  bool begin(const Due& due) {
    now_ = due.at;
    self_ = due.node;
    fold(now_);
    fold(self_);
    return nodes_[self_].is_up;
  }

  std::vector<Machine> nodes_;
  std::vector<Link> links_;
  std::array<std::vector<Check*>, returned + 1> checks_;
  std::deque<Delivery> deliveries_;  // Equal delays keep them in order.
  std::priority_queue<Due, std::vector<Due>, std::greater<>> timers_;
  Word now_ = 0, sequence_ = 0, fingerprint_ = 1;
  Node self_ = client;
};

struct Latencies final : Check {
  void hear(Fact fact, Word request, Word now) override {
    Word& since = invoked_at[request % max_open];
    if (fact == invoked) {
      since = now;
      return;
    }
    const Word latency = now - since;
    const auto width = static_cast<Word>(std::bit_width(latency | 64));
    ++histogram[width * 64 + (latency >> (width - 7) & 63)];
    ++count;
    sum += latency;
  }
  std::vector<Word> invoked_at = std::vector<Word>(max_open);
  std::vector<Word> histogram = std::vector<Word>(std::size_t{65} * 64);
  Word count = 0, sum = 0;
};

// Each request is admitted, routed and ended, once and in this order.
struct Conservation final : Check {
  void hear(Fact fact, Word request, Word /*now*/) override {
    int& stage = stages[request % max_open];
    if (stage != fact - admitted) std::abort();
    stage = (stage + 1) % 3;
  }
  std::vector<int> stages = std::vector<int>(max_open);
};

struct Client final : Process {
  void fire(World& world) override {
    world.state(invoked, ++sent);
    world.send(balancer, {false, sent, world.random().next()});
    world.set_timer(exponential(world.random().next(), mean_gap));
  }
  void receive(World& world, Node from, const Message& answer) override {
    world.state(returned, answer.request, from);
  }
  Word sent = 0;
};

struct Balancer final : Process {
  void receive(World& world, Node from, const Message& message) override {
    if (message.is_answer) {
      --loads[from - first_endpoint];
      world.state(ended, message.request, from);
      world.send(client, message);
      return;
    }
    world.state(admitted, message.request, from);
    const Node a = world.random().below(endpoints), b = world.random().below(endpoints);
    const Node chosen = loads[b] < loads[a] ? b : a;
    ++loads[chosen];
    world.state(routed, message.request, chosen);
    world.send(first_endpoint + chosen, message);
  }
  std::array<int, endpoints> loads{};
};

struct Endpoint final : Process {
  void receive(World& world, Node /*from*/, const Message& request) override {
    queue.push_back(request);
    if (queue.size() == 1) serve(world);
  }
  void fire(World& world) override {
    world.send(balancer, {true, queue.front().request});
    queue.pop_front();
    if (!queue.empty()) serve(world);
  }
  void serve(World& world) const { world.set_timer(exponential(queue.front().work, mean_service)); }
  std::deque<Message> queue;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 64;
  const Word requests = std::stoull(argv[1]);
  World world;
  world.add(std::make_unique<Client>());
  world.add(std::make_unique<Balancer>());
  for (Node i = 0; i < endpoints; ++i) world.add(std::make_unique<Endpoint>());
  Latencies latencies;
  Conservation conservation;
  world.listen(latencies, {invoked, returned});
  world.listen(conservation, {admitted, routed, ended});
  world.set_timer(1);
  while (latencies.count < requests) world.step();
  std::cout << latencies.sum / latencies.count << ' ' << world.fingerprint() << '\n';
}
