// Checks the independent pieces of a history on several threads.
#pragma once

#include "sim/history/history.h"

namespace ballast {

class Threads final : public history::Workers {
 public:
  // `jobs` is the number of threads; 0 means one per CPU.
  explicit Threads(unsigned jobs);
  std::size_t count() const override { return jobs_; }
  void all(std::size_t pieces, history::Work& work) override;

 private:
  std::size_t jobs_;
};

}  // namespace ballast
