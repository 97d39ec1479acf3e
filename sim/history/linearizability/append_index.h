// The table of Rule::indexed_appends.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "sim/history/linearizability/observed_values.h"

namespace ballast::history {

class AppendIndex {
 public:
  // REQUIRES an object with only reads and appends. Returns nothing unless each append adds a
  // single element, and the element of each unknown one is there only once.
  static std::optional<AppendIndex> of(const Object& object, const ObservedValues& observed,
                                       Word initial);

  // Returns the unknown appends that lead from a list towards one that is read.
  std::span<const KindIndex> kinds_at(StateIndex state) const {
    return std::span(kinds_).subspan(first_[state], first_[state.next()] - first_[state]);
  }
  std::uint64_t bytes() const { return kinds_.capacity() * sizeof(KindIndex) + first_.bytes(); }

 private:
  std::vector<KindIndex> kinds_;              // Those of each state follow each other.
  ByIndex<StateIndex, std::uint32_t> first_;  // This has one more entry than there are states.
};

}  // namespace ballast::history
