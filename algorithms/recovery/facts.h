// The facts of recovery are Change, Policy, AttemptStatus and EffectJudged.
#pragma once

#include <string_view>

#include "algorithms/recovery/messages.h"
#include "sim/protocol/sentence.h"

namespace ballast::recovery {

struct EffectJudged {
  TaskId task;
  Attempt attempt = 0;
  NodeId worker;
  bool accepted = false;
  static constexpr std::string_view name = "effect_judged";
  static constexpr auto fields =
      Fields{field("task", &EffectJudged::task), field("attempt", &EffectJudged::attempt),
             field("worker", &EffectJudged::worker), field("accepted", &EffectJudged::accepted)};
};

// "n3 is evicted"
Sentence in_words(const Change& change);

}  // namespace ballast::recovery
