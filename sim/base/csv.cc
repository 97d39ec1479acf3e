#include "sim/base/csv.h"

#include <boost/spirit/home/x3.hpp>

namespace ballast {

// Boost.Tokenizer is no alternative: it drops a doubled quote, and takes that of 5" for an opening.
bool split_cells(std::string_view row, char separator, std::vector<std::string>& cells) {
  namespace x3 = boost::spirit::x3;
  const auto blank = (x3::lit(' ') | '\t' | '\r') - separator;
  const auto blanks = x3::omit[*blank];
  const auto end_of_cell = blanks >> &(x3::lit(separator) | x3::eoi);
  const auto quoted = '"' >> *(~x3::char_('"') | '"' >> x3::char_('"')) >> '"';
  const auto bare = (&quoted | !x3::lit('"')) >> x3::raw[*(!end_of_cell >> (+blank | x3::char_))];
  const x3::rule<struct CsvCell, std::string> text;
  const auto cell = blanks >> (&(quoted >> end_of_cell) >> (text = quoted) | (text = bare));
  cells.clear();
  return x3::parse(row.begin(), row.end(), (cell >> blanks) % separator >> x3::eoi, cells);
}

}  // namespace ballast
