#include "sim/extensions/programs/answer.h"

#include <charconv>

#include "sim/extensions/programs/line.h"
#include "sim/history/history.h"
#include "sim/protocol/field_source.h"

namespace ballast::external {
namespace {

using Kind = Value::Kind;

// Checks add and subtract the positions, times and durations of facts. These bounds leave them
// room.
constexpr std::uint64_t last_position = 10'000'000;
constexpr std::int64_t last_time = 4'000'000'000'000'000'000;
constexpr std::int64_t longest_duration = 100'000'000'000'000'000;
// Each node has a slot for each timer.
constexpr std::size_t max_timers = 1'000;
// From a millisecond to a day. Durations are multiples of the max_timeout, and must not overflow.
constexpr Limits max_timeouts{1'000'000, 86'400'000'000'000};

BALLAST_ENUM(Verb, persist, send, timer, reply, request, observe, fail, exit);

Value parse_answer(std::string_view line) {
  Value answer;
  const std::string error = parse_line(line, answer, Bodies::as_text);
  if (error.empty() && answer.is(Kind::object)) return answer;
  if (line.starts_with("{\"") || line == "{") {
    throw ProgramError{{"not_json", "the program's answer is not one line of JSON"},
                       ": it has " + error,
                       ": " + excerpt(line)};
  }
  throw ProgramError{{"stray_output", "the program printed a line that is no answer"},
                     {},
                     ": \"" + excerpt(line) +
                         "\"; standard output belongs to the protocol, so log to standard error"};
}

// `effect` is the program's word for a wrong effect. Mistakes in two effects are two failures.
[[noreturn]] void reject(const StepRule& rule, const Problems& problems, std::string_view quoted,
                         std::string effect = {}) {
  std::string detail;
  for (const Problem& problem : problems.sorted()) {
    detail += (detail.empty() ? ": " : "; ") + problem.sentence;
    if (!problem.suggestion.empty()) detail += " (did you mean \"" + problem.suggestion + "\"?)";
  }
  throw ProgramError{rule, detail, "; the program wrote " + excerpt(quoted), std::move(effect)};
}

// The functions below are ReadFunctions.

bool read_name(const Value& v, void* out, Reader& r, const Limits&) {
  if (!v.is(Kind::string) || !is_plain_name(v.text)) {
    return r.wrong(v, "a name of up to 64 letters, digits, spaces and _-.:/");
  }
  *static_cast<std::string*>(out) = v.text;
  return true;
}

bool read_span(const Value& v, void* out, Reader& r, const Limits& limits) {
  Duration& span = *static_cast<Duration*>(out);
  return v.is(Kind::number) ? read(v, span.ns, r, limits) : read(v, span, r, limits);
}

bool read_result(const Value& v, void* out, Reader& r, const Limits&) {
  auto& result = *static_cast<std::int64_t*>(out);
  if (!v.is(Kind::array)) return read(v, result, r);
  for (const Value& each : v.children) {
    std::int64_t element = 0;
    if (!read(each, element, r, {1, greatest_element})) return false;
    result = appended(result, element);
  }
  return true;
}

// The limits are those of the client.
bool read_request_id(const Value& v, void* out, Reader& r, const Limits& limits) {
  if (!v.is(Kind::array) || v.children.size() != 3)
    return r.wrong(v, "[client, session, sequence]");
  RequestId& id = *static_cast<RequestId*>(out);
  return read(v.children[0], id.client, r, limits) && read(v.children[1], id.session, r) &&
         read(v.children[2], id.sequence, r);
}

std::span<const Value> list_in(ObjectReader& object, std::string_view key, Reader& r) {
  const Value* list = object.take(key);
  if (list == nullptr) return {};
  if (list->is(Kind::array)) return list->children;
  const Reader::Level level = r.enter(key);
  r.wrong(*list, "a list");
  return {};
}

// The `digest` of a request event stands for itself. Any other text is hashed.
std::uint64_t digest_of_text(const std::string& text) {
  std::uint64_t word = 0;
  const char* end = text.data() + text.size();
  const bool exact = text.size() == 17 && text[0] == '#' &&
                     std::from_chars(text.data() + 1, end, word, 16).ptr == end;
  return exact ? word : digest(text);
}

// Supplies the fields of a fact from an object, and those of a nested struct from a list.
class FactFields final : public FieldSource {
 public:
  FactFields(ObjectReader& object, std::uint32_t node_count, Reader& r)
      : object_(object), node_count_(node_count), r_(r) {}

