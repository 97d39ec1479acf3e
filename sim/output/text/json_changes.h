// Lists the differences between two JSON objects.
#pragma once

#include <string>
#include <string_view>

namespace ballast {

// Appends an object that maps the JSON Pointer (RFC 6901) of each changed value to its new value:
// {"/term":3,"/next_index/2":17}. A list or object is replaced as a whole if its length or its keys
// have changed, or if that is shorter. Returns false, and appends nothing, if the keys of the
// outermost object have changed. REQUIRES valid JSON without blanks between its tokens.
bool append_changes(std::string& out, std::string_view before, std::string_view after);

}  // namespace ballast
