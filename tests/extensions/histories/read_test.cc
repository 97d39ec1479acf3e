#include "sim/extensions/histories/reading/read.h"

#include <doctest/doctest.h>

#include "sim/base/problems.h"
#include "tests/support/errors.h"
#include "tests/support/figures.h"
#include "tests/support/golden.h"

namespace ballast::history {
namespace {

History read(std::string_view text, ReadOptions options = {}) {
  Problems problems;
  std::optional<History> history = read_history(text, "h", options, problems);
  INFO(problems.to_text());
  REQUIRE(history);
  return std::move(*history);
}

Problems errors(std::string_view text, ReadOptions options = {}) {
  Problems problems;
  CHECK(!read_history(text, "h", options, problems));
  return problems;
}

// Checks the places and codes of all errors, and returns the sentence of the first.
std::string refusal(std::string_view text, const std::string& codes, ReadOptions options = {}) {
  const Problems problems = errors(text, options);
  CHECK_MESSAGE(codes_of(problems, ErrorPlaces::shown) == codes, problems.to_text());
  return problems.sorted().at(0).sentence;
}

std::string words(const History& history) {
  std::string text;
  for (const RecordedOperation& op : history.operations) {
    if (!text.empty()) text += "; ";
    text += std::to_string(op.process) + " " + history.objects[op.object] + ": " +
            say(op, history.values) + " " + std::to_string(op.invoked.ns);
    if (op.known()) text += ".." + std::to_string(op.ended.ns);
  }
  return text;
}

}  // namespace

TEST_CASE("JSON Lines, EDN maps, and an EDN vector or list give the same history") {
  const History json = read(R"({"process":0,"type":"invoke","f":"write","value":5,"time":10}
{"process":1,"type":"invoke","f":"read","value":null,"time":11}

{"process":0,"type":"ok","f":"write","value":5,"time":20}
{"process":1,"type":"ok","f":"read","value":5,"time":21}
)");
  const std::string expected = "0 : write 5 10..20; 1 : read -> 5 11..21";
  CHECK(words(json) == expected);
  const std::string edn = R"({:process 0, :type :invoke, :f :write, :value 5, :time 10}
; a comment
#jepsen.history.Op{:process 1, :type :invoke, :f :read, :value nil, :time 11, :more #{1 2}}
{:process 0 :type :ok :f :write :value 5 :time 20}
#_ {:process 9 :type :ok} {:process 1 :type :ok :f :read :value 5 :time 21})";
  CHECK(words(read(edn)) == expected);
  CHECK(words(read("[" + edn + "]")) == expected);
  CHECK(words(read("(" + edn + ")")) == expected);
}

TEST_CASE("a completion may not contradict its invocation") {
  const auto pair = [](std::string_view invocation, std::string_view completion) {
    return "{:process 0 :type :invoke " + std::string(invocation) + "}\n{:process 0 " +
           std::string(completion) + "}";
  };
  std::string texts;
  const auto refused = [&](const std::string& text, ReadOptions options = {}) {
    texts += text + "\n  " + refusal(text, "2:1 inconsistent_history", options) + "\n";
  };
  for (const std::string type : {":type :ok", ":type :fail", ":type :info"}) {
    refused(pair(":f :read :key 1", type + " :key 2"));
  }
  refused(pair(":f :read :client 1", ":type :ok :client 2"));
  refused(pair(":f :read :session 1", ":type :ok :session 2"));
  refused(pair(":f :read", ":type :ok :key 2"));
  read(pair(":f :read :key 1 :client 1 :session 1", ":type :ok :value 5"));

  ReadOptions independent;
  independent.partition = Partition::value;
  refused(pair(":f :read :value [1 nil]", ":type :ok :value [2 5]"), independent);
  refused("0\t:invoke\t:write\t[1 5]\n0\t:fail\t:write\t[2 5]\n", independent);
  read(pair(":f :write :value [1 5]", ":type :info :value [:timeout 3]"), independent);

  ReadOptions cas;
  cas.model = Model::cas_register;
  refused(pair(":f :cas :value [1 0 5]", ":type :ok :value [2 0 5]"), cas);

  ReadOptions set;
  set.model = Model::set;
  refused(pair(":f :add :value 1", ":type :ok :value 2"), set);
  check_golden("extensions/histories/contradictions", texts);
}

TEST_CASE("without processes, a completion belongs to the invocation with its key") {
  CHECK(words(read(R"({"type":"invoke","f":"read","key":1}
{"type":"invoke","f":"read","key":2}
{"type":"ok","f":"read","key":2,"value":6}
{"type":"ok","f":"read","key":1,"value":5}
)")) == "0 1: read -> 5 1..4; 1 2: read -> 6 2..3");
}

TEST_CASE("the full parser reads the lines that the fast scanner rejects") {
  const History history = read(R"({"f":"wr\u0069te","type":"invoke","process":0,"value":"a\nb"}
{"f":"write","type":"ok","process":0,"value":"a\nb","extra":{"deep":[1,{"x":1.5}]}}
)");
  CHECK(words(history) == "0 : write \"a\\nb\" 1..2");
  CHECK(history.unit == TimeUnit::line);
}

TEST_CASE("the history of a run is read: null is nothing, a refused cas is an observation") {
  ReadOptions options;
  options.model = Model::cas_register;
  const History history = read(
      R"({"index":0,"process":0,"type":"invoke","f":"cas","key":7,"value":[null,3],"time":1}
{"process":0,"type":"ok","f":"cas","key":7,"applied":false,"time":2,"event":5}
)",
      options);
  CHECK(words(history) == "0 7: cas nothing -> 3 (refused) 1..2");
}

TEST_CASE("without times the order of the events counts, however they are put on lines") {
  const std::string stale = R"([{"process":0,"type":"invoke","f":"write","value":1}, )"
                            R"({"process":0,"type":"ok","f":"write","value":1}, )"
                            R"({"process":0,"type":"invoke","f":"read"}, )"
                            R"({"process":0,"type":"ok","f":"read","value":null}])";
  const History one_line = read(stale);
  CHECK(one_line.unit == TimeUnit::event);
  CHECK(words(one_line) == "0 : write 1 1..2; 0 : read -> nothing 3..4");
  CHECK(say_time(one_line, one_line.operations[1].invoked) == "event 3");
  // Lines that are not operations do not count.
  std::string lines = stale;
  for (std::size_t at = 0; (at = lines.find("}, ", at)) != std::string::npos; ++at) {
    lines.replace(at, 3, "},\n\n");
  }
  const History spread = read(lines);
  CHECK(spread.unit == TimeUnit::line);
  CHECK(words(spread) == "0 : write 1 1..3; 0 : read -> nothing 5..7");
}

TEST_CASE("the order of the lines is no time if their stamps have another") {
  const auto history = [](const std::string& name, const std::array<std::string, 4>& stamps) {
    const std::array<std::string, 4> events{
        R"({"process":1,"type":"invoke","f":"read",)", R"({"process":1,"type":"ok","f":"read",)",
        R"({"process":0,"type":"invoke","f":"write","value":1,)",
        R"({"process":0,"type":"ok","f":"write","value":1,)"};
    std::string text;
    for (std::size_t i = 0; i < events.size(); ++i)
      text += events[i] + '"' + name + "\":" + stamps[i] + "}\n";
    return text;
  };
  const auto date = [](const std::string& second) {
    return "\"2025-01-31T12:00:" + second + "Z\"";
  };
  CHECK(read(history("timestamp", {"9", "10", "10", "11.5"})).unit == TimeUnit::line);
  CHECK(read(history("timeout", {"30", "40", "10", "20"})).unit == TimeUnit::line);
  CHECK(read(history("response_time", {"0", "12", "0", "7"})).unit == TimeUnit::line);
  CHECK(read(history("wall_time", {R"("9:59:59")", R"("10:00:00")", "null", "null"})).unit ==
        TimeUnit::line);
  for (const std::string& text :
       {history("timestamp", {"30", "40", "10", "20"}),
        history("createdAt", {"1741082400030", "1741082400040", "1741082400010", "1741082400020"}),
        history("wall_time", {R"("10:00:03")", R"("10:00:04")", R"("10:00:01")", R"("10:00:02")"}),
        history(R"(run_id":1741082400,"ts)", {"30", "40", "10", "20"}),
        history("Time_s", {"0.35e1", "4", "1", "2"}),
        history("ts", {date("03"), date("04"), date("03.5"), date("01")})}) {
    CHECK(refusal(text, "3:1 inconsistent_history").contains("order"));
  }
}

TEST_CASE("true is not 1, and members of a wrong type are errors") {
  CHECK(words(read(R"({"process":0,"type":"invoke","f":"write","value":true}
{"process":0,"type":"ok","f":"write","value":true}
{"process":0,"type":"invoke","f":"read"}
{"process":0,"type":"ok","f":"read","value":1})")) ==
        "0 : write \"true\" 1..2; 0 : read -> 1 3..4");
  const std::string begun = R"({"process":0,"type":"invoke","f":"cas","value":[1,2]}
{"process":0,"type":"ok","f":"cas",)";
  ReadOptions cas;
  cas.model = Model::cas_register;
  CHECK(refusal(begun + R"("applied":"true"})", "2:1 wrong_value", cas).find("\"applied\"") !=
        std::string::npos);
  CHECK(refusal(begun + R"("applied":0})", "2:1 wrong_value", cas).find("\"applied\"") !=
        std::string::npos);
  CHECK(read(begun + R"("applied":false,"session":"s"})", cas).operations[0].outcome ==
        Observed::refused);
  ReadOptions counter;
  counter.model = Model::counter;
  for (const std::string sum : {"\"7\"", "-9223372036854775808", "18446744073709551616", "1.5"}) {
    const std::string text = R"({"process":0,"type":"invoke","f":"add","value":1}
{"process":0,"type":"ok","f":"add","value":1,"sum":)" +
                             sum + "}";
    CHECK(refusal(text, "2:1 wrong_value", counter).find("\"sum\"") != std::string::npos);
  }
}

TEST_CASE("a failed operation did not happen, unless it is read as an observation") {
  const std::string text = R"({"process":0,"type":"invoke","f":"cas","value":[1,2]}
{"process":0,"type":"fail","f":"cas","value":[1,2]}
{"process":0,"type":"invoke","f":"write","value":1}
{"process":0,"type":"fail","f":"write","value":1}
)";
  ReadOptions options;
  options.model = Model::cas_register;
  CHECK(words(read(text, options)).empty());
  options.fail = FailReading::observed;
  CHECK(words(read(text, options)) == "0 : cas 1 -> 2 (refused) 1..2");
}

TEST_CASE("an operation that ends as info or not at all is unknown; the nemesis is a remark") {
  const History history = read(R"({"process":0,"type":"invoke","f":"write","value":1}
{"process":"nemesis","type":"info","f":"kill","value":"n1"}
{"process":0,"type":"info","f":"write","value":1}
{"process":1,"type":"invoke","f":"write","value":2}
)");
  CHECK(words(history) == "0 : write 1 (unknown) 1; 1 : write 2 (unknown) 4");
  REQUIRE(history.remarks.size() == 1);
  CHECK(history.remarks[0].text() == "kill \"n1\"");
}

TEST_CASE("events at one time: calls come before returns") {
  const History history = read(R"({"process":0,"type":"invoke","f":"write","value":1,"time":1}
{"process":0,"type":"ok","f":"write","value":1,"time":5}
{"process":1,"type":"invoke","f":"read","time":5}
{"process":1,"type":"ok","f":"read","value":null,"time":6}
)");
  CHECK(history.operations[1].called < history.operations[0].returned);
}

TEST_CASE("keys are members or the first of a pair") {
  ReadOptions options;
  CHECK(words(read(R"({"process":0,"type":"invoke","f":"write","key":"x","value":1})", options)) ==
        "0 x: write 1 (unknown) 1");
  options.partition = Partition::value;
  CHECK(words(read("{:process 0, :type :invoke, :f :read, :value [3 nil]}"
                   "{:process 0, :type :ok, :f :read, :value [3 7]}",
                   options)) == "0 3: read -> 7 1..2");
}

TEST_CASE("an operation of another model says which model that is") {
  const std::string text =
      refusal(R"({"process":0,"type":"invoke","f":"cas","value":[1,2]})", "1:1 unknown_name");
  CHECK(text.contains("--model cas-register"));
}

TEST_CASE("null cannot be enqueued or proposed, and counters have limits") {
  ReadOptions options;
  options.model = Model::queue;
  refusal(R"({"process":0,"type":"invoke","f":"enqueue","value":null})", "1:1 missing_key",
          options);
  options.model = Model::consensus;
  refusal(R"({"process":0,"type":"invoke","f":"propose"})", "1:1 missing_key", options);
  options.model = Model::counter;
  const std::string huge = R"({"process":0,"type":"invoke","f":"add","value":2305843009213693952})";
  CHECK(refusal(huge, "1:1 wrong_value", options).find("2^61") != std::string::npos);
}

TEST_CASE("all errors are reported at once, with their positions") {
  const Problems problems = errors(R"({"process":0,"type":"invoke","f":"raed"}
{"process":1,"type":"ok","f":"read","value":1}
{"process":0,"type":"invoke","f":"write","value":1}
{"process":0,"type":"okay","f":"write","value":1}
not json
{"type":"invoke","f":"read"}
{"process":0,"type":"info","f":"read"}
{"process":0,"type":"invoke","f":"read"}
[1]
{"process":2,"type":"invoke","f":"write","value":1e}
)");
  CHECK(codes_of(problems, ErrorPlaces::shown) ==
        "1:1 unknown_name [read], 2:1 inconsistent_history, 3:1 inconsistent_history, "
        "4:1 unknown_name, 5:1 syntax, 6:1 missing_key, 8:1 inconsistent_history, "
        "9:1 syntax, 10:1 syntax");
  check_golden("extensions/histories/read_errors", problems.to_text());
}

TEST_CASE("times must run forwards and appear on all lines or none") {
  const Problems problems = errors(R"({"process":0,"type":"invoke","f":"read","time":9}
{"process":0,"type":"ok","f":"read","time":8}
{"process":0,"type":"invoke","f":"read"}
)");
  REQUIRE(codes_of(problems, ErrorPlaces::shown) == "2:1 inconsistent_history, 3:1 missing_key");
  CHECK(figures_in(problems.sorted()[0].sentence) == "process 0, line 1");
  check_golden("extensions/histories/wrong_times", problems.to_text());
  CHECK(problems.sorted()[1].sentence.find("\"time\"") != std::string::npos);
}

TEST_CASE("errors in truncated or malformed EDN have a position") {
  refusal("[{:process 0, :type :invoke, :f :read", "1:38 syntax");
  refusal("{:process 0\n :type}", "2:8 syntax");
  refusal("[1 2]", "1:2 syntax, 1:4 syntax");
}

TEST_CASE("texts and lists grow by what is appended") {
  Values values;
  const Word list = values.list(std::vector<Word>{1, 2, 3});
  CHECK(values.appended(values.list(std::vector<Word>{1, 2}), 3) == list);
  CHECK(values.appended(nil, 1) == values.list(std::vector<Word>{1}));
  CHECK(values.appended(list, 4) == unreadable);
  CHECK(values.appended(7, 1) == unreadable);
  const Word abc = values.text("abc");
  CHECK(values.appended(values.text("a"), values.text("bd")) == unreadable);
  values.text("bc");
  CHECK(values.appended(values.text("ab"), values.text("c")) == abc);
  CHECK(values.say(list) == "[1 2 3]");
  CHECK(values.json(abc) == "\"abc\"");
}

}  // namespace ballast::history
