#include "sim/protocol/notes.h"

#include <algorithm>
#include <utility>

namespace ballast {
namespace {

// Fields are compared by name. GCC may give each translation unit its own copy of a list of fields
// that holds a lambda, so their addresses differ.
bool has_field(const ChangedFields& fields, std::string_view name) {
  return std::ranges::count(fields, name, &FieldSpec::name) > 0;
}

// Replaces {KEY} by the value of that field, as the user writes it but without quotes.
std::string with_values(std::string why, std::initializer_list<Notes::FieldToWalk> fields) {
  for (const Notes::FieldToWalk& field : fields) {
    const std::string key = "{" + std::string(field.given.spec->name) + "}";
    const std::size_t at = why.find(key);
    if (at == std::string::npos) continue;
    std::string json;
    JsonWriter w(json);
    field.given.write(w, field.given.value);
    std::erase(json, '"');
    why.replace(at, key.size(), json);
  }
  return why;
}

}  // namespace

void Notes::walk(const void* owner, const void* context,
                 std::initializer_list<FieldToWalk> fields) const {
  for (const FieldToWalk& field : fields) {
    if (!has_field(changed_, field.given.spec->name)) continue;
    if (const std::string why = field.why_not(field.conditions, owner, context); !why.empty())
      no_effect(field.given.spec->name, with_values(why, fields));
    else
      field.walk(*this, field, context);
  }
}

void Notes::unused(std::initializer_list<std::string_view> options, std::string_view why) const {
  for (const std::string_view option : options) {
    if (has_field(changed_, option)) no_effect(option, why);
  }
}

void Notes::no_effect(std::string_view setting, std::string_view why) const {
  if (!why.empty()) adopt(no_effect_note(std::string(setting), why));
}

void Notes::add(NoteCode code, std::string_view setting, std::string_view predicate) const {
  adopt(setting_note(code, std::string(setting), predicate));
}

void Notes::adopt(Note note) const {
  note.setting.insert(0, path_);
  note.message.insert(0, path_);
  out_->push_back(std::move(note));
}

Notes Notes::within(std::string_view name, ChangedFields changed) const {
  Notes inner(*out_);
  inner.changed_ = std::move(changed);
  inner.path_ = path_ + std::string(name) + ".";
  return inner;
}

}  // namespace ballast
