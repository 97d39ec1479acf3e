#include "sim/extensions/histories/workers.h"

#include <algorithm>
#include <atomic>

#include "sim/trials/resources.h"

namespace ballast {

PooledWorkers::PooledWorkers(std::uint32_t jobs)
    : pool_(jobs != 0 ? jobs : available_resources().cpus) {}

// Each task of the pool is one worker, so that no two threads have the same worker's number.
void PooledWorkers::all(std::size_t pieces, history::Work& work) {
  std::atomic<std::size_t> next = 0;
  pool_.run_all(std::min(count(), pieces), [&](std::size_t worker) {
    for (std::size_t i = next++; i < pieces; i = next++) work.piece(i, worker);
  });
}

}  // namespace ballast