  std::uint64_t next(const FieldSpec& field, const FieldType& type) override {
    const std::string_view name = field.name;
    const Value* v = take(name);
    if (v == nullptr) return 0;
    const Reader::Level level = r_.enter(name);
    IntegerBounds bounds{type.min, type.max};
    switch (type.kind) {
      case FieldType::Kind::boolean: {
        bool truth = false;
        return read(*v, truth, r_) && truth;
      }
      case FieldType::Kind::word: {
        std::size_t index = 0;
        return read_word(*v, index, r_, type.words) ? index : 0;
      }
      case FieldType::Kind::node:
        bounds.max = node_count_;
        break;
      case FieldType::Kind::position:
        bounds.max = last_position;
        break;
      case FieldType::Kind::time:
        bounds = {-last_time, last_time};
        break;
      case FieldType::Kind::duration:
        bounds = {0, longest_duration};
        break;
      case FieldType::Kind::number:
        if (type.max != UINT64_MAX || (name != "value" && name != "content")) break;
        if (v->is(Value::Kind::string)) return digest_of_text(v->text);
        bounds.min = INT64_MIN;
    }
    if (field.limits.min != Limits{}.min) bounds.min = field.limits.min;
    if (field.limits.max != Limits{}.max) bounds.max = static_cast<std::uint64_t>(field.limits.max);
    WideSigned number = 0;
    return read_integer(*v, number, r_, bounds) ? static_cast<std::uint64_t>(number) : 0;
  }

  void enter(std::string_view name, std::size_t fields) override {
    const Value* v = take(name);
    const bool fits = v != nullptr && v->is(Value::Kind::array) && v->children.size() == fields;
    lists_.push_back(fits ? v->children.data() : nullptr);
    if (fits || v == nullptr) return;
    const Reader::Level level = r_.enter(name);
    r_.wrong(*v, "a list of its " + std::to_string(fields) + " fields");
  }
  void leave() override { lists_.pop_back(); }

 private:
  const Value* take(std::string_view name) {
    if (!lists_.empty()) return lists_.back() == nullptr ? nullptr : lists_.back()++;
    const Value* v = object_.take(name);
    if (v == nullptr) object_.missing(name);
    return v;
  }

  ObjectReader& object_;
  std::uint32_t node_count_;
  Reader& r_;
  std::vector<const Value*> lists_;  // the next element of each open list; null after an error
};

// Reads one effect and requests it. The world discards all effects of a step with a mistake.
class EffectReader {
 public:
  EffectReader(const Value& effect, const AnsweringNode& node, Reader& r)
      : effect_(effect), object_(effect, r), node_(node), step_(node.step), r_(r) {}

  void apply() {
    std::optional<Verb> verb;
    object_.must_have("do", verb);
    if (!verb) return;
    switch (*verb) {
      case Verb::persist:
        return persist();
      case Verb::send:
        return send();
      case Verb::timer:
        return timer();
      case Verb::reply:
        return reply();
      case Verb::request:
        return request();
      case Verb::observe:
        return observe();
      case Verb::fail:
        return fail();
      case Verb::exit:
        object_.finish();
        return step_.exit();
    }
  }

 private:
  void persist() {
    Item record = item();
    if (flag("replaces")) {
      step_.replace_journal(std::move(record));
    } else {
      step_.persist(std::move(record));
    }
    for (const Value& fact : list_in(object_, "facts", r_)) state(fact, false);
    object_.finish();
  }

