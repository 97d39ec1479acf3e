// Recordings are embedded in their scenario, and every invalid line is reported.
#include "sim/scenario/embed.h"

#include <filesystem>
#include <fstream>

#include "sim/scenario/json.h"
#include "tests/support/errors.h"
#include "tests/support/figures.h"
#include "tests/support/needs.h"
#include "tests/support/recorded.h"
#include "tests/support/run.h"

using namespace ballast;
using namespace ballast::literals;

namespace {

// A folder with a scenario that names requests.csv, and that file.
class Recorded {
 public:
  explicit Recorded(const std::string& csv)
      : folder_(std::filesystem::temp_directory_path() / "ballast_embed_test") {
    std::filesystem::create_directories(folder_);
    std::ofstream(folder_ / "requests.csv") << csv;
  }
  ~Recorded() { std::filesystem::remove_all(folder_); }
  Recorded(const Recorded&) = delete;
  Recorded& operator=(const Recorded&) = delete;

  std::string path() const { return (folder_ / "requests.csv").string(); }
  std::optional<Scenario> read(std::string_view file = "requests.csv") {
    const std::string text = R"({ "name": "recorded",
      "nodes": { "endpoint": { "algorithm": "endpoint", "config": {
        "service": { "recorded": ")" +
                             std::string(file) + R"(" } } } },
      "workload": { "clients": 2, "keys": 10, "arrivals": { "replay": ")" +
                             std::string(file) +
                             R"(" } },
      "faults": [ { "at": "1s", "replay": "5%", "for": "1s" } ] })";
    std::optional<Value> value = parse_json(text, "scenario.json", problems);
    REQUIRE(value.has_value());
    embed_recordings(*value, (folder_ / "scenario.json").string(), problems);
    std::optional<Scenario> scenario = read_scenario(*value, problems);
    return problems.empty() ? scenario : std::nullopt;
  }

  Problems problems;

 private:
  std::filesystem::path folder_;
};

}  // namespace

TEST_CASE("a recorded file becomes part of the scenario, which then runs without it" *
          needs({"balancing"})) {
  std::string resolved;
  {
    Recorded recorded(
        "# made by hand\n"
        "at_ns, service, key, note\r\n"
        "1000000, 3ms, 7, first\r\n"
        "\n"
        "2500000, 500us, , second\n");
    const std::optional<Scenario> scenario = recorded.read();
    REQUIRE_MESSAGE(scenario.has_value(), recorded.problems.to_text());
    const auto& replay = std::get<Replay>(scenario->workload->arrivals);
    REQUIRE(replay.requests.size() == 2);
    CHECK(replay.requests[0].at == 1_ms);
    CHECK(replay.requests[0].service == 3_ms);
    CHECK(replay.requests[0].key == 7u);
    CHECK(replay.requests[1].at == 2500_us);
    CHECK(replay.requests[1].service == 500_us);
    CHECK(!replay.requests[1].key);
    resolved = resolved_json(*scenario);
  }
  const Scenario again = scenario_of(resolved);
  CHECK(resolved_json(again) == resolved);
  CHECK(run(again).operations.ok == 2);
}

TEST_CASE("each mistake in a recording is named with its file and first line") {
  Recorded recorded(
      "at,service,key\n"
      "1ms,3ms,1\n"
      "soon,3ms,1\n"
      "2ms,3ms\n"
      "3ms,-3ms,1\n"
      "4ms,-1ms,1\n");
  CHECK(!recorded.read());
  INFO(recorded.problems.to_text());
  const std::vector<ErrorReport> errors = recorded.problems.to_error().reports;
  const auto reports = [&](std::uint32_t line, ErrorCode code,
                           std::initializer_list<std::string_view> tokens) {
    return std::ranges::any_of(errors, [&](const ErrorReport& error) {
      return error.source == recorded.path() && error.line == line && error.code == code &&
             has_tokens(error.message, tokens);
    });
  };
  CHECK(reports(3, ErrorCode::wrong_value, {"soon"}));
  CHECK(reports(4, ErrorCode::syntax, {"2", "3"}));  // The line and the header differ in length.
  CHECK(reports(5, ErrorCode::wrong_value, {"-3ms"}));
  CHECK(errors.size() == 3);  // Line 6 repeats the mistake of line 5.
}

TEST_CASE("a recording that is missing, empty or of something else is refused") {
  Recorded missing("at\n");
  CHECK(!missing.read("nowhere.csv"));
  CHECK(missing.problems.to_text().contains("scenario.json:4:"));
  CHECK(missing.problems.has(ErrorCode::cannot_read));

  Recorded empty("\n");
  CHECK(!empty.read());
  CHECK(empty.problems.has(ErrorCode::no_data));
  CHECK_FALSE(empty.problems.has(ErrorCode::wrong_value));

  Recorded other("name,age\nann,7\n");
  CHECK(!other.read());
  CHECK(other.problems.has(ErrorCode::syntax));
  CHECK(has_tokens(other.problems.sorted().back().sentence, {"\"at\""}));

  Recorded without("at\n1ms\n");
  CHECK(!without.read());
  CHECK(without.problems.has(ErrorCode::missing_key));
  CHECK(has_tokens(without.problems.sorted().back().sentence, {"\"service\""}));
}

TEST_CASE("a replayed key that does not exist is refused" * needs({"balancing"})) {
  Recorded recorded("at,service,key\n1ms,1ms,10\n");
  CHECK(!recorded.read());
  CHECK(codes_of(recorded.problems) == "invalid_config");
  CHECK(MessageFigures(recorded.problems.sorted().at(0).sentence) == "key 10, keys 10");
}
