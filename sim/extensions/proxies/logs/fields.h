// The values in a line of an access log, whatever its format.
#pragma once

#include <array>
#include <optional>
#include <string_view>

#include "sim/scenario/access_log.h"

namespace ballast::logs {

enum class Role : std::uint8_t {
  none,
  start,  // of the request: a date, or seconds since 1970
  end,
  total,     // the proxy's time for the request
  upstream,  // the server's time
  reading,   // HAProxy's steps before the server gets the request
  queued,
  connecting,
  milliseconds,  // belong to `start`
  port,          // of the client
  further,       // all that follows the status in a line of nginx
  status,
  request,  // as in GET /a?b HTTP/1.1
  method,
  uri,
  client,
  backend,
  server,
  count
};

struct Field {
  Role role = Role::none;
  std::string_view unit = {};  // Of a duration. If it is empty, only the value can give one.
  std::string_view name = {};
  bool is_writer_known = true;  // A format, or the other names in the line, tell who has logged it.
};

// Takes a variable of nginx or Envoy in lower case, an alias of HAProxy with its %, or a usual key
// of JSON. Only in a log of Envoy does "duration" have a unit, and is every stamp a start.
Field field_named(std::string_view name, bool is_of_envoy = false);

class LineFields {
 public:
  // `unit` is the one that the user gives to the response times. It may be empty.
  explicit LineFields(std::string_view unit) : unit_(unit) {}

  // Returns false if the text cannot be such a value. "-" stands for no value. Of the list that
  // several tries leave, such as "0.001, 0.020", the last counts.
  bool set(Field field, std::string_view text);
  bool has(Role role) const { return !text(role).empty(); }

  // Nothing if the values describe no request.
  std::optional<LoggedRequest> request() const;

 private:
  struct Entry {
    std::string_view text;
    std::optional<Duration> time = {};
    std::string_view name = {};
    bool lacks_unit = false;
    bool has_fraction = false;
  };
  Entry& at(Role role) { return entries_[static_cast<std::size_t>(role)]; }
  const Entry& at(Role role) const { return entries_[static_cast<std::size_t>(role)]; }
  std::string_view text(Role role) const { return at(role).text; }
  std::string_view unit_of(Field field, std::string_view text) const;
  bool set_further_fields(std::string_view rest);
  void add_times(LoggedRequest& out) const;

  std::string_view unit_;
  bool has_unknown_times_ = false;
  bool has_unnamed_times_ = false;
  std::array<Entry, static_cast<std::size_t>(Role::count)> entries_ = {};
};

}  // namespace ballast::logs
