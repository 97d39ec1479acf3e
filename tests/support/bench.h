// A test bench for one node: no network, no disk, no time. A handler is called with one event, and
// what it asks for comes back as data.
//
//   Bench<Raft> node{n1, {n1, n2, n3}};
//   node.start();
//   const auto step = node.receive(n2, RequestVote{...});
//   CHECK(step.message<VoteReply>().vote == Vote::granted);
//   CHECK(step.record<TermAndVote>().voted_for == n2);
//   CHECK(step.fact<VoteGranted>().candidate == n2);
//
// Every step is run a second time on a copy of the node, and the effects must be the same: a
// handler that reads anything but its own state and its input throws ImpureStep, which fails the
// test.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "sim/protocol/host/contract.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/step.h"

namespace ballast {

struct ImpureStep : std::logic_error {
  ImpureStep() : std::logic_error("equal state and equal input gave different effects") {}
};

template <Protocol P>
class Bench {
 public:
  using Config = typename P::Config;
  using Message = typename P::Message;
  using Record = typename P::Record;
  using Timer = typename P::Timer;

  struct Sent {
    NodeId to;
    Message message;
  };
  struct Forwarded {
    NodeId to;
    Request request;
    ReturnPath path;
  };

  // The effects of one step, each list in the order in which the handler asked. The host lets
  // facts, messages and replies leave only when `persist` is durable; timers act at once.
  struct Result {
    std::vector<Record> persist;
    std::vector<std::uint32_t> facts_before;  // per record: the facts stated before it
    std::vector<Sent> send;
    std::size_t sent_ahead = 0;     // the first this many messages skip the flush
    std::size_t replied_ahead = 0;  // likewise for replies
    std::vector<Forwarded> forward;
    std::vector<Answer> replies;
    std::vector<ReturnPath> reply_paths;  // one for each reply
    std::vector<TimerChange> timers;
    std::vector<Fact> facts;
    std::size_t stated_ahead = 0;  // the first this many facts skip the flush
    std::string_view broken;       // the sentence of a failed ensure(), or empty

    // The i-th message, record or fact of one kind, counted from 0. Throws std::out_of_range if
    // there are not so many.
    template <class M>
    const M& message(std::size_t i = 0) const {
      for (const Sent& sent : send) {
        if (const M* found = std::get_if<M>(&sent.message); found != nullptr && i-- == 0) {
          return *found;
        }
      }
      throw std::out_of_range("no such message was sent");
    }
    template <class R>
    const R& record(std::size_t i = 0) const {
      return nth<R>(persist, i);
    }
    template <class F>
    const F& fact(std::size_t i = 0) const {
      return nth<F>(facts, i);
    }

    // The message of one kind that went to one node, or null.
    template <class M>
    const M* message_to(NodeId to) const {
      for (const Sent& sent : send) {
        if (sent.to != to) continue;
        if (const M* found = std::get_if<M>(&sent.message)) return found;
      }
      return nullptr;
    }

    // How many messages, records or facts of one kind there are.
    template <class M>
    std::size_t messages() const {
      std::size_t count = 0;
      for (const Sent& sent : send) count += std::holds_alternative<M>(sent.message) ? 1 : 0;
      return count;
    }
    template <class R>
    std::size_t records() const {
      return count<R>(persist);
    }
    template <class F>
    std::size_t stated() const {
      return count<F>(facts);
    }

    // The last change of one timer in this step, or null if the step did not touch it.
    const TimerChange* timer(Timer which) const {
      const TimerChange* last = nullptr;
      for (const TimerChange& change : timers) {
        if (change.timer == static_cast<std::uint32_t>(which)) last = &change;
      }
      return last;
    }
    bool timer_set(Timer which) const {
      const TimerChange* change = timer(which);
      return change != nullptr && !change->cancel;
    }
    bool timer_cancelled(Timer which) const {
      const TimerChange* change = timer(which);
      return change != nullptr && change->cancel;
    }

