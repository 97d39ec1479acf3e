// Declares the options of a command, and reads the values that the user gave for them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/time.h"
#include "sim/run/exit_code.h"

namespace ballast {

// Throws a UsageError of the form: --until is "3"; expected a duration.
[[noreturn]] void reject_value(std::string_view option, std::string_view value,
                               std::string_view expected);

// Like reject_value(), for a word that is none of the names. Suggests the closest one.
[[noreturn]] void reject_name(std::string_view option, std::string_view word,
                              std::string_view expected, std::span<const std::string_view> names);

// Returns "; did you mean X?" if a candidate is close to the word, else an empty string.
std::string did_you_mean(std::string_view word, std::span<const std::string_view> candidates);

// Returns the index of the value among the words, or throws UsageError.
std::size_t parse_choice(std::string_view option, std::string_view value,
                         std::span<const std::string_view> words);

// The values on a command line, by long option name ("--jobs") or positional name ("FILE"). The
// typed accessors throw UsageError for a malformed value. Every accessor REQUIRES that the command
// declares the name.
class Arguments {
 public:
  explicit Arguments(std::string command_line) : command_line_(std::move(command_line)) {}
  void add(std::string_view name, std::vector<std::string> values);

  const std::string& command_line() const { return command_line_; }
  bool declares(std::string_view name) const;  // Whether the command has this option at all.
  const std::vector<std::string>& all(std::string_view name) const;
  std::string text(std::string_view name) const;  // empty if the option is absent
  bool has(std::string_view name) const { return !text(name).empty(); }
  std::optional<std::uint64_t> number(std::string_view name, std::uint64_t least,
                                      std::uint64_t most) const;
  std::optional<Duration> duration(std::string_view name, Duration least) const;
  template <class Enum>
  Enum choice(std::string_view name, Enum fallback) const {
    if (!has(name)) return fallback;
    return static_cast<Enum>(parse_choice(name, text(name), enumerators(fallback)));
  }

 private:
  std::string command_line_;
  std::vector<std::string_view> names_;
  std::vector<std::vector<std::string>> values_;  // parallel to names_
};

enum class Occurs : std::uint8_t { at_most_once, once, any_number, at_least_once };

// The words of an enumeration, for OptionSpec::choices.
template <class Enum>
inline constexpr auto choices_of = enumerators(Enum{});

// An option that has neither a form nor choices is a flag. Shells complete paths for the forms
// FILE, DIR, PATH and COMMAND, and for a positional argument without choices or suggestions.
struct OptionSpec {
  std::string_view names;  // "--out", "-j,--jobs", or "FILE" for a positional argument
  std::string_view form;   // of the value, as --help shows it
  std::string_view help;
  Occurs occurs = Occurs::at_most_once;
  std::span<const std::string_view> choices = {};  // shown instead of a form
  // Returns more words for completion. A second positional argument is given the first.
  std::vector<std::string> (*suggest)(std::string_view first) = nullptr;

  std::string_view long_name() const { return names.substr(names.find(',') + 1); }
  bool is_positional() const { return !names.starts_with('-'); }
  // A positional argument without a form, choices or suggestions is a file that the command reads.
  bool names_input() const {
    return is_positional() && form.empty() && choices.empty() && suggest == nullptr;
  }
  bool is_required() const { return occurs == Occurs::once || occurs == Occurs::at_least_once; }
  bool repeats() const { return occurs == Occurs::any_number || occurs == Occurs::at_least_once; }
  std::string shown_form() const;  // the form, or "text|json"
};

template <class Enum>
constexpr OptionSpec choice_option(std::string_view names, std::string_view help,
                                   Occurs occurs = Occurs::at_most_once) {
  return {names, "", help, occurs, choices_of<Enum>};
}

// How a command treats a program that the user has not allowed yet.
//   asks        asks on a terminal, and refuses elsewhere
//   if_allowed  does without the program
//   typed       the command reads no file that names a program, so the user has typed each one
enum class ProgramUse : std::uint8_t { asks, if_allowed, typed };

struct CommandSpec {
  std::string_view name;
  std::string_view summary;
  std::string_view examples;  // the end of the help text
  std::vector<OptionSpec> options;
  ExitCode (*execute)(const Arguments& arguments) = nullptr;
  ProgramUse programs = ProgramUse::asks;
  // If an extension sets this function, it is called instead of `execute`, and calls that itself.
  ExitCode (*wrapper)(const CommandSpec& command, const Arguments& arguments) = nullptr;
};

// Replaces every occurrence of `from` with `to`.
std::string replaced(std::string text, std::string_view from, std::string_view to);

}  // namespace ballast
