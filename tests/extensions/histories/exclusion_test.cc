// Mutual exclusion and fencing tokens against the plain comparison of each pair of holdings.
#include <doctest/doctest.h>

#include "sim/extensions/histories/reading/read.h"
#include "sim/history/weaker/consistency.h"
#include "tests/extensions/histories/weak_histories.h"
#include "tests/support/golden.h"

namespace ballast::history {
namespace {

// Compares every pair of holdings.
bool plainly_excluded(const History& history) {
  bool holds = true;
  struct Span {
    const RecordedOperation* acquire;
    std::uint32_t end;
  };
  std::vector<Span> spans;
  for (std::size_t i = 0; i < history.operations.size(); ++i) {
    const RecordedOperation& op = history.operations[i];
    if (op.action != Action::acquire) continue;
    const auto given_again = [&](const RecordedOperation& other) {
      return other.owner == op.owner && other.action == Action::acquire &&
             other.result == op.result;
    };
    std::size_t before = i;
    while (before > 0 && history.operations[before - 1].owner != op.owner) --before;
    if (before > 0 && given_again(history.operations[before - 1])) continue;
    spans.push_back({&op, op.returned});
    for (std::size_t j = i + 1; j < history.operations.size(); ++j) {
      const RecordedOperation& other = history.operations[j];
      if (other.owner != op.owner || given_again(other)) continue;
      if (other.action == Action::release && other.outcome != Observed::refused)
        spans.back().end = other.called;
      break;
    }
  }
  for (const Span& a : spans) {
    for (const Span& b : spans) {
      if (a.acquire == b.acquire) continue;
      if (a.acquire->result == b.acquire->result) holds = false;
      if (a.acquire->returned < b.acquire->called && a.acquire->result > b.acquire->result) {
        holds = false;
      }
      if (a.acquire->returned < b.acquire->returned && a.end > b.acquire->returned) holds = false;
    }
  }
  return holds;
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
  constexpr std::array outcomes{Observed::ok, Observed::ok, Observed::unknown, Observed::refused};
  std::uint64_t held = 0;
  const std::uint64_t all = trials();
  for (std::uint64_t seed = 1; seed <= all; ++seed) {
    Stream random(seed, Purpose::operation, 1);
    History history;
    history.objects = {""};
    std::vector<std::int64_t> free_at(3, 1);
    for (int i = 0; i < 4; ++i) {
      const std::uint64_t who = random.below(3);
      std::int64_t at = free_at[who] + static_cast<std::int64_t>(random.below(12));
      const auto add = [&](Action action, Observed outcome) {
        RecordedOperation op;
        op.action = action;
        op.outcome = outcome;
        op.process = static_cast<std::int64_t>(who);
        op.owner = op.process;
        op.invoked = Time{at};
        at += 1 + static_cast<std::int64_t>(random.below(3));
        op.ended = Time{at++};
        if (action == Action::acquire) op.result = at / 5 + 1;
        history.operations.push_back(op);
      };
      add(Action::acquire, Observed::ok);
      if (random.below(4) > 0) {
        at += static_cast<std::int64_t>(random.below(4));
        add(Action::release, outcomes[random.below(outcomes.size())]);
      }
      free_at[who] = at + 1;
    }
    put_in_order(history);
    const bool holds = plainly_excluded(history);
    held += holds ? 1 : 0;
    INFO("seed ", seed, "\n", words_of(history));
    REQUIRE(judge_exclusion(history).answer == (holds ? Holds::yes : Holds::no));
  }
  CHECK(held > all / 20);
  CHECK(held < all - all / 20);
}

}  // namespace ballast::history
