// The formats in which proxies and load tools record requests.
#pragma once

#include <span>
#include <string_view>

namespace ballast {

// A format is either a line of text or a table. All names of columns are plain headings; see
// table.h.
struct RequestFormat {
  // The line, as a user would give it in Replay::formats.
  std::string_view line = {};
  std::string_view marks = {};  // A table with all of these columns has the format.
  std::string_view at = "at";
  bool is_at_end = false;  // The time is that of the answer.
  std::string_view service = "service";
  std::string_view unit = {};
  // If the marks are everyday words, the table needs this column too for the unit to hold for
  // anything but the whole numbers that the tool writes.
  std::string_view rare_mark = {};
  std::string_view uri = {};
  std::string_view method = {};
  std::string_view client = {};
  std::string_view server = "server";
  bool is_of_proxy = false;  // A row without a server's time is then the proxy's own answer.
  // If any row has this column, those without it are the proxy's own answers.
  std::string_view mark_of_server = {};
  std::string_view status = {};
  // Only the rows in which this column has this value are requests.
  std::string_view kind = {};
  std::string_view kind_of_requests = {};
};

// The first format that fits counts.
std::span<const RequestFormat> request_formats();

// Whether the time beside this status of a proxy is not that of an answer: its server has given
// none, its client has left, or the request has become a tunnel, such as a WebSocket.
bool is_status_without_answer(std::string_view status);

}  // namespace ballast
