// Ends work that nobody waits for any more: after Ctrl-C, at a time limit, or when a parallel
// search has its answer. README.md explains why the condition belongs to the thread, and why a
// cancelled run throws.
#pragma once

#include <atomic>
#include <functional>

namespace ballast {

// The exception that ends cancelled work. It is no std::exception, because it reports no error.
struct Cancelled {};

// While a scope lives, the work of its thread is cancelled whenever its condition holds, or that of
// a scope around it. A thread without a scope is never cancelled.
//
//   const CancelScope scope([&] { return has_answer.load(); });
//   run(scenario, demands);  // This throws Cancelled soon after has_answer becomes true.
class CancelScope {
 public:
  // The condition is called often, and from every thread that works within this scope. So it must
  // be quick and thread-safe. Once it holds, it must go on holding.
  //
  // `outer` may belong to another thread, and must outlive this scope. If it is null, the scopes
  // around this one do not count.
  explicit CancelScope(std::function<bool()> condition, const CancelScope* outer = current());
  CancelScope(const CancelScope&) = delete;
  CancelScope& operator=(const CancelScope&) = delete;
  ~CancelScope();

  // Returns the innermost scope of this thread, or null.
  static const CancelScope* current();

  bool is_cancelled() const;

 private:
  std::function<bool()> condition_;
  const CancelScope* outer_;
  const CancelScope* previous_;  // This scope becomes the current one again afterwards.
};

// Whether the work of this thread is cancelled.
bool is_cancelled();

// Every loop that may take long calls this. World::step() does, so a loop over events need not.
void throw_if_cancelled();

// A world normally polls only every few steps, because the conditions cost too much for each. Once
// this flag is set, it polls at every step, so that slow handlers do not keep the user waiting.
inline std::atomic<bool> is_cancellation_urgent = false;

}  // namespace ballast
