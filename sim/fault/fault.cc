#include "sim/fault/fault.h"

#include <utility>

namespace ballast {
namespace {

template <class T, class... At>
void list_options(std::vector<FaultOption>& options, T& action, const FieldList<At...>&) {
  options = {FaultOption(&(action.*member_at<T, At>))...};
}

}  // namespace

FaultAction::FaultAction() : FaultAction(Partition{}) {}
FaultAction::FaultAction(const FaultAction& other)
    : index_(other.index_),
      held_(other.visit([]<class T>(const T& held) -> void* { return new T(held); })) {}
FaultAction::FaultAction(FaultAction&& other) noexcept
    : index_(other.index_), held_(std::exchange(other.held_, nullptr)) {}
FaultAction& FaultAction::operator=(FaultAction other) noexcept {
  std::swap(index_, other.index_);
  std::swap(held_, other.held_);
  return *this;
}
FaultAction::~FaultAction() {
  if (held_ != nullptr) visit([](auto& held) { delete &held; });
}

Fault::Fault() = default;
Fault::Fault(const Fault&) = default;
Fault::Fault(Fault&&) noexcept = default;
Fault& Fault::operator=(const Fault& other) { return *this = Fault(other); }
Fault& Fault::operator=(Fault&&) noexcept = default;
Fault::~Fault() = default;

std::vector<FaultOption> options_of(FaultAction& action) {
  std::vector<FaultOption> options;
  action.visit([&](auto& held) { list_options(options, held, held.fields); });
  return options;
}

bool leaves_model(const FaultAction& action) {
  return action.visit([](const auto& held) {
    if constexpr (requires { held.leaves_model(); }) return held.leaves_model();
    return false;
  });
}

std::optional<Duration> own_duration(const FaultAction& action) {
  return action.visit([](const auto& held) -> std::optional<Duration> {
    if constexpr (requires { held.own_duration(); }) return held.own_duration();
    return std::nullopt;
  });
}

}  // namespace ballast
