// The label of a packet in traces, stories and pages: the first bytes of a request or an answer.
// This is no protocol analyser. It knows no connection, and reads each packet by itself.
#pragma once

#include <string>
#include <string_view>

namespace ballast {

// Returns printable ASCII, which is empty for a binary packet of an unknown protocol.
//
//   HTTP         the first line and the body, without the headers    PUT /k7 42
//   RESP         the words of commands and answers                   SET k7 42
//   PostgreSQL   queries, rows, tags and errors                      SELECT 1
//   other text   as it is, without lines that look like headers
//
// Results are shared, so the text has passed without_credentials() and without_secrets().
std::string packet_text(std::string_view bytes);

// Cuts the text after the first word that may introduce a credential, such as "password", "AUTH"
// or "X-Api-Key", and at the user of a URL. "[left out]" takes the place of the rest.
std::string without_credentials(std::string_view text);

}  // namespace ballast
