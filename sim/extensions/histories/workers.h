// Checks the independent pieces of a history on several threads.
#pragma once

#include "sim/history/history.h"
#include "sim/trials/worker_pool.h"

namespace ballast {

class PooledWorkers final : public history::Workers {
 public:
  // `jobs` is the number of threads; 0 means one for each CPU that the process may use.
  explicit PooledWorkers(std::uint32_t jobs);
  std::size_t count() const override { return pool_.jobs(); }
  void all(std::size_t pieces, history::Work& work) override;

 private:
  WorkerPool pool_;
};

}  // namespace ballast
