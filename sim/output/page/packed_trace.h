// A trace in the compact form that a page carries; sim/output/page/trace.js reads it.
//
// The form is printable ASCII without "<", so it cannot end the element that holds it. A number has
// five bits in each character, the lowest first: "_" to "~" if more follow, else "?" to "^".
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "sim/base/json_writer.h"
#include "sim/kernel/observer.h"
#include "sim/output/record/field_texts.h"
#include "sim/output/record/trace_windows.h"
#include "sim/output/text/names.h"

namespace ballast {

// Similar JSON texts, each as edits of the one before. Every 256th text starts afresh on a new
// line, so that a reader unpacks only the texts that it shows. An edit is a number:
//   0      the rest of the previous text ends this one
//   1      the text ends
//   n + 2  n bytes stay; the bytes from there to the next comma give way to a literal, which
//          follows with its length. A literal writes unsafe bytes as %XX.
class PackedTexts {
 public:
  void add(std::string_view text);
  const std::string& last() const { return last_; }
  const std::string& packed() const { return packed_; }

 private:
  std::string last_;
  std::string packed_;
  std::uint64_t count_ = 0;
};

// Holds all records of some windows of a run. Outside of them it holds the outline: boots, faults,
// terms and milestones.
class PackedTrace {
 public:
  // Timers and writes link the causes, so a page with messages always has them.
  static constexpr OccurrenceMask links =
      mask_of(OccurrenceKind::fired) | mask_of(OccurrenceKind::persisted);

  void begin(const World& world);
  // Each occurrence goes to one of these two. The second ends a window, and keeps few records.
  void add_to_window(const Occurrence& seen, const World& world, const FieldText& fields);
  void add_to_outline(const Occurrence& seen, const World& world, FieldTexts& fields);
  Time last_window_start() const { return window_start_; }

  // Writes the table of contents as a JSON object, and returns the data.
  std::string write(JsonWriter& w, const Names& names) const;

 private:
  static constexpr std::uint64_t longest_outline = 100'000;
  static constexpr std::size_t max_milestones = 1000;  // with words

  struct Kind {
    OccurrenceKind what;
    std::string name;
    std::string_view outcome;  // of an operation, or the reason of a drop
    std::uint32_t last_key = 0;
  };
  std::size_t kind_of(OccurrenceKind what, std::string_view name, std::string_view outcome);
  void add(const Occurrence& seen, const World& world, const FieldText& fields);
  void format_fields(const Occurrence& seen, const World& world, const FieldText& fields);

  std::string nodes_ = "[]";  // as JSON
  std::vector<Kind> kinds_;
  // A program may give each of its messages another type.
  struct KindOrder : std::less<std::tuple<OccurrenceKind, std::string_view, std::string_view>> {
    using is_transparent = void;  // A lookup need not copy the name.
  };
  std::map<std::tuple<OccurrenceKind, std::string, std::string_view>, std::size_t, KindOrder>
      kind_numbers_;
  std::string records_;
  std::vector<PackedTexts> fields_;                         // by kind
  std::vector<PackedTexts> states_;                         // by node
  std::vector<std::pair<std::uint64_t, Fact>> milestones_;  // with the numbers of their records
  std::string text_;
  Time window_start_;
  Time time_;
  EventId event_;
  std::uint64_t first_message_ = UINT64_MAX;  // that was sent in the window
  std::uint64_t count_ = 0;
  std::vector<TraceWindow> windows_;  // They count the records of the page, not those of the run.
  bool is_in_window_ = false;
  std::uint64_t in_outline_ = 0;
  bool outline_complete_ = true;
};

}  // namespace ballast
