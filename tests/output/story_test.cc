// A violation tells its story: the facts that conflict, what led to them, what was lost on the way.
#include "sim/output/story/story.h"

#include <algorithm>

#include "sim/output/story/fault_wording.h"
#include "sim/output/story/subjects.h"
#include "sim/output/text/json_text.h"
#include "tests/support/errors.h"
#include "tests/support/figures.h"
#include "tests/support/golden.h"
#include "tests/support/needs.h"
#include "tests/support/recorded.h"
#include "tests/support/run.h"

using namespace ballast;
using namespace ballast::literals;

namespace {

struct Told {
  RunOutcome outcome;
  Story story;
  std::string text;
};

Told tell(const Scenario& scenario) {
  StoryBuilder teller(scenario);
  Told told;
  told.outcome = run(scenario, {.recorder = &teller});
  REQUIRE(told.outcome.verdict == Verdict::violated);
  told.story = teller.tell(told.outcome);
  told.text = violation_md(scenario, told.story);
  return told;
}

bool says(const Told& told, std::string_view words) { return told.text.contains(words); }

Names three_nodes() { return Names(scenario_of(small_raft)); }

}  // namespace

TEST_CASE("a forgotten vote is seen: two votes, the crash between them, and nothing on disk") {
  const Told told = tell(shipped("bugs/raft_vote_not_persisted.json"));
  CHECK(told.story.property == "vote_once_per_term");
  const auto clashing = std::count_if(told.story.rows.begin(), told.story.rows.end(),
                                      [](const StoryRow& row) { return row.is_witness; });
  CHECK(clashing == 2);
  check_golden("output/forgotten_vote_story", told.text);
}

TEST_CASE("a fact that stories usually leave out is told if it is the one that clashes") {
  Scenario scenario = scenario_of(R"({ "name": "falls", "duration": "4s",
    "nodes": { "server": { "count": 3, "algorithm": "raft",
                           "config": { "bug": "commit_index_falls" } } },
    "network": { "latency": { "uniform": ["1ms", "20ms"] }, "loss": "10%" },
    "workload": { "clients": 2, "arrivals": { "poisson": "100/s" } },
    "faults": [ { "every": "500ms", "crash": "leader", "for": "200ms" } ] })");
  while (run(scenario).violations.empty()) REQUIRE(++scenario.seed < 100);
  const Told told = tell(scenario);
  REQUIRE(told.story.property == "commit_monotonic");
  const auto clashes = [](const StoryRow& row) {
    return row.is_witness && row.kind == "committed";
  };
  CHECK(std::count_if(told.story.rows.begin(), told.story.rows.end(), clashes) == 2);
}

TEST_CASE("every planted mistake in reach tells a story of clashing facts, in order and in bounds" *
          needs({"paxos"})) {
  for (const char* file :
       {"raft_append_without_previous_check", "raft_truncate_on_commit", "paxos_largest_value",
        "paxos_promise_not_persisted", "paxos_no_ballots", "balancing_crashed_requests_vanish"}) {
    CAPTURE(file);
    const Told told = tell(shipped("bugs/" + std::string(file) + ".json"));
    const std::vector<StoryRow>& rows = told.story.rows;
    CHECK(rows.size() >= 5);
    CHECK(rows.size() <= 400);
    CHECK(std::any_of(rows.begin(), rows.end(), [](const StoryRow& r) { return r.is_witness; }));
    CHECK(std::is_sorted(rows.begin(), rows.end(),
                         [](const StoryRow& a, const StoryRow& b) { return a.event < b.event; }));
    CHECK_FALSE(told.story.steps.empty());
    CHECK_FALSE(told.story.final_states.empty());
  }
}

TEST_CASE("the outline of Figure 8 has both versions of its entry, the commit and the elections") {
  const Story story = tell(shipped("bugs/raft_commit_prior_term.json")).story;
  check_golden("output/outline_of_figure_8", joined(in_short(story), "\n"));
}

TEST_CASE("a change of a state is told however deep it lies, and also if a member disappears") {
  const auto change = [](const std::string& before, const std::string& after) {
    return state_change(before, after, three_nodes());
  };
  CHECK(change(R"({"commit":0,"term":1})", R"({"commit":2,"term":1})") == "commit 0 -> 2");
  CHECK(change(R"({"lock":4})", "{}") == "lock 4 -> none");
  std::string log = R"({"log":[)";
  for (int i = 0; i < 20; ++i) log += R"({"term":1},)";
  CHECK(change(log + R"({"term":3}]})", log + R"({"term":4}]})") == "log[20] (term 3) -> (term 4)");
}

