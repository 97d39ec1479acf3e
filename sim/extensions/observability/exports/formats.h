// Writes events and histories in the formats of other tools. The guide describes each file. A
// prefix is the beginning of every file of its format; see OutputFile::begins.
#pragma once

#include <string>
#include <string_view>

#include "sim/replay/excerpt.h"

namespace ballast {

// A packet that declares track 1, "Ballast", whose children keep their given order.
inline constexpr std::string_view perfetto_prefix =
    "\x0a\x10\xe2\x03\x0d\x08\x01\x12\x07"
    "Ballast\x58\x03";
std::string to_perfetto(const Excerpt& excerpt);

// Converts the lines of history.jsonl up to a time.
inline constexpr std::string_view edn_prefix = "{:ballast/format 1, ";
std::string to_edn(std::string_view history, Time until);

}  // namespace ballast
