// Finds out which messages, records and states hold an update, and when a server gives it up.
//
// The search needs no knowledge of their encoding. It repeats the run with another value, say 5 for
// 4. Whatever differs between the two logs holds the value.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/output/record/event_log.h"

namespace ballast {

// Says how a server gave up an update that it had.
//   crash        It crashed, and had no durable record of the update.
//   replaced     It replaced its journal by a record without the update.
//   truncated    It stated that it had cut the update's entry from its log.
//   overwritten  It wrote a record of the same type and for the same position, without the update.
//   file_gone    It removed, replaced, truncated or overwrote the file that held the update.
//   superseded   Its records have no position. The next one of that type lacked the update, and so
//                did everything that the server sent or wrote from then on.
//   state        The update left its visible state.
BALLAST_ENUM(LossKind, crash, replaced, truncated, overwritten, file_gone, superseded, state);

struct UpdateLoss {
  LossKind kind = LossKind::crash;
  const TraceRecord* record = nullptr;  // This is the crash, or the trigger of the step.
  const TraceRecord* write = nullptr;   // The step wrote these records. It may be null.
  bool had_record = false;              // A crash has lost a record that was not durable.
  // For `overwritten`, the position of the later record: "slot 7". For `file_gone`, the path.
  std::string place = {};
};

// What one server has done with the update up to some point of the log.
struct Holding {
  // The update came with this trigger. It is null if the server has shown no sign of it.
  const TraceRecord* arrival = nullptr;
  const TraceRecord* first_write = nullptr;
  const TraceRecord* last_sign = nullptr;
  // It is empty if the server has files and has crashed, because the log does not say which of
  // their unsynced changes have survived. It is also empty after damage to the disk.
  std::optional<bool> has_record;
  std::optional<UpdateLoss> loss;  // It is empty if the server got the update again afterwards.
};

class Holdings {
 public:
  // Repeats the run up to `last`. Returns nothing if the value changes the course of the run.
  static std::optional<Holdings> find(const Invoked& update, Scenario scenario, const EventLog& log,
                                      const TraceRecord& last);

  // Whether the message or the written records of this entry of the log hold the update.
  bool holds(const TraceRecord& record) const { return record.json != twin(record).json; }

  // Returns the same entry of the repeated run.
  const TraceRecord& twin(const TraceRecord& record) const { return (*rerun_)[record.number]; }

  // Follows the server through all entries of the log before `end`. REQUIRES that it has one
  // up to `last`.
  Holding of(NodeId server, const TraceRecord& end) const;

 private:
  Holdings(const EventLog& log, std::unique_ptr<EventLog> rerun, Names names)
      : log_(&log), rerun_(std::move(rerun)), names_(names) {}

  const EventLog* log_;
  std::unique_ptr<EventLog> rerun_;
  Names names_;
  bool is_register_ = false;
  std::map<NodeId, std::vector<const TraceRecord*>> entries_by_node_;
};

// Whether the entry of the log is a message, a timer or a boot, with which a step begins.
bool begins_step(const TraceRecord& record);
// Whether the entry is the sending or the arrival of a client's request, also of a forwarded one.
bool is_request(const TraceRecord& record, const Names& names);

}  // namespace ballast
