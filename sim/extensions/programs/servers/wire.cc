#include "sim/extensions/programs/servers/wire.h"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <charconv>

#include "sim/base/text.h"

namespace ballast::external {
namespace {

constexpr std::string_view base64_digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

// 0 unless the text begins with a digit.
std::uint32_t leading_number(std::string_view text) {
  std::uint32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// Takes parts from the bytes that have arrived. Once one is incomplete, all further ones are empty.
struct Cursor {
  std::string_view rest;
  bool is_complete = true;

  std::string_view take(std::size_t size) {
    is_complete = is_complete && size <= rest.size();
    if (!is_complete) return {};
    return std::exchange(rest, rest.substr(size)).substr(0, size);
  }
  std::string_view line() {
    constexpr std::string_view end = "\r\n";
    const std::string_view part = take(rest.find(end));
    take(end.size());
    return part;
  }
};

// Reads one value of RESP, with all values inside it. Returns false for pushed data and attributes,
// which are no part of the reply.
bool read_resp(Cursor& cursor, RespReply& reply, int depth) {
  constexpr int max_depth = 64;
  const std::string_view line = cursor.line();
  const char type = line.empty() ? '\0' : line.front();
  const std::string_view rest = line.substr(line.empty() ? 0 : 1);
  const auto add = [&](std::string_view text) {
    reply.text.append(reply.text.empty() || text.empty() ? "" : " ").append(text);
  };
  const auto blob = [&] {
    const std::string_view text = cursor.take(leading_number(rest));
    cursor.line();
    return text;
  };
  if (std::string_view("*~%>|").contains(type) && depth < max_depth) {
    const bool is_aside = type == '>' || type == '|';
    RespReply aside;
    std::uint64_t left = std::uint64_t{leading_number(rest)} * (type == '%' || type == '|' ? 2 : 1);
    while (left > 0 && cursor.is_complete)
      left -= read_resp(cursor, is_aside ? aside : reply, depth + 1);
    return !is_aside;
  }
  if (std::string_view("+:,(").contains(type)) {
    add(rest);
  } else if (type == '#') {
    add(rest == "t" ? "1" : "0");
  } else if (type == '$' && rest != "-1") {
    add(blob());
  } else if (type == '=') {
    std::string_view text = blob();
    take_until(text, ':');  // A verbatim string begins with its format.
    add(text);
  } else if (type != '$' && type != '_') {
    add(type == '!' ? "-" + std::string(blob()) : std::string(line));
    reply.is_error = true;
  }
  return true;
}

template <bool IsRequest>
std::optional<HttpMessage> take_http(std::string& bytes, bool has_ended, bool lacks_body) {
  namespace http = boost::beast::http;
  http::parser<IsRequest, http::string_body> parser;
  parser.header_limit(1 << 20);
  parser.body_limit(std::uint64_t{1} << 30);
  parser.skip(lacks_body);
  boost::beast::error_code error;
  std::string_view rest = bytes;
  try {
    while (!error && !rest.empty() && !parser.is_done())
      rest.remove_prefix(parser.put(boost::asio::buffer(rest.data(), rest.size()), error));
  } catch (const std::length_error&) {  // Beast holds at most 64 KiB in one field.
    error = http::error::header_limit;
  }
  if (!error && has_ended && parser.is_header_done() && parser.need_eof() && !parser.is_done())
    parser.put_eof(error);
  HttpMessage message;
  if (error && error != http::error::need_more) {
    message.error = error.message() + " in " + std::exchange(bytes, {});
    return message;
  }
  if (!parser.is_done()) return std::nullopt;
  if constexpr (!IsRequest) message.status = parser.get().result_int();
  message.keeps_alive = parser.keep_alive();
  message.job = std::string(parser.get()[std::string(job_header)]);
  message.body = std::move(parser.get().body());
  bytes.erase(0, bytes.size() - rest.size());
  return message;
}

}  // namespace

void WireEnd::send(StepContext& context, SegmentKind kind, std::string bytes) const {
  StreamSegment segment = header;
  segment.kind = kind;
  segment.bytes = std::move(bytes);
  send_segment(context, peer, id, std::move(segment));
}

void WireEnd::receive(StepContext& context, std::string_view bytes) {
  unread += bytes;
  for (received += bytes.size(); received >= window_step; received -= window_step)
    send(context, SegmentKind::Window);
}

std::optional<HttpMessage> take_http_request(std::string& bytes) {
  return take_http<true>(bytes, false, false);
}

std::optional<HttpMessage> take_http_response(std::string& bytes, bool has_ended, bool is_to_head) {
  for (;;) {
    std::optional<HttpMessage> message = take_http<false>(bytes, has_ended, is_to_head);
    if (!message || message->status / 100 != 1) return message;
  }
}

std::optional<RespReply> take_resp(std::string& bytes) {
  Cursor cursor{bytes};
  RespReply reply;
  while (!read_resp(cursor, reply, 0)) continue;
  if (!cursor.is_complete) return std::nullopt;
  bytes.erase(0, bytes.size() - cursor.rest.size());
  return reply;
}

std::string resp_command(const std::vector<std::string>& words) {
  std::string bytes = '*' + std::to_string(words.size()) + "\r\n";
  for (const std::string& word : words)
    bytes += '$' + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  return bytes;
}

std::string to_base64(std::string_view bytes) {
  std::string text;
  unsigned word = 0, bits = 0;
  for (const char byte : bytes) {
    word = word << 8 | static_cast<unsigned char>(byte);
    for (bits += 8; bits >= 6;) text += base64_digits[word >> (bits -= 6) & 63];
  }
  if (bits > 0) text += base64_digits[word << (6 - bits) & 63];
  return text.append((4 - text.size() % 4) % 4, '=');
}

std::string from_base64(std::string_view text) {
  std::string bytes;
  std::size_t word = 0, bits = 0;
  for (const char digit : text.substr(0, text.find_first_not_of(base64_digits))) {
    word = word << 6 | base64_digits.find(digit);
    if ((bits += 6) >= 8) bytes += static_cast<char>(word >> (bits -= 8));
  }
  return bytes;
}

}  // namespace ballast::external
