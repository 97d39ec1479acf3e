#include "sim/kernel/disk.h"

#include <algorithm>

#include "sim/base/assert.h"

namespace ballast {

void Disk::write(const Journal& journal, const Effects& step) {
  SIM_ASSERT(step.replacing <= step.records, "a snapshot is a record of its step");
  if (step.replacing > 0) replaced_by_ = written_ + step.replacing - 1;
  written_ += step.records;
  bytes_ += step.record_bytes;
  journal.bytes_of_all += step.record_bytes;
}

Time Disk::end_of_flush(const Distribution* flush_time) const {
  if (flush_time == nullptr) return begun_;
  const Time end = saturating_add(begun_, flush_time->at(random_word_));
  return spec_.bandwidth ? saturating_add(end, spec_.bandwidth->time_of(flush_bytes_)) : end;
}

void Disk::write_in_background(Time now, std::uint64_t bytes) {
  if (spec_.bandwidth) background_ = bytes;
  idle_from_ = now;
}

// Returns the bytes that precede a flush that begins now.
std::uint64_t Disk::take_background(Time now) {
  constexpr std::uint64_t chunk = 1 << 20;
  const Duration idle = std::max(now - std::max(idle_from_, due_), Duration{});
  const Wide done = static_cast<Wide>(idle.ns) * spec_.bandwidth->bits_per_second / 8'000'000'000;
  background_ -= static_cast<std::uint64_t>(std::min<Wide>(done, background_));
  const std::uint64_t taken = std::min(background_, chunk);
  background_ -= taken;
  return taken;
}

Duration Disk::begin_flush(Time now, std::uint64_t bytes, const Distribution* flush_time) {
  random_word_ = draws_.next();
  if (background_ > 0) bytes += take_background(now);
  flush_bytes_ = bytes;
  begun_ = now;
  due_ = end_of_flush(flush_time);
  if (!spec_.group_commit) return due_ - now;
  return spec_.bandwidth ? spec_.bandwidth->time_of(bytes) : Duration{};
}

bool Disk::retime_flush(Time now, const Distribution* flush_time) {
  const Time due = std::max(end_of_flush(flush_time), now);
  return std::exchange(due_, due) != due;
}

void Disk::report_durable(const Journal& journal, std::uint64_t records, bool lies) {
  SIM_ASSERT(records >= durable_, "flushes complete in the order of their steps");
  if (lies) {
    journal.counts.flushes_faked += records > std::max(durable_, reported_);
    reported_ = records;
    return;
  }
  durable_ = records;
  if (replaced_by_ < records) drop_replaced(journal);
}

// Makes durable the unflushed records that survive the crash.
void Disk::survive(const Journal& journal, CrashStyle style, Stream draws) {
  NodeFaultCounts& count = journal.counts;
  const std::uint64_t before = durable_;
  switch (style.unflushed) {
    case Unflushed::lost:
      break;
    case Unflushed::prefix:
      durable_ += draws.below(written_ - before + 1);
      break;
    case Unflushed::subset:
      while (durable_ < written_ && (draws.next() & 1) != 0) ++durable_;
      break;
    case Unflushed::all:
      durable_ = written_;
      break;
  }
  SIM_ASSERT(before <= durable_ && durable_ <= written_,
             "a crash keeps a prefix of the journal, and every durable record");
  count.records_survived += durable_ - before;
  if (style.torn != Torn::no && durable_ < written_) {
    ++count.records_torn;
    if (style.torn == Torn::undetected && journal.process.mutate_record(durable_, draws)) {
      ++count.records_mutated;
      ++durable_;
    }
  }
  count.records_lost_after_flush += reported_ - std::min(reported_, durable_);
  reported_ = 0;
}

void Disk::recount(const Journal& journal) {
  const std::uint64_t bytes = journal.process.journal_bytes();
  journal.bytes_of_all -= bytes_ - bytes;
  bytes_ = bytes;
}

// A snapshot record has become durable: drops the earlier records and any damage to them.
void Disk::drop_replaced(const Journal& journal) {
  const std::uint64_t first = replaced_by_;
  SIM_ASSERT(first < durable_, "only a durable snapshot replaces records");
  replaced_by_ = none;
  journal.process.drop_before(first);
  recount(journal);
  if (unreadable_from_ < first) unreadable_from_ = none;
  if (truncated_from_ < first) truncated_from_ = none;
}

void Disk::truncate(const Journal& journal, std::uint64_t records) {
  SIM_ASSERT(records <= durable_, "a cut makes no record durable");
  const bool loses_records = records < journal.process.journal_size();
  journal.process.crash(records);
  written_ = durable_ = records;
  if (replaced_by_ < records) {
    drop_replaced(journal);
  } else {
    replaced_by_ = none;
    if (loses_records) recount(journal);
  }
  if (unreadable_from_ >= records) unreadable_from_ = none;
  if (truncated_from_ >= records) truncated_from_ = none;
}

std::string Disk::lose_power(const Journal& journal, Time monotonic, Stream draws) {
  std::string undone = journal.process.lose_power(monotonic, draws);
  written_ = durable_ = journal.process.journal_size();
  if (!undone.empty()) recount(journal);
  return undone;
}

void Disk::mark(std::uint64_t record, Finding finding) {
  if (finding == Finding::refuse) unreadable_from_ = std::min(unreadable_from_, record);
  if (finding == Finding::truncate) truncated_from_ = std::min(truncated_from_, record);
}

bool Disk::rot(const Journal& journal, std::uint64_t record, Finding finding, Stream draws) {
  if (record >= durable_ || record < journal.process.first_record()) return false;
  mark(record, finding);
  if (finding != Finding::undetected) return true;
  if (!journal.process.mutate_record(record, draws)) return false;
  ++journal.counts.records_mutated;
  return true;
}

bool Disk::roll_back(const Journal& journal, std::uint64_t keep) {
  // The records before a snapshot are gone, so a rollback keeps the snapshot or wipes the disk.
  if (keep > 0) keep = std::max(keep, journal.process.first_record() + 1);
  if (keep >= durable_) return false;
  journal.counts.records_rolled_back += durable_ - keep;
  truncate(journal, keep);
  return true;
}

bool Disk::cut_at_damage(const Journal& journal) {
  if (truncated_from_ == none) return false;
  ++journal.counts.records_unreadable;
  journal.counts.records_rolled_back += durable_ - truncated_from_;
  truncate(journal, truncated_from_);
  return true;
}

}  // namespace ballast
