#include "sim/output/story/record_words.h"

#include "sim/base/text.h"
#include "sim/output/story/selection.h"
#include "sim/output/text/json_text.h"
#include "sim/scenario/programs.h"

namespace ballast {

std::string RecordWords::action(const TraceRecord& record) const {
  if (is_step_witness(record)) {
    const std::string change = state_change(record.state, record.state_after, names_).text;
    return change.empty() ? "showed this state" : "changed its state (" + change + ")";
  }
  return record.fact ? fact(*record.fact) : "failed the assertion \"" + record.name + "\"";
}

std::string RecordWords::trigger(const TraceRecord& start) const {
  if (start.what == OccurrenceKind::booted) return "when it started";
  if (start.name == synced_message) return "on returning from fsync";
  if (start.what == OccurrenceKind::received)
    return formatted("on receiving {} from {}", message_text(start.name, start.json, names_),
                     names_.label(start.peer));
  return start.name == sleep_timer ? "when it woke from a sleep"
                                   : formatted("when its timer \"{}\" fired", start.name);
}

std::string RecordWords::crash(const TraceRecord& crash) {
  if (crash.is_exit) return "exited";
  return crash.is_kill ? "was killed" : "crashed (power loss)";
}

// For a program, the record's name lists the changes to its files.
std::string RecordWords::loss(const TraceRecord& crash) const {
  // The list ends with the item that reaches this length. A real server has many files.
  const std::size_t longest = scenario_.all_have(Ability::visible_steps) ? 400 : 100;
  const std::size_t end = crash.name.find("; ", longest);
  if (!crash.name.empty())
    return formatted("{}{}", crash.name.substr(0, end),
                     end == std::string::npos ? "" : "; and more, which the trace lists");
  if (crash.records == 0)
    return is_followed_by_damage(crash) ? "had its disk damaged" : "lost no record";
  return formatted("lost {}{} not durable yet: {}", with_commas(crash.records),
                   crash.records == 1 ? " record that was" : " records that were",
                   records_text(crash.json, names_));
}

// A fault that wipes a disk, or rolls it back, does so at the instant of its crash.
bool RecordWords::is_followed_by_damage(const TraceRecord& crash) const {
  for (std::uint64_t i = crash.number + 1; i <= log_.all().back().number && log_[i].at == crash.at;
       ++i) {
    if (log_[i].what == OccurrenceKind::damaged && log_[i].node == crash.node) return true;
  }
  return false;
}

std::string RecordWords::state(const char* prefix, const std::string& json) const {
  const std::string words = state_text(json, names_);
  return words.empty() ? words : prefix + words;
}

const Invoked* RecordWords::invocation(RequestId request) const {
  for (const TraceRecord& record : log_.all()) {
    const Invoked* begun = record.fact ? record.fact->get_if<Invoked>() : nullptr;
    if (begun != nullptr && begun->request == request) return begun;
  }
  return nullptr;
}

// The words of Returned leave out a 0, which for a read is a result.
std::string RecordWords::fact(const Fact& fact) const {
  if (const auto* start = fact.get_if<Invoked>(); start != nullptr && scenario_.has_template())
    return formatted("started {} as command {}", name_of(start->operation), start->value);
  const auto* ended = fact.get_if<Returned>();
  const bool is_zero = ended != nullptr && ended->outcome == Completion::ok && ended->value == 0;
  const Invoked* begun = is_zero ? invocation(ended->request) : nullptr;
  const bool is_read = begun != nullptr && begun->operation == Operation::read;
  return names_.words(fact) + (is_read ? " with the result 0" : "");
}

}  // namespace ballast
