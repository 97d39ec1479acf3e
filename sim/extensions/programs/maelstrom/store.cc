// Lets `check` judge the histories in Maelstrom's store that have no model: those of echo,
// unique-ids, the counters and kafka. Each operation becomes the calls that it stands for.
#include <map>

#include "sim/extensions/programs/maelstrom/body.h"
#include "sim/extensions/programs/maelstrom/judge.h"

namespace ballast::maelstrom {
namespace {

using history::PlainHistory;
using history::PlainOperation;
using history::Word;

std::optional<WorkloadKind> workload_of(const PlainHistory& read) {
  if (read.find("echo") != nullptr) return WorkloadKind::echo;
  if (read.find("generate") != nullptr) return WorkloadKind::unique_ids;
  if (read.find("send") != nullptr || read.find("poll") != nullptr) return WorkloadKind::kafka;
  const bool ends = std::ranges::any_of(read.operations, &PlainOperation::is_final);
  if (ends && guess_model(read).name == "counter") return WorkloadKind::pn_counter;
  return {};
}

class CallReader {
 public:
  CallReader(WorkloadKind workload, const history::Values& values)
      : workload_(workload), values_(values) {}

  void take(const PlainOperation& op) {
    if (workload_ == WorkloadKind::kafka) return take_log_steps(op);
    if (op.f == "echo") {
      put(add(op, {}, "echo", values_.json(member(op.result, "echo"))).request, "echo",
          values_.json(op.argument));
    } else if (op.f == "add") {
      add(op, {Operation::add, 0, op.argument % max_delta}, "", "");
    } else {
      add(op, {Operation::read}, op.f == "read" ? "value" : "id", values_.json(op.result));
    }
  }

  // Drops the sends beyond the last polled offset of their key, and returns their number.
  std::size_t drop_unpolled_ends() {
    return std::erase_if(calls, [&](const RecordedCall& call) {
      return call.command.operation == Operation::enqueue && call.operation.succeeded() &&
             call.operation.result >= polled_until_[call.command.key];
    });
  }

  std::vector<RecordedCall> calls;

 private:
  static constexpr Word max_delta = Word{1} << 40;  // sums cannot overflow

  Word element(Word list, std::size_t index) const {
    const std::vector<Word> all = values_.elements(list);
    return index < all.size() ? all[index] : history::nil;
  }
  // A value that is no map stands for itself.
  Word member(Word map, std::string_view name) const {
    if (!history::Values::is_list(map)) return map;
    for (const Word pair : values_.elements(map)) {
      if (values_.plain(element(pair, 0)) == name) return element(pair, 1);
    }
    return history::nil;
  }
  // Maelstrom's keys are numbers in quotes. Any other key keeps its word.
  std::uint64_t key_of(Word name) const {
    const std::string text = values_.plain(name);
    const std::optional<std::int64_t> number = integer_of(Value{Value::Kind::number, false, text});
    return static_cast<std::uint64_t>(number.value_or(name));
  }

  RecordedCall& add(const PlainOperation& op, const Command& command, std::string_view name,
                    const std::string& result, std::int64_t offset = 0) {
    RecordedCall& call = calls.emplace_back();
    call.command = command;
    call.is_final = op.is_final;
    call.request = request_for(workload_, command, 1, offset);
    call.reply = parsed("{}");
    put(call.reply, "type", to_json(get(call.request, "type").text + "_ok"));
    if (!name.empty()) put(call.reply, name, result);
    call.operation.number = op.line;
    call.operation.process = static_cast<std::uint64_t>(op.process);
    call.operation.outcome = op.outcome == "ok"     ? Completion::ok
                             : op.outcome == "fail" ? Completion::fail
                                                    : Completion::info;
    call.operation.result = integer_of(get(call.reply, name)).value_or(0);
    return call;
  }