TEST_CASE("states show whose votes a node holds, and what a leader knows of its followers" *
          needs({"paxos"})) {
  CHECK(says(tell(shipped("bugs/paxos_largest_value.json")), "votes [n"));
  const Told raft = tell(shipped("bugs/raft_truncate_on_commit.json"));
  CHECK(says(raft, ", next_index ["));
  CHECK(says(raft, ", match_index ["));
}

TEST_CASE("a story shows the snapshots that nodes take") {
  const Told told = tell(shipped("bugs/raft_sessions_not_in_snapshot.json"));
  CHECK(says(told, "snapshot"));
}

TEST_CASE("a story shows violations of checks that the scenario did not name" * needs({"paxos"})) {
  const Scenario scenario = shipped("bugs/paxos_no_ballots.json", {R"(check=["agreement"])"});
  const Told told = tell(scenario);
  CHECK(told.story.property == "agreement");
  const auto& before = told.story.earlier_violations;
  CHECK(std::any_of(before.begin(), before.end(),
                    [](const StoryLine& line) { return line.property == "one_value_per_ballot"; }));
}

TEST_CASE("a crash shows exactly the records that it loses") {
  const Scenario scenario = scenario_of(
      small_raft, {"disk.flush=20ms", R"(faults=[{"at":"700ms","crash":"leader","for":"100ms"},)"
                                      R"({"at":"1300ms","crash":"leader","for":"100ms"}])"});
  EventLog log(scenario);
  run(scenario, {.recorder = &log});
  std::vector<std::vector<std::string>> journals(4);  // by node, as JSON
  std::uint64_t lost = 0;
  for (const TraceRecord& logged : log.all()) {
    if (logged.what != OccurrenceKind::persisted && logged.what != OccurrenceKind::crashed)
      continue;
    std::vector<std::string>& journal = journals[logged.node.value];
    std::vector<std::string> records;
    for (const Value& record : tree_of(logged.json).children) {
      JsonWriter w(records.emplace_back());
      write_json(w, record);
    }
    if (logged.what == OccurrenceKind::persisted) {
      journal.insert(journal.end(), records.begin(), records.end());
    } else {
      REQUIRE(records.size() == logged.records);
      CHECK(std::equal(records.begin(), records.end(), journal.end() - std::ssize(records)));
      journal.resize(journal.size() - records.size());
      lost += logged.records;
    }
  }
  CHECK(lost > 2);
}

TEST_CASE("clients go by their own names") {
  const Names names = three_nodes();
  CHECK(names.of(NodeId{3}) == "n3");
  CHECK(names.of(NodeId{4}) == "c1");
  const Sentence sentence("{} went to {}, not to n5", RequestId{{5}, 0, 7}, NodeId{2});
  CHECK(figures_in(names.of(sentence)) == "request 7, c2, n2, n5");
  check_golden("output/names_of_clients", names.of(sentence));
}

TEST_CASE("a sentence is about the terms, entries, ballots, requests and nodes that it names") {
  Subjects s;
  s.add(Sentence("{} {} {} {} {}, term 2", Term{7}, NodeId{1}, NodeId{4}, LogIndex{3},
                 entry_term({2}))
            .subjects());
  CHECK(s.contains(Term{7}));
  CHECK_FALSE(s.contains(Term{2}));
  CHECK(s.entries == std::set<std::uint64_t>{3});
  CHECK(s.nodes == std::set<NodeId>{{1}, {4}});
  CHECK(s.is_relevant(VoteGranted{{7}, {2}}));
  CHECK_FALSE(s.is_relevant(VoteGranted{{2}, {2}}));
  CHECK(s.is_relevant(Elected{{2}}));
  CHECK(s.is_relevant(Appended{{3}, {9}, {}}));

  Subjects t;
  t.add(Sentence("{} {} {} {}", Ballot{3, {2}}, RequestId{{6}, 2, 9}, Ticket{12}, KeyId{4})
            .subjects());
  CHECK(t.is_relevant(Prepared{{3, {2}}}));
  CHECK_FALSE(t.is_relevant(Prepared{{3, {1}}}));
  CHECK(t.is_relevant(Returned{{{6}, 2, 9}}));
  CHECK_FALSE(t.is_relevant(Returned{{{6}, 1, 9}}));
  CHECK(t.is_relevant(Routed{{12}, {}, {}}));
  CHECK(t.is_relevant(Invoked{{}, Operation::read, 4}));
  CHECK_FALSE(t.is_relevant(Invoked{{}, Operation::read, 12}));
}

