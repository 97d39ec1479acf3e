// Turns a CSV file that Ballast has written into a tree of JSON and back, for the migrations.
#pragma once

#include <string>
#include <string_view>

#include "sim/base/value.h"

namespace ballast::stored {

// Returns a list with an object for each row. Its members are strings, named after the columns.
Value rows_of_table(std::string_view text);
// REQUIRES that all rows have the same members.
std::string table_of_rows(const Value& rows);

}  // namespace ballast::stored