    // True if the step asked for nothing at all.
    bool silent() const {
      return persist.empty() && send.empty() && forward.empty() && replies.empty() &&
             timers.empty() && facts.empty() && broken.empty();
    }

   private:
    template <class T>
    static const T* as(const Fact& one) {
      return one.get_if<T>();
    }
    template <class T>
    static const T* as(const Record& one) {
      return std::get_if<T>(&one);
    }
    template <class T, class V>
    static const T& nth(const std::vector<V>& all, std::size_t i) {
      for (const V& one : all) {
        if (const T* found = as<T>(one); found != nullptr && i-- == 0) return *found;
      }
      throw std::out_of_range("the step has no such record or fact");
    }
    template <class T, class V>
    static std::size_t count(const std::vector<V>& all) {
      std::size_t n = 0;
      for (const V& one : all) n += as<T>(one) != nullptr ? 1 : 0;
      return n;
    }
  };

  // REQUIRES members in ascending order. `seed` feeds Step::choose and nothing else.
  Bench(NodeId self, std::vector<NodeId> members, Config config = {}, std::uint64_t seed = 1)
      : self_(self),
        members_(std::move(members)),
        config_(std::move(config)),
        node_(config_),
        choices_(seed, Purpose::choice, self.value),
        message_type_(pools_.template index_of<Message>()) {}

  // Boots the node: replays the journal through on_recover, then runs on_start.
  Result start() {
    return run([this](P& node, [[maybe_unused]] Step<P>& step) {
      for (const Record& record : journal_) node.on_recover(record);
      if constexpr (HasOnStart<P>) node.on_start(step);
    });
  }
  Result receive(NodeId from, const Message& message) {
    return run([&](P& node, Step<P>& step) { node.on_message(from, message, step); });
  }
  Result fire(Timer timer, std::uint64_t key = 0) {
    deadlines_.erase({timer, key});
    return run([&](P& node, Step<P>& step) { node.on_timer(timer, step); }, {}, key);
  }
  // Fires the earliest of the timers whose shortest duration has passed, if there is one.
  std::optional<Result> fire_due() {
    const auto first =
        std::ranges::min_element(deadlines_, {}, [](auto& each) { return each.second; });
    if (first == deadlines_.end() || first->second > monotonic_) return std::nullopt;
    const auto [timer, key] = first->first;
    return fire(timer, key);
  }
  Result ask(const Request& request, ReturnPath path = {}) {
    const auto handle = [&]([[maybe_unused]] P& node, [[maybe_unused]] Step<P>& step) {
      if constexpr (HasOnRequest<P>) node.on_request(request, step);
    };
    return run(handle, path);
  }
  // Delivers the answer to a call; to one of Step::proxy() if there is a ticket.
  Result answer(NodeId from, const Answer& given, Ticket ticket = {}) {
    return run([&](auto& node, Step<P>& step) { node.on_answer(from, given, step); },
               {self_, ticket});
  }

  Result hear(const ConnectionError& error) {
    return run([&](auto& node, Step<P>& step) { node.on_connection_error(error, step); });
  }

  // Crashes and reboots the node. Only the first `durable` records survive.
  Result crash_and_recover(std::size_t durable) {
    while (journal_.size() > durable) journal_.pop_back();
    node_ = NodeOf<P>(config_);
    calls_.close_all(self_);
    deadlines_.clear();
    return start();
  }
  Result crash_and_recover() { return crash_and_recover(journal_.size()); }

  // Sets the node's clock. The monotonic clock follows it forwards only.
  void set_clock(Time now) {
    if (now > now_) monotonic_ += now - now_;
    now_ = now;
  }

  const P& node() const { return *node_; }
  StateOf<P> state() const { return node_->state(); }
  const std::vector<Record>& journal() const { return journal_; }

 private:
  struct Performed {
    Result result;
    std::uint64_t digest = 0;  // of the effects and of the state after them
  };

  using Handler = std::function<void(P&, Step<P>&)>;

