#include "sim/extensions/programs/maelstrom/judge.h"

#include <map>
#include <set>

#include "sim/base/hash_map.h"
#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/maelstrom/body.h"

namespace ballast::maelstrom {
namespace {

using Calls = std::vector<RecordedCall>;

bool succeeded(const RecordedCall& call) { return call.operation.succeeded(); }
bool failed(const RecordedCall& call) { return call.operation.outcome == Completion::fail; }
bool is(const RecordedCall& call, std::string_view type) {
  return get(call.request, "type").text == type;
}

// "n2's reply to c1's poll at 1.204 s"
Sentence reply_to(const RecordedCall& call) {
  if (!call.server)
    return {"the reply to the {}{} in line {}", call.is_final ? "final " : "",
            get(call.request, "type").text, call.operation.number};
  return Sentence("{}'s reply to {}'s {}{} at {}", call.server, call.id.client,
                  call.is_final ? "final " : "", get(call.request, "type").text,
                  call.operation.returned)
      .about(call.id);
}

std::span<const std::int64_t> elements_of(const Call& call) {
  return call.elements ? *call.elements : std::span<const std::int64_t>();
}

history::Word word_of(const Value& v, history::Values& values) {
  history::Word word = integer_of(v).value_or(history::nil);
  for (const Value& element : v.children) word = values.extended(word, *integer_of(element));
  return word;
}

Finding judge_echoes(const Calls& calls) {
  for (const RecordedCall& call : calls) {
    const std::string sent = to_json(get(call.request, "echo"));
    const std::string echoed = to_json(get(call.reply, "echo"));
    if (!succeeded(call) || sent == echoed) continue;
    return {&call,
            {"{} has {} instead of {}", reply_to(call), external::excerpt(echoed), sent},
            "wrong_echo"};
  }
  return {};
}

Finding judge_ids(const Calls& calls) {
  std::map<std::string, const RecordedCall*> given;
  for (const RecordedCall& call : calls) {
    if (!succeeded(call)) continue;
    const std::string id = canonical(get(call.reply, "id"));
    if (const RecordedCall* first = std::exchange(given[id], &call)) {
      return {&call,
              {"the id {} was given out twice: in {}, and in {}", external::excerpt(id),
               reply_to(*first), reply_to(call)},
              "duplicate_id"};
    }
  }
  return {};
}

// --- Sets and counters ---------------------------------------------------------------------------

// The model set-full judges by the last read, so each node's final read takes its turn as the last.
// An earlier read matters only if it is the first to show an element whose addition is uncertain.
Finding judge_set(const Calls& calls) {
  struct Element {
    bool is_certain = false;
    const RecordedCall* last_seen_by = nullptr;
  };
  HashMap<std::int64_t, Element> added;
  for (const RecordedCall& call : calls) {
    if (call.command.operation == Operation::add && !failed(call))
      added[call.command.value].is_certain |= succeeded(call);
  }
  history::History set;
  set.objects.push_back("");
  for (const RecordedCall& call : calls) {
    const bool adds = call.command.operation == Operation::add;
    if (adds ? failed(call) : !succeeded(call)) continue;
    bool matters = adds || call.is_final;
    for (const std::int64_t value : elements_of(call)) {
      Element* element = added.find(value);
      if (element == nullptr) {
        return {&call,
                {"{} has the element {}, which no client has added", reply_to(call), value},
                "unexpected_element"};
      }
      if (std::exchange(element->last_seen_by, &call) == &call)
        return {&call, {"{} has the element {} twice", reply_to(call), value}, "duplicate_element"};
      matters |= !std::exchange(element->is_certain, true);
    }
    if (!matters) continue;
    history::RecordedOperation& op = set.operations.emplace_back();
    op.action = adds ? history::Action::add : history::Action::read;
    op.outcome = succeeded(call) ? history::Observed::ok : history::Observed::unknown;
    op.process = static_cast<history::Word>(call.operation.process);
    op.invoked = call.operation.invoked;
    op.ended = call.operation.returned;
    op.line = static_cast<std::uint32_t>(call.operation.number + 1);
    if (adds) {
      op.argument = call.command.value % history::Values::max_integer;
      continue;
    }
    op.result = std::ranges::fold_left(
        elements_of(call), history::nil,
        [&](history::Word list, std::int64_t value) { return set.values.extended(list, value); });
    if (!call.is_final) continue;
    put_in_order(set);
    for (const history::Violation& breach :
         judge_workload(set, history::Model::set_full).breaches) {
      Sentence sentence("{} lacks an element. {}", reply_to(call), breach.sentence);
      for (const std::uint32_t i : breach.operations)
        sentence.about(calls[set.operations[i].line - 1].id);
      return {&call, sentence, "lost_element"};
    }
  }
  return {};
}

// A final read is the sum of all acknowledged deltas and of any of those with an unknown outcome.
Finding judge_counter(WorkloadKind workload, const Calls& calls) {
  constexpr std::size_t max_sums = 4096;  // beyond that, only the bounds are checked
  std::int64_t certain = 0, below = 0, above = 0;
  std::set<std::int64_t> sums{0};
  for (const RecordedCall& call : calls) {
    const std::int64_t delta = call.command.value;
    if (!is(call, "add") || failed(call)) continue;
    (succeeded(call) ? certain : delta < 0 ? below : above) += delta;
    if (succeeded(call) || sums.size() > max_sums) continue;
    for (const std::int64_t sum : std::set(sums)) sums.insert(sum + delta);
  }
  for (const RecordedCall& call : calls) {
    if (!is(call, "read") || !succeeded(call)) continue;
    if (workload == WorkloadKind::g_counter && below == 0 && call.operation.result < 0) {
      return {&call,
              {"{} has the value {}, but the counter only grows", reply_to(call),
               call.operation.result},
              "negative_count"};
    }
    if (!call.is_final) continue;
    const std::int64_t rest = call.operation.result - certain;
    if (sums.size() > max_sums ? below <= rest && rest <= above : sums.contains(rest)) continue;
    Sentence sentence("{} has the value {}, but the acknowledged deltas add up to {}",
                      reply_to(call), call.operation.result, certain);
    if (below != above) sentence += ", and those of unknown outcome do not explain the difference";
    return {&call, sentence.about(KeyId{0}), "wrong_sum"};
  }
  return {};
}

// --- Logs ----------------------------------------------------------------------------------------

// Judges the log of one key.
class LogJudge {
 public:
  void add(const RecordedCall& call) { calls_.push_back(&call); }

