// The variables of Compose: their expansion, and the files that hold them. See
// https://github.com/compose-spec/compose-spec, "Interpolation" and "Env_file format".
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "sim/base/problems.h"

namespace ballast::external::compose {

using Variables = std::map<std::string, std::string>;

// The members throw Problem.
class Expander {
 public:
  // These values come first. The user's environment is never read, so that no value of it reaches a
  // scenario unasked.
  explicit Expander(Variables given) : values_(std::move(given)) {}

  // Replaces $NAME, $$, ${NAME} and the forms such as ${NAME:-default}.
  std::string expand(std::string_view text, Position at, const Variables& further = {});
  // Expands each text of a tree, but no key.
  void expand_all(Value& tree);
  // Reads a file of lines NAME=VALUE, and adds them to `variables`, which its values may use. For
  // that use, the `preferred` ones come first.
  Variables read(std::string_view text, std::uint32_t source, Variables variables = {},
                 const Variables& preferred = {});
  void add_defaults(Variables values) { values_.merge(values); }

  std::optional<std::string> value_of(const std::string& name) const;
  // The variables that had no value when they were expanded, each with whether it had no default.
  const std::map<std::string, bool>& unset() const { return unset_; }

 private:
  std::string expand_braces(std::string_view inside, Position at, const Variables& further);
  std::string take_value(std::string_view& text, Position& at, const Variables& earlier);

  Variables values_;
  std::map<std::string, bool> unset_;
};

}  // namespace ballast::external::compose
