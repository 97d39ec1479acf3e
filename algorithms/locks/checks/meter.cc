// The metrics of a run with locks. They are counted, not judged.
#include "sim/protocol/checking/meter.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "algorithms/locks/checks/cell_history.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"

namespace ballast::locks {
namespace {

constexpr MetricInfo double_holders{"double_holders", MetricUnit::count,
                                    "How often a client took a lock while another still believed "
                                    "that it held it, unless both were readers."};
constexpr MetricInfo shared_holders{"shared_holders", MetricUnit::count,
                                    "How often a reader took a lock beside other readers."};
constexpr MetricInfo fenced_writes{"fenced_writes", MetricUnit::count,
                                   "Writes and reads that the resource refused for their token."};
constexpr MetricInfo lock_recovery{
    "lock_recovery", MetricUnit::duration,
    "The mean time from a holder's crash until a client holds the lock again."};

class HolderMeter final : public Meter {
 public:
  void subscribe(Subscriptions& to) override {
    cells_ = to.tracker<Cells>();
    to.subscribe<LockGranted, LockReleased, Guarded>(this);
  }

  void on(const LockGranted& granted, const StatedFact& heard) {
    Lock& lock = lock_of(granted.holder, granted.lock);
    const auto* grant = cells_->of_client(granted.holder).at(granted.token);
    const bool shared = grant != nullptr && grant->kind == ChangeKind::grant_shared;
    doubles_ += !lock.writers.empty() || (!shared && !lock.readers.empty());
    sharers_ += shared && !lock.readers.empty();
    lock.account(heard.at);
    (shared ? lock.readers : lock.writers).push_back(granted.holder);
    if (!lock.holder_crashed) return;
    ++recoveries_;
    recovery_time_ += heard.at - *lock.holder_crashed;
    lock.holder_crashed.reset();
  }
  void on(const LockReleased& released, const StatedFact& heard) {
    lock_of(released.holder, released.lock).drop(released.holder, heard.at);
  }
  void on(const Guarded& write, const StatedFact&) { refused_ += !write.accepted; }
  void crashed(NodeId node, Time at) override {
    for (auto& [key, lock] : locks_) {
      if (lock.drop(node, at) && lock.writers.empty() && lock.readers.empty())
        lock.holder_crashed = at;
    }
  }

  void report(MetricValues& out, Time ended) override {
    // Nobody may have asked for such a lock again, so its time without a holder is not added.
    std::uint64_t unrecovered = 0;
    for (auto& [key, lock] : locks_) {
      lock.account(ended);
      unrecovered += lock.holder_crashed.has_value();
    }
    out.set(double_holders, doubles_);
    out.set(shared_holders, sharers_);
    out.set(fenced_writes, refused_);
    out.set(lock_recovery, recovery_time_, recoveries_ + unrecovered,
            unrecovered > 0 ? "the run ends before a lock has a new holder" : "");
  }

  void tell(Findings& findings, Time) const override {
    constexpr std::size_t max_locks = 3;
    std::size_t held = 0;
    for (const auto& [key, lock] : locks_) {
      if (!lock.held.empty() && ++held <= max_locks)
        lock.tell(findings, name_of_lock(key)).with("lock", key.second);
    }
    if (held > max_locks)
      findings.add("more_locks_held", {"Clients held {}", counted(held - max_locks, "more lock")});
    if (held == 0) {
      findings.add("no_lock_held", "No client held a lock");
    } else if (doubles_ == 0) {
      findings.add("no_holders_overlap", "No client took a lock while another held it exclusively");
    } else {
      findings.add(
          "holders_overlap",
          {"These times overlap: in {}, a client took a lock that another believed to hold",
           counted(doubles_, "case")});
    }
    if (refused_ > 0) {
      findings.add("stale_tokens_refused",
                   {"The resource refused {} for a stale token", counted(refused_, "operation")});
    }
  }

 private:
  // The clients that believe that they hold a lock.
  struct Lock {
    std::vector<NodeId> writers;
    std::vector<NodeId> readers;
    std::optional<Time> holder_crashed;
    // The times since the first grant, up to `accounted`.
    std::map<NodeId, Duration> held;
    Duration vacant;
    Duration vacancy;  // the present one
    Duration longest_vacancy;
    std::optional<Time> accounted;

