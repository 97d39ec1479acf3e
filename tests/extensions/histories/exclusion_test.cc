// Mutual exclusion and fencing tokens against the plain comparison of each pair of holdings.
#include <doctest/doctest.h>

#include <map>

#include "sim/extensions/histories/reading/read.h"
#include "sim/history/sequential_object.h"
#include "sim/history/weaker/consistency.h"
#include "tests/extensions/histories/weak_histories.h"
#include "tests/support/golden.h"

namespace ballast::history {
namespace {

// An owner surely holds the lock from the return of its acquire to the call of its release.
struct Span {
  RecordedOperation acquire;
  std::uint32_t end = 0;
};

// The initial holder, or else the last token of a free lock, counts as an acquire before all
// others. So all ranks are one higher than those of the history.
std::vector<Span> spans_of(const History& history, std::uint32_t object) {
  std::vector<Span> spans;
  // This maps each owner to the index of the span that it has not yet released.
  std::map<Word, std::size_t> open;
  const Holder first = holder_of(history.initial_of(object), history.values);
  if (first.owner != nil || first.token != nil) {
    RecordedOperation& acquire = spans.emplace_back().acquire;
    acquire.called = acquire.returned = 0;
    acquire.result = first.token;
    open[first.owner] = 0;
  }
  for (RecordedOperation op : history.operations) {
    if (op.object != object) continue;
    ++op.called;
    const auto own = open.find(op.owner);
    if (op.action == Action::release && own != open.end()) {
      if (op.outcome != Observed::refused) spans[own->second].end = op.called;
      open.erase(own);
    } else if (op.action == Action::acquire && op.outcome == Observed::ok) {
      if (own != open.end() && op.result != nil && spans[own->second].acquire.result == op.result)
        continue;
      open[op.owner] = spans.size();
      spans.push_back({op, 0});
      ++spans.back().acquire.returned;
    }
  }
  return spans;
}

// Compares every pair of holdings.
bool plainly_excluded(const History& history, std::uint32_t object) {
  const std::vector<Span> spans = spans_of(history, object);
  for (const Span& first : spans) {
    for (const Span& second : spans) {
      if (&first == &second) continue;
      const RecordedOperation& a = first.acquire;
      const RecordedOperation& b = second.acquire;
      if (a.returned < b.returned && first.end > b.returned) return false;
      if (a.result == nil || b.result == nil) continue;
      if (a.result == b.result || (a.returned < b.called && a.result > b.result)) return false;
    }
  }
  return true;
}

// Three owners take two locks. Most acquires get a token that follows the time, and a release.
History random_holdings(std::uint64_t seed) {
  constexpr std::array outcomes{Observed::ok, Observed::ok,      Observed::ok,
                                Observed::ok, Observed::unknown, Observed::refused};
  Stream random(seed, Purpose::operation, 1);
  History history;
  history.objects = {"a", "b"};
  if (seed % 3 == 0) {
    const Word owner = random.below(4) == 0 ? nil : 0;
    const Word token = random.below(4) == 0 ? nil : 1 + static_cast<Word>(random.below(2));
    history.initial = {history.values.list(std::array{owner, token}), nil};
  }
  std::vector<std::int64_t> free_at(3, 1);
  for (int i = 0; i < 5; ++i) {
    const std::uint64_t who = random.below(3);
    const std::uint32_t object = random.below(6) == 0 ? 1 : 0;
    std::int64_t at = free_at[who] + static_cast<std::int64_t>(random.below(12));
    const auto add = [&](Action action) {
      RecordedOperation op;
      op.action = action;
      op.object = object;
      op.outcome = outcomes[random.below(outcomes.size())];
      op.process = op.owner = static_cast<std::int64_t>(who);
      op.invoked = Time{at};
      at += 1 + static_cast<std::int64_t>(random.below(3));
      op.ended = Time{at++};
      if (action == Action::acquire && op.outcome == Observed::ok && random.below(6) > 0)
        op.result = at / 5 + 1;
      history.operations.push_back(op);
    };
    if (random.below(6) > 0) add(Action::acquire);
    at += static_cast<std::int64_t>(random.below(4));
    if (random.below(4) > 0) add(Action::release);
    free_at[who] = at + 1;
  }
  put_in_order(history);
  return history;
}

}  // namespace

TEST_CASE("a lock is never held twice and its tokens rise") {
  const auto judge = [](const std::string& text) {
    return judge_exclusion(parsed(text, Model::lock));
  };
  const std::string good = R"({"process":0,"type":"invoke","f":"acquire"}
{"process":0,"type":"ok","f":"acquire","value":1}
{"process":1,"type":"invoke","f":"acquire"}
{"process":0,"type":"invoke","f":"release"}
{"process":1,"type":"ok","f":"acquire","value":2}
{"process":0,"type":"info","f":"release"}
)";
  CHECK(judge(good).answer == Holds::yes);
  const std::string overlap = R"({"process":0,"type":"invoke","f":"acquire"}
{"process":0,"type":"ok","f":"acquire","value":1}
{"process":1,"type":"invoke","f":"acquire"}
{"process":1,"type":"ok","f":"acquire","value":2}
{"process":0,"type":"invoke","f":"release"}
{"process":0,"type":"ok","f":"release"}
)";
  const ConsistencyVerdict both = judge(overlap);
  REQUIRE(both.answer == Holds::no);
  // The first holder crashed: its session may have expired.
  const std::string crashed =
      overlap.substr(0, overlap.find("{\"process\":0,\"type\":\"invoke\",\"f\":\"release"));
  const ConsistencyVerdict expired = judge(crashed);
  CHECK(expired.answer == Holds::yes);
  CHECK(expired.notes.size() == 1);
  std::string falling = crashed;
  falling.replace(falling.find("\"value\":2"), 9, "\"value\":1");
  CHECK(judge(falling).answer == Holds::no);
  const std::string equal = R"({"process":0,"type":"invoke","f":"acquire"}
{"process":1,"type":"invoke","f":"acquire"}
{"process":0,"type":"ok","f":"acquire","value":4}
{"process":1,"type":"ok","f":"acquire","value":4}
)";
  CHECK(judge(equal).answer == Holds::no);
  std::string texts;
  for (const std::string& text : {overlap, falling, equal}) {
    texts += text + judge(text).breaches.at(0).sentence + "\n";
  }
  check_golden("extensions/histories/exclusion", texts);
}

TEST_CASE("mutual exclusion agrees with a pairwise comparison") {
  std::uint64_t held = 0;
  const std::uint64_t all = std::max(trials(), census_size);
  Census census;
  for (std::uint64_t seed = 1; seed <= all; ++seed) {
    const History history = random_holdings(seed);
    const bool holds = plainly_excluded(history, 0) && plainly_excluded(history, 1);
    held += holds ? 1 : 0;
    const ConsistencyVerdict verdict = judge_exclusion(history);
    INFO("seed ", seed, "\n", words_of(history));
    REQUIRE(verdict.answer == (holds ? Holds::yes : Holds::no));
    if (seed <= census_size) count_verdict(census, "mutual-exclusion", verdict);
  }
  census.check("extensions/histories/census_exclusion");
  CHECK(held > all / 20);
  CHECK(held < all - all / 20);
}

}  // namespace ballast::history
