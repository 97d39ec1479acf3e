// The disk of a machine: how much of a process's journal is written and durable, the flush that is
// under way, and the damage that a recovery will find. Records count from 0.
#pragma once

#include <optional>
#include <string>

#include "sim/kernel/condition.h"
#include "sim/kernel/resources.h"
#include "sim/protocol/host/process.h"

namespace ballast {

// Invariant: the durable records are a prefix of the written ones, and these of the journal. While
// the process is down, all three are the same.
class Disk {
 public:
  // The process holds the records, because only it knows their types. The rest is the world's
  // bookkeeping.
  struct Journal {
    Process& process;
    NodeFaultCounts& counts;
    std::uint64_t& bytes_of_all;
  };

  Disk() = default;
  explicit Disk(DiskSpec spec) : spec_(std::move(spec)) {}
  void reseed(const Stream& draws) { draws_ = draws; }

  const DiskSpec& spec() const { return spec_; }
  std::uint64_t written() const { return written_; }
  std::uint64_t durable() const { return durable_; }

  // --- Writing ---
  void write(const Journal& journal, const Effects& step);
  // Counts the records of a step that has ended its process.
  void abandon(const Effects& step) { written_ += step.records; }
  // `flush_time` is null while the disk lies. Returns the time for Usage::disk.
  Duration begin_flush(Time now, std::uint64_t bytes, const Distribution* flush_time);
  // Writes whenever the disk is idle. A flush waits for the megabyte that is being written. The
  // data replaces any that is unfinished.
  void write_in_background(Time now, std::uint64_t bytes);
  // Gives the flush another speed. Returns whether its end has moved.
  bool retime_flush(Time now, const Distribution* flush_time);
  Time flush_begun() const { return begun_; }
  Time flush_due() const { return due_; }
  // The disk reports the first `records` records as durable. They are, unless it lies.
  void report_durable(const Journal& journal, std::uint64_t records, bool lies);
  void end_lie() { durable_ = std::max(durable_, std::exchange(reported_, 0)); }

  // --- Crashes. keep() and survive() choose the durable records; stop() drops the others. ---
  void keep(std::uint64_t records) { durable_ = records; }
  void survive(const Journal& journal, CrashStyle style, Stream draws);
  void stop(const Journal& journal) {
    truncate(journal, durable_);
    background_ = {};
  }
  // See Process::lose_power().
  std::string lose_power(const Journal& journal, Time monotonic, Stream draws);

  // --- Damage; see the functions of World. Each returns whether it has changed anything. ---
  bool rot(const Journal& journal, std::uint64_t record, Finding finding, Stream draws);
  bool roll_back(const Journal& journal, std::uint64_t keep);
  // A recovery cuts the journal at damage of the kind Finding::truncate.
  bool cut_at_damage(const Journal& journal);
  // The first record that prevents a start.
  std::optional<std::uint64_t> unreadable() const {
    return unreadable_from_ == none ? std::nullopt : std::optional(unreadable_from_);
  }

 private:
  static constexpr std::uint64_t none = ~std::uint64_t{0};

  std::uint64_t take_background(Time now);
  Time end_of_flush(const Distribution* flush_time) const;
  void truncate(const Journal& journal, std::uint64_t records);
  void drop_replaced(const Journal& journal);
  void recount(const Journal& journal);
  void mark(std::uint64_t record, Finding finding);

  std::uint64_t written_ = 0;
  std::uint64_t durable_ = 0;
  std::uint64_t reported_ = 0;        // as durable, by a disk that lies
  std::uint64_t bytes_ = 0;           // of the journal
  std::uint64_t replaced_by_ = none;  // the latest record that replaces all earlier ones
  std::uint64_t unreadable_from_ = none;
  std::uint64_t truncated_from_ = none;
  std::uint64_t background_ = 0;  // bytes that were left at idle_from_
  Time idle_from_;
  // Of the latest flush.
  std::uint64_t random_word_ = 0;
  std::uint64_t flush_bytes_ = 0;
  Time begun_;
  Time due_;
  Stream draws_;
  DiskSpec spec_;
};

}  // namespace ballast
