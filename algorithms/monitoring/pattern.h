// The regular expressions of label matchers: a subset of RE2 that works on bytes.
#pragma once

#include <string_view>

namespace ballast::monitoring {

// Whether the pattern uses only literals, `.`, classes, `\d`, `\w`, `\s`, escaped punctuation,
// groups, alternatives, anchors, and the repetitions `*`, `+`, `?` and `{n,m}`.
bool is_pattern(std::string_view pattern);

// Whether the whole text matches. REQUIRES is_pattern(pattern).
bool matches_pattern(std::string_view pattern, std::string_view text);

}  // namespace ballast::monitoring
