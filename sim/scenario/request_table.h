// Reads requests from a table: Ballast's own, that of a load tool, or a proxy's log in JSON.
#pragma once

#include <functional>

#include "sim/scenario/access_log.h"
#include "sim/scenario/recording_lines.h"

namespace ballast {

// Takes a request, and whether the table has the format of a product.
using RequestSink = std::function<void(const LoggedRequest&, bool is_log)>;

struct TableOfRequests {
  bool is_log = false;  // The table has the format of a product.
  std::size_t skipped_lines = 0;
};

// If the present line begins such a table, this reads the rest of the file. The table must have the
// roles `needed`, which are "at" or "service". A file without them is no recording and may be
// private, so errors do not quote it. A line that `parser` can read begins a table only if a
// product's format or the user says so.
std::optional<TableOfRequests> read_request_table(RecordingLines& file, LogParser& parser,
                                                  std::initializer_list<std::string_view> needed,
                                                  const RequestSink& sink);

}  // namespace ballast
