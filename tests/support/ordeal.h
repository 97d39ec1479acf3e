// A randomised stress test of a group, without the kernel. Messages are lost, duplicated and
// reordered, links are cut, timers fire at any time, disks are slow, and crashes lose unflushed
// records. Events have no timing, so rare interleavings appear quickly.
//
//   Ordeal<Raft>::Settings settings;
//   settings.seed = 7;
//   settings.checkers = {"log_matching"};
//   settings.request = some_request;
//   Ordeal<Raft> ordeal(settings);
//   ordeal.run(1000);
//   CHECK(ordeal.violations().empty());
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/bench.h"
#include "tests/support/checks.h"

namespace ballast {

template <Protocol P>
class Ordeal {
 public:
  struct Settings {
    std::uint64_t seed = 0;  // everything that happens is drawn from it
    std::uint32_t nodes = 3;
    typename P::Config config;
    std::vector<TestCheck> checkers;
    Request (*request)(std::uint64_t number, Stream& random) = nullptr;  // the next one, from 1
  };

  // The seed also decides how likely each kind of fault is in this run (swarm testing).
  explicit Ordeal(const Settings& settings)
      : random_(settings.seed, Purpose::fault, 0), request_(settings.request) {
    for (std::uint32_t i = 1; i <= settings.nodes; ++i) group_.nodes.push_back({i});
    checks_ = checks_for(group_, settings.checkers);
    for (const NodeId node : group_.nodes) {
      places_.emplace_back(node, group_.nodes, settings.config);
      cut_.emplace_back(settings.nodes, false);
    }
    draw_weights();
    for (const NodeId node : group_.nodes) take(node, at(node).bench.start());
  }

  // Runs up to `steps` random steps, and stops at a violation. Returns the number of steps run.
  std::uint64_t run(std::uint64_t steps) {
    std::uint64_t done = 0;
    while (done < steps && checks_.violations().empty()) {
      act(static_cast<Action>(draw(weights_)));
      ++done;
    }
    return done;
  }

  // Runs without faults; timers fire only when nothing else is pending. Returns whether `done`
  // became true within `rounds`.
  template <class Done>
  bool recovers(int rounds, Done done) {
    for (auto& links : cut_) links.assign(links.size(), false);
    for (const NodeId node : group_.nodes) restart(node);
    for (int round = 0; round < rounds && checks_.violations().empty(); ++round) {
      if (!all_arrives().empty()) continue;
      if (done(*this)) return true;
      fire(random_node(), random_.below(timers));
    }
    return false;
  }

  // Call after recovers(). Runs without requests and with only these timers, and returns whether
  // the second half of the rounds has only heartbeats. Detects endless retransmissions.
  template <class IsHeartbeat>
  bool falls_silent(int rounds, std::vector<typename P::Timer> running, IsHeartbeat is_heartbeat) {
    int last_word = 0;
    for (int round = 0; round < rounds && checks_.violations().empty(); ++round) {
      const std::vector<Envelope> arrived = all_arrives();
      for (const Envelope& letter : arrived) {
        if (!is_heartbeat(letter.message)) last_word = round;
      }
      if (!arrived.empty()) continue;
      for (const NodeId node : group_.nodes) {
        for (const auto timer : running) fire(node, static_cast<std::size_t>(timer));
      }
    }
    return last_word < rounds / 2;
  }

  void ask(NodeId node) { take(node, at(node).bench.ask(request_(++requests_, random_))); }

  const std::vector<NodeId>& nodes() const { return group_.nodes; }
  StateOf<P> state(NodeId node) const { return places_[node.value - 1].bench.state(); }
  const Violations& violations() const { return checks_.violations(); }
  // How many facts of one kind were heard, by their place in the variant.
  template <class F>
  std::uint64_t heard() const {
    return checks_.stated(facts<F>());
  }

