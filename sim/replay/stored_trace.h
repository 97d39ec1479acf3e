// Reads a trace.jsonl back, for a run that this version cannot repeat.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/base/value.h"
#include "sim/output/record/trace_level.h"
#include "sim/output/record/trace_record.h"

namespace ballast {

// A line of the trace. It is valid only while the visitor runs.
struct StoredRecord {
  std::uint64_t seq = 0;  // It counts from 1, and jumps at a gap.
  // It has no payload, delivery or broken rule. It has a fact only if this version knows the kind.
  Occurrence seen;
  std::string_view name;          // The message, fact, timer, condition or assertion has this name.
  const Value* fields = nullptr;  // These are the fields of the message or the fact, or null.
  const Value* state = nullptr;   // This is the node's new state, or null if it has not changed.

  TraceRecord worded(const Names& names) const;
};

// The members throw InputError for a line that no run has written.
class StoredTrace {
 public:
  // REQUIRES that the text has the present format. Errors name the `file`.
  StoredTrace(std::string file, std::string text);

  TraceLevel level() const { return level_; }
  std::uint32_t node_count() const { return servers_ + clients_; }
  std::uint32_t client_count() const { return clients_; }
  // The run had so many records more than the file.
  std::uint64_t left_out() const { return left_out_; }
  std::uint64_t records() const { return records_; }

  // Calls the visitor with each record.
  template <class Visitor>
  void for_each(Visitor visitor) const {
    read_records(&visitor, [](void* erased, const StoredRecord& record) {
      (*static_cast<Visitor*>(erased))(record);
    });
  }

  friend bool operator==(const StoredTrace& a, const StoredTrace& b) { return a.text_ == b.text_; }

 private:
  void read_records(void* visitor, void (*visit)(void*, const StoredRecord&)) const;

  std::string file_;
  std::string text_;
  TraceLevel level_ = TraceLevel::none;
  std::uint32_t servers_ = 0;
  std::uint32_t clients_ = 0;
  std::uint64_t records_ = 0;
  std::uint64_t left_out_ = 0;
};

}  // namespace ballast
