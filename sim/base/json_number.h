// Spells equal numbers of JSON alike, so that their texts can be compared.
#pragma once

#include <string>
#include <string_view>

namespace ballast {

// Gives "19" for 19.0 and 1.9e1, and "0.5" for 5e-1. No digit is rounded away. A number that would
// need many zeros gets an exponent. REQUIRES a number of JSON.
std::string normal_json_number(std::string_view number);

}  // namespace ballast
