// The one header that an algorithm needs. algorithm.h describes the class, step.h what its handlers
// can do, and config.h its options. One line makes the class available to scenarios:
//
//   namespace { const Register<Paxos> registered; }
//
// Algorithms are linked as objects, so the line is enough; the simulator names none of them.
#pragma once

#include <algorithm>
#include <any>
#include <iterator>
#include <memory>
#include <type_traits>
#include <typeinfo>
#include <vector>

#include "sim/protocol/algorithm.h"
#include "sim/protocol/checking/invariant.h"
#include "sim/protocol/host/hosted.h"
#include "sim/protocol/host/registry.h"

namespace ballast {

template <class P>
class Register {
 public:
  // A constraint on the class would bury the contract's one sentence under further errors.
  explicit Register([[maybe_unused]] const char* file = __builtin_FILE()) {
    if constexpr (meets_contract<P>()) {
      AlgorithmInfo own = info();
      own.file = file;
      register_algorithm(own);
    }
  }

  static AlgorithmInfo info() {
    static constexpr auto timers = enumerators(typename P::Timer{});
    constexpr bool sends = !std::same_as<typename P::Message, Algorithm::Message>;
    return {.name = P::name,
            .summary = P::summary,
            .operations = P::operations,
            .goals = P::goals,
            .events = P::events,
            .timers = timers,
            .config = config_spec<Config>(),
            .note_unused = &note_unused_in<Config>,
            .view = &view,
            .make = &make,
            .connects = !std::same_as<decltype(&Config::connect), decltype(&NoConfig::connect)>,
            .forgets = can_forget,
            .detects = DetectsFailures<P>,
            .degrades = can_degrade,
            .uses_members = P::uses_members,
            .writes = !std::same_as<typename P::Record, Algorithm::Record>,
            .message_type = sends ? &typeid(typename P::Message) : nullptr,
            .messages = names_of(Type<typename P::Message>{}),
            .state_scalars = &state_scalars,
            .has_leading_role = has_leading_role(),
            .metrics = P::metric_names,
            .yaml_files = Config::yaml_files,
            .service_options = Config::service_options,
            .mutant = &mutant};
  }

 private:
  using Config = typename P::Config;
  static constexpr bool can_forget = requires { &P::remembers; };
  static constexpr bool can_degrade = requires { &P::on_degradation; };
  static_assert(std::size(P::goals) <= max_goals, "a step keeps a bit for each goal");

  static const AlgorithmConfig& view(const std::any& config) {
    return *std::any_cast<Config>(&config);
  }
  static std::unique_ptr<Process> make(const std::any& config) {
    return make_process<P>(*std::any_cast<Config>(&config));
  }
  static std::string_view mutant([[maybe_unused]] const std::any& config) {
    if constexpr (std::is_polymorphic_v<P>) return std::any_cast<Config>(&config)->bug.name;
    return {};
  }
  template <class T>
  static std::span<const std::string_view> names_of(Type<T>) {
    return alternative_names<T>;
  }
  template <class... Ts>
  static std::span<const std::string_view> names_of(Type<std::variant<Ts...>>) {
    return alternative_names<Ts...>;
  }
  static bool has_leading_role() {
    for (const StateScalar& each : state_scalars()) {
      if (each.name == "role")
        return std::any_of(each.words.begin(), each.words.end(), is_leading_role);
    }
    return false;
  }
  static std::vector<StateScalar> state_scalars() {
    std::vector<StateScalar> all;
    StateOf<P>::fields.each([&]<class S, class T>(const Field<S, T>& field) {
      if constexpr (NamedEnum<T>) {
        static constexpr auto words = enumerators(T{});
        all.push_back({field.name, {words.begin(), words.end()}});
      } else if constexpr (!Described<T> && !requires(T list) { list.emplace_back(); }) {
        all.push_back({field.name});
      }
    });
    return all;
  }
};

}  // namespace ballast
