// Checks mutual exclusion as clients see it. A client holds a lock from the return of its acquire
// to the call of its release. A client that crashed, or whose release was refused, may have lost
// the lock at any time, so the check assumes nothing about how long it held it.
#include <algorithm>

#include "sim/base/sort.h"
#include "sim/history/sequential_object.h"
#include "sim/history/table.h"
#include "sim/history/weaker/reads_from.h"

namespace ballast::history {
namespace {

struct Holding {
  OperationIndex acquire;
  OperationIndex release;
};

// The holdings of one lock.
class LockHistory {
 public:
  LockHistory(const History& history, std::uint32_t object)
      : history_(history),
        object_(object),
        first_(holder_of(history.initial_of(object), history.values)) {}

  void add(OperationIndex i) {
    const RecordedOperation& op = history_.operations[i];
    const std::uint32_t owner = owners_.number(op.owner);
    if (owner == current_.size()) current_.push_back(never);
    const bool is_first = op.owner == first_.owner && !first_is_over_;
    if (is_first && op.action == Action::release) {
      first_is_over_ = true;
      if (op.outcome != Observed::refused) first_release_ = i;
    } else if (is_first && has_token(i) && op.result == first_.token) {
      return;  // the initial holder acquired it again
    } else if (op.action == Action::acquire && op.outcome == Observed::ok) {
      first_is_over_ |= is_first;
      if (has_token(i) && current_[owner] != never &&
          operation(holdings_[current_[owner]].acquire).result == op.result) {
        return;  // its holder was given it again
      }
      current_[owner] = static_cast<std::uint32_t>(holdings_.size());
      holdings_.push_back({i, {}});
    } else if (op.action == Action::release && current_[owner] != never) {
      Holding& holding = holdings_[current_[owner]];
      if (op.outcome != Observed::refused && op.called > operation(holding.acquire).returned) {
        holding.release = i;
      }
      current_[owner] = never;
    }
  }

  void judge(ConsistencyVerdict& verdict) {
    sort_by(holdings_, [this](const Holding& each) { return operation(each.acquire).returned; });
    follow_first(verdict);
    find_overlaps(verdict);
    find_tokens(verdict);
    find_equal_tokens(verdict);
  }
  std::size_t holdings() const { return holdings_.size(); }
  std::size_t without_end() const {
    return static_cast<std::size_t>(
        std::count_if(holdings_.begin(), holdings_.end(),
                      [](const Holding& each) { return each.release == never; }));
  }
  std::size_t without_token() const {
    return static_cast<std::size_t>(
        std::count_if(holdings_.begin(), holdings_.end(),
                      [this](const Holding& each) { return !has_token(each.acquire); }));
  }

 private:
  const RecordedOperation& operation(OperationIndex i) const { return history_.operations[i]; }
  std::string who(OperationIndex i) const {
    return say_process(operation(i).process, history_.values);
  }

  // Compares each holding with the initial holder and the initial token.
  void follow_first(ConsistencyVerdict& verdict) const {
    const std::string holder = say_process(first_.owner, history_.values);
    for (const Holding& each : holdings_) {
      const RecordedOperation& acquire = operation(each.acquire);
      const std::string got = of_key(history_, object_) + who(each.acquire);
      if (first_release_ != never && acquire.returned < operation(first_release_).called) {
        add_breach(verdict,
                   {object_,
                    {each.acquire, first_release_},
                    got + " got the lock by " + say_time(history_, acquire.ended) + ", when " +
                        holder + " had it from the start and did not begin to release it before " +
                        say_time(history_, operation(first_release_).invoked)});
      }
      if (first_.token != nil && has_token(each.acquire) && acquire.result <= first_.token) {
        add_breach(verdict, {object_,
                             {each.acquire},
                             got + " was given the token " + token(each.acquire) +
                                 ", but the token " + history_.values.say(first_.token) +
                                 " had been given out before the history began"});
      }
    }
  }

