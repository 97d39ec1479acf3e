#include "sim/extensions/histories/reading/workload.h"

#include <algorithm>

#include "sim/extensions/histories/reading/operation_reader.h"
#include "sim/extensions/histories/reading/vocabulary.h"

namespace ballast::history {
namespace {

class PlainReader final : public OperationReader {
 public:
  using OperationReader::OperationReader;
  Values& values() override { return history.values; }

  PlainHistory history;

 private:
  Word whole(const ParsedValue& value) {
    return value.is_list ? values().list(value.list) : value.word;
  }
  bool is_operation(const ParsedLine&) const override { return false; }
  void remark(const ParsedLine&) override {}

  std::uint32_t begin(const ParsedLine& line, Time) override {
    history.operations.push_back({.f = std::string(line.f),
                                  .process = line.process,
                                  .argument = whole(line.value),
                                  .line = line.number,
                                  .is_final = line.is_final});
    return static_cast<std::uint32_t>(history.operations.size() - 1);
  }
  void end(const ParsedLine& line, std::uint32_t operation, std::uint32_t) override {
    PlainOperation& ended = history.operations[operation];
    ended.result = whole(line.value);
    ended.outcome = line.type;
    ended.line = line.number;
  }
};

}  // namespace

const PlainOperation* PlainHistory::find(std::string_view f) const {
  const auto found = std::ranges::find(operations, f, &PlainOperation::f);
  return found == operations.end() ? nullptr : &*found;
}

PlainHistory read_plain(std::string_view text, const std::string& name, Problems& problems) {
  PlainReader reader(problems, problems.add_source(name));
  read_lines(text, reader);
  reader.history.untested_faults = reader.untested_faults();
  return std::move(reader.history);
}

GuessedModel guess_model(const PlainHistory& history) {
  const Values& values = history.values;
  const auto any = [&](const auto& test) { return std::ranges::any_of(history.operations, test); };
  const bool has_only_micro_operations = !any([&](const PlainOperation& each) {
    return !each.f.empty() || !Values::is_list(each.argument) ||
           !std::ranges::all_of(values.elements(each.argument), Values::is_list);
  });
  if (history.find("txn") != nullptr ||
      (has_only_micro_operations && !history.operations.empty())) {
    const bool appends = any([&](const PlainOperation& each) {
      return values.json(each.argument).find("[\"append\"") != std::string::npos;
    });
    return {appends ? "list-append" : "rw-register"};
  }
  // jepsen.independent makes each value a pair [key, value].
  const bool has_keys = !any([&](const PlainOperation& each) {
    return !Values::is_list(each.argument) || values.elements(each.argument).size() != 2;
  }) && any([](const PlainOperation& each) { return each.f != "cas"; });
  const bool reads_numbers = any([&](const PlainOperation& each) {
    const Word result =
        has_keys && Values::is_list(each.result) ? values.last(each.result) : each.result;
    return each.f == "read" && result != nil && !Values::is_list(result);
  });
  using enum Model;
  for (const Model model : {cas_register, reads_numbers ? counter : set_full, append_list, kv,
                            queue, lock, consensus, bank}) {
    if (!any([&](const PlainOperation& each) {
          return std::ranges::count(spellings(model), each.f, &Spelling::word) == 0;
        }))
      return {name_of(model), has_keys ? Partition::value : Partition::key};
  }
  return {};
}

WorkloadJudge& workload_judge() {
  static WorkloadJudge judge = nullptr;
  return judge;
}

}  // namespace ballast::history