 private:
  using Node = Bench<P>;
  enum Action { deliver, lose, duplicate, fire_timer, flush, crash, boot, request, cut, actions };
  static constexpr std::size_t timers = enumerators(typename P::Timer{}).size();

  struct Envelope {
    NodeId from;
    NodeId to;
    typename P::Message message;
  };
  // The effects of a step that wait for a flush.
  struct Unwritten {
    typename Node::Result result;
    std::size_t records;  // in the journal, this step's included
    EventId event;
  };
  struct Place {
    Place(NodeId node, const std::vector<NodeId>& members, const typename P::Config& config)
        : bench(node, members, config) {}
    Node bench;
    bool up = true;
    Life life{1};
    std::deque<Unwritten> unwritten;
    std::size_t durable = 0;  // records
    std::array<bool, timers> armed = {};
  };

  // Flushes all disks and delivers all messages in flight. Returns those messages.
  std::vector<Envelope> all_arrives() {
    for (const NodeId node : group_.nodes) {
      while (!at(node).unwritten.empty()) write_next(node);
    }
    std::vector<Envelope> arriving;
    arriving.swap(network_);
    for (const Envelope& letter : arriving) deliver_letter(letter);
    return arriving;
  }

  Place& at(NodeId node) { return places_[node.value - 1]; }
  NodeId random_node() { return group_.nodes[random_.below(group_.nodes.size())]; }
  std::uint64_t between(std::uint64_t min, std::uint64_t max) {
    return min + random_.below(max - min + 1);
  }

  void draw_weights() {
    weights_[deliver] = between(50, 200);
    weights_[lose] = between(0, 15);
    weights_[duplicate] = between(0, 10);
    weights_[fire_timer] = between(1, 8);
    weights_[flush] = between(20, 150);
    weights_[crash] = between(0, 3);
    weights_[boot] = between(3, 10);
    weights_[request] = between(2, 20);
    weights_[cut] = between(0, 3);
  }
  std::size_t draw(const std::array<std::uint64_t, actions>& weights) {
    std::uint64_t drawn =
        random_.below(std::accumulate(weights.begin(), weights.end(), std::uint64_t{0}));
    std::size_t index = 0;
    while (drawn >= weights[index]) drawn -= weights[index++];
    return index;
  }

  void act(Action action) {
    const NodeId node = random_node();
    switch (action) {
      case deliver:
        return deliver_letter(take_letter());
      case lose:
        take_letter();
        return;
      case duplicate:
        // Limit the messages in flight, so that duplicates do not crowd out everything else.
        if (network_.empty() || network_.size() > 200) return;
        return deliver_letter(Envelope(network_[random_.below(network_.size())]));
      case fire_timer:
        return fire(node, random_.below(timers));
      case flush:
        if (!at(node).unwritten.empty()) write_next(node);
        return;
      case crash:
        if (!may_crash(node)) return;
        at(node).up = false;
        at(node).unwritten.clear();
        at(node).armed = {};
        checks_.crashed(0, node, now());
        return;
      case boot:
        return restart(node);
      case request:
        if (at(node).up) ask(node);
        return;
      case cut: {
        const NodeId other = random_node();
        cut_[node.value - 1][other.value - 1] = random_.below(2) == 0;
        return;
      }
      case actions:
        return;
    }
  }

  // A diskless algorithm tolerates the loss of state on a minority only.
  bool may_crash(NodeId node) {
    if constexpr (requires(const P& process) { process.remembers(); }) {
      std::size_t remembering = 0;
      for (const NodeId other : group_.nodes) {
        remembering += other != node && at(other).up && at(other).bench.node().remembers();
      }
      return remembering >= majority(group_.nodes.size());
    }
    return true;
  }

