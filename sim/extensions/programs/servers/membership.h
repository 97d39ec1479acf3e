// Follows whether a real server belongs to its cluster, because one that does not may end.
#pragma once

#include <cstddef>

#include "sim/protocol/step.h"

namespace ballast::external {

class Membership {
 public:
  // Returns whether this is the first start of a spare.
  bool note_start(const StepContext& context, bool is_listed_as_spare);
  // A node that was joining has become ready.
  void note_joining();

  // Whether the node is a spare that has never been ready.
  bool is_spare() const { return is_spare_; }
  // Whether it is such a spare, or runs `join` after a removal and has not been ready since.
  bool is_joining(bool runs_join) const {
    return is_spare_ || (runs_join && removals_before_joining_ < removals_at_start_);
  }
  // Whether a command since it has joined may have removed it.
  bool may_be_removed(const StepContext& context) const;

 private:
  bool has_started_ = false;
  bool is_spare_ = false;
  // Both count the commands that may have removed the node.
  std::ptrdiff_t removals_at_start_ = 0;
  std::ptrdiff_t removals_before_joining_ = 0;
};

}  // namespace ballast::external
