#include "sim/protocol/notes.h"

#include <algorithm>
#include <utility>

#include "sim/base/text.h"

namespace ballast {

Notes::Notes(std::vector<SettingNote>& out, ChangedFields changed)
    : out_(&out), changed_(std::move(changed)) {}

void Notes::unused(std::initializer_list<std::string_view> options, std::string_view why) const {
  for (const FieldSpec* field : changed_) {
    if (std::count(options.begin(), options.end(), field->name) == 0) continue;
    add(field->name, "has no effect: " + std::string(why));
  }
}

void Notes::unless_before(std::string_view setting, Duration at, Duration duration) const {
  if (at < duration) return;
  add(setting,
      "has no effect: it begins at " + to_text(at) + ", and the duration is " + to_text(duration));
}

void Notes::add(std::string_view setting, std::string predicate) const {
  out_->push_back({path_ + std::string(setting), std::move(predicate)});
}

Notes Notes::within(std::string_view name, ChangedFields changed) const {
  Notes inner(*out_, std::move(changed));
  inner.path_ = path_ + std::string(name) + ".";
  return inner;
}

}  // namespace ballast
