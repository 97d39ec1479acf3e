// Parses JSON text into a stream of events. Scenarios and histories share this parser, so the build
// compiles nlohmann/json only once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ballast {

struct JsonError {
  std::size_t offset = 0;  // the number of bytes that the parser had read
  bool overflow = false;   // a number was too large
  std::string message;     // as nlohmann/json words it
};

// Receives the events. A function that returns false stops the parser.
class JsonHandler {
 public:
  virtual ~JsonHandler() = default;
  virtual bool null() = 0;
  virtual bool boolean(bool value) = 0;
  virtual bool integer(std::int64_t value) = 0;
  virtual bool other_number(const std::string& digits) = 0;  // not whole, or beyond 64 bits
  virtual bool string(std::string& text) = 0;                // may move from `text`
  virtual bool key(std::string& name) = 0;                   // may move from `name`
  virtual bool start_object() = 0;
  virtual bool end_object() = 0;
  virtual bool start_array() = 0;
  // Follows start_array() with the text behind the bracket. A handler may take leading elements
  // itself, each with its comma, provided that a further one follows. Returns their length.
  virtual std::size_t take_elements(std::string_view /*rest*/) { return 0; }
  virtual bool end_array() = 0;
  virtual bool parse_error(const JsonError& error) = 0;  // REQUIRED to return false
};

enum class JsonComments : std::uint8_t { rejected, skipped };

// Returns whether the whole text was parsed.
bool parse_json_events(std::string_view text, JsonComments comments, JsonHandler& handler);

}  // namespace ballast