  // [[:send KEY [OFFSET MESSAGE]]] or [[:poll {KEY [[OFFSET MESSAGE] ...]}]]. The history does not
  // say where a poll began, so that is known only after an earlier poll of the same assignment.
  void take_log_steps(const PlainOperation& op) {
    const bool is_ok = op.outcome == "ok";
    if (op.f != "send" && (op.f == "assign" || op.f == "subscribe" || !is_ok))
      next_offsets_.erase(op.process);
    for (const Word step : values_.elements(is_ok ? op.result : op.argument)) {
      if (history::Values::is_list(step)) take_log_step(op, step);
    }
  }
  void take_log_step(const PlainOperation& op, Word step) {
    const bool is_ok = op.outcome == "ok";
    if (values_.plain(element(step, 0)) == "send") {
      const Word sent = element(step, 2);
      add(op, {Operation::enqueue, key_of(element(step, 1)), is_ok ? element(sent, 1) : sent},
          "offset", values_.json(element(sent, 0)));
      return;
    }
    for (const Word pair : values_.elements(element(step, 1))) {
      const std::uint64_t key = key_of(element(pair, 0));
      const Word messages = element(pair, 1);
      if (!history::Values::is_list(messages)) continue;
      Word& offset = next_offsets_[op.process]
                         .try_emplace(key, element(element(messages, 0), 0))
                         .first->second;
      add(op, {Operation::dequeue, key}, "msgs",
          "{\"" + std::to_string(key) + "\":" + values_.json(messages) + "}", offset);
      offset = element(values_.last(messages), 0) + 1;
      polled_until_[key] = std::max(polled_until_[key], offset);
    }
  }

  WorkloadKind workload_;
  const history::Values& values_;
  std::map<Word, std::map<std::uint64_t, Word>> next_offsets_;  // by process and key
  std::map<std::uint64_t, Word> polled_until_;                  // by key
};

std::optional<history::WorkloadVerdict> judge_history(const PlainHistory& read) {
  using history::Holds;
  const std::optional<WorkloadKind> workload = workload_of(read);
  if (!workload) return {};
  const auto verdict = [&](Holds answer, std::string why) {
    return history::WorkloadVerdict{name_of(*workload), answer, std::move(why)};
  };
  CallReader reader(*workload, read.values);
  bool read_all = false, succeeded = false, polled = false;
  for (const PlainOperation& op : read.operations) {
    reader.take(op);
    read_all |= op.is_final && op.outcome == "ok";
  }
  for (const RecordedCall& call : reader.calls) {
    if (!call.operation.succeeded()) continue;
    succeeded |= !call.is_final;
    polled |= call.command.operation == Operation::dequeue;
    if (const std::string form = missed_form(*workload, call); !form.empty())
      return verdict(Holds::unknown, formatted("line {} is not as Maelstrom writes it: expected {}",
                                               call.operation.number, form));
  }
  Finding found = judge_calls({*workload}, reader.calls, false);
  // Maelstrom's final polls return nothing, so only a message that the polls have passed is lost.
  const bool has_logs = workload == WorkloadKind::kafka && found.call == nullptr;
  const std::size_t unpolled = has_logs ? reader.drop_unpolled_ends() : 0;
  if (has_logs) found = judge_calls({*workload}, reader.calls, true);
  if (found.call != nullptr) return verdict(Holds::no, found.sentence.text());
  if (!succeeded) return verdict(Holds::unknown, "no operation succeeded");
  if (has_logs && !polled)
    return verdict(Holds::unknown, "no poll returned a message, so a loss would not show");
  if (workload == WorkloadKind::pn_counter && !read_all)
    return verdict(Holds::unknown, "no final read succeeded, so a loss would not show");
  if (workload == WorkloadKind::pn_counter)
    return verdict(Holds::yes, "as in Maelstrom, only the final reads are judged");
  return verdict(Holds::yes, unpolled == 0
                                 ? ""
                                 : "no poll has reached the last " + counted(unpolled, "message"));
}

[[maybe_unused]] const history::WorkloadJudge registered_judge = history::workload_judge() =
    judge_history;

}  // namespace
}  // namespace ballast::maelstrom
