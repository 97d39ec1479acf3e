// Events in an application's own words, such as "job_ran" with the field job = 19. A user event is
// a fact whose name and fields are known only at run time. It travels like any other fact, so
// traces, triggers and stories show it under its own name.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "sim/base/sentence.h"
#include "sim/protocol/any_fact.h"

namespace ballast {

struct Value;

struct EventField {
  // Takes a whole number, a boolean, a text, or anything else that has a JSON form.
  template <class T>
  EventField(std::string_view its_name, const T& value) : name(its_name) {
    JsonWriter w(json);
    if constexpr (std::is_convertible_v<T, std::string_view>) {
      w.value(std::string_view(value));
    } else {
      write_json(w, value);
    }
  }

  // Returns the value without the quotes of a text. Checks compare this form, because a log line
  // cannot tell the number 19 from the text "19".
  std::string_view plain_value() const;

  std::string name;
  std::string json;
  std::optional<std::string> as_logged;  // The value has this text in a line of a log.
};
// Returns the members of an object. Null has no fields, and any other value is the field "value".
std::vector<EventField> event_fields_of(const Value& body);

// A Fact has room for only a pointer to its event. So each world owns the events of its nodes, and
// shares them with its copies. Whoever keeps a fact for longer than the world must share them too.
struct UserEvent : std::enable_shared_from_this<UserEvent> {
  Blob name;
  std::vector<EventField> fields;
};

class UserEvents {
 public:
  // Stores an event, and returns the fact that states it.
  Fact add(std::string_view name, std::vector<EventField> fields);
  const std::set<Blob>& names() const { return names_; }
  // Estimates the memory in the same way on every machine.
  std::uint64_t bytes() const { return bytes_; }

 private:
  std::vector<std::shared_ptr<const UserEvent>> events_;
  std::set<Blob> names_;
  std::uint64_t bytes_ = 0;
};

// Returns null if the fact is of a registered kind.
const UserEvent* user_event_of(const Fact& fact);

// Returns null unless a RegisterFact has this name.
const FactKind* find_fact_kind(std::string_view name);
// Returns the registered kind that a program means with this name and these fields, or null if it
// states an event of its own. Registered facts have taken many everyday words, so the name alone
// does not decide: at least one field must be that of the kind. {"committed": {"index": 3}} is
// Raft's fact, and lacks its term. {"committed": {"order": 3}} is a user event.
const FactKind* find_fact_kind(std::string_view name, std::span<const std::string> fields);

// A violation mentions these subjects, so that its story selects the events of a name or a key.
Subject subject_of_event_name(std::string_view name);
Subject subject_of(const EventField& field);
// Returns "job 19", with the field as its subject.
Sentence to_sentence(const EventField& field);
// Returns "job_ran (job 19, retried false)".
Sentence event_words(std::string_view name, std::span<const EventField> fields);

}  // namespace ballast
