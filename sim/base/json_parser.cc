#include "sim/base/json_parser.h"

#include <cstdlib>
#include <iterator>
#include <limits>
#include <map>
#include <nlohmann/json.hpp>
#include <vector>

namespace ballast {

namespace {

// The library converts each number to this floating-point type and stops if it overflows. The
// widest type lets 1e400 reach the handler, which can give a better message.
using WideJson = nlohmann::basic_json<std::map, std::vector, std::string, bool, std::int64_t,
                                      std::uint64_t, long double>;

// The library reads through this iterator, so that the adapter can move it on.
struct SharedCursor {
  using iterator_category = std::input_iterator_tag;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using pointer = const char*;
  using reference = const char&;

  const char** at;

  reference operator*() const { return **at; }
  SharedCursor& operator++() {
    ++*at;
    return *this;
  }
  bool operator==(const SharedCursor& other) const { return *at == *other.at; }
};

struct SaxAdapter {
  JsonHandler& handler;
  const char* at;
  const char* end;
  std::size_t taken = 0;  // The library has not counted these bytes.

  bool null() { return handler.null(); }
  bool boolean(bool value) { return handler.boolean(value); }
  bool number_integer(std::int64_t value) { return handler.integer(value); }
  bool number_unsigned(std::uint64_t value) {
    if (value > INT64_MAX) return handler.other_number(std::to_string(value));
    return handler.integer(static_cast<std::int64_t>(value));
  }
  bool number_float(WideJson::number_float_t, const std::string& digits) {
    return handler.other_number(digits);
  }
  bool string(std::string& text) { return handler.string(text); }
  bool binary(WideJson::binary_t&) { return false; }  // JSON text has no binary values
  bool key(std::string& name) { return handler.key(name); }
  bool start_object(std::size_t) { return handler.start_object(); }
  bool end_object() { return handler.end_object(); }
  bool start_array(std::size_t) {
    if (!handler.start_array()) return false;
    const std::size_t length = handler.take_elements({at, end});
    at += length;
    taken += length;
    return true;
  }
  bool end_array() { return handler.end_array(); }
  bool parse_error(std::size_t offset, const std::string&, const WideJson::exception& error) {
    constexpr int number_overflow = 406;
    return handler.parse_error({offset + taken, error.id == number_overflow, error.what()});
  }
};

}  // namespace

bool parse_json_events(std::string_view text, JsonComments comments, JsonHandler& handler) {
  SaxAdapter adapter{handler, text.data(), text.data() + text.size()};
  return WideJson::sax_parse(SharedCursor{&adapter.at}, SharedCursor{&adapter.end}, &adapter,
                             WideJson::input_format_t::json,
                             /*strict=*/true, comments == JsonComments::skipped);
}

}  // namespace ballast