  void send() {
    const Value* to = required("to");
    const Item message = item();
    const bool ahead = flag("ahead");
    object_.finish();
    if (to == nullptr) return;
    const Reader::Level level = r_.enter("to");
    std::uint32_t receivers = 0;
    for (const Value& each : to->is(Kind::array) ? std::span(to->children) : std::span(to, 1)) {
      NodeId node;
      if (!read(each, node, r_, nodes_from(1))) continue;
      // Each receiver gets a copy, so a long list would multiply the body.
      if (++receivers > node_.node_count) {
        r_.error(ErrorCode::wrong_value, {},
                 "to lists more nodes than the scenario has; name each receiver once");
        return;
      }
      if (ahead) {
        step_.send_ahead(node, message);
      } else {
        step_.send(node, message);
      }
    }
  }

  void timer() {
    std::size_t index = 0;
    if (const Value* name = required("timer")) {
      const Reader::Level level = r_.enter("timer");
      const bool known = node_.timers.empty()
                             ? r_.wrong(*name, "a name from \"timers\" in the answer to hello")
                             : read_word(*name, index, r_, node_.timers);
      if (!known) object_.fail();
    }
    Duration after{-1};
    const bool is_range = effect_.find("max_after") != nullptr;
    object_.read_member({"after", {}, {0}, is_range}, &after, read_span);
    Duration max_after = after;
    object_.read_member({.name = "max_after", .limits = {after.ns}}, &max_after, read_span);
    if (!object_.finish()) return;
    if (after.ns < 0) return step_.cancel_timer(static_cast<std::uint32_t>(index));
    step_.set_timer(static_cast<std::uint32_t>(index), after, max_after);
  }

  void reply() {
    const RequestId id = request_id();
    Response response;
    object_.may_have("outcome", response.outcome);
    object_.read_member({"value", {}, {}}, &response.value, read_result);
    object_.may_have("leader", response.leader, nodes_from(0));
    std::string reason;
    object_.may_have("reason", reason);
    const bool ahead = flag("ahead");
    if (!object_.finish()) return;
    if (!id.client && response.outcome != Outcome::ok)
      return step_.refuse(id, excerpt(reason), response.outcome);
    if (ahead) return step_.reply_ahead(id, response);
    step_.reply(id, response);
  }

  void request() {
    NodeId to;
    object_.must_have("to", to, nodes_from(1));
    Request request{request_id(), {}};
    object_.must_have("operation", request.command.operation);
    constexpr auto commands = std::ssize(enumerators(Administration{}));
    const bool administers = request.command.operation == Operation::administer;
    object_.may_have("key", request.command.key, administers ? Limits{0, commands - 1} : Limits{});
    object_.may_have("value", request.command.value);
    object_.may_have("expected", request.command.expected);
    object_.may_have("work", request.command.work);
    if (object_.finish()) step_.forward(to, request);
  }

  void observe() {
    const bool ahead = flag("ahead");
    if (const Value* fact = required("fact")) state(*fact, ahead);
    object_.finish();
  }

  void fail() {
    std::string sentence;
    object_.must_have("sentence", sentence);
    if (object_.finish())
      throw ProgramError{.rule = {"ensure", "the program reports"},
                         .detail = ": " + excerpt(sentence),
                         .quote = excerpt(sentence)};
  }

  void state(const Value& v, bool ahead) {
    const Reader::Level outer = r_.enter("fact");
    if (!v.is(Kind::object) || v.children.size() != 1) {
      r_.wrong(v, R"(an object with one key, such as {"elected": {"term": 3}})");
      return;
    }
    const Value& body = v.children[0];
    const Reader::Level inner = r_.enter(body.key);
    std::vector<std::string> keys;
    for (const Value& member : body.children) keys.push_back(member.key);
    const FactKind* kind = find_fact_kind(body.key, keys);
    if (kind == nullptr) return state_user_event(body, ahead);
    ObjectReader object(body, r_);
    FactFields fields(object, node_.node_count, r_);
    const Fact fact = kind->read(fields);
    object.finish();
    if (fact.is<Invoked>() || fact.is<Returned>())
      r_.error(ErrorCode::unsupported, {}, "only clients state " + in_quotes(body.key));
    if (ahead) return step_.observe_ahead(fact);
    step_.observe(fact);
  }