  // Compares each holding with the earlier holding that ends last.
  void find_overlaps(ConsistencyVerdict& verdict) const {
    const Holding* longest = nullptr;
    for (const Holding& each : holdings_) {
      const std::uint32_t from = operation(each.acquire).returned;
      if (longest != nullptr && operation(longest->release).called > from) {
        OperationList operations{longest->acquire, longest->release, each.acquire};
        sort_indexes(operations);
        add_breach(verdict, {object_, operations,
                             of_key(history_, object_) + who(each.acquire) + " got the lock by " +
                                 say_time(history_, operation(each.acquire).ended) + ", when " +
                                 who(longest->acquire) + " had it from " +
                                 say_time(history_, operation(longest->acquire).ended) +
                                 " and did not begin to release it before " +
                                 say_time(history_, operation(longest->release).invoked)});
      }
      if (each.release == never) continue;
      if (longest == nullptr ||
          operation(longest->release).called < operation(each.release).called) {
        longest = &each;
      }
    }
  }

  // A token must exceed every token that was issued before it was requested.
  void find_tokens(ConsistencyVerdict& verdict) const {
    OperationList called;
    for (const Holding& each : holdings_) {
      if (has_token(each.acquire)) called.push_back(each.acquire);
    }
    sort_indexes(called);
    OperationIndex greatest;
    std::size_t next = 0;
    for (const OperationIndex i : called) {
      for (; next < holdings_.size(); ++next) {
        const OperationIndex given = holdings_[next].acquire;
        if (operation(given).returned > operation(i).called) break;
        if (!has_token(given)) continue;
        if (greatest == never || operation(given).result > operation(greatest).result) {
          greatest = given;
        }
      }
      if (greatest == never || operation(greatest).result < operation(i).result) continue;
      add_breach(verdict,
                 {object_,
                  {greatest, i},
                  of_key(history_, object_) + who(i) + " asked at " +
                      say_time(history_, operation(i).invoked) + " and was given the token " +
                      token(i) + ", but " + who(greatest) + " had been given " + token(greatest) +
                      " by " + say_time(history_, operation(greatest).ended)});
    }
  }

  // Two holdings never share a token, even if their acquires overlap.
  void find_equal_tokens(ConsistencyVerdict& verdict) const {
    OperationList given;
    for (const Holding& each : holdings_) {
      if (has_token(each.acquire)) given.push_back(each.acquire);
    }
    sort_by(given, [this](OperationIndex each) { return operation(each).result; });
    for (std::size_t i = 1; i < given.size(); ++i) {
      const OperationIndex a = std::min(given[i - 1], given[i]);
      const OperationIndex b = std::max(given[i - 1], given[i]);
      if (operation(a).result != operation(b).result) continue;
      if (operation(a).returned < operation(b).called) continue;  // found before
      add_breach(verdict, {object_,
                           {a, b},
                           of_key(history_, object_) + who(a) + " and " + who(b) +
                               " were both given the token " + token(a)});
    }
  }

  bool has_token(OperationIndex i) const {
    const Word result = operation(i).result;
    return result != nil && !Values::is_text(result) && !Values::is_list(result);
  }
  std::string token(OperationIndex i) const { return history_.values.say(operation(i).result); }

  const History& history_;
  std::uint32_t object_;
  Holder first_;
  bool first_is_over_ = false;    // the initial holding has ended
  OperationIndex first_release_;  // the release that ended it
  WordTable owners_;
  std::vector<std::uint32_t> current_;  // by owner: its holding
  std::vector<Holding> holdings_;
};

}  // namespace

ConsistencyVerdict judge_exclusion(const History& history) {
  std::vector<LockHistory> locks;
  for (std::uint32_t object = 0; object < history.objects.size(); ++object) {
    locks.emplace_back(history, object);
  }
  for (const OperationIndex i : history.indexes()) {
    locks[history.operations[i].object].add(i);
  }
  ConsistencyVerdict verdict;
  std::size_t open = 0;
  std::size_t bare = 0;
  std::size_t all = 0;
  for (LockHistory& lock : locks) {
    lock.judge(verdict);
    open += lock.without_end();
    bare += lock.without_token();
    all += lock.holdings();
  }
  if (open > 0) {
    verdict.notes.push_back({"holdings_without_release",
                             std::to_string(open) + " of " + std::to_string(all) +
                                 " holdings have no release: how long they lasted is not known"});
  }
  if (bare > 0) {
    verdict.notes.push_back(
        {"holdings_without_token",
         std::to_string(bare) + " of " + std::to_string(all) + " holdings have no fencing token"});
  }
  conclude(verdict);
  return verdict;
}

}  // namespace ballast::history
