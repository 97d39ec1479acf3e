#include <algorithm>

#include "sim/base/describe.h"
#include "sim/base/json_writer.h"
#include "sim/base/text.h"
#include "sim/extensions/histories/explanations/report.h"

namespace ballast::history {
namespace {

constexpr std::size_t most_of_them = 20;

std::string number_of(std::size_t n, const std::string& one, const std::string& many) {
  return with_commas(n) + " " + (n == 1 ? one : many);
}

std::string names_of(const std::vector<Isolation>& all) {
  std::string text;
  for (const Isolation each : all) text += (text.empty() ? "" : ", ") + std::string(name_of(each));
  return text;
}

std::string when(const TransactionHistory& history, Time at) {
  if (at == Time::max()) return "unknown";
  return say_time(history.unit, at);
}

std::string transaction_line(const TransactionHistory& history, std::uint32_t index) {
  const Transaction& t = history.transactions[index];
  std::string text = say_process(t.process, history.values);
  if (t.line > 0) text += ", line " + std::to_string(t.line);
  text += ": " + say(history, t);
  if (t.fate == Fate::aborted) text += " (aborted)";
  if (t.fate == Fate::unknown) text += " (unknown)";
  return text + "  " + when(history, t.invoked) + " to " + when(history, t.ended);
}

}  // namespace

std::string say(const TransactionHistory& history, const Transaction& transaction) {
  std::string text;
  for (const MicroOp* micro = history.begin_of(transaction); micro != history.end_of(transaction);
       ++micro) {
    if (!text.empty()) text += ", ";
    const std::string& key = history.keys[micro->key];
    if (micro->is_write) {
      text += history.model == TransactionModel::list_append ? "append " : "write ";
      text += key + " " + history.values.say(micro->value);
    } else {
      const bool known = transaction.fate == Fate::committed;
      text += "read " + key + (known ? " -> " + history.values.say(micro->value) : "");
    }
  }
  return text;
}

std::string as_text(const TransactionHistory& history, TransactionModel model, Isolation wanted,
                    const TransactionVerdict& verdict) {
  std::string text = std::string(name_of(wanted)) + " " + std::string(name_of(verdict.answer)) +
                     ": " + number_of(history.transactions.size(), "transaction", "transactions") +
                     " on " + number_of(history.keys.size(), "key", "keys") + " as " +
                     std::string(name_of(model)) + ", " +
                     number_of(verdict.dependencies, "dependency", "dependencies") + "\n";
  if (!verdict.anomalies.empty()) {
    text += verdict.strongest.empty()
                ? "no isolation level allows these anomalies\n"
                : "the anomalies still allow " + names_of(verdict.strongest) + "\n";
  }
  for (const Anomaly& anomaly : verdict.anomalies) {
    text += "\n" + to_text(anomaly.kind, anomaly.extra) + "\n";
    for (std::size_t i = 0; i < anomaly.transactions.size() && i < most_of_them; ++i) {
      text += "  T" + std::to_string(i + 1) + "  " +
              transaction_line(history, anomaly.transactions[i]) + "\n";
    }
    for (std::size_t i = 0; i < anomaly.reasons.size() && i < most_of_them; ++i) {
      text += "  " + anomaly.reasons[i] + "\n";
    }
    if (anomaly.transactions.size() > most_of_them) {
      text +=
          "  and so on, through " + with_commas(anomaly.transactions.size()) + " transactions\n";
    }
  }
  if (verdict.anomaly_count > verdict.anomalies.size()) {
    text += "\nand " +
            number_of(verdict.anomaly_count - verdict.anomalies.size(), "anomaly", "anomalies") +
            " more\n";
  }
  if (verdict.unchecked.empty() || verdict.answer == Holds::no) return text;
  text += "\nnot checked:\n";
  for (std::size_t i = 0; i < verdict.unchecked.size() && i < most_of_them; ++i) {
    text += "  " + verdict.unchecked[i] + "\n";
  }
  return text;
}

ResultRow as_data(const TransactionHistory& history, TransactionModel model, Isolation wanted,
                  const TransactionVerdict& verdict) {
  const auto levels_cell = [](const std::vector<Isolation>& levels) {
    std::vector<std::string> names;
    for (const Isolation each : levels) names.emplace_back(name_of(each));
    return json_cell(to_json(names));
  };
  std::string anomalies;
  JsonWriter w(anomalies, JsonWriter::Style::indented);
  w.begin_array();
  for (const Anomaly& anomaly : verdict.anomalies) {
    w.begin_object();
    w.member("anomaly", std::string_view(to_text(anomaly.kind, anomaly.extra)));
    w.key("transactions").begin_array();
    for (const std::uint32_t index : anomaly.transactions) {
      const Transaction& t = history.transactions[index];
      w.begin_object().key("process").raw(history.values.json(t.process));
      if (t.line > 0) w.member("line", t.line);
      w.member("value", std::string_view(say(history, t)));
      w.member("invoked", t.invoked.ns);
      if (t.ended != Time::max()) w.member("ended", t.ended.ns);
      w.end_object();
    }
    w.end_array().member("sentence", std::string_view(anomaly.sentence));
    w.key("why").begin_array();
    for (const std::string& reason : anomaly.reasons) w.value(std::string_view(reason));
    w.end_array().end_object();
  }
  w.end_array();
  return {{"model", name_of(model)},
          {"isolation", name_of(wanted)},
          {"verdict", name_of(verdict.answer)},
          {"transactions", std::uint64_t{history.transactions.size()}},
          {"keys", std::uint64_t{history.keys.size()}},
          {"dependencies", std::uint64_t{verdict.dependencies}},
          {"strongest", levels_cell(verdict.strongest)},
          {"refuted", levels_cell(verdict.refuted)},
          {"anomaly_count", std::uint64_t{verdict.anomaly_count}},
          {"anomalies", json_cell(anomalies)},
          {"not_checked", json_cell(to_json(verdict.unchecked))}};
}

}  // namespace ballast::history