  Result run(const Handler& handler, ReturnPath path = {}, std::uint64_t timer_key = 0) {
    path_ = path;
    timer_key_ = timer_key;
    ProxyCalls twin_calls = calls_;
    NodeOf<P> twin = node_;
    Stream twin_choices = choices_;
    const Performed copy = perform(*twin, twin_choices, twin_calls, handler);
    Performed done = perform(*node_, choices_, calls_, handler);
    if (done.digest != copy.digest) throw ImpureStep();
    for (const Record& record : done.result.persist) journal_.push_back(record);
    for (const TimerChange& change : done.result.timers) {
      const std::pair timer{static_cast<Timer>(change.timer), change.key};
      deadlines_[timer] = saturating_add(monotonic_, change.min);
      if (change.cancel) deadlines_.erase(timer);
    }
    return std::move(done.result);
  }

  Performed perform(P& node, Stream& choices, ProxyCalls& calls, const Handler& handler) {
    Performed done;
    Result& result = done.result;
    Effects effects;
    StepContext context{self_, members_, now_, &choices, &pools_, &effects};
    context.monotonic = monotonic_;
    context.proxy_calls = &calls;
    context.path = path_;
    context.timer_key = timer_key_;
    std::vector<Record> written;
    Step<P> step(context, message_type_, written);
    try {
      handler(node, step);
    } catch (const FailedAssertion& rule) {
      result.broken = rule.sentence;
    }
    Fingerprint all;
    fold(all, effects.records_digest);
    for (const Fact& fact : effects.facts) fold(all, fact);
    fold(all, result.broken);
    fold(all, digest(node.state()));
    for (const TimerChange& change : effects.timers) {
      result.timers.push_back(change);
      fold(all, change.timer);
      fold(all, change.key);
      fold(all, change.cancel);
      fold(all, DurationRange{change.min, change.max});
    }
    for (const Record& record : written) result.persist.push_back(record);
    for (const std::uint32_t facts : effects.facts_before) result.facts_before.push_back(facts);
    for (const Outgoing& outgoing : effects.ahead) {
      ++(outgoing.payload.type == Pools::answer_type ? result.replied_ahead : result.sent_ahead);
    }
    result.stated_ahead = effects.facts_ahead.size();
    for (const Fact& fact : effects.facts_ahead) result.facts.push_back(fact);
    for (const Fact& fact : effects.facts) result.facts.push_back(fact);
    fold(all, result.sent_ahead);
    fold(all, result.replied_ahead);
    for (const auto* sent : {&effects.ahead, &effects.sends}) {
      for (const Outgoing& outgoing : *sent) {
        fold(all, outgoing.to);
        fold(all, pools_[outgoing.payload].digest(outgoing.payload.slot));
        take(outgoing, result);
      }
    }
    done.digest = all.value();
    return done;
  }

  // Copies a payload out of its pool and releases it.
  void take(const Outgoing& outgoing, Result& result) {
    const PayloadRef payload = outgoing.payload;
    if (payload.type == message_type_) {
      const auto& pool = pools_.template typed<Message>(message_type_);
      result.send.push_back({outgoing.to, pool[payload.slot]});
    } else if (payload.type == Pools::request_type) {
      result.forward.push_back(
          {outgoing.to, pools_.requests()[payload.slot], pools_.path_of(payload)});
    } else {
      result.replies.push_back(pools_.answers()[payload.slot]);
      result.reply_paths.push_back(pools_.path_of(payload));
    }
    pools_[payload].release(payload.slot);
  }

  NodeId self_;
  std::vector<NodeId> members_;
  Config config_;
  NodeOf<P> node_;
  Stream choices_;
  Pools pools_;
  std::uint32_t message_type_;
  std::vector<Record> journal_;
  Time now_;
  Time monotonic_;
  std::map<std::pair<Timer, std::uint64_t>, Time> deadlines_;  // of the timers that are set
  ProxyCalls calls_;
  ReturnPath path_;              // of this step
  std::uint64_t timer_key_ = 0;  // likewise
};

}  // namespace ballast
