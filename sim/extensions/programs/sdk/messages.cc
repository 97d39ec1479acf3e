#include "sim/extensions/programs/sdk/messages.h"

#include "sim/base/escape.h"
#include "sim/base/secrets.h"
#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/regex.h"
#include "sim/extensions/programs/sdk/order.h"

namespace ballast::external {
namespace {

BALLAST_ENUM(AssertType, always, sometimes, reachability);

// The SDKs send all members. A script may leave out those that have a default here.
struct SdkAssertion {
  std::string message;
  AssertType type = AssertType::always;
  // Without a hit, the message only declares the assertion, and its condition means nothing.
  bool hit = true;
  bool must_hit = true;
  bool condition = false;

  AssertionKind kind() const {
    if (type == AssertType::sometimes) return AssertionKind::sometimes;
    if (type == AssertType::always)
      return must_hit ? AssertionKind::always : AssertionKind::always_or_unreachable;
    return must_hit ? AssertionKind::reachable : AssertionKind::unreachable;
  }
  bool passes() const { return type == AssertType::reachability ? must_hit : condition; }
};

// Unknown members are no mistake, because later versions of the format may add some.
SdkAssertion read_assertion(const Value& body, Problems& problems) {
  Reader r(problems, "antithesis_assert");
  ObjectReader object(body, r);
  SdkAssertion out;
  const bool has_only_id = body.find("message") == nullptr && body.find("id") != nullptr;
  object.must_have(has_only_id ? "id" : "message", out.message);
  object.must_have("assert_type", out.type);
  object.may_have("hit", out.hit);
  if (out.type == AssertType::reachability) {
    object.must_have("must_hit", out.must_hit);
  } else {
    object.may_have("must_hit", out.must_hit);
    if (out.hit) object.must_have("condition", out.condition);
  }
  if (out.message.empty()) out.message = "(no message)";
  return out;
}

// Returns "bank.go:17". The file has no folder, because that differs between machines.
std::string location_text(const Value& location) {
  const std::string& path = get(location, "file").text;
  const std::string file = path.substr(path.rfind('/') + 1);
  const std::int64_t line = number_at(location, "begin_line");
  return file.empty() || line <= 0 ? file : formatted("{}:{}", file, line);
}

BrokenRule unreadable_message(std::string_view why, std::string_view text) {
  return {.rule = {"unreadable_sdk_message", "the program's SDK output cannot be read"},
          .detail = formatted(": {}; it wrote {}", why, excerpt(text)),
          .is_wrong_setting = true};
}

std::vector<std::string> values_within(const Value& details) {
  if (details.is(Value::Kind::string) || details.is(Value::Kind::number))
    return {without_secrets(details.text)};
  std::vector<std::string> values;
  for (const Value& each : details.children) values.append_range(values_within(each));
  return values;
}

BrokenRule failed_assertion(const AssertionTally& tally, const Value& body) {
  const bool is_unreachable = tally.kind == AssertionKind::unreachable;
  std::string detail =
      formatted(" \"{}\" {}", excerpt(tally.message),
                is_unreachable ? "should be unreachable, but was reached" : "is false");
  if (!tally.location.empty()) detail += " at " + excerpt(tally.location);
  if (const std::string& function = get(get(body, "location"), "function").text; !function.empty())
    detail += " in " + excerpt(function);
  if (const std::string details = to_json(get(body, "details"));
      details != "null" && details != "{}")
    detail += ", with " + excerpt(details);
  return {.rule = {name_of(tally.kind), "the assertion"},
          .detail = detail,
          .promise = tally.message,
          .known_as = FailureName::of_assertion(tally.message).suggested_entry,
          .values = values_within(get(body, "details"))};
}

std::optional<BrokenRule> apply_assertion(const Value& body, const KnownFailures& known,
                                          ProgramTallies& tallies) {
  Problems problems;
  const SdkAssertion assertion = read_assertion(body, problems);
  if (!problems.empty())
    return unreadable_message(problems.sorted().front().sentence, to_json(body));
  const AssertionTally tally{.message = without_secrets(assertion.message),
                             .kind = assertion.kind(),
                             .location = without_secrets(location_text(get(body, "location"))),
                             .passes = assertion.hit && assertion.passes(),
                             .failures = assertion.hit && !assertion.passes(),
                             .declared = !assertion.hit};
  tallies.add(tally);
  if (tally.failures == 0 || tally.kind == AssertionKind::sometimes) return std::nullopt;
  if (known.set_aside(FailureName::of_assertion(tally.message), tallies)) return std::nullopt;
  return failed_assertion(tally, body);
}

// Python's json.dumps() writes NaN and Infinity, and the SDK for C++ nan and inf. JSON lacks them,
// so they become texts.
std::string with_quoted_non_numbers(std::string_view text) {
  static const Regex string_or_non_number(R"("(?:[^"\\]|\\.)*"|(-?(?i:nan|inf(?:inity)?)))");
  std::string out;
  while (const auto found = string_or_non_number.search(text)) {
    const std::string_view match = (*found)[0], quote = (*found)[1].empty() ? "" : "\"";
    out.append(text.begin(), match.begin()).append(quote).append(match).append(quote);
    text = {match.end(), text.end()};
  }
  return out.append(text);
}

bool steers_template(const Value& body) {
  return body.key == stop_faults_event ||
         (body.key == setup_event && get(body, "status").text == "complete");
}

}  // namespace

std::optional<Duration> stopped_time(std::string_view seconds) {
  static const Regex number(R"((\d{0,9})(?:\.(\d*))?)");
  if (seconds.empty() || !number.matches(seconds)) return std::nullopt;
  const std::vector<std::string_view> parts = *number.search(seconds);
  std::string nanoseconds(parts[2]);
  nanoseconds.resize(9, '0');
  return Duration{std::stoll(std::string(parts[1]) + nanoseconds)};
}

std::optional<Value> parse_sdk_message(std::string_view text) {
  Value message;
  const bool is_json = parse_line(text, message).empty() ||
                       parse_line(with_quoted_non_numbers(utf8(text)), message).empty();
  if (!is_json || !message.is(Value::Kind::object)) return std::nullopt;
  return message;
}

std::optional<BrokenRule> apply_sdk_messages(std::span<const SdkMessage> messages,
                                             StepContext& context, const Settings& settings,
                                             ProgramTallies& tallies) {
  std::vector<Fact>& facts = context.effects->facts_ahead;
  std::size_t events_added = 0;
  std::vector<const UserEvent*> effects;  // The facts of a server's log do have their place.
  for (const std::vector<Fact>* stated : {&facts, &context.effects->facts}) {
    for (const Fact& each : *stated) {
      if (user_event_of(each) != nullptr && settings.program->server() == nullptr)
        effects.push_back(user_event_of(each));
    }
  }
  for (const auto& [text, output_before, facts_before, is_unfinished] : messages) {
    const std::optional<Value> message = parse_sdk_message(text);
    if (!message) return unreadable_message("each line must be one JSON object", text);
    for (const Value& body : message->children) {
      if (body.key == "antithesis_assert") {
        if (auto broken = apply_assertion(body, settings.known_failures, tallies)) return broken;
      } else if (body.key == "assert_type" || body.find("assert_type") != nullptr ||
                 (body.key.starts_with("antithesis") && body.find("condition") != nullptr)) {
        return unreadable_message(R"(an assertion belongs under the key "antithesis_assert")",
                                  text);
      } else if (body.key == stop_faults_event && !stopped_time(get(body, "seconds").text)) {
        return unreadable_message("$ANTITHESIS_STOP_FAULTS takes a number of seconds", text);
      } else if (!body.key.starts_with("antithesis_") ||
                 (settings.commands && steers_template(body))) {
        // The facts of the log are missing if the step has failed.
        const std::size_t place = std::min(facts_before + events_added++, facts.size());
        facts.insert(facts.begin() + static_cast<std::ptrdiff_t>(place),
                     context.pools->user_events.add(body.key, event_fields_of(body)));
        if (auto unknown =
                unknown_order(settings.event_checks, effects, *user_event_of(facts[place])))
          return unknown;
      }
    }
  }
  return std::nullopt;
}

}  // namespace ballast::external
