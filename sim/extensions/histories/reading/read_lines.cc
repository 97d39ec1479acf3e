// Detects the format of a history from its first characters.
#include <array>

#include "sim/extensions/histories/reading/operation_reader.h"

namespace ballast::history {
namespace {

constexpr std::string_view blank = " \t\r\n,";

std::string_view without_blanks(std::string_view text) {
  const std::size_t start = text.find_first_not_of(blank);
  return start == std::string_view::npos ? std::string_view() : text.substr(start);
}

// Whether the text opens a map whose first key begins with `first`: a colon in EDN, a quote in
// JSON.
bool opens_map(std::string_view text, char first) {
  return text.starts_with("{") && without_blanks(text.substr(1)).starts_with(first);
}

// Returns advice for compressed or UTF-16 input, or an empty string.
std::string_view advice_for(std::string_view text) {
  struct Beginning {
    std::string_view bytes;
    std::string_view advice;
  };
  static constexpr std::array<Beginning, 6> beginnings{{
      {"\x1F\x8B", "this is compressed; unpack it with gzip -d"},
      {"\x28\xB5\x2F\xFD", "this is compressed; unpack it with zstd -d"},
      {"\xFD"
       "7zXZ",
       "this is compressed; unpack it with xz -d"},
      {"PK\x03\x04", "this is an archive; unpack it with unzip"},
      {"\xFF\xFE", "this is UTF-16; write it as UTF-8"},
      {"\xFE\xFF", "this is UTF-16; write it as UTF-8"},
  }};
  for (const Beginning& each : beginnings) {
    if (text.starts_with(each.bytes)) return each.advice;
  }
  return "";
}

}  // namespace

void read_lines(std::string_view text, OperationReader& reader) {
  if (const std::string_view advice = advice_for(text); !advice.empty()) {
    ParsedLine line;
    line.number = 1;
    return reader.complain(ErrorCode::syntax, line, std::string(advice));
  }
  const std::string_view body = without_blanks(text);
  if (body.starts_with("[") && opens_map(without_blanks(body.substr(1)), '"')) {
    return read_json_array(text, reader);
  }
  const bool edn = opens_map(body, ':') ||
                   (!body.empty() && std::string_view("[(#^;").find(body[0]) != std::string::npos);
  if (edn) return read_edn(text, reader);
  if (!body.starts_with("{") && has_columns(body)) return read_columns(text, reader);
  read_json_lines(text, reader);
}

}  // namespace ballast::history