  Finding judge(bool read_all) {
    for (const RecordedCall* call : calls_) {
      if (is(*call, "send") && !failed(*call)) ++unplaced_[call->command.value];
      if (is(*call, "commit_offsets")) committed_ = std::max(committed_, offset_in(*call));
    }
    std::erase_if(calls_, [](const RecordedCall* call) { return !succeeded(*call); });
    for (const RecordedCall* call : calls_) {
      if (is(*call, "send")) place(call->operation.result, call->command.value, *call);
      if (!is(*call, "poll")) continue;
      for (const Value& pair : result_of(WorkloadKind::kafka, *call).children) {
        place(*integer_of(pair.children[0]), *integer_of(pair.children[1]), *call).polled = true;
      }
    }
    for (const RecordedCall* call : calls_) {
      if (is(*call, "poll")) check_poll(*call);
      if (is(*call, "send")) check_send(*call);
      if (is(*call, "list_committed_offsets")) check_committed(*call);
    }
    for (const auto& [offset, entry] : log_) {
      if (entry.polled || !read_all) continue;
      report(*calls_.back(), "lost_message",
             {"a message is lost: {}, but not even the final polls return it", told(offset)});
    }
    return first_;
  }

 private:
  struct Entry {
    std::int64_t message = 0;
    const RecordedCall* source = nullptr;
    bool polled = false;
  };

  static std::int64_t offset_in(const Call& call) {
    return integer_of(get(call.request, "offsets").children[0])
        .value_or(history::Values::max_integer);
  }
  Sentence told(std::int64_t offset) const {
    const Entry& entry = log_.at(offset);
    return {"{} puts message {} at offset {}", reply_to(*entry.source), entry.message, offset};
  }
  void report(const RecordedCall& call, const char* code, Sentence sentence) {
    if (first_.call == nullptr)
      first_ = {&call, sentence += Sentence(" (key {})", call.command.key), code};
  }

