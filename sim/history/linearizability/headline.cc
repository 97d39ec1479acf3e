#include "sim/history/linearizability/headline.h"

#include <algorithm>
#include <map>
#include <optional>

#include "sim/base/rounded.h"
#include "sim/history/table.h"

namespace ballast::history {
namespace {

class AnomalySearch {
 public:
  AnomalySearch(const History& history, Model model, const OperationList& all, OperationIndex stuck,
                const Participants& who)
      : history_(history), model_(model), all_(all), op_(history.operations[stuck]), who_(who) {}

  Headline find() const {
    std::optional<Headline> found;
    if (model_ == Model::reg || model_ == Model::cas_register || model_ == Model::kv) {
      found = in_register();
    } else if (model_ == Model::append_list) {
      found = in_list();
    } else if (model_ == Model::counter) {
      found = in_counter();
    } else if (model_ == Model::lock || model_ == Model::fenced_lock) {
      found = in_lock();
    } else if (model_ == Model::queue) {
      found = in_queue();
    }
    return found.value_or(named(ObjectAnomaly::unnamed,
                                outcome_text(op_) + ", which no order of the operations explains",
                                {}));
  }

 private:
  using Op = RecordedOperation;
  using Ops = std::vector<const Op*>;

  // The operations that pass the test, by call. The stuck operation is never among them.
  template <class Test>
  Ops others(const Test& test) const {
    Ops found;
    for (const OperationIndex index : all_) {
      const Op& each = history_.operations[index];
      if (&each != &op_ && test(each)) found.push_back(&each);
    }
    return found;
  }
  static bool precedes(const Op& a, const Op& b) { return a.returned < b.called; }
  static Word number(Word word) { return word == nil ? 0 : word; }

  // The value that the operation found in a register or a counter, if it tells.
  std::optional<Word> seen(const Op& op) const {
    if (model_ != Model::counter) return looks(op) ? std::optional(seen_by(op)) : std::nullopt;
    if (!op.known() || (op.action == Action::add && op.result == nil)) return std::nullopt;
    return number(op.result) - (op.action == Action::add ? op.argument : 0);
  }
  Word left(const Op& op) const { return op.action == Action::add ? op.result : left_by(op); }

  // --- Registers and counters --------------------------------------------------------------------

  std::optional<Headline> in_register() const {
    const auto appends = [](const Op& each) { return each.action == Action::append; };
    if (!others(appends).empty()) return std::nullopt;
    if (!looks(op_)) return in_refused_cas();
    const Word value = seen_by(op_);
    const bool initial = value == history_.initial_of(all_);
    Ops writers = others([&](const Op& each) { return leaves(each) && left_by(each) == value; });
    if (writers.empty() && !initial) return with_unwritten_value(value);
    std::erase_if(writers, [&](const Op* each) { return precedes(op_, *each); });
    // Every write of the value has taken effect when `settled` returns.
    const Op* settled = nullptr;
    for (const Op* each : writers) {
      if (settled == nullptr || each->returned > settled->returned) settled = each;
    }
    const bool unique = writers.size() == 1 && !initial;
    if (unique) {
      for (const Op* reader : others([&](const Op& each) { return seen(each) == value; })) {
        if (reader->returned < settled->returned) settled = reader;
      }
    } else if (writers.empty() && !initial) {
      return std::nullopt;
    }
    const auto is_between = [&](const Op& each) {
      return (settled == nullptr || precedes(*settled, each)) && precedes(each, op_);
    };
    const Ops missed = others(
        [&](const Op& each) { return is_between(each) && leaves(each) && left(each) != value; });
    if (missed.empty()) {
      std::optional<Headline> found = after_newer_read(others([&](const Op& each) {
        return is_between(each) && (looks(each) ? seen(each) != value : refuses(each, value));
      }));
      if (!found && op_.action == Action::cas) found = after_rival_cas(op_);
      if (!found && unique && writers[0]->action == Action::cas)
        found = after_rival_cas(*writers[0]);
      return found || !unique ? found : after_newer_value(*settled);
    }
    // A server that has replaced the value shows it again, and its write was still being retried.
    const Op& over = *missed.back();
    if (unique && !precedes(*writers[0], over) && !who_.server(op_).empty() &&
        who_.server(op_) == who_.server(over) && who_.server(op_) == who_.server(*settled) &&
        !who_.crashed(over, op_.ended) && !is_seen_again(missed)) {
      return named(ObjectAnomaly::duplicate_execution,
                   request(*writers[0]) + " of " + who_.client(*writers[0]) +
                       " took effect before and again after " + request(over) + ", so " +
                       outcome_text(op_),
                   {writers[0], settled, &over});
    }
    return after_missing(missed);
  }

