#include "sim/base/note.h"

#include <tuple>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/read.h"
#include "sim/base/sentence.h"

namespace ballast {
namespace {

struct StoredValues {
  std::vector<NoteValue> all;

  friend bool read(const Value& v, StoredValues& out, Reader& r, const Limits& /*limits*/) {
    if (!v.is(Value::Kind::object)) return r.wrong(v, "an object");
    for (const Value& each : v.children) out.all.push_back({each.key, to_json(each)});
    return true;
  }
};

struct StoredNote {
  std::string code;
  std::string message;
  std::string setting;
  StoredValues values;

  static constexpr auto fields = Fields{
      field("code", &StoredNote::code).needed(), field("message", &StoredNote::message).needed(),
      field("setting", &StoredNote::setting), field("values", &StoredNote::values)};
};

}  // namespace

Note::Note(NoteCode its_code, std::string its_message, std::string its_setting)
    : code(its_code.text()), message(std::move(its_message)), setting(std::move(its_setting)) {}

Note& Note::with_json(std::string_view name, std::string json) {
  values.push_back({std::string(name), std::move(json)});
  return *this;
}

Note Note::labelled(std::string_view label) const {
  Note copy = *this;
  if (!label.empty()) copy.message = formatted("{}: {}", label, message);
  return copy;
}

std::strong_ordering Note::operator<=>(const Note& other) const {
  return std::tie(message, code, setting, values) <=>
         std::tie(other.message, other.code, other.setting, other.values);
}

Note setting_note(NoteCode code, const std::string& setting, std::string_view predicate) {
  return {code, formatted("{} {}", setting, predicate), setting};
}

Note no_effect_note(const std::string& setting, std::string_view why) {
  return setting_note("no_effect", setting, formatted("has no effect: {}", why));
}

std::vector<std::string> messages_of(const std::vector<Note>& notes) {
  std::vector<std::string> messages;
  messages.reserve(notes.size());
  for (const Note& note : notes) messages.push_back(note.message);
  return messages;
}

// A message may quote a file's name or a server's log, and neither needs to be valid UTF-8.
void write_json(JsonWriter& w, const Note& note) {
  w.begin_object().member("code", note.code).member("message", utf8(note.message));
  if (!note.setting.empty()) w.member("setting", note.setting);
  if (!note.values.empty()) {
    w.key("values").begin_object();
    for (const NoteValue& each : note.values) w.key(each.name).raw(utf8(each.json));
    w.end_object();
  }
  w.end_object();
}

bool read(const Value& v, std::vector<Note>& out, Reader& r, const Limits& limits) {
  std::vector<StoredNote> stored;
  if (!read(v, stored, r, limits)) return false;
  out.clear();
  for (const StoredNote& each : stored) {
    Note& note = out.emplace_back(NoteCode::received(each.code), each.message, each.setting);
    note.values = each.values.all;
  }
  return true;
}

}  // namespace ballast
