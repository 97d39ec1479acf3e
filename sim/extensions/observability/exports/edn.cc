// A history as Jepsen stores it in history.edn: one map on each line.
#include "sim/base/text.h"
#include "sim/extensions/observability/exports/formats.h"
#include "sim/output/files/output.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

// `in_txn` turns the functions of a transaction into keywords: [[:r 1 nil] [:append 1 2]].
std::string edn_of(const Value& value, bool in_txn) {
  if (value.is(Value::Kind::null)) return "nil";
  if (in_txn && (value.text == "r" || value.text == "w" || value.text == "append"))
    return ":" + value.text;
  std::string text;
  const bool is_map = value.is(Value::Kind::object);
  if (!is_map && !value.is(Value::Kind::array)) {
    JsonWriter w(text);  // EDN spells strings, numbers and truth values as JSON does
    write_json(w, value);
    return text;
  }
  for (const Value& child : value.children) {
    if (!text.empty()) text += " ";
    if (is_map) text += edn_of({Value::Kind::string, false, child.key}, false) + " ";
    text += edn_of(child, in_txn);
  }
  return is_map ? "{" + text + "}" : "[" + text + "]";
}

bool can_be_keyword(std::string_view name) {
  return std::ranges::all_of(lower(name), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '.' || c == '-';
  });
}

std::string edn_members(const Value& operation) {
  const std::string& f = operation.find("f")->text;
  // Jepsen takes every :ok for a success, so a refused operation must be a :fail.
  const Value* applied = operation.find("applied");
  const bool refused = applied != nullptr && !applied->truth && f != "delete";
  std::string text;
  for (const Value& member : operation.children) {
    text += (text.empty() ? ":" : ", :") + member.key + " ";
    if (member.key == "type" && refused) {
      text += ":fail, :ballast/refused true";
    } else if (member.key == "type" || (member.key == "f" && can_be_keyword(f))) {
      text += ":" + member.text;
    } else {
      text += edn_of(member, f == "txn");
    }
  }
  return text;
}

}  // namespace

std::string to_edn(std::string_view history, Time until) {
  std::string out;
  while (!history.empty()) {
    const std::string_view line = history.substr(0, history.find('\n') + 1);
    history.remove_prefix(line.size());
    Problems problems;
    const std::optional<Value> operation = parse_json(line, "history", problems);
    if (!operation)
      throw OutputError{ErrorCode::too_large, "an operation is too large or too deep for EDN"};
    if (std::stoll(operation->find("time")->text) > until.ns) break;
    out += out.empty() ? edn_prefix : "{";
    out += edn_members(*operation) + "}\n";
  }
  return out;
}

}  // namespace ballast
