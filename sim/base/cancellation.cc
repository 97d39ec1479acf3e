#include "sim/base/cancellation.h"

#include <utility>

namespace ballast {
namespace {

thread_local const CancelScope* innermost_scope = nullptr;

}  // namespace

CancelScope::CancelScope(std::function<bool()> condition, const CancelScope* outer)
    : condition_(std::move(condition)),
      outer_(outer),
      previous_(std::exchange(innermost_scope, this)) {}

CancelScope::~CancelScope() { innermost_scope = previous_; }

const CancelScope* CancelScope::current() { return innermost_scope; }

bool CancelScope::is_cancelled() const {
  return condition_() || (outer_ != nullptr && outer_->is_cancelled());
}

bool is_cancelled() { return innermost_scope != nullptr && innermost_scope->is_cancelled(); }

void throw_if_cancelled() {
  if (is_cancelled()) throw Cancelled{};
}

}  // namespace ballast