  // No operation that may have taken effect on this object has stored the value.
  Headline with_unwritten_value(Word value) const {
    if (std::ranges::count(who_.failed(op_.object), value) > 0)
      return named(ObjectAnomaly::aborted_read, outcome_text(op_) + ", whose write had failed", {});
    const Ops refused = others([&](const Op& each) {
      return each.action == Action::cas && rules_out(each) && each.argument == value;
    });
    if (!refused.empty()) {
      return named(ObjectAnomaly::aborted_read, outcome_text(op_) + ", whose cas had been refused",
                   {refused.front()});
    }
    const char* where = history_.objects.size() > 1 ? " under this key" : "";
    return named(ObjectAnomaly::garbage_read,
                 outcome_text(op_) + ", which no write has stored" + where, {});
  }

  static bool refuses(const Op& op, Word value) {
    return op.action == Action::cas && rules_out(op) && op.expected == value;
  }
  // The value that a register is known to have held just after the operation.
  std::optional<Word> shown(const Op& op) const {
    return op.known() && leaves(op) ? left_by(op) : seen(op);
  }
  std::size_t times_written(Word value) const {
    return others([&](const Op& each) { return leaves(each) && left_by(each) == value; }).size() +
           (value == history_.initial_of(all_));
  }

  // The writes overlap, so only a third operation shows that another value is the newer one.
  std::optional<Headline> after_newer_value(const Op& settled) const {
    std::map<Word, const Op*> newer;  // with the proof
    for (const Op* each :
         others([&](const Op& op) { return op.returned < op_.returned && shown(op); })) {
      if (precedes(settled, *each) || seen(*each) == seen(op_)) newer.emplace(*shown(*each), each);
      if (precedes(settled, *each) && seen(*each)) newer.emplace(*seen(*each), each);
    }
    newer.erase(*seen(op_));
    const Ops missed = others([&](const Op& each) {
      return precedes(each, op_) && shown(each) && newer.contains(*shown(each));
    });
    if (missed.empty() || times_written(*shown(*missed[0])) != 1) return std::nullopt;
    const Op &first = *missed[0], &proof = *newer[*shown(first)];
    const bool is_write = leaves(first);
    return named(is_write ? ObjectAnomaly::stale_read : ObjectAnomaly::non_monotonic_read,
                 outcome_text(op_) + ", " + gap(first) + "after " +
                     (is_write ? acknowledgement(first, " had") : outcome_text(first)) +
                     (&proof == &first ? older_value() : "; in contrast, " + outcome_text(proof)),
                 {&first, &proof, &settled});
  }

  // A value that was written once can be replaced only once.
  std::optional<Headline> after_rival_cas(const Op& cas) const {
    if (times_written(cas.expected) != 1 || cas.argument == cas.expected) return std::nullopt;
    for (const Op* rival : others([&](const Op& each) {
           return &each != &cas && each.action == Action::cas && leaves(each) &&
                  each.expected == cas.expected && each.argument != each.expected;
         })) {
      const Ops proofs = others([&](const Op& each) {
        return each.returned < op_.returned && (&each == rival || seen(each) == rival->argument);
      });
      if (proofs.empty() || times_written(rival->argument) != 1) continue;
      return named(ObjectAnomaly::lost_write,
                   request(*rival) + " and " + request(cas) + " both replaced " +
                       who_.value(cas.expected) + ": " + outcome_text(*proofs[0]) + ", and " +
                       outcome_text(op_),
                   {rival, proofs[0], &cas});
    }
    return std::nullopt;
  }

  // No order explains the refusal, so the register held the expected value all the time.
  std::optional<Headline> in_refused_cas() const {
    const Ops before = others([&](const Op& each) {
      return shown(each) && refuses(op_, *shown(each)) && precedes(each, op_);
    });
    if (before.empty()) return std::nullopt;
    const Op& first = *before[0];
    return named(ObjectAnomaly::stale_read,
                 outcome_text(op_) + ", " + gap(first) + "after " +
                     (leaves(first) ? acknowledgement(first, " had") : outcome_text(first)),
                 {&first});
  }

