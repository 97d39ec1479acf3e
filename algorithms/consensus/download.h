// The data of snapshots and checkpoints. The messages of the papers carry a state machine whose
// values are numbers. If those stand for more bytes, the receiver first downloads so many from the
// sender, chunk by chunk, and only then handles the message. To the protocol that is a slow
// message. The same goes for a message that holds more of a log than max_batch_bytes allows.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "algorithms/common/flow_control.h"
#include "algorithms/common/machine.h"
#include "sim/protocol/step.h"

namespace ballast {

// A base of the options of a replicated log.
struct SnapshotData {
  std::optional<std::uint64_t> snapshot_size;
  std::uint64_t trailing_entries = 0;

  bool has_data(std::uint64_t value_size) const { return snapshot_size.value_or(value_size) > 0; }
  std::uint64_t data_of(const StateMachine& machine, std::uint64_t value_size) const {
    return snapshot_size     ? *snapshot_size
           : value_size == 0 ? 0
                             : machine.value_count() * value_size;
  }

  // Drops the oldest of the entries that a checkpoint covers.
  template <class Entry>
  void keep_trailing(std::vector<Entry>& covered) const {
    if (covered.size() <= trailing_entries) return;
    covered.erase(covered.begin(), covered.end() - static_cast<std::ptrdiff_t>(trailing_entries));
  }

  template <class Size = Always, class Trailing = Always>
  static constexpr auto snapshot_fields(Size size_applies = {}, Trailing trailing_applies = {}) {
    return Fields{
        field("snapshot_size", &SnapshotData::snapshot_size,
              "The bytes of data in a snapshot or checkpoint, which take the time of NIC and "
              "disk; null: workload.value_size for each value in it.")
            .under("Snapshots")
            .at_most(1'000'000'000'000'000)
            .applies(size_applies),
        field("trailing_entries", &SnapshotData::trailing_entries,
              "How many of the entries that its snapshot or checkpoint covers a node keeps in "
              "memory, like hashicorp/raft's TrailingLogs. A peer that is further behind "
              "needs a snapshot, even if it has just got one.")
            .under("Snapshots")
            .applies(trailing_applies)};
  }
};

// Folds a part of a message whose values may have been left out, because they are too large. They
// then add nothing to the size of the message, and its receiver downloads those that it lacks.
template <Described Part>
constexpr void fold_unless_left_out(Fingerprint& f, const Part& part) {
  const std::uint64_t earlier_values = f.values();
  fold_fields(f, part, Part::fields);
  if (part.omits_values) f.forget_values(f.values() - earlier_values);
}

struct GetChunk {
  std::uint64_t snapshot = 0;  // its position in the log
  std::uint64_t offset = 0;
  std::uint32_t bytes = 0;
  friend constexpr auto operator<=>(const GetChunk&, const GetChunk&) = default;
  BALLAST_DESCRIBE(GetChunk, snapshot, offset, bytes);
};
struct SnapshotChunk {
  GetChunk of;
  friend constexpr auto operator<=>(const SnapshotChunk&, const SnapshotChunk&) = default;
  BALLAST_DESCRIBE(SnapshotChunk, of);
};

// A node's download, of one snapshot at a time. The protocols repeat their offers, so these serve
// as the timer for lost chunks.
template <class Message>
class Download {
 public:
  // Whether the node has the data of the snapshot in this message. If not, take() returns the
  // message later, unless another download is under way.
  template <class Offer, class P>
  bool has_data(NodeId from, const Offer& offer, std::uint64_t snapshot, std::uint64_t bytes,
                const FlowControl& limits, Step<P>& step) {
    if (bytes == 0 || snapshot <= held_) return true;
    if (resume(from, step)) return false;
    offer_ = offer;
    source_ = from;
    size_ = bytes;
    const std::uint64_t chunk =
        std::clamp(limits.max_batch_bytes.value_or(max_chunk), min_chunk, max_chunk);
    wanted_ = {snapshot, 0, static_cast<std::uint32_t>(chunk)};
    heard_at_ = step.monotonic();
    is_repeated_ = false;
    ask(step);
    return false;
  }

  // Returns the position up to which data has arrived. A leader's log grows during a download, so
  // one that began at the start again for each newer offer would never end.
  std::uint64_t held() const { return held_; }

  // Asks again for a chunk that is overdue, or gives up a source that has fallen silent while
  // `from` has a snapshot to offer. Returns whether a download is still under way.
  template <class P>
  bool resume(NodeId from, Step<P>& step) {
    if (!offer_) return false;
    if (from == source_) heard_at_ = step.monotonic();
    if (step.monotonic() - asked_at_ < timeout_) return true;
    timeout_ = std::min(timeout_ * 2, max_timeout);
    if (step.monotonic() - heard_at_ > max_silence) {
      offer_.reset();
      return false;
    }
    is_repeated_ = true;
    ask(step);
    return true;
  }

  // The sender keeps a snapshot readable for its peer, even after it has taken a newer one.
  template <class P>
  void serve(NodeId from, const GetChunk& request, Step<P>& step) const {
    step.send_padded(from, SnapshotChunk{request}, request.bytes);
  }

  // Returns the message that has waited, if this was its last chunk.
  template <class P>
  std::optional<Message> take(NodeId from, const SnapshotChunk& chunk, Step<P>& step) {
    if (!offer_ || from != source_ || chunk.of != wanted_) return std::nullopt;
    heard_at_ = step.monotonic();
    if (!std::exchange(is_repeated_, false))  // Karn's rule
      timeout_ = std::max((step.monotonic() - asked_at_) * 2, min_timeout);
    wanted_.offset += wanted_.bytes;
    step.observe(Downloaded{wanted_.offset, size_});
    if (wanted_.offset < size_) {
      ask(step);
      return std::nullopt;
    }
    held_ = wanted_.snapshot;
    return std::exchange(offer_, std::nullopt);
  }

 private:
  static constexpr std::uint64_t min_chunk = 1 << 10;
  static constexpr std::uint64_t max_chunk = 1 << 30;
  static constexpr Duration min_timeout{200'000'000};
  static constexpr Duration max_timeout{10'000'000'000};
  static constexpr Duration max_silence{500'000'000};  // before another node's offer is taken

  template <class P>
  void ask(Step<P>& step) {
    wanted_.bytes =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(wanted_.bytes, size_ - wanted_.offset));
    asked_at_ = step.monotonic();
    step.send(source_, wanted_);
  }

  std::optional<Message> offer_;
  NodeId source_;
  std::uint64_t size_ = 0;
  GetChunk wanted_;
  Time asked_at_;
  Duration timeout_ = min_timeout;
  Time heard_at_;             // from the source
  bool is_repeated_ = false;  // the request for this chunk
  std::uint64_t held_ = 0;    // the latest snapshot whose data has arrived
};

}  // namespace ballast
