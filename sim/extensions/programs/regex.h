// Regular expressions, by the library RE2: https://github.com/google/re2/wiki/Syntax
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/read.h"
#include "sim/base/type_info.h"

namespace re2 {
class RE2;
}

namespace ballast::external {

// Patterns and texts are UTF-8. Copies share the compiled pattern, and any thread may use it.
class Regex {
 public:
  // The empty pattern stands for a key that a scenario leaves out, and so matches nothing. Nor does
  // a pattern with an error().
  Regex() = default;
  explicit Regex(std::string_view source);

  bool empty() const { return compiled_ == nullptr; }
  std::string_view source() const;
  // Says what is wrong with the pattern, as in "missing ): (a". It is empty for a valid one.
  std::string_view error() const;

  // Whether the pattern matches the whole text.
  bool matches(std::string_view text) const;
  // Finds the leftmost match within the text, and returns its groups as views of the text. Group 0
  // is the match itself. A group that takes no part in the match is empty.
  std::optional<std::vector<std::string_view>> search(std::string_view text) const;
  // Returns the groups of each match in turn.
  std::vector<std::vector<std::string_view>> search_all(std::string_view text) const;
  // Returns the text that the first group of this name has matched in a result of search().
  std::string_view named_group(std::span<const std::string_view> groups,
                               std::string_view name) const;
  // Returns the name of each of those groups, which is empty for a group without a name.
  std::vector<std::string> group_names() const;

 private:
  std::shared_ptr<const re2::RE2> compiled_;
};

bool read(const Value& v, Regex& out, Reader& r, const Limits& = {});
inline void write_json(JsonWriter& w, const Regex& v) { w.value(v.source()); }
inline TypeInfo make_type_info(Type<Regex>, const Limits&) { return type_info<std::string>(); }

}  // namespace ballast::external
