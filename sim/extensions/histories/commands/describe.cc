// The words of `ballast check`, for `ballast list` and `ballast describe`.
#include "sim/base/sentence.h"
#include "sim/cli/catalogue_entries.h"
#include "sim/command/terminal.h"
#include "sim/extensions/histories/histories.h"

namespace ballast::reference {
namespace {

// Lists the values of `ballast check --consistency`.
std::vector<Entry> consistency_entries() {
  std::vector<Entry> entries;
  for (std::size_t i = 0; i < enumerators(history::Consistency{}).size(); ++i) {
    const auto info = history::consistency_info(static_cast<history::Consistency>(i));
    entries.push_back({std::string(info.name), std::string(info.summary),
                       wrap("", info.definition, 0) + "\n" +
                           wrap("Source: ", std::string(info.source) + ".", 2)});
  }
  return entries;
}

// Describes a value of `ballast check --model`.
Entry model_entry(const history::ModelInfo& info, const std::string& operations) {
  return {std::string(info.name), std::string(info.summary),
          formatted("Operations, by \"f\", and their \"value\":\n{}{}Example: {}\n", operations,
                    wrap("--initial: ", info.initial, 2), info.example)};
}
std::vector<Entry> model_entries() {
  std::vector<Entry> entries;
  const auto line = [](std::string_view word, std::string_view value) {
    return wrap("  " + std::string(word) + ": ", value, 4);
  };
  for (std::size_t i = 0; i < enumerators(history::Model{}).size(); ++i) {
    const auto model = static_cast<history::Model>(i);
    std::string operations;
    for (const history::Spelling& each : history::spellings(model)) {
      operations += line(each.word, each.value);
    }
    entries.push_back(model_entry(history::model_info(model), operations));
  }
  for (std::size_t i = 0; i < enumerators(history::TransactionModel{}).size(); ++i) {
    const auto model = static_cast<history::TransactionModel>(i);
    entries.push_back(
        model_entry(history::model_info(model), line("txn", history::value_of_txn(model))));
  }
  return entries;
}

const RegisterKind registered_consistencies{
    Kind{"consistency", "consistencies", consistency_entries}};
const RegisterKind registered_models{Kind{"model", "models", model_entries}};

}  // namespace
}  // namespace ballast::reference
