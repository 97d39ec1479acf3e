#include "sim/command/interrupt.h"

#include <atomic>
#include <csignal>

#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

constexpr std::uint64_t never = ~std::uint64_t{0};
static_assert(std::atomic<std::uint64_t>::is_always_lock_free, "a signal handler may take no lock");
std::atomic<std::uint64_t> interrupted_at = never;  // This is a value of wall_milliseconds().
std::atomic<int> unsaved_results = 0;

// timeout(1) sends its signal twice in a row, to the process and to its group. That counts as one.
constexpr std::uint64_t milliseconds_between_signals = 200;

void note(int signal) {
  std::uint64_t first = never;
  if (interrupted_at.compare_exchange_strong(first, wall_milliseconds())) {
    is_cancellation_urgent = true;
  } else if (is_interrupted(milliseconds_between_signals)) {
    std::signal(signal, SIG_DFL);
    std::raise(signal);
  }
}

}  // namespace

void catch_interrupts() {
  std::signal(SIGINT, note);
  std::signal(SIGTERM, note);
}

bool is_interrupted(std::uint64_t milliseconds_ago) {
  const std::uint64_t at = interrupted_at;
  return at != never && wall_milliseconds() - at >= milliseconds_ago;
}

UnsavedResults::UnsavedResults() { ++unsaved_results; }
UnsavedResults::~UnsavedResults() { --unsaved_results; }
bool UnsavedResults::exist() { return unsaved_results > 0; }

}  // namespace ballast