    void account(Time at) {
      const Duration span = at - std::exchange(accounted, at).value_or(at);
      for (const auto* holders : {&writers, &readers}) {
        for (const NodeId holder : *holders) held[holder] += span;
      }
      const bool is_vacant = writers.empty() && readers.empty();
      vacancy = is_vacant ? vacancy + span : Duration{};
      if (is_vacant) vacant += span;
      longest_vacancy = std::max(longest_vacancy, vacancy);
    }
    bool drop(NodeId node, Time at) {
      if (accounted) account(at);
      return std::erase(writers, node) + std::erase(readers, node) > 0;
    }

    Note& tell(Findings& findings, const Sentence& name) const {
      std::vector<std::string> holders;
      std::vector<std::int64_t> times;
      for (const auto& [holder, time] : held) {
        holders.push_back(findings.name_of(holder));
        times.push_back(time.ns);
      }
      return findings.add("lock_held", story(name))
          .with("holders", holders)
          .with("held_ns", times)
          .with("vacant_ns", vacant)
          .with("longest_vacancy_ns", longest_vacancy);
    }
    Sentence story(const Sentence& name) const {
      Sentence words("{} was held by ", name);
      if (held.size() > 4) {
        words += Sentence("{} clients", held.size());
      } else {
        const char* comma = "";
        for (const auto& [holder, time] : held) {
          words += Sentence("{}{} for {}", std::exchange(comma, ", "), holder, rounded(time));
        }
      }
      if (vacant == Duration{}) return words;
      return words +=
             Sentence("; after the first grant nobody held it for {}, at most {} at a time",
                      rounded(vacant), rounded(longest_vacancy));
    }
  };
  Sentence name_of_lock(const std::pair<NodeId, std::uint64_t>& key) const {
    const bool has_one_service = locks_.begin()->first.first == locks_.back().first.first;
    return has_one_service ? Sentence("Lock {}", key.second)
                           : Sentence("Lock {} of the service at {}", key.second, key.first);
  }
  Lock& lock_of(NodeId client, std::uint64_t key) {
    return locks_[{cells_->lease_of(client).first_server, key}];
  }

  Cells* cells_ = nullptr;
  FlatMap<std::pair<NodeId, std::uint64_t>, Lock> locks_;  // by service and key
  std::uint64_t sharers_ = 0;
  std::uint64_t doubles_ = 0;
  std::uint64_t refused_ = 0;
  std::uint64_t recoveries_ = 0;
  Duration recovery_time_;
};

const RegisterMeter<HolderMeter> holder_meter({"lock_client", "redlock", "redis_lock"},
                                              {double_holders, shared_holders, fenced_writes,
                                               lock_recovery});

constexpr MetricInfo masters{"masters", MetricUnit::count, "Elections of the cell's master."};
constexpr MetricInfo jeopardies{"jeopardies", MetricUnit::count,
                                "How often a client's lease ran out."};
constexpr MetricInfo expired_sessions{"expired_sessions", MetricUnit::count,
                                      "Sessions whose lease ran out at the master."};
constexpr MetricInfo revoked_sessions{"revoked_sessions", MetricUnit::count,
                                      "Sessions that a failed health check ended."};
constexpr MetricInfo cache_hits{"cache_hits",
                                MetricUnit::share,
                                "Reads that a client answered from its cache.",
                                {},
                                /*higher_is_better=*/true};

class SessionMeter final : public Meter {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<CellChanged, SessionChanged, FileRead>(this);
  }

  void on(const CellChanged& change, const StatedFact&) {
    if (change.revision <= revisions_[change.cell]) return;
    revisions_[change.cell] = change.revision;
    masters_ += change.kind == ChangeKind::elect;
    expired_ += change.kind == ChangeKind::expire;
    revoked_ += change.kind == ChangeKind::revoke;
  }
  void on(const SessionChanged& change, const StatedFact&) {
    jeopardies_ += change.state == SessionState::jeopardy;
  }
  void on(const FileRead& read, const StatedFact&) {
    ++reads_;
    hits_ += read.cache != Caching::none;
  }

  void report(MetricValues& out, Time) override {
    out.set(masters, masters_);
    out.set(jeopardies, jeopardies_);
    out.set(expired_sessions, expired_);
    out.set(revoked_sessions, revoked_);
    out.set(cache_hits, hits_, reads_);
  }

 private:
  PerNode<Revision> revisions_;
  std::uint64_t masters_ = 0;
  std::uint64_t jeopardies_ = 0;
  std::uint64_t expired_ = 0;
  std::uint64_t revoked_ = 0;
  std::uint64_t reads_ = 0;
  std::uint64_t hits_ = 0;
};

const RegisterMeter<SessionMeter> session_meter({"lock_service"},
                                                {masters, jeopardies, expired_sessions,
                                                 revoked_sessions, cache_hits});

}  // namespace
}  // namespace ballast::locks