  void state_user_event(const Value& body, bool ahead) {
    if (!body.is(Kind::object)) r_.wrong(body, "an object with its fields");
    std::vector<EventField> fields = event_fields_of(body);
    for (std::size_t i = 0; node_.is_server && i < fields.size(); ++i)
      fields[i].as_logged = body.children[i].text;
    if (ahead) return step_.observe_ahead(body.key, std::move(fields));
    step_.observe(body.key, std::move(fields));
  }

  Item item() {
    std::string type;
    object_.read_member({"type", {}, {}, true}, &type, read_name);
    const Value* body = object_.take("body");
    std::uint32_t values = 0;
    object_.may_have("values", values, {0, 1'000'000});
    return {Blob(type).bytes(), body == nullptr ? "{}" : body->text, values};
  }
  RequestId request_id() {
    RequestId id;
    object_.read_member({"request", {}, nodes_from(0), true}, &id, read_request_id);
    return id;
  }
  bool flag(std::string_view key) {
    bool truth = false;
    object_.may_have(key, truth);
    return truth;
  }
  const Value* required(std::string_view key) {
    const Value* v = object_.take(key);
    if (v == nullptr) object_.missing(key);
    return v;
  }
  Limits nodes_from(std::int64_t first) const { return {first, node_.node_count}; }

