#include "sim/output/story/holdings.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

// A journal that only grows overwrites by position: a later record for the same slot counts in
// place of the earlier one. Only the names of the fields can show which of them is a position.
constexpr std::array<std::string_view, 3> slot_names{"slot", "instance", "index"};
// A record with a list of entries takes the place of all entries of the log from its position on.
constexpr std::array<std::string_view, 6> list_position_names{"index", "first_index", "prev_index",
                                                              "after", "from",        "start"};

// A node that writes its whole state each time has the update in any number of records. Only so
// many are followed, because they cannot all be overwritten one by one.
constexpr std::size_t max_held_records = 16;

// Returns nothing for any other value than a whole number.
std::optional<std::int64_t> whole_number(const Value& value) {
  std::int64_t number = 0;
  const char* const end = value.text.data() + value.text.size();
  const bool is_whole =
      value.is(Value::Kind::number) && std::from_chars(value.text.data(), end, number).ptr == end;
  return is_whole ? std::optional(number) : std::nullopt;
}

// Returns the records of a write. Each is an object with one member, whose key is the type.
std::vector<Value> records_of(const TraceRecord& write) {
  Problems ignored;
  std::optional<Value> list = parse_json(write.json, "", ignored);
  return list ? std::move(list->children) : std::vector<Value>{};
}

// One record of a server's journal that holds the update.
struct HeldRecord {
  Value record;  // Its key is the type.
  // If the record has a list of entries, this is the place of the update in that list.
  std::optional<std::int64_t> offset;
  std::string position;   // Names the field with the record's position. It is empty if none has.
  std::string path = {};  // For a write to a file, this is the file's present name.
};

std::optional<std::int64_t> offset_of_difference(const Value& record, const Value& twin) {
  for (const Value& field : record.children) {
    const Value* other = twin.find(field.key);
    if (!field.is(Value::Kind::array) || other == nullptr) continue;
    for (std::size_t i = 0; i < std::min(field.children.size(), other->children.size()); ++i) {
      if (to_json(field.children[i]) != to_json(other->children[i]))
        return static_cast<std::int64_t>(i);
    }
  }
  return std::nullopt;
}

// A key is a position only for a register, and only in a record without a place in a log.
std::string position_of(const Value& record, bool has_list, bool is_register) {
  for (const Value& field : record.children) {
    const bool is_position = has_list ? std::ranges::count(list_position_names, field.key) > 0
                                      : std::ranges::count(slot_names, field.key) > 0;
    if (is_position && whole_number(field)) return field.key;
  }
  return is_register && record.find("key") != nullptr ? "key" : "";
}

bool overwrites(const Value& record, const HeldRecord& held) {
  const Value* position = held.position.empty() ? nullptr : record.find(held.position);
  if (record.key != held.record.key || position == nullptr) return false;
  const Value& old_position = *held.record.find(held.position);
  if (!held.offset || held.position == "key") return to_json(*position) == to_json(old_position);
  const std::optional<std::int64_t> number = whole_number(*position);
  return number && *number - *held.offset <= *whole_number(old_position);
}

// Returns the JSON of the first member "key" at any depth, or an empty string if there is none.
std::string key_in(const Value& record) {
  if (const Value* key = record.find("key")) return to_json(*key);
  for (const Value& member : record.children) {
    if (std::string key = key_in(member); !key.empty()) return key;
  }
  return {};
}

// Without a position, the next record of the same type and about the same key may be the one that
// counts from then on.
bool may_supersede(const Value& record, const HeldRecord& held) {
  return record.key == held.record.key && held.position.empty() &&
         key_in(record) == key_in(held.record);
}

// The records of a program with files are their changes: `file_write` has the members `path` and
// `at`, `file_size` has `size`, and `file_name` has the entries that were `added` and `removed`.
bool is_file_change(const Value& record) { return record.key.starts_with("file_"); }

std::string text_of(const Value& record, std::string_view member) {
  const Value* found = record.find(member);
  return found == nullptr ? std::string() : found->text;
}

std::string base_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

bool is_rename_of(const Value& change, const HeldRecord& held) {
  return change.find("added") != nullptr && change.find("removed") != nullptr &&
         base_name(text_of(change, "removed")) == base_name(held.path) &&
         text_of(change, "path") != held.path;
}

bool destroys(const Value& change, const HeldRecord& held) {
  if (text_of(change, "path") != held.path || held.record.find("at") == nullptr) return false;
  if (const Value* size = change.find("size"))
    return whole_number(*size) <= whole_number(*held.record.find("at"));
  // A removal, and a rename onto the file, both have `removed`.
  return change.find("removed") != nullptr || text_of(change, "at") == text_of(held.record, "at");
}

// Replays the entries of one server, and keeps the part of its journal that concerns the update.
class HoldingTracker {
 public:
  HoldingTracker(const Holdings& holdings, const EventLog& log, const Names& names,
                 bool is_register)
      : holdings_(holdings), log_(log), names_(names), is_register_(is_register) {}

