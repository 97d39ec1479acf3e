#include "sim/history/linearizability/verify.h"

#include <algorithm>

#include "sim/history/sequential_object.h"

namespace ballast::history {

namespace {

enum : std::uint8_t { foreign, missing, there };

std::string name(const History& history, OperationIndex index) {
  return say(history.operations[index], history.values) + " of " +
         say_time(history, history.operations[index].invoked);
}

std::string replay(const History& history, SequentialObject machine, const OperationList& witness,
                   std::vector<std::uint8_t>& marks) {
  std::uint32_t latest_call = 0;
  for (std::size_t i = 0; i < witness.size(); ++i) {
    const OperationIndex index = witness[i];
    look_ahead(history, witness, i);
    const RecordedOperation& operation = history.operations[index];
    if (marks[index] != missing) {
      return name(history, index) + " appears twice or belongs to another object";
    }
    marks[index] = there;
    if (operation.returned < latest_call) return name(history, index) + " had returned before";
    latest_call = std::max(latest_call, operation.called);
    if (!machine.apply(operation)) {
      return name(history, index) + " is not legal in the state " + machine.say();
    }
  }
  return "";
}

}  // namespace

std::string refute_witness(const History& history, Model model, const OperationList& operations,
                           const OperationList& witness, std::vector<std::uint8_t>& marks) {
  marks.resize(history.operations.size(), foreign);
  for (const OperationIndex index : operations) marks[index] = missing;
  std::string wrong =
      replay(history, SequentialObject(model, history.values, history.initial_of(operations)),
             witness, marks);
  for (const OperationIndex index : operations) {
    if (wrong.empty() && marks[index] == missing && history.operations[index].known()) {
      wrong = name(history, index) + " is left out";
    }
    marks[index] = foreign;
  }
  return wrong;
}

}  // namespace ballast::history
