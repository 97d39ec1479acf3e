#include "sim/protocol/user_event.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/json_number.h"
#include "sim/base/secrets.h"
#include "sim/base/similar_names.h"
#include "sim/base/value.h"

namespace ballast {
namespace {

struct UserEventFact {
  const UserEvent* event = nullptr;
  static constexpr std::string_view name = "user_event";
  static constexpr auto fields = Fields{};
};

// All user events are of this one kind.
class UserEventKind final : public FactKind {
 public:
  UserEventKind() {
    name = UserEventFact::name;
    summary = "Stands for every event whose name and fields the user has chosen.";
    code = digest(name);
    enlist();
    registered<UserEventFact> = this;
  }

 private:
  static const UserEvent& event_of(const Fact& fact) { return *fact.get<UserEventFact>().event; }

  std::string_view name_of(const Fact& fact) const override { return event_of(fact).name.bytes(); }
  void fold_into(Fingerprint& fingerprint, const Fact& fact) const override {
    fold(fingerprint, event_of(fact).name);
    for (const EventField& each : event_of(fact).fields) {
      fold(fingerprint, each.name);
      fold(fingerprint, each.json);
    }
  }
  void write(JsonWriter& w, const Fact& fact) const override {
    w.begin_object();
    for (const EventField& each : event_of(fact).fields) w.key(each.name).raw(each.json);
    w.end_object();
  }
  Sentence words(const Fact& fact) const override {
    return {"stated {}", event_words(name_of(fact), event_of(fact).fields)};
  }
  std::vector<Subject> topics(const Fact& fact) const override {
    return {event_of(fact).fields.begin(), event_of(fact).fields.end()};
  }

  std::span<const std::string_view> field_names() const override { return {}; }
  std::vector<Subject> related(const Fact&) const override { return {}; }
  ReportedPart update(StatedAccount&, const Fact&) const override { return {}; }
  ValueDigest executed(const Fact&) const override { return {}; }
  Fact read(FieldSource&) const override {
    SIM_ASSERT(false, "only UserEvents makes a user event");
    return UserEventFact{};
  }
};

const UserEventKind user_event_kind;

// Checks compare the texts of values, so equal values must have the same text.
void normalise(Value& value) {
  if (value.is(Value::Kind::number)) value.text = normal_json_number(value.text);
  if (value.is(Value::Kind::object)) std::ranges::stable_sort(value.children, {}, &Value::key);
  for (Value& child : value.children) normalise(child);
}

// Traces write the name of a fact without escapes, and an SDK accepts any name.
Blob printable_event_name(std::string_view name) {
  std::string printable = visible(utf8(without_secrets(name)));
  std::ranges::replace_if(
      printable,
      [](char c) { return c == '"' || c == '\\' || static_cast<unsigned char>(c) < ' '; }, '_');
  return Blob(printable);
}

}  // namespace

std::string_view EventField::plain_value() const {
  const std::string_view value = json;
  return value.starts_with('"') ? value.substr(1, value.size() - 2) : value;
}

std::vector<EventField> event_fields_of(const Value& given) {
  Value body = given;
  if (!body.is(Value::Kind::object)) normalise(body);
  for (Value& member : body.children) normalise(member);
  std::vector<EventField> fields;
  if (body.is(Value::Kind::object)) {
    for (const Value& member : body.children) fields.emplace_back(member.key, member);
  } else if (!body.is(Value::Kind::null)) {
    fields.emplace_back("value", body);
  }
  for (EventField& each : fields) {
    each.name = without_secrets(each.name);
    each.json = json_without_secrets(each.json);
  }
  return fields;
}

Fact UserEvents::add(std::string_view name, std::vector<EventField> fields) {
  // These include what a check keeps of the event.
  constexpr std::uint64_t bytes_per_event = 250;
  constexpr std::uint64_t bytes_per_field = 100;
  bytes_ += bytes_per_event;
  for (const EventField& each : fields) bytes_ += bytes_per_field + each.json.size();
  const auto event = std::make_shared<UserEvent>();
  event->name = printable_event_name(name);
  event->fields = std::move(fields);
  events_.push_back(event);
  names_.insert(event->name);
  return UserEventFact{event.get()};
}

const UserEvent* user_event_of(const Fact& fact) {
  return fact.is<UserEventFact>() ? fact.unchecked<UserEventFact>().event : nullptr;
}

const FactKind* find_fact_kind(std::string_view name) {
  const auto found = std::ranges::lower_bound(fact_kinds(), name, {}, &FactKind::name);
  const bool exists = found != fact_kinds().end() && (*found)->name == name;
  return exists && *found != &user_event_kind ? *found : nullptr;
}

const FactKind* find_fact_kind(std::string_view name, std::span<const std::string> fields) {
  const FactKind* kind = find_fact_kind(name);
  if (kind == nullptr || (fields.empty() && kind->field_names().empty())) return kind;
  // A misspelt field must give an error, and not an event that the checks never hear.
  const auto is_of_kind = [&](const std::string& field) {
    return std::ranges::count(kind->field_names(), field) > 0 ||
           !closest_spelling(field, kind->field_names()).empty();
  };
  return std::ranges::any_of(fields, is_of_kind) ? kind : nullptr;
}

Subject subject_of_event_name(std::string_view name) {
  return Subject::of<UserEvent>(digest(name), 0);
}

Subject subject_of(const EventField& field) {
  return Subject::of<EventField>(digest(field.plain_value()), digest(field.name));
}

Sentence to_sentence(const EventField& field) {
  constexpr std::size_t longest = 100;
  return Sentence("{} {}{}", visible(field.name), visible(utf8(field.json.substr(0, longest))),
                  field.json.size() > longest ? "..." : "")
      .about(field);
}

Sentence event_words(std::string_view name, std::span<const EventField> fields) {
  Sentence words = Sentence(visible(name)).about(subject_of_event_name(name));
  for (const EventField& each : fields)
    words += Sentence("{}{}", &each == fields.data() ? " (" : ", ", each);
  return fields.empty() ? words : words += ")";
}

}  // namespace ballast