  const Value& effect_;
  ObjectReader object_;
  const AnsweringNode& node_;
  Step<StepTypes>& step_;
  Reader& r_;
};

// Reads {"batch": {"min": 1, "max": 64}, "pre_vote": [true, false]}.
void read_ranges(const Value& vary, Hello& hello, Reader& r) {
  constexpr std::int64_t largest = std::int64_t{1} << 53;  // exact in JavaScript
  for_each_member(vary, r, [&](std::string_view option, const Value& v) {
    OptionRange& range = hello.vary.emplace_back(OptionRange{std::string(option), {}});
    if (hello.options.is(Kind::object) && hello.options.find(option) == nullptr) {
      r.error(ErrorCode::unknown_name, {},
              "vary has " + in_quotes(option) + ", which is not among the options");
    } else if (v.is(Kind::array) && !v.children.empty()) {
      range.values = v.children;
    } else if (v.is(Kind::object)) {
      ObjectReader bounds(v, r);
      bounds.must_have("min", range.min, {0, largest});
      bounds.must_have("max", range.max, {static_cast<std::int64_t>(range.min), largest});
      bounds.finish();
    } else {
      r.wrong(v, R"(a list of values, or a range such as {"min": 1, "max": 64})");
    }
  });
}

void read_timers(ObjectReader& object, Hello& hello, Reader& r) {
  for (const Value& timer : list_in(object, "timers", r)) {
    const Reader::Level level = r.enter("timers");
    if (hello.timers.size() == max_timers) {
      r.error(ErrorCode::too_large, {}, formatted("timers has more than {} names", max_timers));
      break;
    }
    std::string name;
    if (!read_name(timer, &name, r, {})) continue;
    if (std::count(hello.timers.begin(), hello.timers.end(), name) > 0) {
      r.error(ErrorCode::duplicate, {}, "timers has " + in_quotes(name) + " twice");
    }
    hello.timers.push_back(std::move(name));
  }
}

// Each mistake has a code of its own, so that a sweep reports it as a failure of its own.
std::string_view code_of_wrong_answer(const Value& answer, const Problems& problems) {
  if (problems.has(ErrorCode::unknown_key)) return "unknown_answer_key";
  const Value* effects = answer.find("effects");
  const bool has_list = effects == nullptr || effects->is(Kind::array);
  return has_list ? "state_not_an_object" : "effects_not_a_list";
}

// The effect as the program wrote it, with its body.
std::string quoted_effect(std::string_view line, std::size_t index) {
  Value answer;
  parse_line(line, answer);
  const std::vector<Value>& effects = answer.find("effects")->children;
  return index < effects.size() ? to_json(effects[index]) : std::string(line);
}

}  // namespace

Hello read_hello(std::string_view line) {
  const Value answer = parse_answer(line);
  Problems problems;
  Reader r(problems, "the answer");
  ObjectReader object(answer, r);
  std::uint64_t protocol = protocol_version;
  object.must_have("protocol", protocol);
  if (protocol != protocol_version) {
    throw ProgramError{{"wrong_protocol", "the program speaks protocol "},
                       std::to_string(protocol) + ", but this Ballast speaks protocol " +
                           std::to_string(protocol_version)};
  }
  std::string error;
  object.may_have("error", error);
  if (!error.empty())
    throw ProgramError{{"scenario_refused", "the program refuses the scenario"},
                       ": " + excerpt(error)};

  Hello hello;
  object.read_member({"name", {}, {}, true}, &hello.name, read_name);
  hello.name = shown_name(hello.name);
  object.may_have("summary", hello.summary);
  read_timers(object, hello, r);
  object.may_have("operations", hello.operations);
  object.read_member({.name = "max_timeout", .limits = max_timeouts}, &hello.max_timeout,
                     read_span);
  if (const Value* options = object.take("options")) {
    const Reader::Level level = r.enter("options");
    hello.options = *options;
    for_each_member(*options, r, [&](std::string_view, const Value& help) {
      if (!help.is(Kind::string)) r.wrong(help, "a sentence about the option");
    });
  }
  if (const Value* vary = object.take("vary")) {
    const Reader::Level level = r.enter("vary");
    read_ranges(*vary, hello, r);
  }
  object.may_have("handles_write_errors", hello.handles_write_errors);
  object.may_have("handles_connection_errors", hello.handles_connection_errors);
  object.may_have("handles_stop", hello.handles_stop);
  object.may_have("reuse", hello.reuse);
  object.may_have("linearizable", hello.linearizable);
  object.may_have("consistency", hello.consistency);
  if (!hello.consistency.empty()) {
    hello.linearizable = hello.consistency == "linearizable";
    if (!history::parse_consistency(hello.consistency)) {
      r.error(ErrorCode::wrong_value, {},
              "consistency is no model such as \"sequential\" or \"bounded-staleness=500ms\"; "
              "ballast list consistency has all");
    }
  }
  object.may_have("removes_duplicates", hello.removes_duplicates);
  object.may_have("tolerates_disruptive_servers", hello.tolerates_disruptive_servers);
  object.may_have("non_voters_stand", hello.non_voters_stand);
  object.read_member({"term_field", {}, {}}, &hello.term_field, read_name);
  object.finish();
  if (!problems.empty())
    reject({"wrong_hello", "the program's answer to hello is wrong"}, problems, line);
  return hello;
}

Value apply_answer(std::string_view line, const AnsweringNode& node) {
  if (line == "{}") return {};
  // Ballast itself writes the answers of a hosted program.
  Value answer = node.is_hosted ? parsed_own(line, Bodies::as_text) : parse_answer(line);
  Problems problems;
  Reader r(problems, "the answer");
  ObjectReader object(answer, r);
  const std::span<const Value> effects = list_in(object, "effects", r);
  if (const Value* state = object.take("state")) {
    if (state->is(Kind::object)) {
      node.state = state->text;
    } else {
      r.error(ErrorCode::wrong_value, {}, "state is no object");
    }
  }
  for (const char* key : {"log", "goals", "voters", "forbidden", "report", "ended", "stopped",
                          "succeeded", "segfault", "signal", "last_words", "distinct_words",
                          "refused", "real_change", "command_ends"}) {
    if (node.is_hosted) object.take(key);
  }
  object.finish();
  if (!problems.empty())
    reject({code_of_wrong_answer(answer, problems), "the program's answer is wrong"}, problems,
           line);

  Reader of_effect(problems, "the effect");
  for (std::size_t i = 0; i < effects.size(); ++i) {
    EffectReader(effects[i], node, of_effect).apply();
    if (problems.empty()) continue;
    const Value* const name = effects[i].find("do");
    reject(wrong_effect, problems, quoted_effect(line, i), name != nullptr ? name->text : "");
  }
  return answer;
}

}  // namespace ballast::external
