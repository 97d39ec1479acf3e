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
    : kind_index_(other.kind_index_),
      concrete_action_(
          other.visit([]<class T>(const T& concrete) -> void* { return new T(concrete); })) {}
FaultAction::FaultAction(FaultAction&& other) noexcept
    : kind_index_(other.kind_index_),
      concrete_action_(std::exchange(other.concrete_action_, nullptr)) {}
FaultAction& FaultAction::operator=(FaultAction other) noexcept {
  std::swap(kind_index_, other.kind_index_);
  std::swap(concrete_action_, other.concrete_action_);
  return *this;
}
FaultAction::~FaultAction() {
  if (concrete_action_ != nullptr) visit([](auto& concrete) { delete &concrete; });
}

Fault::Fault() = default;
Fault::Fault(const Fault&) = default;
Fault::Fault(Fault&&) noexcept = default;
Fault& Fault::operator=(const Fault& other) { return *this = Fault(other); }
Fault& Fault::operator=(Fault&&) noexcept = default;
Fault::~Fault() = default;

std::vector<FaultOption> options_of(FaultAction& action) {
  std::vector<FaultOption> options;
  action.visit([&](auto& concrete) { list_options(options, concrete, concrete.fields); });
  return options;
}

Selector* nodes_option(FaultAction& action) {
  return action.visit([](auto& concrete) -> Selector* {
    if constexpr (requires { concrete.nodes.parts; }) return &concrete.nodes;
    if constexpr (requires { concrete.nodes->parts; })
      return concrete.nodes ? &*concrete.nodes : nullptr;
    return nullptr;
  });
}

bool is_outside_fault_model(const FaultAction& action) {
  return action.visit([](const auto& concrete) {
    if constexpr (requires { concrete.is_outside_fault_model(); })
      return concrete.is_outside_fault_model();
    return false;
  });
}

std::optional<Duration> own_duration(const FaultAction& action) {
  return action.visit([](const auto& concrete) -> std::optional<Duration> {
    if constexpr (requires { concrete.own_duration(); }) return concrete.own_duration();
    return std::nullopt;
  });
}

std::vector<Selector::Part> leader_parts_of(Fault fault) {
  std::vector<Selector::Part> parts;
  const auto add = [&](const Selector& selector) {
    std::ranges::copy_if(selector.parts, std::back_inserter(parts),
                         &Selector::Part::asks_for_leader);
  };
  for_each_selector(fault.action, add);
  if (fault.when && fault.when->node) add(*fault.when->node);
  if (fault.until && fault.until->node) add(*fault.until->node);
  return parts;
}

}  // namespace ballast
