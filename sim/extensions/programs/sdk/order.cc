#include "sim/extensions/programs/sdk/order.h"

#include <algorithm>

namespace ballast::external {
namespace {

std::string_view value_in(const UserEvent& event, const std::string& field) {
  const auto found = std::ranges::find(event.fields, field, &EventField::name);
  return found == event.fields.end() ? "" : found->plain_value();
}

bool depends_on_order(const EventCheck& check, const UserEvent& a, const UserEvent& b) {
  const auto* eventually = std::get_if<Eventually>(&check);
  if (a.name == b.name || (eventually != nullptr && eventually->any_order)) return false;
  const std::vector<std::string_view> events = events_of(check);
  const FieldNames& key = std::visit([](auto& each) -> auto& { return each.key; }, check);
  return std::ranges::contains(events, a.name.bytes()) &&
         std::ranges::contains(events, b.name.bytes()) &&
         std::ranges::all_of(key.names, [&](const std::string& field) {
           return value_in(a, field) == value_in(b, field);
         });
}

}  // namespace

std::optional<BrokenRule> unknown_order(std::span<const EventCheck> checks,
                                        std::span<const UserEvent* const> effects,
                                        const UserEvent& of_sdk) {
  for (const UserEvent* effect : effects) {
    const auto needs_order = [&](const EventCheck& each) {
      return depends_on_order(each, *effect, of_sdk);
    };
    if (std::ranges::none_of(checks, needs_order)) continue;
    return BrokenRule{
        .rule = {"unknown_order_of_events", "a check needs the order of two events of one answer"},
        .detail = formatted(": {} is an effect, and {} came through the SDK; state both in one way",
                            in_quotes(effect->name.bytes()), in_quotes(of_sdk.name.bytes())),
        .is_wrong_setting = true};
  }
  return std::nullopt;
}

}  // namespace ballast::external
