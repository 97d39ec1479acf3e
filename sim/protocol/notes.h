// Notes tell the user about settings that have no effect. The owner of some options names those
// that the other options leave unused:
//
//   void Config::notes(const Peers&, Notes notes) const {
//     if (!lease) notes.unused({"drift_ppm"}, "only a lease relies on clocks");
//   }
//
// An option that has its default gets no note, so a resolved scenario has the notes of its source.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/note.h"
#include "sim/base/time.h"

namespace ballast {

// Adds notes on one struct of options to a list.
class Notes {
 public:
  // `changed` holds the options that differ from their defaults. REQUIRES that `out` outlives this.
  explicit Notes(std::vector<Note>& out, ChangedFields changed = {});

  // Notes each of these options that differs from its default. `why` also names a remedy, if any.
  void unused(std::initializer_list<std::string_view> options, std::string_view why) const;
  // Notes a setting that begins at `at`, if the scenario's duration is over by then.
  void unless_before(std::string_view setting, Duration at, Duration duration) const;
  // Notes that a setting has no effect, whatever its value. These three give the code no_effect.
  void no_effect(std::string_view setting, std::string_view why) const;
  // Notes anything else about a setting: add("no_rules", "rules", "is empty").
  void add(NoteCode code, std::string_view setting, std::string_view predicate) const;
  // Puts the path of these options before a note's setting and message, and adds the note. REQUIRES
  // that the message begins with the setting, as it does in a list that other Notes have filled.
  void adopt(Note note) const;

  // The notes on a struct within these options, such as "detector" or "kinds.0".
  template <Described T>
  Notes within(std::string_view name, const T& given, const T& usual = {}) const {
    return within(name, changed_fields(given, usual));
  }
  Notes within(std::string_view name, ChangedFields changed) const;

 private:
  std::vector<Note>* out_;
  ChangedFields changed_;
  std::string path_;  // empty, or ends in a dot
};

}  // namespace ballast
