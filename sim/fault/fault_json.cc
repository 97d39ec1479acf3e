// Reads faults from a scenario, writes them as JSON, and describes them for the schema.
#include <algorithm>
#include <array>
#include <utility>

#include "sim/base/sentence.h"
#include "sim/fault/fault.h"

namespace ballast {
namespace {

template <class T>
FaultAction default_of() {
  return T{};
}
template <class... Ts>
FaultAction default_action(std::size_t index, FaultKinds<Ts...>) {
  return std::array{&default_of<Ts>...}[index]();
}

bool read_action(const NamedBody& named, FaultAction& out, Reader& r) {
  const auto& names = AnyFault::names;
  FaultAction action = FaultAction::with_defaults(
      static_cast<std::size_t>(std::find(names.begin(), names.end(), named.name) - names.begin()));
  const Reader::Level level = r.enter(named.name);
  if (!action.visit([&](auto& concrete) { return read_body(named, concrete, r); })) return false;
  out = std::move(action);
  return true;
}

// Reads `when`, `after` or `until`. Each is an object, or the value of its first field alone.
template <class Spec>
void read_trigger(ObjectReader& object, std::optional<Spec>& out, Reader& r) {
  const Value* body = object.take(Spec::name);
  if (body == nullptr) return;
  const Reader::Level level = r.enter(Spec::name);
  if (!read_body({Spec::name, body, body->at}, out.emplace(), r)) object.fail();
}

// A scenario's own `until` is a time, so a time is a likely mistake here.
void read_until(const Value& v, ObjectReader& object, Fault& out, Reader& r) {
  const Value* until = v.find("until");
  if (until == nullptr || until->text.empty() || until->text[0] < '0' || until->text[0] > '9') {
    return read_trigger(object, out.until, r);
  }
  const std::string on_repeats =
      v.find("every") ? R"(; "every" repeats to the end of the run, so to stop earlier, )"
                        "write an entry for each time"
                      : "";
  r.error(ErrorCode::wrong_value, object.take("until")->at,
          R"(a fault's "until" is an event, such as {"what": "stated", "of": "elected"}; )"
          R"("for" gives a duration)" +
              on_repeats);
  object.fail();
}

void read_gaps(ObjectReader& object, Fault& out, Reader& r) {
  const Value* every = object.take("every");
  if (every == nullptr) return;
  const Reader::Level level = r.enter("every");
  Distribution& gaps = out.every.emplace();
  if (!read(*every, gaps, r)) {
    object.fail();
  } else if (gaps.max() < Fault::min_firing_gap) {
    r.error(ErrorCode::wrong_value, every->at,
            std::string(r.path()) + " is never more than " + to_text(gaps.max()) +
                "; the gap between firings must be at least a microsecond");
    object.fail();
  }
}

// Reads `for`, which is a duration or a distribution of durations.
void read_duration(const Value& v, ObjectReader& object, Fault& out, Reader& r) {
  const Value* given = v.find("for");
  if (given == nullptr || !given->is(Value::Kind::object)) {
    object.may_have("for", out.lasts, {1, Limits{}.max});
    return;
  }
  const Reader::Level level = r.enter("for");
  if (!read(*object.take("for"), out.random_duration.emplace(), r)) {
    object.fail();
  } else if (out.random_duration->max() == Duration{}) {
    r.error(ErrorCode::wrong_value, given->at,
            std::string(r.path()) + " is always 0s; a fault must last for some time");
    object.fail();
  }
}

// A fault can repeat for each node only if its nodes are known before the run.
bool validate_per_node(const Value& v, Fault& fault, Reader& r) {
  if (!fault.per_node) return true;
  const auto refuse = [&](std::string_view needs) {
    r.error(ErrorCode::conflict, v.find("per_node")->key_at,
            formatted(R"({}: "per_node" needs {}, as in )"
                      R"({"every": {"exponential": "5s"}, "per_node": true, "crash": "server"})",
                      r.path(), needs));
    return false;
  };
  if (!fault.every) return refuse(R"("every")");
  if (fault.every->min() == fault.every->max())
    return refuse("random gaps, or else all nodes fail at the same times");
  const Selector* nodes = nodes_option(fault.action);
  if (nodes == nullptr) return refuse(R"(a fault that has "nodes")");
  const bool cuts_among_nodes = properties_of(fault.action).is_partition_shape &&
                                !fault.action.is<DropInbound>() && !fault.action.is<DropOutbound>();
  if (cuts_among_nodes) return refuse("a fault that can hit a single node");
  const auto is_known = [](const Selector::Part& part) {
    return part.node || !part.group.empty() || part.role == Role::all;
  };
  return std::ranges::all_of(nodes->parts, is_known) || refuse("nodes or groups, and no role");
}

bool validate_delay(const Value& v, const Fault& fault, Reader& r) {
  if (fault.delay == Duration{} || fault.when || fault.after) return true;
  return r.error(ErrorCode::conflict, v.find("delay")->key_at,
                 formatted(R"({}: "delay" is the time from "when" or "after" to the fault; add it )"
                           R"(to "at" instead, or give a duration with "for")",
                           r.path()));
}

// The role "trigger" is valid only in a fault that has `when` or `after`.
bool validate_trigger_role(Fault& fault, Reader& r) {
  bool is_valid = true;
  const auto refuse = [&](const Selector& selector, std::string_view why) {
    for (const Selector::Part& part : selector.parts) {
      if (!part.is(Role::trigger)) continue;
      r.error(ErrorCode::conflict, part.at,
              std::string(r.path()) + ": \"trigger\" " + std::string(why));
      is_valid = false;
    }
  };
  if (!fault.when && !fault.after) {
    const auto needs_when = [&](const Selector& selector) {
      refuse(
          selector,
          "is the node at which the event happened that the fault waited for: it needs \"when\", "
          "such as \"when\": {\"what\": \"stated\", \"of\": \"elected\"}");
    };
    for_each_selector(fault.action, needs_when);
    if (fault.until && fault.until->node) needs_when(*fault.until->node);
  }
  if (fault.when && fault.when->node) {
    refuse(*fault.when->node, "is not known before the event: name nodes, a group or another role");
  }
  return is_valid;
}

void report_needless_end(std::string_view kind, const Value& end, Reader& r) {
  std::string advice;
  if (kind == Restart::name) advice = R"(; to take a node down for a while, use "stop" or "crash")";
  if (kind == ClockJump::name) advice = "; the clock stays wrong until another jump sets it back";
  r.error(ErrorCode::unknown_key, end.key_at,
          in_quotes(kind) + " ends by itself and takes no " + in_quotes(end.key) + advice);
}

// The second kind in an entry is often meant as an option of the first, as in
// {"slow_disk": 1, "latency": "5ms"}.
void report_two_kinds(const Value& a, const Value& b, Reader& r) {
  const auto [first, second] = std::minmax({&a, &b});
  const auto kind = std::ranges::find(AnyFault::names, first->key) - AnyFault::names.begin();
  const TypeInfo info = options_info(FaultAction::with_defaults(static_cast<std::size_t>(kind)));
  std::vector<std::string> options;
  for (const FieldInfo& each : info.fields) options.push_back(in_quotes(each.name) + ": ...");
  r.error(ErrorCode::conflict, second->key_at,
          formatted("this entry has two faults, {} and {}; give each its own entry, or write an "
                    "option as in {}: { {} }",
                    in_quotes(first->key), in_quotes(second->key), in_quotes(first->key),
                    joined(options)));
}

}  // namespace

FaultAction FaultAction::with_defaults(std::size_t index) {
  return default_action(index, AnyFault{});
}

std::string_view topic_of_fault(std::string_view kind) {
  using Common = FaultKinds<Partition, Isolate, Crash, Pause, SlowDisk, LinkDelay, LinkLoss,
                            SlowNode, RollingRestart>;
  return std::ranges::count(Common::names, kind) > 0 ? "" : "Further faults";
}

void write_json(JsonWriter& w, const FaultAction& action) {
  action.visit([&](const auto& concrete) { write_json(w, concrete); });
}

TypeInfo options_info(const FaultAction& action) {
  return action.visit([]<class T>(const T&) { return type_info<T>(); });
}

bool read(const Value& v, Fault& out, Reader& r, const Limits&) {
  ObjectReader object(v, r);
  out.where = v.at;
  object.may_have("id", out.id);
  read_gaps(object, out, r);
  object.may_have("per_node", out.per_node);
  read_trigger(object, out.when, r);
  read_trigger(object, out.after, r);
  object.may_have("delay", out.delay);
  if (out.every || out.when || out.after) {
    object.may_have("at", out.at);
  } else {
    object.must_have("at", out.at);
  }
  if (int{out.every.has_value()} + int{out.when.has_value()} + int{out.after.has_value()} > 1) {
    r.error(ErrorCode::conflict, v.at,
            std::string(r.path()) +
                " has several of \"every\", \"when\" and \"after\": one fault waits for one "
                "thing");
    object.fail();
  }
  read_duration(v, object, out, r);
  read_until(v, object, out, r);
  object.may_have("after_event", out.after_event);
  object.may_have("optional", out.optional);
  NamedBody named;
  for (const std::string_view name : AnyFault::names) {
    const Value* body = object.take(name);
    if (body == nullptr) continue;
    if (named.body != nullptr) {
      report_two_kinds(*named.body, *body, r);
      object.fail();
    }
    named = {name, body, body->key_at};
  }
  if (named.body != nullptr) {
    const bool is_valid = read_action(named, out.action, r);
    if (!is_valid || !validate_trigger_role(out, r)) object.fail();
    if (is_valid && !validate_per_node(v, out, r)) object.fail();
    if (is_valid && !validate_delay(v, out, r)) object.fail();
    for (const std::string_view key : {"for", "until"}) {
      if (!is_valid || v.find(key) == nullptr || has_duration(out.action)) continue;
      report_needless_end(named.name, *v.find(key), r);
      object.fail();
    }
  } else if (v.is(Value::Kind::object)) {
    // Report a misspelt key first: it is the likely reason why no fault was named.
    const bool all_keys_known = object.finish();
    if (!all_keys_known) return false;
    // "delay" is the time from a trigger to the fault, but is often meant as that of messages.
    const bool means_latency = v.find("delay") && !v.find("when") && !v.find("after");
    const std::string advice =
        means_latency ? R"(; the fault that delays messages is "latency")"
                      : ": expected " + one_of(AnyFault::names) + "; see `ballast list faults`";
    r.error(ErrorCode::missing_key, v.at,
            std::string(r.path()) + " says when, but not what" + advice);
    return false;
  }
  return object.finish();
}

void write_json(JsonWriter& w, const Fault& fault) {
  w.begin_object();
  if (!fault.id.empty()) w.member("id", std::string_view(fault.id));
  const auto write = [&](std::string_view key, const auto& value) {
    w.key(key);
    write_json(w, value);
  };
  write("at", fault.at);
  if (fault.every) write("every", *fault.every);
  if (fault.per_node) w.member("per_node", true);
  if (fault.when) write("when", *fault.when);
  if (fault.after) write("after", *fault.after);
  if (fault.delay != Duration{}) write("delay", fault.delay);
  write_json(w.key(name_of(fault.action)), fault.action);
  if (fault.lasts) {
    w.key("for");
    w.value(to_text(*fault.lasts));
  } else if (fault.random_duration) {
    write("for", *fault.random_duration);
  }
  if (fault.until) write("until", *fault.until);
  if (fault.after_event) w.member("after_event", *fault.after_event);
  if (fault.optional) w.member("optional", true);
  w.end_object();
}

TypeInfo make_type_info(Type<Fault>, const Limits&) {
  std::vector<FieldInfo> fields{
      FieldInfo::optional("at", type_info<Time>(),
                          "When the fault begins. With every or when: optional, the time "
                          "from which that trigger is armed."),
      FieldInfo::optional("every", type_info<Distribution>(),
                          "Repeats the fault, with gaps from this distribution: \"5s\", or "
                          "{\"exponential\": \"5s\"} for a Poisson process."),
      FieldInfo::optional("per_node", TypeInfo::of(TypeInfo::Kind::boolean),
                          "Whether each of the fault's nodes fails independently. The mean of "
                          "\"every\" is then the MTBF of one node.",
                          "false")
          .under("Triggers"),
      named_member(type_info<When>()).under("Triggers"),
      named_member(type_info<After>()).under("Triggers"),
      FieldInfo::optional("delay", type_info<Duration>(),
                          "With when or after: the time from that trigger to the fault.")
          .under("Triggers"),
      FieldInfo::optional("id", TypeInfo::of(TypeInfo::Kind::text),
                          "A name for use in the \"after\" of other faults.")
          .under("Triggers"),
      FieldInfo::optional("for", type_info<Distribution>(),
                          "The duration, or a distribution from which each firing draws one, such "
                          "as a repair time (MTTR); by default the rest of the run."),
      named_member(type_info<Until>()).under("Triggers"),
      FieldInfo::optional("optional", TypeInfo::of(TypeInfo::Kind::boolean),
                          "Whether the run stays conclusive if the fault finds no target.", "false")
          .under("Triggers"),
      FieldInfo::optional("after_event", type_info<std::uint64_t>(),
                          "The fault waits until this many events have been executed. Runs record "
                          "the number for an exact replay.")
          .under("Triggers")};
  for (std::size_t kind = 0; kind < AnyFault::names.size(); ++kind) {
    fields.push_back(named_member(options_info(FaultAction::with_defaults(kind)))
                         .under(topic_of_fault(AnyFault::names[kind])));
  }
  return TypeInfo::object("fault", "One fault: its time, its effect and its duration.",
                          std::move(fields));
}

}  // namespace ballast
