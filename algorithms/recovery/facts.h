// The facts of recovery are Change, Policy, AttemptStatus, EffectJudged and AdmissionConfirmed.
#pragma once

#include "algorithms/recovery/messages.h"
#include "sim/base/sentence.h"

namespace ballast::recovery {

struct EffectJudged {
  TaskId task;
  Attempt attempt = 0;
  NodeId worker;
  bool accepted = false;
  BALLAST_DESCRIBE_AS("effect_judged", EffectJudged, task, attempt, worker, accepted);
};

struct AdmissionConfirmed {
  NodeId machine;
  BALLAST_DESCRIBE_AS("admission_confirmed", AdmissionConfirmed, machine);
};

// "n3 is evicted"
Sentence to_sentence(const Change& change);

}  // namespace ballast::recovery
