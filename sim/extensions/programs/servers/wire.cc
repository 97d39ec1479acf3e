#include "sim/extensions/programs/servers/wire.h"

#include <charconv>

#include "sim/base/text.h"

namespace ballast::external {
namespace {

constexpr std::string_view base64_digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

// 0 unless the text begins with a digit.
std::uint32_t leading_number(std::string_view text, int base = 10) {
  std::uint32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, base);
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
  std::string_view until(std::string_view end = "\r\n") {
    const std::string_view part = take(rest.find(end));
    take(end.size());
    return part;
  }
};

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

std::string_view HttpMessage::header(std::string_view name) const {
  Cursor cursor{head};
  cursor.until("\r\n" + std::string(name) + ':');
  cursor.take(cursor.rest.find_first_not_of(' '));
  return cursor.until();
}

bool HttpMessage::keeps_alive() const {
  const bool is_old = Cursor{head}.until().find("http/1.0") != std::string::npos;
  return is_old ? header("connection") == "keep-alive" : header("connection") != "close";
}

std::optional<HttpMessage> take_http(std::string& bytes, bool has_ended) {
  Cursor cursor{bytes};
  HttpMessage message;
  do {
    message.head = lower(cursor.until("\r\n\r\n")) + "\r\n";
    message.status = message.head.starts_with("http/")
                         ? leading_number(message.head.substr(message.head.find(' ') + 1))
                         : 0;
  } while (message.status / 100 == 1);
  const std::string_view length = message.header("content-length");
  if (message.header("transfer-encoding").ends_with("chunked")) {
    while (const std::uint32_t size = leading_number(cursor.until(), 16)) {
      message.body += cursor.take(size);
      cursor.until();  // Each chunk ends with a line break.
    }
    while (!cursor.until().empty()) continue;  // trailers
  } else if (message.status != 204 && message.status != 304) {
    const bool lasts_to_end = length.empty() && message.status != 0;
    if (lasts_to_end && !has_ended) return std::nullopt;
    message.body = cursor.take(lasts_to_end ? cursor.rest.size() : leading_number(length));
  }
  if (!cursor.is_complete) return std::nullopt;
  bytes.erase(0, bytes.size() - cursor.rest.size());
  return message;
}

std::optional<RespReply> take_resp(std::string& bytes) {
  Cursor cursor{bytes};
  std::vector<std::string> parts;
  bool is_error = false;
  for (std::uint64_t left = 1; left > 0 && cursor.is_complete; --left) {
    const std::string_view line = cursor.until();
    if (line.starts_with('*')) {
      left += leading_number(line.substr(1));
    } else if (line.starts_with('+') || line.starts_with(':')) {
      parts.emplace_back(line.substr(1));
    } else if (!line.starts_with('$')) {
      parts.emplace_back(line);
      is_error = true;
    } else if (line != "$-1") {
      parts.emplace_back(cursor.take(leading_number(line.substr(1))));
      cursor.until();
    }
  }
  if (!cursor.is_complete) return std::nullopt;
  bytes.erase(0, bytes.size() - cursor.rest.size());
  return RespReply{joined(parts, " "), is_error};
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
