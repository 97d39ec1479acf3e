// The list of a struct's fields; describe.h shows how to write one. A std::tuple would do, but
// takes far longer to compile (sim/base/README.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string_view>
#include <type_traits>
#include <utility>

namespace ballast {

// Bounds of a number, both included: nanoseconds for durations, the value itself for integers.
struct Limits {
  std::int64_t min = std::numeric_limits<std::int64_t>::min();
  std::int64_t max = std::numeric_limits<std::int64_t>::max();
};

// The part of a field's description that does not depend on its type.
struct FieldSpec {
  std::string_view name;
  std::string_view doc = {};
  Limits limits = {};
  bool required = false;
  bool is_group_wide = false;
  bool is_capacity_limit = false;
  std::string_view topic = {};
  std::string_view example = {};
};

// A condition under which an option has an effect; sim/protocol/notes.h has the rules.
template <class Test>
struct Applies {
  Test test;
  std::string_view why_not;
};
template <class Test>
Applies(Test, std::string_view) -> Applies<Test>;

// A field keeps its conditions in its type, so only the code that asks for them compiles them.
struct Always {};
template <class First, class Second>
struct Both {
  First first;
  Second second;
};

// Describes a member of type T in struct S.
template <class S, class T, class Conditions = Always>
struct Field : FieldSpec {
  using Type = T;
  T S::* member;
  [[no_unique_address]] Conditions conditions = {};

  // An extreme bound moves in by one, so that it differs from "no bound given": a duration may be
  // negative, and a ratio above 1, only where a bound says so (see read.h).
  constexpr Field at_least(std::int64_t bound) const {
    Field f = *this;
    f.limits.min = bound == Limits{}.min ? bound + 1 : bound;
    return f;
  }
  constexpr Field at_most(std::int64_t bound) const {
    Field f = *this;
    f.limits.max = bound == Limits{}.max ? bound - 1 : bound;
    return f;
  }
  // The input must give this member, because it has no useful default.
  constexpr Field needed() const {
    Field f = *this;
    f.required = true;
    return f;
  }
  // All nodes of a group must agree on this option, so a variant cannot change it.
  constexpr Field group_wide() const {
    Field f = *this;
    f.is_group_wide = true;
    return f;
  }
  // This number may limit the throughput, as a window or a pool of workers does. `ballast curve`
  // doubles it, to find the bottleneck.
  constexpr Field limits_capacity() const {
    Field f = *this;
    f.is_capacity_limit = true;
    return f;
  }
  // `ballast describe` shows the option under this heading, after the common ones, which have none.
  constexpr Field under(std::string_view heading) const {
    Field f = *this;
    f.topic = heading;
    return f;
  }
  // Errors and editors show this JSON value. Without it they make one up from the type, which is
  // valid too, but may teach little. A struct can have a static member `example` instead.
  constexpr Field for_example(std::string_view json) const {
    Field f = *this;
    f.example = json;
    return f;
  }
  // The option has an effect only if all these conditions hold. The first that fails gives the
  // note.
  template <class First, class... Rest>
  constexpr auto applies(First first, Rest... rest) const {
    const Field<S, T, Both<Conditions, First>> f{*this, member, {conditions, first}};
    if constexpr (sizeof...(rest) == 0) {
      return f;
    } else {
      return f.applies(rest...);
    }
  }
  template <class Test>
  constexpr auto only_if(Test test, std::string_view why_not) const {
    return applies(Applies<Test>{test, why_not});
  }
};

// Whether T is a floating-point type, or a container of one.
template <class T>
inline constexpr bool holds_floating_point = std::is_floating_point_v<T>;
template <template <class...> class Container, class... Ts>
inline constexpr bool holds_floating_point<Container<Ts...>> = (holds_floating_point<Ts> || ...);

template <class S, class T>
constexpr Field<S, T> field(std::string_view name, T S::* member, std::string_view doc = {}) {
  static_assert(!holds_floating_point<T>,
                "a double may differ between machines: use Duration for a time, Ratio for a "
                "factor, or std::int64_t in a small unit");
  return {{name, doc}, member};
}

template <std::size_t I, class F>
struct FieldAt {
  using Type = typename F::Type;
  F value;
};

// Each At is a FieldAt. A function template that takes `const FieldList<At...>& list` reaches all
// fields as `list.At::value...`, in one instantiation for the whole struct.
template <class... At>
struct FieldList : At... {
  static constexpr std::size_t count = sizeof...(At);

  // Returns null if there is no field.
  constexpr const FieldSpec* first() const {
    const FieldSpec* specs[] = {&(this->At::value)..., nullptr};
    return specs[0];
  }
  // Calls visit(field) for each field, in order.
  template <class Visit>
  [[gnu::always_inline]] constexpr void each([[maybe_unused]] Visit&& visit) const {
    (visit(At::value), ...);
  }
  // Returns use(field...).
  template <class Use>
  constexpr auto all(Use&& use) const {
    return use(At::value...);
  }
};

template <class... F, std::size_t... I>
FieldList<FieldAt<I, F>...> numbered_fields(std::index_sequence<I...>);

template <class... F>
struct Fields : decltype(numbered_fields<F...>(std::index_sequence_for<F...>{})) {
  using List = decltype(numbered_fields<F...>(std::index_sequence_for<F...>{}));
  constexpr explicit Fields(F... f) : List{{f}...} {}
};

// Joins the fields of a struct that is made of two.
template <class... F, class... G>
constexpr auto operator+(const Fields<F...>& a, const Fields<G...>& b) {
  return a.all([&](const auto&... of_a) {
    return b.all([&](const auto&... of_b) { return Fields<F..., G...>(of_a..., of_b...); });
  });
}

}  // namespace ballast
