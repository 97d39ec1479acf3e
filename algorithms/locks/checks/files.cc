// The checks of the lock service's files.
#include <algorithm>

#include "algorithms/locks/checks/cell_history.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast::locks {
namespace {

class CacheConsistency final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    cells_ = to.tracker<Cells>();
    to.subscribe<FileRead>(this);
  }

  void on(const FileRead& read, const StatedFact& heard) {
    CellHistory& cell = cells_->of_client(heard.node);
    const auto* version = cell.version_at(read.key, read.as_of);
    const std::int64_t value = version == nullptr ? 0 : version->value;
    if (read.value != value) {
      return raise(heard, "wrong_value",
                   Sentence("{} read {} from file {} at {}, but revision {} has {}", heard.node,
                            read.value, read.key, heard.at, read.as_of, value));
    }
    Revision& seen = seen_[heard.node];
    seen = std::max(seen, read.as_of);
    const auto* next = cell.version_after(read.key, read.as_of);
    if (read.cache == Caching::none || next == nullptr) return;
    if (next->revision > seen) {
      if (read.cache == Caching::watch) return;
      if (cell.end_of(read.session) != nullptr &&
          cells_->excused(cells_->lease_of(heard.node), read.session)) {
        return;
      }
    }
    raise(heard, "stale_copy",
          Sentence("{} read {} from its copy of file {} at {}, but revision {} had changed the "
                   "file at {}; session {} had seen revision {}",
                   heard.node, read.value, read.key, heard.at, next->revision, next->at,
                   read.session, seen),
          {next->event});
  }

 private:
  Cells* cells_ = nullptr;
  PerNode<Revision> seen_;
};

const RegisterCheck<CacheConsistency> cache_consistency_check({
    .name = "cache_consistency",
    .summary = "A cache with invalidation never returns an overwritten value. A watch fires before "
               "its client sees the change or any later state.",
    .source = "Burrows 2006, section 2.7; Hunt et al. 2010, section 2.3",
    .scope = CheckScope::all_groups,
    .rank = 840,
});

class EphemeralFiles final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    cells_ = to.tracker<Cells>();
    to.subscribe_notable<CellChanged>(this);
    to.subscribe<FileRead>(this);
  }

  void on(const CellChanged& change, const StatedFact& heard) {
    if (change.kind != ChangeKind::remove) return;
    CellHistory& cell = cells_->of(change);
    const auto* file = cell.version_at(change.key, change.revision - 1);
    if (file == nullptr || cell.end_of(file->session) != nullptr) return;
    raise(heard, "deleted_too_early",
          Sentence("file {} was deleted at {}, though it belonged to no expired session",
                   change.key, heard.at),
          {file->event});
  }

  void on(const FileRead& read, const StatedFact& heard) {
    CellHistory& cell = cells_->of_client(heard.node);
    const auto* file = cell.version_at(read.key, read.as_of);
    const auto* expiry = file == nullptr ? nullptr : cell.end_of(file->session);
    if (expiry == nullptr || expiry->revision > read.as_of) return;
    raise(heard, "outlived_session",
          Sentence("{} read the ephemeral file {} at {}, but its session {} had expired at {}",
                   heard.node, read.key, heard.at, file->session, expiry->at),
          {file->event, expiry->event});
  }

 private:
  Cells* cells_ = nullptr;
};

const RegisterCheck<EphemeralFiles> ephemeral_files_check({
    .name = "ephemeral_files",
    .summary = "An ephemeral file stays while its session lives, and the master never serves it "
               "afterwards.",
    .source = "Hunt et al. 2010, section 2.1",
    .scope = CheckScope::all_groups,
    .rank = 841,
});

}  // namespace
}  // namespace ballast::locks