  Entry& place(std::int64_t offset, std::int64_t message, const RecordedCall& call) {
    Entry& entry = log_[offset];
    if (entry.source == nullptr) {
      entry = {message, &call};
      if (!unplaced_.contains(message))
        report(call, "unexpected_message", {"{}, but no client has sent it", told(offset)});
      if (--unplaced_[message] < 0)
        report(call, "duplicate_message", {"{}, but it has another offset too", told(offset)});
    } else if (entry.message != message) {
      report(call, "inconsistent_offsets",
             {"an offset has two messages: {}, and {} puts {} there", told(offset), reply_to(call),
              message});
    }
    return entry;
  }

  void check_poll(const RecordedCall& call) {
    std::int64_t next = offset_in(call);
    for (const Value& pair : result_of(WorkloadKind::kafka, call).children) {
      const std::int64_t offset = *integer_of(pair.children[0]);
      if (offset < next)
        return report(
            call, "nonmonotonic_poll",
            {"{} goes back to offset {}, where at least {} is due", reply_to(call), offset, next});
      const std::int64_t due = log_.lower_bound(next)->first;
      if (due < offset)
        report(call, "poll_skip",
               {"{} skips to offset {}, but {}", reply_to(call), offset, told(due)});
      next = offset + 1;
    }
  }

  // The sends of one process to one node get growing offsets.
  void check_send(const RecordedCall& call) {
    const std::int64_t offset = call.operation.result;
    const auto sender = static_cast<std::int64_t>(call.operation.process << 20 | call.server.value);
    if (last_sent_.contains(sender) && last_sent_[sender] >= offset) {
      report(call, "nonmonotonic_send",
             {"{} has offset {}, although earlier {}", reply_to(call), offset,
              told(last_sent_[sender])});
    }
    last_sent_[sender] = offset;
  }

  void check_committed(const RecordedCall& call) {
    const auto unprocessed = log_.upper_bound(committed_);
    if (unprocessed == log_.end() || call.operation.result <= unprocessed->first) return;
    report(call, "uncommitted_offset",
           {"{} has offset {}, but no client has committed offset {}", reply_to(call),
            call.operation.result, unprocessed->first});
  }

