// The regular expressions of PromQL: a subset of RE2 that works on bytes. The monitor has its own
// matcher, because an algorithm depends on no library.
#pragma once

#include <bitset>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ballast::monitoring {

// Matching backtracks, but tries each instruction at each position once, so it takes linear time
// (Cox, "Regular Expression Matching in the Wild", 2010).
class Pattern {
 public:
  // Null unless the pattern uses only literals, `.`, classes, `\d`, `\w`, `\s` and their opposites,
  // escaped punctuation, groups, alternatives, anchors, the repetitions `*`, `+`, `?` and `{n,m}`,
  // `(?i:...)`, and `(?i)` at its start.
  static std::shared_ptr<const Pattern> compile(std::string_view source);
  // Returns the first piece of RE2's syntax in the source that compile() lacks, such as "\b",
  // "(?s)" or "[:digit:]". The result is empty if there is none.
  static std::string_view unsupported_part(std::string_view source);

  // Both functions match the whole text.
  bool matches(std::string_view text) const { return captures(text).has_value(); }
  // Returns the replacement with the groups of the match in place of $1, ${1} or $name, as Go's
  // Regexp.Expand does. Nothing if the text does not match.
  std::optional<std::string> replace(std::string_view text, std::string_view replacement) const;

 private:
  friend class PatternCompiler;
  struct Instruction {
    enum Kind : std::uint8_t { byte, fork, save, at_start, at_end } kind = byte;
    // fork: the distances to the preferred and the other instruction. save: the place in Captures.
    int first = 0;
    int second = 0;
    std::bitset<256> bytes = {};
  };
  using Code = std::vector<Instruction>;
  using Captures = std::vector<std::size_t>;  // the start and the end of each group

  std::optional<Captures> captures(std::string_view text) const;

  Code code_;
  std::vector<std::string> group_names_ = {""};  // group 0 is the whole text
};

}  // namespace ballast::monitoring
