// Notes tell the user about settings that have no effect. A field declares when it applies:
//
//   static constexpr Applies with_retries{&Config::retries, "retries is 0"};
//   static constexpr auto fields = Fields{
//       field("backoff", &Config::backoff, "The wait before a retry.").applies(with_retries),
//       field("drift", &Config::drift, "The drift that a lease tolerates.")
//           .only_if([](auto& c) { return c.reads == Reads::lease; }, "reads is {reads}")};
//
// A test is a member, or a function of the struct, of the context, or of both. The context of an
// algorithm's options is Peers. A lambda takes the struct as `auto&`, because it is still
// incomplete there. In a reason, {KEY} stands for the value of a field. Any other reason that
// varies needs a function in place of Applies, which returns the reason, or "" if the field
// applies. A struct that may have no effect as a whole has such a function as its member
// why_idle().
//
// note_unused() walks the options, and notes each one that does not apply. An option that has its
// default gets no note, so a resolved scenario has the notes of its source.
#pragma once

#include <any>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/note.h"
#include "sim/protocol/peers.h"

namespace ballast {

// Adds notes on one struct of options to a list.
class Notes {
 public:
  // REQUIRES that `out` outlives this.
  explicit Notes(std::vector<Note>& out) : out_(&out) {}

  // Notes each of these options that differs from its default. This is for a rule that no field can
  // declare, because it depends on the struct around its own.
  void unused(std::initializer_list<std::string_view> options, std::string_view why) const;
  // Notes that a setting has no effect, whatever its value, unless `why` is empty.
  void no_effect(std::string_view setting, std::string_view why) const;
  // Notes anything else about a setting: add("no_rules", "rules", "is empty").
  void add(NoteCode code, std::string_view setting, std::string_view predicate) const;
  // Puts the path of these options before a note's setting and message, and adds the note. REQUIRES
  // that the message begins with the setting, as it does in a list that other Notes have filled.
  void adopt(Note note) const;

  // The notes on a struct within these options, such as "detector" or "kinds.0".
  template <Described T>
  Notes within(std::string_view name, const T& given) const {
    return within(name, changed_fields(given, T{}));
  }
  // `changed` holds the options that differ from their defaults.
  Notes within(std::string_view name, ChangedFields changed = {}) const;

  // A struct is walked from a table of its fields, so that little code is compiled for each struct.
  struct FieldToWalk {
    FieldToWrite given;
    const void* usual;
    const void* conditions;
    std::string (*why_not)(const void* conditions, const void* owner, const void* context);
    void (*walk)(const Notes& notes, const FieldToWalk& field, const void* context);
  };
  void walk(const void* owner, const void* context,
            std::initializer_list<FieldToWalk> fields) const;

 private:
  std::vector<Note>* out_;
  ChangedFields changed_;
  std::string path_;  // empty, or ends in a dot
};

// Calls a test with the arguments that it takes.
template <class Test, class T, class Context>
decltype(auto) call_test(const Test& test, const T& options, const Context& context) {
  if constexpr (std::is_invocable_v<Test, const T&, const Context&>) {
    return std::invoke(test, options, context);
  } else if constexpr (std::is_invocable_v<Test, const T&>) {
    return std::invoke(test, options);
  } else {
    return std::invoke(test, context);
  }
}

// Returns the reason of the first condition that fails, or "" if all hold.
template <class C, class T, class Context>
std::string why_not(const C& condition, const T& options, const Context& context) {
  if constexpr (std::same_as<C, Always>) {
    return {};
  } else if constexpr (requires { condition.second; }) {
    const std::string why = why_not(condition.first, options, context);
    return why.empty() ? why_not(condition.second, options, context) : why;
  } else if constexpr (requires { condition.test; }) {
    return std::string(call_test(condition.test, options, context) ? "" : condition.why_not);
  } else {
    return call_test(condition, options, context);
  }
}

// Notes what does not apply in the setting `name`, whose default is `usual`. The walk does not
// enter what has got a note. Overload this function for a type that hides a struct, such as a
// policy.
template <class T, class Context>
void note_unused(const Notes& notes, std::string_view name, const T& given, const Context& context,
                 const T& usual = {});

template <class T, class Context>
void note_unused(const Notes& notes, std::string_view name, const std::optional<T>& given,
                 const Context& context, const std::optional<T>& /*usual*/ = {}) {
  if (given) note_unused(notes, name, *given, context);
}
template <class T, class Context>
void note_unused(const Notes& notes, std::string_view name, const std::vector<T>& given,
                 const Context& context, const std::vector<T>& /*usual*/ = {}) {
  const Notes list = notes.within(name);
  for (std::size_t i = 0; i < given.size(); ++i)
    note_unused(list, std::to_string(i), given[i], context);
}
template <Described... Ts, class Context>
void note_unused(const Notes& notes, std::string_view name, const std::variant<Ts...>& given,
                 const Context& context, const std::variant<Ts...>& /*usual*/ = {}) {
  const Notes choice = notes.within(name);
  std::visit([&](const auto& held) { note_unused(choice, held.name, held, context); }, given);
}

template <class C, class T, class Context>
std::string why_not_erased(const void* conditions, const void* owner, const void* context) {
  return why_not(*static_cast<const C*>(conditions), *static_cast<const T*>(owner),
                 *static_cast<const Context*>(context));
}
template <class T, class Context>
void walk_erased(const Notes& notes, const Notes::FieldToWalk& field, const void* context) {
  note_unused(notes, field.given.spec->name, *static_cast<const T*>(field.given.value),
              *static_cast<const Context*>(context), *static_cast<const T*>(field.usual));
}
template <class T, class Context, class... At>
void walk_fields(const Notes& notes, const T& given, const Context& context,
                 [[maybe_unused]] const T& usual, [[maybe_unused]] const FieldList<At...>& list) {
  notes.walk(&given, &context,
             {{{&(list.At::value), &(given.*member_at<T, At>), &write_erased<typename At::Type>},
               &(usual.*member_at<T, At>),
               &(list.At::value.conditions),
               &why_not_erased<decltype(list.At::value.conditions), T, Context>,
               &walk_erased<typename At::Type, Context>}...});
}

template <class T, class Context>
void note_unused(const Notes& notes, std::string_view name, const T& given, const Context& context,
                 const T& usual) {
  if constexpr (requires { &T::why_idle; }) {
    const std::string why = call_test(&T::why_idle, given, context);
    if (!why.empty()) return notes.no_effect(name, why);
  }
  if constexpr (Described<T>)
    walk_fields(notes.within(name, changed_fields(given, usual)), given, context, usual, T::fields);
}

// A registry keeps this function for the options of an algorithm, a policy or a job model.
using NoteUnused = void (*)(const Notes&, std::string_view name, const std::any&, const Peers&);
template <Described Config>
void note_unused_in(const Notes& notes, std::string_view name, const std::any& config,
                    const Peers& peers) {
  note_unused(notes, name, *std::any_cast<Config>(&config), peers);
}

}  // namespace ballast