  void see(const TraceRecord& entry) {
    if (entry.what == OccurrenceKind::crashed) return crash(entry);
    if (entry.what == OccurrenceKind::damaged) is_journal_unknown_ = true;
    if (entry.what == OccurrenceKind::persisted) return write(entry);
    if (entry.fact) return hear(entry);
    if (entry.what != OccurrenceKind::sent && !begins_step(entry)) return;
    if (is_request(entry, names_)) {
      // A request alone is no sign, because the server may turn it away or pass it on.
      if (begins_step(entry) && holdings_.holds(entry)) latest_request_ = &entry;
    } else if (holdings_.holds(entry)) {
      note_sign(entry);
    }
    if (begins_step(entry)) compare_states(entry);
  }

  Holding finish() {
    if (!is_journal_unknown_) holding_.has_record = !held_.empty();
    if (!holding_.loss && superseding_write_ != nullptr &&
        superseding_write_->number > holding_.last_sign->number)
      holding_.loss = loss_in_step(LossKind::superseded, *superseding_write_);
    return holding_;
  }

 private:
  void note_sign(const TraceRecord& entry) {
    const TraceRecord* trigger = begins_step(entry) ? &entry : log_.start_of(entry.cause);
    if (trigger == nullptr) return;
    // A server may queue a request and act on it in a later step. The update still arrived with
    // the request.
    const bool was_queued = !holdings_.holds(*trigger) && latest_request_ != nullptr;
    if (holding_.arrival == nullptr) holding_.arrival = was_queued ? latest_request_ : trigger;
    holding_.last_sign = &entry;
    // The update may live on in memory after its record has gone, but a new record, a new state or
    // a restart with the update undoes the loss.
    if (holding_.loss && holding_.loss->kind != LossKind::replaced &&
        holding_.loss->kind != LossKind::file_gone && !begins_step(entry) &&
        trigger->number > holding_.loss->record->number)
      holding_.loss.reset();
    is_in_memory_ = true;
  }

  void compare_states(const TraceRecord& trigger) {
    const TraceRecord& twin = holdings_.twin(trigger);
    if (trigger.state_after.empty() || twin.state_after.empty()) return;
    if (trigger.state_after != twin.state_after) {
      note_sign(trigger);
      if (holding_.loss && holding_.loss->kind == LossKind::state) holding_.loss.reset();
    } else if (trigger.state != twin.state && !holding_.loss) {
      holding_.loss = {LossKind::state, &trigger, log_.written_by(trigger.event)};
    }
  }

  void write(const TraceRecord& entry) {
    const std::vector<Value> records = records_of(entry), twins = records_of(holdings_.twin(entry));
    const bool had_record = !held_.empty();
    std::optional<UpdateLoss> loss;
    for (std::size_t i = 0; i < std::min(records.size(), twins.size()); ++i) {
      held_before_record_.push_back(held_);
      if (i == 0 && entry.replaces_journal) {
        held_.clear();
        loss = loss_in_step(LossKind::replaced, entry);
      }
      const Value &record = records[i].children.at(0), &twin = twins[i].children.at(0);
      const bool is_file = is_file_change(record);
      has_files_ = has_files_ || is_file;
      if (to_json(record) != to_json(twin)) {
        hold(record, twin);
      } else if (const std::string place =
                     is_file ? change_file(record) : erase_overwritten(record, entry);
                 !place.empty()) {
        loss = loss_in_step(is_file ? LossKind::file_gone : LossKind::overwritten, entry);
        if (loss) loss->place = place;
      }
    }
    if (had_record && held_.empty()) holding_.loss = loss;
    if (!holdings_.holds(entry)) return;
    if (holding_.first_write == nullptr) holding_.first_write = &entry;
    superseding_write_ = nullptr;
    is_journal_unknown_ = false;
    holding_.loss.reset();
    note_sign(entry);
  }

  void hold(const Value& record, const Value& twin) {
    const std::optional<std::int64_t> offset = offset_of_difference(record, twin);
    if (held_.size() == max_held_records) held_.erase(held_.begin());
    held_.push_back(std::make_shared<HeldRecord>(
        HeldRecord{record, offset, position_of(record, offset.has_value(), is_register_),
                   text_of(record, "path")}));
  }

  // Takes a change of a file that lacks the update. Returns its path if it destroys a write with
  // the update, and else an empty string.
  std::string change_file(const Value& change) {
    const bool has_destroyed =
        std::erase_if(held_, [&](const auto& held) { return destroys(change, *held); }) > 0;
    for (auto& held : held_) {
      if (is_rename_of(change, *held))
        held =
            std::make_shared<HeldRecord>(HeldRecord{held->record, {}, "", text_of(change, "path")});
    }
    return has_destroyed ? text_of(change, "path") : "";
  }

  // Takes any other record without the update. Returns its position if it overwrites a record with
  // the update, and else an empty string.
  std::string erase_overwritten(const Value& record, const TraceRecord& entry) {
    std::string position;
    for (const auto& held : held_) {
      if (overwrites(record, *held))
        position = held->position + " " + text_of(record, held->position);
      if (superseding_write_ == nullptr && may_supersede(record, *held)) {
        superseding_write_ = &entry;
        records_with_superseding_ = held_before_record_.size();
      }
    }
    std::erase_if(held_, [&](const auto& held) { return overwrites(record, *held); });
    return position;
  }

