// Anomalies of transactions: the histories of the literature, each anomaly planted, and Adya's
// definitions tried in every way on small histories.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <set>

#include "sim/base/describe.h"
#include "sim/base/random.h"
#include "sim/extensions/histories/histories.h"
#include "sim/extensions/histories/transactions/dependencies.h"
#include "tests/extensions/histories/page_data.h"
#include "tests/extensions/histories/transaction_models.h"
#include "tests/support/errors.h"
#include "tests/support/golden.h"

namespace ballast::history {
namespace {

TransactionHistory transactions(std::string_view text, TransactionModel model) {
  Problems problems;
  std::optional<TransactionHistory> history = read_transactions(text, "h", model, problems);
  INFO(problems.to_text());
  REQUIRE(history);
  return std::move(*history);
}

Problems mistakes(std::string_view text, TransactionModel model) {
  Problems problems;
  CHECK(!read_transactions(text, "h", model, problems));
  return problems;
}

// "a x 1, r y [1 2]" one transaction after the other, each by the process before the colon; those
// that begin with + overlap the next; "fail" and "info" end as that.
struct Spoken {
  int process = 0;
  std::string micro_ops;
  std::int64_t begin = 0;
  std::int64_t end = 0;
  std::string type = "ok";
};

std::string edn_of(const std::vector<Spoken>& all) {
  std::vector<std::pair<std::int64_t, std::string>> lines;
  for (const Spoken& each : all) {
    const std::string head = "{:process " + std::to_string(each.process) + ", :f :txn, :value [" +
                             each.micro_ops + "], :type :";
    lines.emplace_back(each.begin * 2,
                       head + "invoke, :time " + std::to_string(each.begin) + "}\n");
    lines.emplace_back(each.end * 2 + 1,
                       head + each.type + ", :time " + std::to_string(each.end) + "}\n");
  }
  std::stable_sort(lines.begin(), lines.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  std::string text;
  for (const auto& [at, line] : lines) text += line;
  return text;
}

std::set<std::string> found(const TransactionVerdict& verdict) {
  std::set<std::string> names;
  for (const Anomaly& each : verdict.anomalies) names.insert(to_text(each.kind, each.extra));
  return names;
}

// Also checks that each anomaly has a text and a section on the page.
std::set<std::string> anomalies(const std::vector<Spoken>& all,
                                TransactionModel model = TransactionModel::list_append) {
  const TransactionHistory history = transactions(edn_of(all), model);
  const Isolation wanted = Isolation::strict_serializable;
  const TransactionVerdict verdict = judge_transactions(history, model, wanted);
  const std::string text = as_text(history, model, wanted, verdict);
  const std::string page = as_html(history, model, wanted, verdict, "history");
  for (std::size_t i = 0; i < verdict.anomalies.size(); ++i) {
    const std::string name = to_text(verdict.anomalies[i].kind, verdict.anomalies[i].extra);
    CHECK(text.contains(name));
    CHECK(page.contains(std::to_string(i + 1) + ", " + name));
  }
  return found(verdict);
}

using Names = std::set<std::string>;

}  // namespace

TEST_CASE("a serial history has no anomaly, even with unknown or aborted transactions") {
  CHECK(anomalies({{0, "[:append :x 1] [:r :x [1]]", 1, 2},
                   {1, "[:append :x 2] [:append :y 1]", 3, 4, "info"},
                   {2, "[:append :x 9]", 3, 4, "fail"},
                   {0, "[:r :x [1 2]] [:r :y [1]]", 5, 6}})
            .empty());
  CHECK(anomalies(
            {{0, "[:w :x 1]", 1, 2}, {1, "[:r :x 1] [:w :x 2]", 3, 4}, {0, "[:r :x 2]", 5, 6}}, reg)
            .empty());
}

TEST_CASE("G0: writes of two transactions interleave") {
  CHECK(anomalies({{0, "[:append :x 1] [:append :y 1]", 1, 9},
                   {1, "[:append :x 2] [:append :y 2]", 1, 9},
                   {2, "[:r :x [1 2]] [:r :y [2 1]]", 10, 11}}) == Names{"G0"});
}

TEST_CASE("G1a, G1b and G1c: aborted reads, intermediate reads and circular information flow") {
  CHECK(anomalies({{0, "[:append :x 1]", 1, 2, "fail"}, {1, "[:r :x [1]]", 3, 4}}) == Names{"G1a"});
  CHECK(anomalies({{0, "[:w :x 1]", 1, 2, "fail"}, {1, "[:r :x 1]", 3, 4}}, reg) == Names{"G1a"});
  CHECK(anomalies({{0, "[:append :x 1] [:append :x 2]", 1, 9}, {1, "[:r :x [1]]", 3, 4}})
            .count("G1b") == 1);
  CHECK(anomalies({{0, "[:w :x 1] [:w :x 2]", 1, 9}, {1, "[:r :x 1]", 3, 4}}, reg) == Names{"G1b"});
  CHECK(anomalies({{0, "[:append :x 1] [:r :y [1]]", 1, 9},
                   {1, "[:append :y 1] [:r :x [1]]", 1, 9}}) == Names{"G1c"});
  CHECK(anomalies({{0, "[:w :x 1] [:r :y 1]", 1, 9}, {1, "[:w :y 1] [:r :x 1]", 1, 9}}, reg) ==
        Names{"G1c"});
}

TEST_CASE("an aborted element does not hide the dependencies on earlier elements") {
  CHECK(anomalies({{0, "[:append :x 1] [:r :y [4]]", 1, 9},
                   {1, "[:append :x 2]", 1, 9, "fail"},
                   {2, "[:append :y 4] [:r :x [1 2]]", 1, 9}}) == Names{"G1a", "G1c"});
}

TEST_CASE("G-single: read skew; with one key a lost update") {
  CHECK(anomalies({{0, "[:append :x 1] [:append :y 1]", 1, 9},
                   {1, "[:r :x []] [:r :y [1]]", 1, 9}}) == Names{"G-single"});
  CHECK(anomalies({{0, "[:w :x 1] [:w :y 1]", 1, 9}, {1, "[:r :x nil] [:r :y 1]", 1, 9}}, reg) ==
        Names{"G-single"});
  CHECK(anomalies({{0, "[:r :x []] [:append :x 1]", 1, 9},
                   {1, "[:r :x []] [:append :x 2]", 1, 9},
                   {2, "[:r :x [1 2]]", 10, 11}}) == Names{"G-single", "lost-update"});
}

TEST_CASE("G2: write skew, which snapshot isolation allows") {
  const std::vector<Spoken> skew{{0, "[:r :x []] [:append :y 1]", 1, 9},
                                 {1, "[:r :y []] [:append :x 1]", 1, 9},
                                 {2, "[:r :x [1]] [:r :y [1]]", 10, 11}};
  CHECK(anomalies(skew) == Names{"G2-item"});
  const TransactionHistory history = transactions(edn_of(skew), list);
  const TransactionVerdict verdict =
      judge_transactions(history, list, Isolation::snapshot_isolation);
  CHECK(verdict.answer == Holds::yes);
  CHECK(verdict.strongest == std::vector<Isolation>{Isolation::snapshot_isolation});
  CHECK(judge_transactions(history, list, Isolation::serializable).answer == Holds::no);
  CHECK(anomalies({{0, "[:r :x nil] [:w :y 1]", 1, 9}, {1, "[:r :y nil] [:w :x 1]", 1, 9}}, reg) ==
        Names{"G2-item"});
}

TEST_CASE("G-nonadjacent: a long fork, which snapshot isolation forbids") {
  // Two writes, and two readers who see them in different orders (Cerone and Gotsman).
  CHECK(anomalies({{0, "[:append :x 1]", 1, 9},
                   {1, "[:append :y 1]", 1, 9},
                   {2, "[:r :x [1]] [:r :y []]", 1, 9},
                   {3, "[:r :x []] [:r :y [1]]", 1, 9}}) == Names{"G-nonadjacent"});
}

TEST_CASE("cycles that need the order of a process or real time have a name of their own") {
  CHECK(
      anomalies({{0, "[:append :x 1]", 1, 2}, {0, "[:r :x []]", 3, 4}, {1, "[:r :x [1]]", 5, 6}}) ==
      Names{"G-single-process"});
  CHECK(
      anomalies({{0, "[:append :x 1]", 1, 2}, {1, "[:r :x []]", 3, 4}, {2, "[:r :x [1]]", 5, 6}}) ==
      Names{"G-single-realtime"});
  // The append was never read, but it committed before the read began.
  CHECK(anomalies({{0, "[:append :x 1]", 1, 2}, {1, "[:r :x []]", 3, 4}}) ==
        Names{"G-single-realtime"});
}

TEST_CASE("real time orders two transactions whatever is called and returns between them") {
  Stream random(1, Purpose::operation, 0);
  for (int round = 0; round < 100; ++round) {
    std::vector<Spoken> all{{0, "[:append :x 1]", 3, 4}, {1, "[:r :x []]", 10, 11}};
    for (int process = 2; process < 5; ++process) {
      const auto begin = static_cast<std::int64_t>(random.below(10));
      all.push_back(
          {process, "[:r :y []]", begin, begin + 1 + static_cast<std::int64_t>(random.below(10))});
    }
    INFO(edn_of(all));
    REQUIRE(anomalies(all) == Names{"G-single-realtime"});
  }
}

TEST_CASE("all reads that begin after two concurrent writes agree on their order") {
  Stream random(1, Purpose::operation, 0);
  for (int round = 0; round < 100; ++round) {
    std::vector<Spoken> all{{0, "[:w :x 1]", 1, 3}, {1, "[:w :x 2]", 2, 4}};
    for (const int value : {1, 2, 1}) {
      const auto begin = 5 + static_cast<std::int64_t>(random.below(5));
      all.push_back({static_cast<int>(all.size()), "[:r :x " + std::to_string(value) + "]", begin,
                     begin + 1 + static_cast<std::int64_t>(random.below(10))});
    }
    INFO(edn_of(all));
    REQUIRE_FALSE(anomalies(all, TransactionModel::rw_register).empty());
  }
}

TEST_CASE("anomalies without a cycle: internal, garbage, duplicates, incompatible orders") {
  CHECK(anomalies({{0, "[:append :x 1] [:r :x []]", 1, 2}}).count("internal") == 1);
  CHECK(anomalies({{0, "[:w :x 1] [:r :x 2]", 1, 2}, {1, "[:w :x 2]", 1, 2}}, reg)
            .count("internal") == 1);
  CHECK(anomalies({{0, "[:r :x [7]]", 1, 2}}) == Names{"garbage-read"});
  CHECK(anomalies({{0, "[:r :x 7]", 1, 2}}, reg) == Names{"garbage-read"});
  CHECK(anomalies({{0, "[:append :x 1]", 1, 2}, {1, "[:r :x [1 1]]", 3, 4}})
            .count("duplicate-elements") == 1);
  CHECK(anomalies({{0, "[:append :x 1]", 1, 9},
                   {1, "[:append :x 2]", 1, 9},
                   {2, "[:r :x [1 2]]", 1, 9},
                   {3, "[:r :x [2]]", 1, 9}})
            .count("incompatible-order") == 1);
  CHECK(anomalies({{0, "[:append :x 1]", 1, 9},
                   {1, "[:append :x 2]", 1, 9},
                   {2, "[:r :x [1]] [:r :x [2]]", 1, 9}})
            .count("incompatible-order") == 1);
}

TEST_CASE("a value that was written too often gives a doubt, not an anomaly") {
  std::vector<Spoken> writers;
  for (int i = 0; i < 9; ++i) writers.push_back({i, "[:append :x 1]", 1, 9});
  writers.push_back({9, "[:r :x [1 1 1 1 1 1 1 1]]", 10, 11});
  const TransactionHistory history = transactions(edn_of(writers), list);
  const TransactionVerdict verdict =
      judge_transactions(history, list, Isolation::strict_serializable);
  CHECK(verdict.answer == Holds::unknown);
  CHECK(verdict.unchecked.size() == 1);
}

TEST_CASE("a cycle is explained transaction by transaction") {
  const TransactionHistory history = transactions(
      edn_of({{0, "[:append :x 1] [:append :y 1]", 1, 9}, {1, "[:r :x []] [:r :y [1]]", 1, 9}}),
      list);
  const TransactionVerdict verdict = judge_transactions(history, list, Isolation::serializable);
  CHECK(verdict.answer == Holds::no);
  CHECK(verdict.strongest == std::vector{Isolation::read_committed});
  CHECK(verdict.anomalies.at(0).orders == std::vector<std::string>{"wr", "rw"});
  check_golden(
      "extensions/histories/cycle",
      as_text(history, list, Isolation::serializable, verdict) + verdict.anomalies[0].sentence);
}

TEST_CASE("a page draws each cycle among its neighbouring transactions") {
  const TransactionHistory history =
      transactions(edn_of({{0, "[:append :x 1] [:append :y 1]", 1, 9},
                           {1, "[:r :x []] [:r :y [1]]", 1, 9},
                           {2, "[:append :x 2]", 3, 5},
                           {3, "[:append :z 2]", 3, 5},
                           {4, "[:append :x 3]", 20, 25}}),
                   list);
  const TransactionVerdict verdict = judge_transactions(history, list, Isolation::serializable);
  REQUIRE(verdict.anomalies.size() == 1);
  CHECK(verdict.anomalies[0].transactions == std::vector{TransactionIndex(0), TransactionIndex(1)});
  CHECK(!verdict.anomalies[0].sentence.empty());
  const std::string page = as_html(history, list, Isolation::serializable, verdict, "txn <s>");
  const Value section = first_section(page);
  CHECK(section.find("name")->text == "1, G-single");
  CHECK(page.contains(verdict.anomalies[0].sentence));
  CHECK(section.find("core")->children.size() == 2);
  CHECK(section.find("operations")->children.size() == 3);  // none of another key or a later time
  CHECK(section.find("arrows")->children.size() == 2);
}

TEST_CASE("all errors in a history of transactions are reported with their positions") {
  const Problems problems = mistakes(R"({"process":0,"type":"invoke","f":"read","value":null}
{"process":1,"type":"invoke","f":"txn","value":7}
{"process":2,"type":"invoke","f":"txn","value":[["apend","x",1]]}
{"process":3,"type":"invoke","f":"txn","value":[["append","x",1]]}
{"process":3,"type":"ok","f":"txn","value":[["append","x",2]]}
{"process":4,"type":"invoke","f":"txn","value":[["r","x",null]]}
{"process":4,"type":"ok","f":"txn","value":[["r","x",3]]}
)",
                                     list);
  CHECK(codes_of(problems, ErrorPlaces::shown) ==
        "1:1 unknown_name, 2:1 wrong_value, 3:1 unknown_name [append], "
        "5:1 inconsistent_history, 7:1 wrong_value");
  check_golden("extensions/histories/transaction_errors", problems.to_text());
}

TEST_CASE("an element that was appended twice may be read twice") {
  CHECK(anomalies({{0, "[:append :x 1] [:append :x 1]", 1, 2}, {0, "[:r :x [1 1]]", 3, 4}}) ==
        Names{});
  CHECK(anomalies({{0, "[:append :x 1]", 1, 2},
                   {1, "[:append :x 1]", 3, 4},
                   {0, "[:r :x [1 1]]", 5, 6},
                   {1, "[:append :x 2] [:r :x [1 1 2]]", 7, 8}}) == Names{});
  CHECK(anomalies({{0, "[:append :x 1]", 1, 2}, {0, "[:r :x [1 1]]", 3, 4}}) ==
        Names{"duplicate-elements"});
}

TEST_CASE("JSON Lines and EDN of transactions are one history") {
  const TransactionHistory json = transactions(
      R"({"process":0,"type":"invoke","f":"txn","value":[["append","x",1],["r","y",null]],"time":1}
{"process":0,"type":"ok","f":"txn","value":[["append","x",1],["r","y",[3,4]]],"time":2}
)",
      list);
  const TransactionHistory edn = transactions(
      "{:process 0 :type :invoke :f :txn :value [[:append :x 1] [:r :y nil]] :time 1}"
      "{:process 0 :type :ok :f :txn :value [[:append :x 1] [:r :y [3 4]]] :time 2}",
      list);
  CHECK(say(json, json.transactions[0]) == "append x 1, read y -> [3 4]");
  CHECK(say(json, json.transactions[0]) == say(edn, edn.transactions[0]));
  const TransactionHistory registers = transactions(
      "[{:process 0 :type :invoke :f :txn :value [[:w :x 1]]}"
      "{:process 0 :type :ok :f :txn :value [[:w :x 1]]}]",
      TransactionModel::rw_register);
  CHECK(say(registers, registers.transactions[0]) == "write x 1");
}

}  // namespace ballast::history
