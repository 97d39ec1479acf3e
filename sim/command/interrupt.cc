#include "sim/command/interrupt.h"

#include <atomic>
#include <csignal>
#include <type_traits>

namespace ballast {
namespace {

static_assert(std::is_same_v<std::sig_atomic_t, int>);
volatile std::sig_atomic_t pressed = 0;
std::atomic<int> unsaved_results = 0;

void note(int signal) {
  pressed = 1;
  std::signal(signal, SIG_DFL);
}

}  // namespace

void catch_interrupts() {
  std::signal(SIGINT, note);
  std::signal(SIGTERM, note);
}

const volatile int* interrupted() { return &pressed; }

UnsavedResults::UnsavedResults() { ++unsaved_results; }
UnsavedResults::~UnsavedResults() { --unsaved_results; }
bool UnsavedResults::exist() { return unsaved_results > 0; }

}  // namespace ballast