  // Removes a letter from the network; an empty letter if there is none.
  Envelope take_letter() {
    if (network_.empty()) return {};
    const std::size_t which = random_.below(network_.size());
    std::swap(network_[which], network_.back());
    Envelope letter = std::move(network_.back());
    network_.pop_back();
    return letter;
  }
  void deliver_letter(const Envelope& letter) {
    if (!letter.to || !at(letter.to).up || cut_[letter.from.value - 1][letter.to.value - 1]) return;
    take(letter.to, at(letter.to).bench.receive(letter.from, letter.message));
  }
  void fire(NodeId node, std::size_t timer) {
    if (!at(node).armed[timer]) return;
    at(node).armed[timer] = false;
    take(node, at(node).bench.fire(static_cast<typename P::Timer>(timer)));
  }
  void restart(NodeId node) {
    Place& place = at(node);
    if (place.up) return;
    place.up = true;
    place.life = place.life.next();
    take(node, place.bench.crash_and_recover(place.durable));
  }

  // The write-ahead rule: timers act at once, and so does what rests on no record. The rest waits
  // for the records of this and of all earlier steps.
  void take(NodeId node, typename Node::Result result) {
    event_ = event_.next();
    Place& place = at(node);
    if (!result.broken.empty()) {
      checks_.violations().raise(
          {"ensure", std::string(result.broken), event_, now(), node, {event_}});
    }
    for (const TimerChange& change : result.timers) place.armed[change.timer] = !change.cancel;
    leave(node, result, 0, result.stated_ahead, 0, result.sent_ahead, event_);
    const bool waits = !result.persist.empty() || !place.unwritten.empty();
    place.unwritten.push_back({std::move(result), place.bench.journal().size(), event_});
    if (!waits) write_next(node);
  }
  void write_next(NodeId node) {
    Place& place = at(node);
    Unwritten done = std::move(place.unwritten.front());
    place.unwritten.pop_front();
    place.durable = done.records;
    leave(node, done.result, done.result.stated_ahead, done.result.facts.size(),
          done.result.sent_ahead, done.result.send.size(), done.event);
  }
  // Makes a part of the facts and messages of a step public.
  void leave(NodeId node, typename Node::Result& result, std::size_t fact, std::size_t last_fact,
             std::size_t message, std::size_t last_message, EventId event) {
    for (; fact < last_fact; ++fact) {
      const Fact& stated = result.facts[fact];
      checks_.hear(0, {&stated, event, {}, now(), node, at(node).life});
    }
    for (; message < last_message; ++message) {
      auto& sent = result.send[message];
      network_.push_back({node, sent.to, std::move(sent.message)});
    }
  }

  Time now() const { return {static_cast<std::int64_t>(event_.value) * 1'000'000}; }

  Stream random_;
  Request (*request_)(std::uint64_t, Stream&);
  Group group_{"server", {}};
  std::array<std::uint64_t, actions> weights_ = {};
  std::vector<Place> places_;
  std::vector<Envelope> network_;
  std::vector<std::vector<bool>> cut_;  // by sender, then by receiver
  Checks checks_{{}, 0, {}};
  EventId event_;
  std::uint64_t requests_ = 0;
};

// For counters: four sessions add to three of them; each repeats its last request now and then.
inline Request some_addition(std::uint64_t number, Stream& random) {
  const auto session = static_cast<std::uint32_t>(random.below(4));
  const std::uint64_t sequence = 1 + number / (8 + random.below(2));
  const auto value = static_cast<std::int64_t>(number);
  return {{NodeId{99}, session, sequence}, {Operation::add, random.below(3), value, 0, 0}};
}

// The first property violated within `budget` steps, or an empty string. Uses runs of 1,000 steps
// with the seeds 1, 2, ...
template <Protocol P, class MakeSettings>
std::string first_broken(MakeSettings make, std::uint64_t budget) {
  std::uint64_t steps = 0;
  for (std::uint64_t seed = 1; steps < budget; ++seed) {
    Ordeal<P> ordeal(make(seed));
    steps += ordeal.run(1000);
    if (!ordeal.violations().empty()) return ordeal.violations().all().front().property;
  }
  return {};
}

}  // namespace ballast
