#include "sim/history/linearizability/observed_values.h"

namespace ballast::history {

void ObservedValues::add(Word value, bool with_prefixes) {
  while (words_.find(value) == WordTable::none) {
    words_.number(value);
    if (!is_sequence(value)) return;
    elements_.number(values_->last(value));
    if (!with_prefixes) return;
    value = values_->parent(value);
  }
}

}  // namespace ballast::history