  // Needs positive amounts: the sum then only grows.
  std::optional<Headline> in_counter() const {
    const Ops adds = others([&](const Op& each) { return each.action == Action::add; });
    const auto shrinks = [](const Op* each) { return each->argument <= 0; };
    if (!seen(op_) || std::any_of(adds.begin(), adds.end(), shrinks)) return std::nullopt;
    const Word sum = *seen(op_);
    Word least = number(history_.initial_of(all_));
    Ops missed;
    for (const Op* add : adds) {
      if (!precedes(*add, op_)) continue;
      least += add->argument;
      if (add->result == nil ? least > sum : add->result > sum) missed.push_back(add);
    }
    if (!missed.empty()) return after_missing(missed);
    const Ops earlier = others([&](const Op& each) { return seen(each) && precedes(each, op_); });
    Ops newer = earlier;
    std::erase_if(newer, [&](const Op* each) { return number(each->result) <= sum; });
    if (!newer.empty()) return after_newer_read(newer);
    const std::optional<Headline> found = with_surplus(adds, nullptr);
    return found || earlier.empty() ? found : with_surplus(adds, earlier.back());
  }

  // Explains a sum that exceeds all that can have been added since `base`, or since the start.
  std::optional<Headline> with_surplus(Ops adds, const Op* base) const {
    std::erase_if(adds, [&](const Op* each) { return precedes(op_, *each); });
    Word most = number(base == nullptr ? history_.initial_of(all_) : base->result);
    Word certain = most;
    for (const Op* add : adds) {
      const bool has_sum = add->known() && add->result != nil;
      if (base != nullptr && (precedes(*add, *base) || (has_sum && add->result <= base->result))) {
        continue;
      }
      most += add->argument;
      if (precedes(*add, op_) || (has_sum && add->result <= *seen(op_))) certain += add->argument;
    }
    if (*seen(op_) <= most) return std::nullopt;
    const Word surplus = *seen(op_) - certain;
    const std::vector<Word> failed = who_.failed(op_.object);
    if (std::count(failed.begin(), failed.end(), surplus) > 0) {
      return named(ObjectAnomaly::aborted_read,
                   outcome_text(op_) + ", which counts the failed add " + who_.value(surplus), {});
    }
    // Failed additions may make up the surplus as well as repeated ones.
    if (std::any_of(failed.begin(), failed.end(), [&](Word each) { return each < surplus; })) {
      return std::nullopt;
    }
    if (op_.action == Action::add) adds.push_back(&op_);
    std::erase_if(adds, [&](const Op* each) { return each->argument > surplus; });
    if (adds.empty()) return std::nullopt;
    std::erase_if(adds, [&](const Op* each) { return each->argument < surplus; });
    if (adds.empty() || certain != most) {
      return named(ObjectAnomaly::duplicate_execution,
                   outcome_text(op_) + ", at least " + who_.value(*seen(op_) - most) +
                       " more than the additions explain",
                   {});
    }
    return named(ObjectAnomaly::duplicate_execution,
                 outcome_text(op_) + ", which counts " + request(*adds.back()) + " twice",
                 {adds.back()});
  }

  std::optional<Headline> after_newer_read(const Ops& newer) const {
    if (newer.empty()) return std::nullopt;
    const Op& read = *newer.back();
    return named(
        ObjectAnomaly::non_monotonic_read,
        outcome_text(op_) + ", " + gap(read) + "after " + outcome_text(read) + older_value(),
        {&read});
  }

  bool is_seen_again(const Ops& writes) const {
    WordTable values;
    for (const Op* each : writes) {
      if (each->action == Action::add && each->result == nil) return true;  // for all we know
      values.number(left(*each));
    }
    const std::size_t count = values.size();
    return !others([&](const Op& each) {
              return seen(each) && !precedes(each, op_) && values.number(*seen(each)) < count;
            }).empty();
  }

  // The stuck operation has missed acknowledged writes. A stale read is often the last word on a
  // value, so a write counts as lost only with a sign that it cannot come back: an update has built
  // on the older value, or the last read misses it too, from elsewhere or after its server's crash.
  Headline after_missing(const Ops& missed) const {
    const Op& write = *missed.front();
    const Ops later = others([&](const Op& each) { return seen(each) && precedes(op_, each); });
    const auto place = [&](const Op& op) {
      return who_.server(op).empty() ? who_.client(op) : who_.server(op);
    };
    const bool crashed = std::all_of(missed.begin(), missed.end(), [&](const Op* each) {
      return who_.crashed(*each, op_.ended);
    });
    const bool is_final = op_.action == Action::cas || op_.action == Action::add;
    const bool confirmed = !later.empty() && seen(*later.back()) == seen(op_) &&
                           (crashed || place(*later.back()) != place(op_));
    if ((!is_final && !confirmed) || is_seen_again(missed)) {
      return named(ObjectAnomaly::stale_read,
                   outcome_text(op_) + ", " + gap(write) + "after " +
                       acknowledgement(write, " had") + older_value(),
                   {&write});
    }
    return named(ObjectAnomaly::lost_write,
                 acknowledgement(write, "") + ", but " + gap(write) + "later " + outcome_text(op_) +
                     ", and nobody saw the write again",
                 {&write, is_final ? &op_ : later.back()});
  }

