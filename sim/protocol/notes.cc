#include "sim/protocol/notes.h"

#include <algorithm>
#include <utility>

#include "sim/base/sentence.h"
#include "sim/base/text.h"

namespace ballast {

Notes::Notes(std::vector<Note>& out, ChangedFields changed)
    : out_(&out), changed_(std::move(changed)) {}

void Notes::unused(std::initializer_list<std::string_view> options, std::string_view why) const {
  for (const FieldSpec* field : changed_) {
    if (std::count(options.begin(), options.end(), field->name) == 0) continue;
    no_effect(field->name, why);
  }
}

void Notes::unless_before(std::string_view setting, Duration at, Duration duration) const {
  if (at < duration) return;
  no_effect(setting,
            formatted("it begins at {}, and the duration is {}", to_text(at), to_text(duration)));
}

void Notes::no_effect(std::string_view setting, std::string_view why) const {
  adopt(no_effect_note(std::string(setting), why));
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
  Notes inner(*out_, std::move(changed));
  inner.path_ = path_ + std::string(name) + ".";
  return inner;
}

}  // namespace ballast
