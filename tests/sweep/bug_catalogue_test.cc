// The catalogue of mutants: each is one that its algorithm can be told to make, and is planted in a
// scenario that reads with the mutant and without it.
#include "sim/sweep/bug_catalogue.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/register.h"
#include "tests/support/errors.h"

using namespace ballast;

TEST_CASE("the scenario of every mutant is valid, with and without the mutant") {
  const BugCatalogue catalogue = built_in_bugs();
  CHECK(catalogue.mutants().size() >= 60);
  std::set<std::string> ids;
  for (const MutantInfo& mutant : catalogue.mutants()) {
    CAPTURE(mutant.id);
    CHECK(ids.insert(mutant.id).second);
    CHECK_FALSE(mutant.source.empty());
    CHECK(mutant.property.empty() == mutant.equivalent);
    try {
      const std::string wrong = resolved_json(catalogue.with_mutant(mutant));
      if (mutant.option == "bug") CHECK(wrong != resolved_json(catalogue.without_mutant(mutant)));
    } catch (const InputError& error) {
      FAIL(error.text);
    }
  }
}

TEST_CASE("every mutant of every algorithm is in the catalogue") {
  const BugCatalogue catalogue = built_in_bugs();
  std::size_t count = 0;
  for (const AlgorithmInfo& algorithm : algorithms()) {
    for (const FieldInfo& option : algorithm.config.info().fields) {
      if (option.name != "bug") continue;
      for (const auto& word : option.type.allowed_words()) {
        const std::string id = std::string(algorithm.name) + "." + std::string(word);
        CHECK_MESSAGE((word == "none" || catalogue.find(id) != nullptr), id);
        ++count;
      }
    }
  }
  CHECK(count >= 60);
}

TEST_CASE("the properties that mutants break are checks") {
  const BugCatalogue catalogue = built_in_bugs();
  for (const MutantInfo& mutant : catalogue.mutants()) {
    CAPTURE(mutant.id);
    static const std::set<std::string> others{"", "assertion", "liveness", "linearizable"};
    const bool is_check =
        std::any_of(checks().begin(), checks().end(),
                    [&](const CheckInfo& check) { return check.name == mutant.property; });
    CHECK((is_check || others.count(mutant.property) == 1));
  }
}

TEST_CASE("an error in a catalogue is reported with its position") {
  BugCatalogue catalogue;
  Problems problems;
  CHECK_FALSE(catalogue.add(R"({ "bugs": [ { "id": "a.b", "source": "c", "propertie": "d" } ] })",
                            "mine.json", problems));
  CHECK(problems.to_text().contains("propertie"));
  CHECK(catalogue.mutants().empty());
  Problems of_scenario;
  REQUIRE(catalogue.add(R"({ "bugs": [ { "id": "a.b", "source": "c", "property": "d" } ] })",
                        "mine.json", of_scenario));
  InputError error;
  try {
    catalogue.with_mutant(*catalogue.find("a.b"));
  } catch (const InputError& thrown) {
    error = thrown;
  }
  REQUIRE(error.reports.size() == 1);
  CHECK(error.reports[0].code == ErrorCode::unknown_name);
  CHECK(has_tokens(error.text, {"\"a.b\"", "\"a\""}));
}
