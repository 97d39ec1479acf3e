// Numbers the operations on one object, and their calls and returns, for a search.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/history/operation.h"

namespace ballast::history {

// An operation of this object, in the order of the calls.
using StepIndex = Index<struct StepTag>;
// A call or a return of this object, in the order of time.
using Position = Index<struct PositionTag>;
// A known operation holds a place while it is open. Places are reused, so a set of open operations
// needs only as many bits as there are concurrent ones.
using Place = Index<struct PlaceTag>;
// Unknown operations of one kind are interchangeable; see Rule::identical_unknown.
using KindIndex = Index<struct KindTag>;
// A state of the object. The rules of its model number the states as they please.
using StateIndex = Index<struct StateTag>;

// A known operation has a return and a place, and an unknown one has a kind.
struct ObjectStep {
  OperationIndex operation;
  Position called;
  Position returned;
  Place place;
  KindIndex kind;

  bool known() const { return returned.exists(); }
};

struct ObjectEvent {
  StepIndex step;
  bool is_return = false;
};

struct Object {
  const History* history = nullptr;
  ByIndex<StepIndex, ObjectStep> steps;
  ByIndex<Position, ObjectEvent> events;
  std::size_t places = 0;
  std::size_t kinds = 0;

  const RecordedOperation& operation(StepIndex step) const {
    return history->operations[steps[step].operation];
  }
  std::uint64_t bytes() const { return steps.bytes() + events.bytes(); }
};

// REQUIRES the operations in the order of their calls, and the history to outlive the result.
// Without `joins_kinds`, each unknown operation is a kind of its own.
Object make_object(const History& history, const OperationList& operations,
                   bool joins_kinds = true);

// Prepends `count` sequential steps that build the initial state. These have no operation and no
// place.
Object preceded(Object object, std::uint32_t count);

}  // namespace ballast::history
