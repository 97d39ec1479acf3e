// Golden files hold the texts whose wording is the subject of a test, so that a rewording needs no
// change to test code: `scripts/update golden` rewrites them. Other tests assert on codes and
// values.
#pragma once

#include <string>

namespace ballast {

// Fails the test case unless the file holds exactly this text. With BALLAST_UPDATE_GOLDEN=1, it
// writes the file instead. The path is relative to the root of the source tree.
void check_golden_file(const std::string& path, const std::string& text);

// Does the same for tests/golden/NAME.txt. The name mirrors the test's folder, as in
// "base/durations". The text gets a final newline if it has none.
void check_golden(const std::string& name, const std::string& text);

// Shows the first difference between two texts, with three lines of context.
std::string first_difference(const std::string& before, const std::string& after);

}  // namespace ballast
