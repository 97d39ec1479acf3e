// A new result takes the place of the old one in its directory. If the old one must not be lost,
// the new one holds it as earlier/1, earlier/2 and so on. The highest number is the newest.
#pragma once

#include <string>
#include <string_view>

namespace ballast {

constexpr std::string_view earlier_folder = "earlier";

// Whether the result in the folder `previous` has a recorded failure, or the shrunk form of one,
// that the result in `next` does not have byte for byte.
bool has_other_failure(const std::string& previous, const std::string& next);

// Returns the name for one more earlier result of a directory, such as "earlier/3".
std::string next_earlier_name(const std::string& directory);

// Takes a path within a result, such as out/failures/ID. If only earlier results have that file or
// folder, returns its path in the newest of them. Otherwise returns the argument.
std::string present_or_earlier(const std::string& path);

}  // namespace ballast
