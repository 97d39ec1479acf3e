// A note tells the user something beside a result, such as a setting that has no effect. Warnings,
// findings, missed bounds and the reasons for an inconclusive verdict have the same type.
//
//   notes.push_back({"few_clients", "some nodes get no requests", "workload.clients"});
//   reasons.push_back(Note("interrupted", formatted("interrupted at {}", now)).with("at", now));
//
// Programs and tests read the code, the setting and the values, so that the message is free to
// change.
#pragma once

#include <compare>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"

namespace ballast {

class Reader;
struct Limits;
struct Value;

// This function is never defined, so the compiler's error names it if a code is wrong.
void a_note_needs_a_code_in_snake_case();

// A literal in snake_case. The compiler checks it, so a message cannot take the place of a code.
class NoteCode {
 public:
  consteval NoteCode(const char* literal) : text_(literal) {
    if (text_.empty()) a_note_needs_a_code_in_snake_case();
    for (const char c : text_) {
      if ((c < 'a' || c > 'z') && c != '_') a_note_needs_a_code_in_snake_case();
    }
  }
  // Refers to a code that was checked elsewhere, as in another note or in a shard of a sweep.
  static NoteCode received(std::string_view text) { return NoteCode(text); }

  std::string_view text() const { return text_; }

 private:
  explicit NoteCode(std::string_view text) : text_(text) {}

  std::string_view text_;
};

// A figure or a name from the message of a note, for programs to read.
struct NoteValue {
  std::string name;
  std::string json;

  std::strong_ordering operator<=>(const NoteValue&) const = default;
};

struct Note {
  // Users' scripts rely on the code, so it stays the same from one version to the next.
  std::string code;
  // People see only the message, so it names the setting too. It has no final period.
  std::string message;
  // This is a dotted path, such as "faults.0.crash". It is empty if no single setting is meant.
  std::string setting;
  std::vector<NoteValue> values;

  Note(NoteCode its_code, std::string its_message, std::string its_setting = {});

  // Adds a value under a name that the note does not have yet. Times and durations become
  // nanoseconds, and by convention the name of a duration ends in "_ns".
  template <class T>
  Note& with(std::string_view name, const T& value) {
    return with_json(name, to_json(value));
  }
  Note& with(std::string_view name, Time time) { return with(name, time.ns); }
  Note& with(std::string_view name, Duration duration) { return with(name, duration.ns); }
  // Pass the node's name, such as "c1", because a note cannot tell a client from a server.
  Note& with(std::string_view name, NodeId node) = delete;
  Note& with_json(std::string_view name, std::string json);

  // Returns a copy whose message begins with "LABEL: ", unless the label is empty.
  Note labelled(std::string_view label) const;

  bool operator==(const Note&) const = default;
  // Notes are ordered by their messages first, because people read the sorted lists.
  std::strong_ordering operator<=>(const Note& other) const;
};

// Returns the note "SETTING PREDICATE", as in "workload.clients is below the number of nodes".
Note setting_note(NoteCode code, const std::string& setting, std::string_view predicate);
// Returns the note "SETTING has no effect: WHY", with the code no_effect.
Note no_effect_note(const std::string& setting, std::string_view why);

std::vector<std::string> messages_of(const std::vector<Note>& notes);

// Writes {"code", "message", "setting", "values"}, and leaves out the last two if they are empty.
void write_json(JsonWriter& w, const Note& note);
// Only whole lists are read, because there is no empty note to read into.
bool read(const Value& v, std::vector<Note>& out, Reader& r, const Limits& limits);

}  // namespace ballast
