#include "sim/extensions/programs/maelstrom/workload.h"

#include <algorithm>
#include <charconv>

#include "sim/base/random.h"
#include "sim/extensions/programs/maelstrom/body.h"
#include "sim/history/values.h"

namespace ballast::maelstrom {
namespace {

using enum WorkloadKind;

// A transaction depends on its command alone, so that a script repeats it. A read reads two keys.
// A write has up to four steps on three keys, at least one of which writes the command's key.
void write_transaction(JsonWriter& w, std::string_view update, const Command& command,
                       std::uint64_t keys) {
  const bool read_only = command.operation == Operation::read;
  Stream shape(static_cast<std::uint64_t>(command.value), Purpose::operation, 0);
  const std::uint64_t steps = read_only ? 2 : 1 + shape.below(4);
  const std::uint64_t certain = shape.below(steps);
  w.member("type", "txn").key("txn").begin_array();
  for (std::uint64_t i = 0; i < steps; ++i) {
    const bool writes = !read_only && (i == certain || shape.below(3) == 0);
    const std::uint64_t distance = read_only ? i : i == certain ? 0 : shape.below(3);
    w.begin_array().value(writes ? update : "r").value((command.key + distance) % keys);
    writes ? w.value(command.value % 100'000'000'000'000 * 10 + static_cast<std::int64_t>(i))
           : w.null();
    w.end_array();
  }
  w.end_array();
}

void write_log_request(JsonWriter& w, const Command& command, std::int64_t offset) {
  const std::string key = std::to_string(command.key);
  if (command.operation == Operation::enqueue) {
    w.member("type", "send").member("key", key).member("msg", command.value);
  } else if (command.operation == Operation::dequeue) {
    w.member("type", "poll").key("offsets").begin_object().member(key, offset).end_object();
  } else if (command.operation == Operation::write && offset > 0) {
    w.member("type", "commit_offsets")
        .key("offsets")
        .begin_object()
        .member(key, offset - 1)
        .end_object();
  } else {
    w.member("type", "list_committed_offsets").key("keys").begin_array().value(key).end_array();
  }
}

// Null counts as an empty list, because many JSON libraries write one so.
bool is_list(const Value& v) { return v.is(Value::Kind::array) || v.is(Value::Kind::null); }
bool is_integer_or_null(const Value& v) { return v.is(Value::Kind::null) || integer_of(v); }
// Gives nothing unless the value is a list of whole numbers.
std::optional<std::vector<std::int64_t>> integers_in(const Value& v) {
  if (!is_list(v)) return std::nullopt;
  const std::string json = v.is(Value::Kind::null) ? "[]" : to_json(v);
  std::vector<std::int64_t> numbers;
  numbers.reserve(static_cast<std::size_t>(std::ranges::count(json, ',')) + 1);
  for (const char *at = &json[1], *const end = &json.back(); at < end; ++at) {
    const auto [stop, error] = std::from_chars(at, end, numbers.emplace_back());
    constexpr std::int64_t most = history::Values::max_integer;
    const bool fits = error == std::errc() && -most <= numbers.back() && numbers.back() <= most;
    if (!fits || (stop != end && *stop != ',')) return std::nullopt;
    at = stop;
  }
  return numbers;
}
bool is_integer_list(const Value& v) { return integers_in(v).has_value(); }
bool is_pair_list(const Value& v) {
  for (const Value& pair : v.children) {
    if (pair.children.size() != 2 || !is_integer_list(pair)) return false;
  }
  return is_list(v);
}

bool completes(const Value& done, const Value& asked, bool (*is_result)(const Value&)) {
  if (!is_list(done) || done.children.size() != asked.children.size()) return false;
  for (std::size_t i = 0; i < done.children.size(); ++i) {
    Value step = done.children[i];
    if (step.children.size() != 3) return false;
    if (step.children[0].text == "r" && is_result(step.children[2])) step.children[2] = {};
    if (to_json(step) != to_json(asked.children[i])) return false;
  }
  return true;
}

// The member of a reply that holds the result; empty if there is none.
std::string_view result_member(WorkloadKind workload, const std::string& type) {
  if (type == "echo" || type == "txn") return type;
  if (type == "generate") return "id";
  if (type == "read") return workload == broadcast ? "messages" : "value";
  if (type == "send") return "offset";
  if (type == "poll") return "msgs";
  return type == "list_committed_offsets" ? "offsets" : "";
}

std::string missed_result(WorkloadKind workload, const Call& call) {
  const std::string& type = get(call.request, "type").text;
  const Value& result = result_of(workload, call);
  if (type == "echo" || type == "generate") return "";
  if (type == "txn") {
    const bool lists = workload == txn_list_append;
    if (completes(result, get(call.request, "txn"), lists ? is_integer_list : is_integer_or_null))
      return "";
    return std::string("the request's steps, each read with null or ") +
           (lists ? "a list of whole numbers" : "a whole number");
  }
  if (type == "poll") return is_pair_list(result) ? "" : "a list of [offset, message] for each key";
  if (reads_sets(workload)) return is_integer_list(result) ? "" : "a list of whole numbers";
  if (type == "list_committed_offsets")
    return is_integer_or_null(result) ? "" : "a whole number for each key";
  return integer_of(result) || (workload == lin_kv && is_integer_or_null(result))
             ? ""
             : "a whole number";
}

}  // namespace

std::string_view operations_of(WorkloadKind workload) {
  switch (workload) {
    case echo:
      return R"(["write"])";
    case unique_ids:
      return R"(["read"])";
    case kafka:
      return R"(["read","write","enqueue","dequeue"])";
    case lin_kv:
      return R"(["read","write","cas"])";
    case txn_list_append:
    case txn_rw_register:
      return R"(["read","write"])";
    case broadcast:
    case g_set:
    case g_counter:
    case pn_counter:
      break;
  }
  return R"(["read","add"])";
}

bool is_eventual(WorkloadKind workload) {
  return workload == broadcast || workload == g_set || workload == g_counter ||
         workload == pn_counter || workload == kafka;
}

bool reads_sets(WorkloadKind workload) { return workload == broadcast || workload == g_set; }

Value request_for(WorkloadKind workload, const Command& command, std::uint64_t keys,
                  std::int64_t offset) {
  const bool reads = command.operation == Operation::read;
  std::string json;
  JsonWriter w(json);
  w.begin_object();
  switch (workload) {
    case echo:
      w.member("type", "echo").member("echo", "text " + std::to_string(command.value));
      break;
    case unique_ids:
      w.member("type", "generate");
      break;
    case broadcast:
      w.member("type", reads ? "read" : "broadcast");
      if (!reads) w.member("message", command.value);
      break;
    case g_set:
    case g_counter:
    case pn_counter:
      w.member("type", reads ? "read" : "add");
      if (!reads) w.member(workload == g_set ? "element" : "delta", command.value);
      break;
    case kafka:
      write_log_request(w, command, offset);
      break;
    case lin_kv:
      w.member("type", name_of(command.operation)).member("key", command.key);
      if (command.operation == Operation::write) w.member("value", command.value);
      if (command.operation == Operation::cas)
        w.member("from", command.expected).member("to", command.value);
      break;
    case txn_list_append:
    case txn_rw_register:
      write_transaction(w, workload == txn_list_append ? "append" : "w", command, keys);
      break;
  }
  w.end_object();
  return parsed(json);
}

std::string missed_members(const Value& reply, std::string_view result) {
  for (const Value& member : reply.children) {
    const std::string& key = member.key;
    if (key == "msg_id" && !integer_of(member))
      return "a whole number in \"msg_id\", or no such member";
    if (key != "type" && key != "msg_id" && key != "in_reply_to" && key != other_source &&
        (key != result || result.empty()))
      return "no member " + in_quotes(key);
  }
  return "";
}

std::string missed_form(WorkloadKind workload, const Call& call) {
  const std::string& asked = get(call.request, "type").text;
  const std::string& type = get(call.reply, "type").text;
  if (type == "error") return "";
  if (type != asked + "_ok") return "the type " + asked + "_ok or error";
  const std::string_view member = result_member(workload, asked);
  if (!member.empty() && call.reply.find(member) == nullptr)
    return "the member " + in_quotes(member);
  if (std::string form = missed_members(call.reply, member); !form.empty() || member.empty())
    return form;
  if ((member == "msgs" || member == "offsets") && !get(call.reply, member).is(Value::Kind::object))
    return "an object in " + in_quotes(member);
  const std::string form = missed_result(workload, call);
  return form.empty() ? form : "in " + in_quotes(member) + " " + form;
}

Completion outcome_of(WorkloadKind workload, const Call& call) {
  if (get(call.reply, "type").text != "error") return Completion::ok;
  const std::int64_t code = integer_of(get(call.reply, "code")).value_or(-1);
  // Error 20 tells a read that the key does not exist.
  if (code == 20 && workload == lin_kv && call.command.operation == Operation::read)
    return Completion::ok;
  for (const int definite : {1, 10, 11, 12, 14, 20, 21, 22, 30}) {
    if (code == definite) return Completion::fail;
  }
  return Completion::info;
}

void pack_elements(WorkloadKind workload, Call& call) {
  Value* list = reads_sets(workload) ? call.reply.find(result_member(workload, "read")) : nullptr;
  if (list == nullptr || get(call.reply, "type").text == "error") return;
  call.elements = std::make_shared<const std::vector<std::int64_t>>(*integers_in(*list));
  Value empty{.kind = list->kind, .key = list->key};
  std::swap(*list, empty);  // An assignment would keep the memory of the text.
}

const Value& result_of(WorkloadKind workload, const Call& call) {
  const Value& result = get(call.reply, result_member(workload, get(call.request, "type").text));
  const bool by_key = workload == kafka && call.command.operation != Operation::enqueue;
  return by_key ? get(result, std::to_string(call.command.key)) : result;
}

}  // namespace ballast::maelstrom
