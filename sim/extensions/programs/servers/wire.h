// The framing of HTTP/1.1 (RFC 9112), RESP2 and RESP3, for the built-in clients and endpoints.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/extensions/programs/host/socket_bridge.h"

namespace ballast::external {

// An end of a connection that Ballast itself reads and writes.
struct WireEnd {
  ConnectionId id;
  NodeId peer;
  StreamSegment header;  // of the segments that it sends
  std::string unread = {};
  std::uint64_t received = 0;

  void send(StepContext& context, SegmentKind kind, std::string bytes = {}) const;
  void receive(StepContext& context, std::string_view bytes);
};

struct HttpMessage {
  std::string body;
  unsigned status = 0;  // 0 for a request
  bool keeps_alive = false;
  std::string job;    // the value of job_header
  std::string error;  // If this is set, the bytes are no HTTP, and the other members mean nothing.
};

// These three remove the first message from the bytes; nothing while it is incomplete. `has_ended`
// tells that no more bytes will come. Interim responses and pushed data are passed over.
std::optional<HttpMessage> take_http_request(std::string& bytes);
std::optional<HttpMessage> take_http_response(std::string& bytes, bool has_ended, bool is_to_head);
// An error keeps its minus sign, null is empty, a boolean is 1 or 0, and the elements of a list, a
// set or a map have spaces between them.
struct RespReply {
  std::string text;
  bool is_error = false;
};
std::optional<RespReply> take_resp(std::string& bytes);
std::string resp_command(const std::vector<std::string>& words);

// Carries a job through a proxy: client, session, sequence number, key and size.
constexpr std::string_view job_header = "ballast-job";

std::string to_base64(std::string_view bytes);
std::string from_base64(std::string_view text);

}  // namespace ballast::external