TEST_CASE("JSON reads as words") {
  const Names names = three_nodes();
  std::string text;
  const auto show = [&](const std::string& json, const std::string& words) {
    text += formatted("> {}\n{}\n", json, words);
  };
  for (const char* json : {R"({"term":7,"vote":"granted","to":null,"list":[1,2],"none":[]})",
                           R"({"ballot":{"round":3,"proposer":{"$node":2}},"phase":{"Idle":{}}})",
                           R"({"ballot":{"round":3,"proposer":2}})"}) {
    show(json, members_text(json, names));
  }
  for (const char* json : {R"({"lock":null,"term":1})", R"({"lock":null})"})
    show(json, state_text(json, names, 80));
  const auto show_message = [&](std::string_view kind, const std::string& json) {
    show(json, message_text(kind, json, names));
  };
  show_message("AppendEntries", R"({"entries":[{"a":1},{"a":2}]})");
  show_message("Request",
               R"({"id":{"client":{"$node":4},"session":0,"sequence":2},)"
               R"("command":{"operation":"write","key":3,"value":9,"expected":0,"work":0}})");
  show_message(Answer::name,
               R"({"request":{"client":{"$node":1},"session":1,"sequence":7},)"
               R"("response":{"outcome":"redirect","value":0,"leader":{"$node":2}}})");
  const std::string records = R"([{"Vote":{"term":1}},{"Cut":{"last":2}}])";
  show(records, records_text(records, names));
  check_golden("output/json_as_words", text);
  CHECK(members_text(R"({"long":")" + std::string(500, 'x') + R"("})", names).size() == 110);
}

TEST_CASE("digests and times are cut to what tells them apart") {
  const ValueDigest a{0x12c3'45aa'aaaa'aaaa};
  const ValueDigest b{0x12c3'45bb'bbbb'bbbb};
  const Time at{183'117'142};
  CHECK(Sentence("{} at {}", a, at).brief({}) == "#12c345 at 0.183 s");
  CHECK(Sentence("{} {}", at, at + 100_us).brief({}) == "0.183117 s 0.183217 s");
  CHECK(Sentence("{} {}", Time{3'231'999'000}, Time{1'234'567}).brief({}) == "3.232 s 0.00123 s");
  CHECK(Sentence("{} {}", a, b).brief({}) == "#12c345aaaaaaaaaa #12c345bbbbbbbbbb");
  CHECK(Sentence("{} {}", at, at + Duration{1}).brief({}) == "0.183117142 s 0.183117143 s");
  CHECK(Sentence("plain 0.183117142 s").brief({}) == "plain 0.183117142 s");
}

TEST_CASE("a story names the nodes in messages and states") {
  std::string json;
  JsonWriter w(json, JsonWriter::Style::typed);
  write_json(w.begin_object().key("to"), std::vector<NodeId>{{2}, {4}, {}});
  write_json(w.key("term"), Term{2});
  write_json(w.key("ballot"), Ballot{3, {2}});
  w.end_object();
  CHECK(members_text(json, three_nodes()) == "to [n2, c1, none], term 2, ballot 3.n2");
  CHECK(state_text(R"({"heard":[{"peer":{"$node":2},"vote":7}]})", three_nodes()) ==
        "heard [n2: vote 7]");
}

TEST_CASE("a story does not accuse a paused balancer of holding its requests" *
          needs({"balancing"})) {
  const Scenario scenario = shipped("quick/balancing_equal.json",
                                    {"duration=4s", "nodes.balancer.config.timeout=100ms",
                                     R"(faults=[{"at":"500ms","pause":"balancer","for":"3s"}])"});
  EventLog log(scenario);
  CHECK(run(scenario, {.recorder = &log}).violations.empty());
  CHECK(log.violations().empty());
}

TEST_CASE("a sentence gives a duration in seconds if it would take many digits of nanoseconds") {
  CHECK(Sentence("{}", Duration{1'323'096'210}).text() == "1.32309621 s");
  CHECK(Sentence("{}", Duration{4'000'000}).text() == "4ms");
  CHECK(Sentence("{}", Duration{999}).text() == "999ns");
}

// The check heals only some nodes, so the story must not say when such a fault ended.
TEST_CASE("a fault that outlasts the start of the liveness check is told only up to that start") {
  const Scenario scenario = scenario_of(small_raft);
  const Time liveness_start = Time{} + 5_s;
  Fault pause;
  pause.at = Time{} + 3_s;
  pause.action = Pause{Selector::of({NodeId{1}})};
  std::string text;
  const std::optional<Duration> lengths[] = {2_s, 2_s + 1_ns, std::nullopt};
  for (const auto lasts : lengths) {
    pause.lasts = lasts;
    text += fault_sentence(pause, scenario, liveness_start) + "\n";
  }
  check_golden("output/faults_until_liveness", text + fault_sentence(pause, scenario, {}));
}