  std::vector<const RecordedCall*> calls_;
  std::map<std::int64_t, Entry> log_;               // by offset
  std::map<std::int64_t, std::int64_t> unplaced_;   // by message: its sends without a known offset
  std::map<std::int64_t, std::int64_t> last_sent_;  // by sender: the offset
  std::int64_t committed_ = -1;                     // the highest offset of any commit
  Finding first_;
};

Finding judge_logs(const Calls& calls, bool read_all) {
  std::set<std::uint64_t> keys;
  for (const RecordedCall& first : calls) {
    if (!keys.insert(first.command.key).second) continue;
    LogJudge log;
    for (const RecordedCall& call : calls) {
      if (call.command.key == first.command.key) log.add(call);
    }
    if (Finding finding = log.judge(read_all); finding.call != nullptr) return finding;
  }
  return {};
}

// --- Transactions --------------------------------------------------------------------------------

const Value& steps_of(const RecordedCall& call) {
  return get(succeeded(call) ? call.reply : call.request, "txn");
}

history::TransactionHistory transactions_of(const Calls& calls, history::TransactionModel model) {
  using history::Fate;
  history::TransactionHistory all;
  all.model = model;
  history::WordTable keys;
  for (const RecordedCall& call : calls) {
    history::Transaction& transaction = all.transactions.emplace_back();
    transaction.process = static_cast<std::int64_t>(call.operation.process);
    transaction.invoked = call.operation.invoked;
    transaction.ended = call.operation.returned;
    transaction.line = static_cast<std::uint32_t>(call.operation.number + 1);
    transaction.fate = succeeded(call) ? Fate::committed
                       : failed(call)  ? Fate::aborted
                                       : Fate::unknown;
    transaction.first = static_cast<std::uint32_t>(all.micro_ops.size());
    for (const Value& step : steps_of(call).children) {
      const history::KeyIndex key(keys.number(*integer_of(step.children[1])));
      if (key == all.keys.size()) all.keys.push_back(step.children[1].text);
      all.micro_ops.push_back(
          {word_of(step.children[2], all.values), key, step.children[0].text != "r"});
      ++transaction.count;
    }
  }
  put_in_order(all);
  return all;
}

Finding judge_isolation(const Calls& calls, history::TransactionModel model,
                        history::Isolation level) {
  const history::TransactionHistory all = transactions_of(calls, model);
  const history::TransactionVerdict verdict = judge_transactions(all, model, level);
  for (const history::Anomaly& anomaly : verdict.anomalies) {
    if (!refutes(anomaly.kind, anomaly.extra, level)) continue;
    Finding finding{nullptr,
                    {"the transactions are not {} ({}): {}", level,
                     to_text(anomaly.kind, anomaly.extra), anomaly.sentence},
                    "isolation"};
    for (std::size_t i = 0; i < anomaly.transactions.size(); ++i) {
      const RecordedCall& call = calls[all.transactions[anomaly.transactions[i]].line - 1];
      finding.sentence += Sentence("; T{} is {} at {}", i + 1,
                                   external::excerpt(to_json(steps_of(call))), call.server)
                              .about(call.id);
      if (succeeded(call) &&
          (finding.call == nullptr || finding.call->operation.returned < call.operation.returned))
        finding.call = &call;
    }
    if (finding.call == nullptr) finding.call = &calls.back();
    return finding;
  }
  if (verdict.answer == history::Holds::yes) return {};
  return {nullptr, verdict.unchecked.empty() ? "the isolation level is undecided"
                                             : verdict.unchecked.front()};
}

}  // namespace

std::vector<Duration> stable_latencies(const Calls& calls) {
  struct Element {
    Time known = Time::max();
    Time absent = {};
    const RecordedCall* last_seen_by = nullptr;
  };
  std::vector<Element> elements;
  HashMap<std::int64_t, std::size_t> numbers;  // These count from 1.
  const auto element_of = [&](std::int64_t value) -> Element& {
    std::size_t& number = numbers[value];
    if (number == 0) elements.resize(number = numbers.size());
    return elements[number - 1];
  };
  for (const RecordedCall& call : calls) {
    if (call.command.operation == Operation::add) {
      Time& known = element_of(call.command.value).known;
      if (succeeded(call)) known = std::min(known, call.operation.returned);
    }
    if (call.command.operation != Operation::read || !succeeded(call)) continue;
    for (const std::int64_t value : elements_of(call)) element_of(value).last_seen_by = &call;
    for (Element& element : elements) {
      if (element.last_seen_by == &call) {
        element.known = std::min(element.known, call.operation.returned);
      } else {
        element = {element.known, call.operation.invoked};
      }
    }
  }
  std::vector<Duration> all;
  for (const Element& element : elements) {
    if (element.last_seen_by != nullptr)
      all.push_back(std::max(element.absent - element.known, Duration{}));
  }
  std::ranges::stable_sort(all);
  return all;
}

Finding judge_calls(const Options& options, const Calls& calls, bool read_all) {
  switch (options.workload) {
    case WorkloadKind::echo:
      return judge_echoes(calls);
    case WorkloadKind::unique_ids:
      return judge_ids(calls);
    case WorkloadKind::broadcast:
    case WorkloadKind::g_set:
      return judge_set(calls);
    case WorkloadKind::g_counter:
    case WorkloadKind::pn_counter:
      return judge_counter(options.workload, calls);
    case WorkloadKind::kafka:
      return judge_logs(calls, read_all);
    case WorkloadKind::txn_list_append:
      return judge_isolation(calls, history::TransactionModel::list_append, options.isolation);
    case WorkloadKind::txn_rw_register:
      return judge_isolation(calls, history::TransactionModel::rw_register, options.isolation);
    case WorkloadKind::lin_kv:
      break;
  }
  return {};
}

}  // namespace ballast::maelstrom
