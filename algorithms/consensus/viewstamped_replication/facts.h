// The facts that only Viewstamped Replication states. A Term is a view-number here, and a Slot is
// an op-number.
#pragma once

#include "sim/protocol/fact.h"

namespace ballast {

// The replica has begun a view change. `view` is the new view.
struct ViewChangeBegun {
  Term view;
  BALLAST_DESCRIBE_AS("view_change_begun", ViewChangeBegun, view);
};

// The replica has entered a view, as its primary or as a backup.
struct ViewEntered {
  Term view;
  bool leads = false;
  BALLAST_DESCRIBE_AS("view_entered", ViewEntered, view, leads);
};

// The replica's log now ends with this operation.
struct Logged {
  Slot slot;
  ValueDigest value;
  Term view;
  BALLAST_DESCRIBE_AS("logged", Logged, slot, value, view);
};

// The replica has removed the end of its log. `view` is the view whose log it adopts, or 0 if a
// crash erased the log. With `taken_over`, another replica's state after `last_kept` replaces the
// whole log.
struct LogCut {
  Slot last_kept;
  Term view;
  bool taken_over = false;
  BALLAST_DESCRIBE_AS("log_cut", LogCut, last_kept, view, taken_over);
};

// The replica has moved its commit-number.
struct CommitAdvanced {
  Slot slot;
  Term view;
  BALLAST_DESCRIBE_AS("commit_advanced", CommitAdvanced, slot, view);
};

}  // namespace ballast
