#include "sim/kernel/packet_text.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <vector>

#include "sim/base/secrets.h"
#include "sim/base/text.h"
#include "sim/kernel/stream.h"

namespace ballast {
namespace {

constexpr std::size_t longest_packet_text = 500;
constexpr std::string_view crlf = "\r\n";
constexpr std::string_view http_version = "HTTP/1.";
constexpr std::string_view left_out = "[left out]";

// Removes the text up to the separator, and the separator. Returns that text.
std::string_view take_before(std::string_view& text, std::string_view separator) {
  const std::string_view head = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(head.size() + separator.size(), text.size()));
  return head;
}

// Shows a part of a message, such as a body or a value, which may be binary.
std::string shown_part(std::string_view bytes) {
  const std::string_view head = bytes.substr(0, longest_packet_text);
  return is_text(head) ? piece_without_secrets(head) : "<" + counted(bytes.size(), "byte") + ">";
}

// Whether a line has the form "Name: value", in which HTTP, STOMP and others send credentials.
bool is_header(std::string_view line) {
  constexpr std::string_view name_characters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  const std::size_t end = line.find_first_not_of(name_characters);
  return end > 0 && end != std::string_view::npos && line[end] == ':' &&
         !line.substr(end).starts_with("://");
}

// A packet may hold several messages, or begin in the middle of one. So any line may be a header,
// except a single one without its end. A first line before a header may be the rest of another.
std::string without_headers(std::string_view text) {
  if (!text.contains('\n')) return std::string(text);
  std::string kept;
  for (bool is_first = true; !text.empty(); is_first = false) {
    const std::string_view line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
    text.remove_prefix(line.size());
    const bool may_be_rest = is_first && is_header(text) && !line.starts_with(http_version);
    if (!is_header(line) && !may_be_rest) {
      kept += line;
    } else if (!kept.ends_with(left_out)) {
      kept += left_out;
    }
  }
  return kept;
}

// RFC 9112: "HTTP/1.1 200 OK" or "GET /path HTTP/1.1", the headers, an empty line, and the body.
std::optional<std::string> http_text(std::string_view bytes) {
  std::string_view head = take_before(bytes, "\r\n\r\n");
  std::string_view line = take_line(head);
  if (line.ends_with('\r')) line.remove_suffix(1);
  const std::string_view last_word = line.substr(line.rfind(' ') + 1);
  const bool is_answer = line.starts_with(http_version);
  if (!is_text(line) || (!is_answer && !last_word.starts_with(http_version))) return {};
  if (!is_answer) line.remove_suffix(last_word.size() + 1);
  return joined({std::string(line), without_headers(shown_part(bytes))}, " ");
}

// Redis: "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n" is an array of two strings, each after its length.
// The simple answers, such as "+OK", are readable as they are.
std::optional<std::string> resp_text(std::string_view bytes) {
  std::vector<std::string> words;
  bool has_begun = false;
  for (; !bytes.empty() && words.size() < longest_packet_text; has_begun = true) {
    const std::string_view line = take_before(bytes, crlf);
    const char* const end = line.data() + line.size();
    std::int64_t count = 0;
    const bool has_count =
        line.size() > 1 && std::from_chars(line.data() + 1, end, count).ptr == end;
    const bool is_string = has_count && line[0] == '$';
    const bool is_list = has_count && (line[0] == '*' || line[0] == '%' || line[0] == '>');
    if (!is_string && !is_list) {
      if (!has_begun) return {};
      words.push_back(shown_part(line));
    } else if (count < 0) {
      words.emplace_back("(nil)");
    } else if (count == 0 && is_list) {
      words.emplace_back("(empty)");
    } else if (is_string) {
      const auto size = static_cast<std::size_t>(count);
      words.push_back(size == 0 ? "\"\"" : shown_part(bytes.substr(0, size)));
      bytes.remove_prefix(std::min(size + crlf.size(), bytes.size()));
    }
  }
  return joined(words, " ");
}

// Removes a big-endian number. Bytes that are missing count as zeros.
std::uint32_t take_number(std::string_view& bytes, std::size_t size) {
  std::uint32_t number = 0;
  for (std::size_t i = 0; i < size; ++i)
    number = number << 8 | (i < bytes.size() ? static_cast<unsigned char>(bytes[i]) : 0U);
  bytes.remove_prefix(std::min(size, bytes.size()));
  return number;
}

std::string row_text(std::string_view body) {
  constexpr std::uint32_t null = ~std::uint32_t{0};
  std::vector<std::string> values;
  for (std::uint32_t left = take_number(body, 2); left > 0 && !body.empty(); --left) {
    const std::uint32_t size = take_number(body, 4);
    values.push_back(size == null ? "NULL" : size == 0 ? "''" : shown_part(body.substr(0, size)));
    if (size != null) body.remove_prefix(std::min<std::size_t>(size, body.size()));
  }
  return "(" + joined(values) + ")";
}

// Each field begins with a letter: S for the severity, and M for the message.
std::string error_text(std::string_view body) {
  std::vector<std::string> parts;
  while (!body.empty()) {
    const std::string_view field = take_until(body, '\0');
    if (field.starts_with('S') || field.starts_with('M'))
      parts.push_back(shown_part(field.substr(1)));
  }
  return joined(parts, ": ");
}

// The two directions use some letters for different messages. A client's Describe and Close begin
// with the letter S or P and a name, and its Execute with a name and no severity.
std::string postgres_message_text(char type, std::string_view body) {
  const bool names_statement = body.starts_with('S') || body.starts_with('P');
  switch (type) {
    case 'P':
      take_until(body, '\0');  // This is the name of the prepared statement.
      [[fallthrough]];
    case 'Q':
      return shown_part(take_until(body, '\0'));
    case 'D':
      return names_statement ? "" : row_text(body);
    case 'C': {
      const std::string_view tag = take_until(body, '\0');
      const bool is_tag = tag.size() > 1 && upper(tag) == tag;
      return is_tag ? shown_part(tag) : "";
    }
    case 'E':
      return !body.contains(std::string_view("\0M", 2)) ? "" : error_text(body);
    default:
      return {};
  }
}

// A message has a letter, and a length of four bytes that counts itself. Only the last message may
// reach beyond the packet. Those of the authentication have no text here.
std::optional<std::string> postgres_text(std::string_view bytes) {
  constexpr std::string_view types = "123ABCDEHIKNPQRSTXZnpst";
  constexpr std::uint32_t longest_message = 1 << 24;
  std::vector<std::string> parts;
  while (bytes.size() >= 5) {
    const char type = bytes.front();
    bytes.remove_prefix(1);
    const std::uint32_t length = take_number(bytes, 4);
    if (!types.contains(type) || length < 4 || length >= longest_message) return {};
    parts.push_back(postgres_message_text(type, bytes.substr(0, length - 4)));
    bytes.remove_prefix(std::min<std::size_t>(length - 4, bytes.size()));
  }
  return parts.empty() ? std::nullopt : std::optional(joined(parts, "; "));
}

bool is_small_letter(char c) { return c >= 'a' && c <= 'z'; }

// Returns where the first word ends that may introduce a credential. A word may be a part of a
// name, as in "my_password" and "AuthToken", but not of another word, as in "author" and "bypass".
std::size_t end_of_sensitive_word(std::string_view text) {
  constexpr std::string_view words[] = {
      "access-key",  "access_key",   "accesskey",     "api-key",     "api_key",     "apikey",
      "auth",        "authenticate", "authorization", "bearer",      "cookie",      "credential",
      "credentials", "identified",   "jwt",           "login",       "masterauth",  "pass",
      "passcode",    "passphrase",   "passwd",        "password",    "private key", "private-key",
      "private_key", "privatekey",   "pwd",           "requirepass", "secret",      "secretkey",
      "secrets",     "setuser",      "sig",           "signature",   "token",       "tokens"};
  constexpr std::size_t longest_syllable = 4;  // A longer word is no accident, as in "newpassword".
  const std::string lowered = lower(text);
  std::size_t first = std::string_view::npos;
  for (const std::string_view word : words) {
    for (std::size_t at = 0; (at = lowered.find(word, at)) < first;) {
      const bool is_syllable = word.size() <= longest_syllable && at > 0 &&
                               is_small_letter(text[at - 1]) && is_small_letter(text[at]);
      at += word.size();
      if (!is_syllable && at < text.size() && !is_small_letter(text[at]))
        first = std::min(first, at);
    }
  }
  return first;
}

// Returns where the first user begins in a URL such as "redis://user:secret@host".
std::size_t start_of_url_user(std::string_view text) {
  constexpr std::string_view after_scheme = "://";
  for (std::size_t at = 0; (at = text.find(after_scheme, at)) != std::string_view::npos;) {
    at += after_scheme.size();
    const std::size_t end = text.find_first_of("@/ \"\r\n", at);
    if (end != std::string_view::npos && text[end] == '@') return at;
  }
  return std::string_view::npos;
}

}  // namespace

std::string without_credentials(std::string_view text) {
  const std::size_t end = std::min(end_of_sensitive_word(text), start_of_url_user(text));
  return end == std::string_view::npos ? std::string(text)
                                       : formatted("{} {}", text.substr(0, end), left_out);
}

std::string packet_text(std::string_view bytes) {
  std::optional<std::string> text = http_text(bytes);
  if (!text) text = resp_text(bytes);
  if (!text) text = postgres_text(bytes);
  if (!text) text = is_text(bytes) ? without_headers(bytes.substr(0, 2 * longest_packet_text)) : "";
  // A URL may reach beyond the part that is shown, and its user ends only at the "@".
  const std::string safe =
      without_credentials(piece_without_secrets(text->substr(0, 2 * longest_packet_text)));
  return safe.substr(0, longest_packet_text);
}

}  // namespace ballast
