#include <algorithm>
#include <tuple>
#include <utility>

#include "algorithms/balancing/policy.h"

namespace ballast::balancing::haproxy_round_robin_policy {
namespace {

constexpr std::int64_t steps = 16;  // of slow start; a weight counts so many times

// A round has a position for each unit of weight, numbered from its length on. A server that has
// had a turn is due again total / weight positions later. Each pick takes the server that is due;
// if none is, the heaviest that has had no turn in this round; if there is none, the one that is
// due first.
struct HaproxyRoundRobin final : PolicyOf<HaproxyRoundRobin> {
  static constexpr std::string_view name = "haproxy_round_robin";
  static constexpr std::string_view topic = "Round robin and random";
  static constexpr std::string_view summary =
      "Turns in proportion to the weights, the heaviest first, as HAProxy takes them.";
  static constexpr std::string_view source = "HAProxy, lb_fwrr.c";
  static constexpr std::string_view products = "HAProxy: roundrobin";
  static constexpr PickRule rule = PickRule::nothing;

  // A server waits for nothing, for its first turn in this round, a further one, or the next
  // round.
  enum Line : std::uint8_t { out, fresh, running, done };
  struct Server {
    std::uint8_t line = out;
    std::uint64_t ticket = 0;  // when it joined the line
    std::int64_t weight = 0;   // 0 while down
    std::int64_t last = 0;     // the position at which it was last due
    std::int64_t due = 0;
    std::int64_t rest = 0;  // what the divisions by `weight` have left over
    static constexpr auto fields =
        Fields{field("line", &Server::line),     field("ticket", &Server::ticket),
               field("weight", &Server::weight), field("last", &Server::last),
               field("due", &Server::due),       field("rest", &Server::rest)};

    // The least is the first of its line.
    std::tuple<std::int64_t, std::int64_t, std::uint64_t> rank() const {
      if (line == fresh) return {0, -weight, ticket};
      return {due, -((weight - rest + steps - 1) / steps), ticket};
    }
  };
  std::vector<Server> servers;  // by endpoint
  std::int64_t total = 0;       // of the weights
  std::int64_t length = 0;      // the total when this round began
  std::int64_t position = 0;
  std::uint64_t tickets = 0;
  static constexpr auto fields = Fields{field("servers", &HaproxyRoundRobin::servers),
                                        field("length", &HaproxyRoundRobin::length),
                                        field("position", &HaproxyRoundRobin::position)};

  void changed(const Change& change) override {
    const bool first = servers.empty();
    servers.resize(change.hosts.size());
    for (std::uint32_t i = 0; i < servers.size(); ++i) {
      Server& server = servers[i];
      const std::int64_t weight = weight_of(change, i);
      if (weight == server.weight) continue;
      total += weight - std::exchange(server.weight, weight);
      if (weight == 0) {
        server.line = out;
      } else if (first || server.line == fresh) {
        join(server, fresh);
      } else if (server.line == out) {
        server.due = position + (total + length - position) / weight;
        await_turn(server);
      } else {
        server.due = std::min(server.due, server.last + total / weight);
        if (server.due < position + 2) server.due = position + total / weight;
        server.rest = 0;
        await_turn(server);
      }
    }
    if (first) position = length = total;
  }

  PolicyInput input() const override { return PolicyInput::nothing; }

  // An excluded server loses its turn.
  const Candidate& pick(const Pick& p) override {
    if (length == 0) position = length = total;
    std::vector<Server*> skipped;
    bool new_round = false;
    while (true) {
      const Candidate* next = next_of(p.candidates);
      if (next == nullptr) {
        begin_round();
        new_round = true;
        continue;
      }
      Server& server = servers[next->endpoint];
      take_turn(server);
      if (!p.allows(*next)) {
        skipped.push_back(&server);
        continue;
      }
      await_turn(server);
      for (; !skipped.empty(); skipped.pop_back()) {
        new_round ? join(*skipped.back(), fresh) : await_turn(*skipped.back());
      }
      return *next;
    }
  }

 private:
  // Slow start raises the weight in sixteenths, rounded up.
  static std::int64_t weight_of(const Change& change, std::uint32_t endpoint) {
    const Candidate* up = change.candidates.find(endpoint);
    if (up == nullptr) return 0;
    const std::uint64_t full = change.hosts[endpoint].weight;
    const auto reached =
        static_cast<std::int64_t>(up->weight * steps / (full * change.weight_multiplier));
    return static_cast<std::int64_t>(full) * std::min(reached + 1, steps);
  }

  void join(Server& server, Line line) {
    server.line = line;
    server.ticket = ++tickets;
  }
  void await_turn(Server& server) {
    join(server, server.due < length + std::min(length, total) ? running : done);
  }
  void begin_round() {
    for (Server& server : servers) {
      if (server.line == done) server.line = fresh;
    }
    position = length = total;
  }
  // Null at the end of a round.
  const Candidate* next_of(const Candidates& candidates) const {
    const Candidate* heads[done + 1] = {};
    for (const Candidate& each : candidates) {
      const Server& server = servers[each.endpoint];
      const Candidate*& head = heads[server.line];
      if (head == nullptr || server.rank() < servers[head->endpoint].rank()) head = &each;
    }
    const bool is_due =
        heads[running] != nullptr && servers[heads[running]->endpoint].due <= position;
    return is_due || heads[fresh] == nullptr ? heads[running] : heads[fresh];
  }
  void take_turn(Server& server) {
    if (server.line == fresh) {
      server.due = position;
      server.rest = 0;
    }
    server.line = out;
    server.last = server.due;
    server.due += total / server.weight;
    server.rest += total % server.weight;
    if (server.rest >= server.weight) {
      server.rest -= server.weight;
      ++server.due;
    }
    ++position;
  }
};

const RegisterPolicy<HaproxyRoundRobin> registered;

}  // namespace
}  // namespace ballast::balancing::haproxy_round_robin_policy
