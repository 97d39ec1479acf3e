// Keeps the values that programs get from the user's environment out of results, which are shared.
#pragma once

#include <string>
#include <string_view>

namespace ballast {

// From now on, "$NAME" takes the place of the variable's value, of each of its lines, and of
// each value that it has in quotes. A text of under eight bytes stays, because it would match all
// over a log. Any thread may call these.
void keep_secret(const std::string& name, std::string_view value);

std::string without_secrets(std::string_view text);
// Leaves valid JSON valid: a number or other token that holds a secret becomes a string.
std::string json_without_secrets(std::string_view json);
// For a piece of a stream, which may begin or end within a secret.
std::string piece_without_secrets(std::string_view piece);

}  // namespace ballast