  // --- Lists -------------------------------------------------------------------------------------

  // Needs unique elements.
  std::optional<Headline> in_list() const {
    if (!looks(op_) || history_.initial_of(all_) != nil) return std::nullopt;
    std::map<Word, const Op*> appends;
    for (const Op* each : others([](const Op& op) { return op.action == Action::append; })) {
      if (Values::is_list(each->argument) || !appends.emplace(each->argument, each).second)
        return std::nullopt;
    }
    std::map<Word, const Op*> lacking = appends;
    const Op* latest = nullptr;  // by its call, among the appends of the list so far
    for (const Word element : history_.values.elements(op_.result)) {
      const std::string holds = outcome_text(op_) + ", which holds " + who_.value(element);
      if (!appends.contains(element)) {
        return std::ranges::count(who_.failed(op_.object), element) > 0
                   ? named(ObjectAnomaly::aborted_read, holds + ", whose append had failed", {})
                   : named(ObjectAnomaly::garbage_read, holds + ", which nobody has appended", {});
      }
      const Op* append = appends[element];
      if (lacking.erase(element) == 0)
        return named(ObjectAnomaly::duplicate_execution, holds + " twice", {append});
      if (latest != nullptr && precedes(*append, *latest)) {
        return named(ObjectAnomaly::reordered_writes,
                     outcome_text(op_) + ", although " + acknowledgement(*append, " had") +
                         " before " + request(*latest) + " began",
                     {append, latest});
      }
      if (latest == nullptr || append->called > latest->called) latest = append;
    }
    for (const auto& [element, append] : lacking) {
      if (latest == nullptr || !precedes(*append, *latest)) continue;
      return named(ObjectAnomaly::lost_write,
                   acknowledgement(*append, "") + ", but " + outcome_text(op_) +
                       ", which lacks it and holds the later " + request(*latest),
                   {append, latest});
    }
    for (const auto& [element, append] : lacking) {
      if (!precedes(*append, op_)) continue;
      return named(
          ObjectAnomaly::stale_read,
          outcome_text(op_) + ", " + gap(*append) + "after " + acknowledgement(*append, " had"),
          {append});
    }
    return after_other_list(appends);
  }

  std::optional<Headline> after_other_list(const std::map<Word, const Op*>& appends) const {
    const std::vector<Word> own = history_.values.elements(op_.result);
    for (const Op* read :
         others([&](const Op& each) { return looks(each) && each.returned < op_.returned; })) {
      const std::vector<Word> other = history_.values.elements(read->result);
      const auto [theirs, ours] = std::ranges::mismatch(other, own);
      if (theirs == other.end() || !appends.contains(*theirs)) continue;
      if (ours == own.end() && !precedes(*read, op_)) continue;
      const bool is_moved = std::find(ours, own.end(), *theirs) != own.end();
      return named(ours == own.end() ? ObjectAnomaly::non_monotonic_read
                   : is_moved        ? ObjectAnomaly::reordered_writes
                                     : ObjectAnomaly::lost_write,
                   outcome_text(*read) + ", but then " + outcome_text(op_) +
                       (is_moved ? ", which misplaces " : ", which lacks ") + who_.value(*theirs),
                   {appends.at(*theirs), read});
    }
    return std::nullopt;
  }

  // --- Locks and queues --------------------------------------------------------------------------

  std::optional<Headline> in_lock() const {
    const auto is_grant = [](const Op& op) {
      return op.action == Action::acquire && op.outcome == Observed::ok;
    };
    if (!is_grant(op_)) return std::nullopt;
    const Ops releases = others([](const Op& each) {
      return each.action == Action::release && each.outcome != Observed::refused;
    });
    const auto may_release_between = [&](const Op& first, const Op& second) {
      return std::any_of(releases.begin(), releases.end(), [&](const Op* each) {
        return each->owner == first.owner && !precedes(*each, first) && !precedes(second, *each) &&
               !precedes(second, first);
      });
    };
    const Ops grants =
        others([&](const Op& each) { return is_grant(each) && each.returned < op_.returned; });
    // The history holds up to this grant, so its rival is among the last ones.
    for (auto at = grants.rbegin(); at != grants.rend() && at - grants.rbegin() < 100; ++at) {
      const Op& grant = **at;
      const bool rival = grant.owner != op_.owner;
      if (rival && !may_release_between(grant, op_) && !may_release_between(op_, grant)) {
        return named(
            ObjectAnomaly::two_holders,
            outcome_text(op_) + ", although " + outcome_text(grant) + " and had not released it",
            {&grant});
      }
      const bool goes_back = op_.result < grant.result || (rival && op_.result == grant.result);
      if (model_ == Model::fenced_lock && goes_back && precedes(grant, op_)) {
        return named(ObjectAnomaly::stale_token,
                     outcome_text(op_) + ", " + gap(grant) + "after " + outcome_text(grant),
                     {&grant});
      }
    }
    return std::nullopt;
  }

