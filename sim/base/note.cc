#include "sim/base/note.h"

#include <tuple>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/read.h"
#include "sim/base/sentence.h"

namespace ballast {
namespace {

struct StoredNote {
  std::string code;
  std::string message;
  std::string setting;

  static constexpr auto fields = Fields{field("code", &StoredNote::code).needed(),
                                        field("message", &StoredNote::message).needed(),
                                        field("setting", &StoredNote::setting)};
};

}  // namespace

Note::Note(NoteCode its_code, std::string its_message, std::string its_setting)
    : code(its_code.text()), message(std::move(its_message)), setting(std::move(its_setting)) {}

Note Note::labelled(std::string_view label) const {
  Note copy = *this;
  if (!label.empty()) copy.message = formatted("{}: {}", label, message);
  return copy;
}

std::strong_ordering Note::operator<=>(const Note& other) const {
  return std::tie(message, code, setting) <=> std::tie(other.message, other.code, other.setting);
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
  w.end_object();
}

bool read(const Value& v, std::vector<Note>& out, Reader& r, const Limits& limits) {
  std::vector<StoredNote> stored;
  if (!read(v, stored, r, limits)) return false;
  out.clear();
  for (const StoredNote& each : stored)
    out.emplace_back(NoteCode::received(each.code), each.message, each.setting);
  return true;
}

}  // namespace ballast
