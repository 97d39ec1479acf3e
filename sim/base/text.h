// Formats values for people, with integer arithmetic and independently of the locale.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/ids.h"
#include "sim/base/ratio.h"
#include "sim/base/time.h"

namespace ballast {

// The shortest exact form with one unit: "150ms", "1.5s", "20us", "7ns", "0s". Parses back to the
// same value.
std::string to_text(Duration d);

// A time for a table or a sentence: seconds with three to nine decimals, as few as are exact
// ("1.204 s", "0.000000007 s").
std::string to_text(Time t);
// The same, cut to whole microseconds, for tables in which the order of events matters.
std::string to_microsecond_text(Time t);
// The same for sentences, rounded to milliseconds. A time below 0.1 s keeps three digits.
std::string to_brief_text(Time t);

// The exact form that a scenario reads back: "1/50", or "0" and "1".
std::string to_text(const Ratio& r);

// "n3".
std::string to_text(NodeId node);

// Sixteen lower-case hexadecimal digits.
std::string to_hex(std::uint64_t word);

// Thousands separated by commas: "18,233".
std::string with_commas(std::uint64_t number);

// The number with its noun: "1 run", "2,000 runs".
std::string counted(std::uint64_t n, std::string_view one);

// The noun with "a" or "an", chosen by its first letter: "a queue", "an append-list".
std::string with_article(std::string_view noun);

// Removes the text up to the separator, and the separator. Returns that text.
std::string_view take_until(std::string_view& text, char separator);
inline std::string_view take_line(std::string_view& text) { return take_until(text, '\n'); }

// Whether the whole text matches a pattern in which * stands for any characters. Unlike fnmatch(3),
// this gives no meaning to ?, [ and \, which are common in messages.
bool matches_wildcards(std::string_view pattern, std::string_view text);

// Changes ASCII letters only.
std::string lower(std::string_view word);
std::string upper(std::string_view word);

// Puts the separator between the items that are not empty.
std::string joined(const std::vector<std::string>& items, std::string_view separator = ", ");
// "a, b and c"
std::string enumerated(std::vector<std::string> items);

// "a, b, c and 4 more"
std::string first_few(const std::vector<std::string>& items, std::size_t most = 6);

// value / 10^decimals as a decimal with exactly that many decimals: fixed_point(12345, 3) is
// "12.345".
std::string fixed_point(std::int64_t value, int decimals);
// The same without zeros at the end of the decimals: "12.3" for 12300 and 3, and "12" for 12000.
std::string short_fixed_point(std::int64_t value, int decimals);

// The number of single-letter insertions, deletions, substitutions and swaps of neighbours that
// turn one word into the other.
std::size_t edit_distance(std::string_view a, std::string_view b);

// Returns the text up to its first full stop, or all of it.
std::string first_sentence(const std::string& text);

// Wraps `first` and the text, indents the continuation lines, and adds a newline.
std::string wrap(std::string_view first, std::string_view text, std::size_t indent,
                 std::size_t width = 100);

// Splits the text. Empty parts are kept.
std::vector<std::string> parts_between(char separator, std::string_view text);

}  // namespace ballast