  std::optional<Headline> in_queue() const {
    const auto takes_it = [&](const Op& op) {
      return op.action == Action::dequeue && op.outcome == Observed::ok && op.result == op_.result;
    };
    const Ops enqueues = others([&](const Op& each) {
      return each.action == Action::enqueue && each.argument == op_.result;
    });
    const Ops taken = others(takes_it);
    if (!takes_it(op_) || history_.initial_of(all_) != nil || enqueues.size() != 1 ||
        taken.empty()) {
      return std::nullopt;
    }
    return named(
        ObjectAnomaly::duplicate_delivery,
        outcome_text(*taken[0]) + " and " + outcome_text(op_) + ", but it was enqueued once",
        {enqueues[0], taken[0]});
  }

  // --- Words -------------------------------------------------------------------------------------

  Headline named(ObjectAnomaly anomaly, std::string text, Ops proof) const {
    proof.push_back(&op_);
    Headline headline{anomaly, std::move(text), {}};
    for (const OperationIndex index : all_) {
      if (std::count(proof.begin(), proof.end(), &history_.operations[index]) > 0) {
        headline.operations.push_back(index);
      }
    }
    return headline;
  }

  // Says what an operation did: "c2 read 0 from n3".
  std::string outcome_text(const Op& op) const {
    const auto by = [&](const std::string& what, const char* preposition) {
      const std::string server = who_.server(op);
      return who_.client(op) + " " + what + (server.empty() ? "" : preposition + server);
    };
    if (op.outcome == Observed::ok) {
      const std::string result = who_.value(op.result);
      if (op.action == Action::read) return by("read " + result, " from ");
      if (op.action == Action::dequeue) return by("dequeued " + result, " from ");
      if (op.action == Action::acquire) {
        return by("got the lock" + (op.result == nil ? "" : " with token " + result), " from ");
      }
      if (op.action == Action::cas) {
        return by("replaced " + who_.value(op.expected) + " by " + who_.value(op.argument), " at ");
      }
      if (op.action == Action::add && model_ == Model::counter && op.result != nil) {
        return by("added " + who_.value(op.argument) + " and got the sum " + result, " from ");
      }
    }
    if (refuses(op, op.expected))
      return by("was refused a cas from " + who_.value(op.expected), " by ");
    return by("completed " + say(op, history_.values), " at ");
  }
  // The numbers of written values say nothing about their order.
  std::string older_value() const {
    if (model_ == Model::counter || seen_by(op_) == nil) return {};
    return "; " + who_.value(seen_by(op_)) + " is the older value";
  }
  // "write 1"
  std::string request(const Op& op) const {
    if (op.action == Action::delete_) return "a delete";
    if (op.action == Action::cas) return "a cas to " + who_.value(op.argument);
    return std::string(name_of(op.action)) + " " + who_.value(op.argument);
  }
  // "n1 had acknowledged write 1"
  std::string acknowledgement(const Op& op, const std::string& tense) const {
    const std::string server = who_.server(op);
    const bool has_sum = op.action == Action::add && op.result != nil;
    return (server.empty() ? who_.client(op) + tense + " completed "
                           : server + tense + " acknowledged ") +
           request(op) + (has_sum ? " (sum " + who_.value(op.result) + ")" : "");
  }
  // "243 ms ", from the end of the operation to the call of the stuck one. Empty without times.
  std::string gap(const Op& op) const {
    return history_.unit == TimeUnit::nanosecond ? rounded(op_.invoked - op.ended) + " " : "";
  }

  const History& history_;
  Model model_;
  const OperationList& all_;
  const Op& op_;  // the stuck operation
  const Participants& who_;
};

}  // namespace

std::string Participants::client(const RecordedOperation& op) const {
  return say_process(op.process, history_.values);
}

Headline headline_of(const History& history, Model model, const OperationList& all,
                     OperationIndex stuck, const Participants& participants) {
  return AnomalySearch(history, model, all, stuck, participants).find();
}

}  // namespace ballast::history