  // Facts tell exactly which entry of a log holds the update, and when that entry is removed.
  void hear(const TraceRecord& entry) {
    const auto* appended = entry.fact->get_if<Appended>();
    const TraceRecord& twin = holdings_.twin(entry);
    if (appended != nullptr && twin.fact && digest(*appended) != digest(twin.fact->get<Appended>()))
      log_index_ = appended->index.value;
    const auto* truncated = entry.fact->get_if<Truncated>();
    if (truncated == nullptr || !log_index_ || truncated->last_kept.value >= *log_index_) return;
    log_index_.reset();
    held_.clear();
    if (const TraceRecord* trigger = log_.start_of(entry.cause))
      holding_.loss = {LossKind::truncated, trigger, log_.written_by(entry.cause)};
  }

  // A crash undoes the newest records, and so also what they have replaced.
  void crash(const TraceRecord& entry) {
    const bool had_record = !held_.empty();
    const std::size_t lost = std::min<std::size_t>(entry.records, held_before_record_.size());
    if (lost > 0) held_ = held_before_record_[held_before_record_.size() - lost];
    held_before_record_.resize(held_before_record_.size() - lost);
    if (held_before_record_.size() < records_with_superseding_) superseding_write_ = nullptr;
    if (!held_.empty()) {
      holding_.loss.reset();
    } else if (had_record || (is_in_memory_ && !holding_.loss)) {
      holding_.loss = {.kind = LossKind::crash, .record = &entry, .had_record = had_record};
    }
    is_journal_unknown_ = is_journal_unknown_ || has_files_;
    is_in_memory_ = false;
  }

  std::optional<UpdateLoss> loss_in_step(LossKind kind, const TraceRecord& write) const {
    const TraceRecord* trigger = log_.start_of(write.cause);
    return trigger == nullptr ? std::nullopt : std::optional(UpdateLoss{kind, trigger, &write});
  }

  using HeldRecords = std::vector<std::shared_ptr<const HeldRecord>>;

  const Holdings& holdings_;
  const EventLog& log_;
  const Names& names_;
  bool is_register_;
  Holding holding_;
  HeldRecords held_;
  // It has an element for each record of the journal.
  std::vector<HeldRecords> held_before_record_;
  std::optional<std::uint64_t> log_index_;
  const TraceRecord* latest_request_ = nullptr;
  const TraceRecord* superseding_write_ = nullptr;
  std::size_t records_with_superseding_ = 0;  // The journal had this size after that record.
  bool is_in_memory_ = false;
  bool has_files_ = false;
  bool is_journal_unknown_ = false;
};

}  // namespace

std::optional<Holdings> Holdings::find(const Invoked& update, Scenario scenario,
                                       const EventLog& log, const TraceRecord& last) {
  // A value of as many digits leaves all sizes as they are.
  const std::int64_t other_value = update.value % 10 == 9 ? update.value - 1 : update.value + 1;
  scenario.workload->substitution = {update.key, update.value, other_value};
  scenario.check.linearizable.reset();
  scenario.until = last.at - Time{} + Duration{1};
  const std::unique_ptr<ProgramLog> discarded_output = programs().listen(scenario);
  auto rerun = std::make_unique<EventLog>(scenario);
  run(scenario, demands_of(scenario), {.recorder = rerun.get()});
  if (rerun->all().front().number > log.all().front().number ||
      rerun->all().back().number < last.number)
    return std::nullopt;
  for (std::uint64_t i = log.all().front().number; i <= last.number; ++i) {
    const TraceRecord &entry = log[i], &twin = (*rerun)[i];
    if (twin.what != entry.what || twin.node != entry.node || twin.at != entry.at ||
        (entry.what != OccurrenceKind::crashed && twin.name != entry.name))
      return std::nullopt;
  }
  Holdings holdings(log, std::move(rerun), Names(scenario));
  holdings.is_register_ =
      update.operation == Operation::write || update.operation == Operation::cas;
  for (std::uint64_t i = log.all().front().number; i <= last.number; ++i)
    holdings.entries_by_node_[log[i].node].push_back(&log[i]);
  return holdings;
}

Holding Holdings::of(NodeId server, const TraceRecord& end) const {
  HoldingTracker tracker(*this, *log_, names_, is_register_);
  for (const TraceRecord* entry : entries_by_node_.at(server)) {
    if (entry->number >= end.number) break;
    tracker.see(*entry);
  }
  return tracker.finish();
}

bool begins_step(const TraceRecord& record) {
  return record.what == OccurrenceKind::received || record.what == OccurrenceKind::fired ||
         record.what == OccurrenceKind::booted;
}

bool is_request(const TraceRecord& record, const Names& names) {
  const NodeId sender = record.what == OccurrenceKind::received ? record.peer : record.node;
  return record.name == Request::name || (record.request && names.is_client(sender));
}

}  // namespace ballast
