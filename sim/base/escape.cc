#include "sim/base/escape.h"

#include <algorithm>
#include <cstdint>

namespace ballast {
namespace {

struct Character {
  std::string_view bytes;
  std::uint32_t code = 0;
  bool is_utf8 = true;  // else one byte, whose value is the code
};

// REQUIRES: text is not empty.
Character first_of(std::string_view text) {
  const auto byte = [&](std::size_t i) {
    return i < text.size() ? static_cast<std::uint32_t>(static_cast<unsigned char>(text[i])) : 0U;
  };
  const std::uint32_t lead = byte(0);
  if (lead < 0x80) return {text.substr(0, 1), lead, true};
  const std::size_t size = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : 2;
  std::uint32_t code = lead & (0x7FU >> size);
  bool good = lead >= 0xC2 && lead <= 0xF4;
  for (std::size_t i = 1; i < size; ++i) {
    good = good && (byte(i) & 0xC0) == 0x80;
    code = code << 6 | (byte(i) & 0x3F);
  }
  const bool overlong = (size == 3 && code < 0x800) || (size == 4 && code < 0x10000);
  good = good && !overlong && (code < 0xD800 || code > 0xDFFF) && code <= 0x10FFFF;
  if (!good) return {text.substr(0, 1), lead, false};
  return {text.substr(0, size), code, true};
}

// Control characters, line and paragraph separators, and bidirectional overrides (CVE-2021-42574).
bool is_hidden(const Character& c) {
  const std::uint32_t code = c.code;
  return !c.is_utf8 || code < 0x20 || (code >= 0x7F && code < 0xA0) || code == 0x061C ||
         code == 0x200E || code == 0x200F || (code >= 0x2028 && code <= 0x202E) ||
         (code >= 0x2066 && code <= 0x2069) || code == 0xFFFE || code == 0xFFFF;
}

template <class Use>
void for_each_character(std::string_view text, const Use& use) {
  while (!text.empty()) {
    const Character c = first_of(text);
    use(c);
    text.remove_prefix(c.bytes.size());
  }
}

bool any_hidden(std::string_view text) {
  bool any = false;
  for_each_character(text, [&](const Character& c) { any = any || is_hidden(c); });
  return any;
}

void append_escape(std::string& out, std::uint32_t code) {
  static constexpr char hex[] = "0123456789abcdef";
  if (code == '\n' || code == '\r' || code == '\t') {
    out += code == '\n' ? "\\n" : code == '\r' ? "\\r" : "\\t";
    return;
  }
  out += "\\u";
  for (int shift = 12; shift >= 0; shift -= 4) out += hex[code >> shift & 15];
}

bool is_word(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

// "-5%", "+1.5ms": a sign, digits and a unit.
bool is_quantity(std::string_view text) {
  text.remove_prefix(1);
  const std::size_t digits = std::min(text.find_first_not_of("0123456789."), text.size());
  const std::string_view unit = text.substr(digits);
  return digits > 0 && (unit == "%" || std::all_of(unit.begin(), unit.end(), is_word));
}

std::string github(std::string_view text, std::string_view special) {
  static constexpr char hex[] = "0123456789ABCDEF";
  std::string out;
  for_each_character(text, [&](const Character& c) {
    if (c.code < 0x80 && special.contains(c.bytes)) {
      out += '%';
      out += hex[c.code >> 4];
      out += hex[c.code & 15];
    } else if (is_hidden(c)) {
      append_escape(out, c.code);
    } else {
      out += c.bytes;
    }
  });
  return out;
}

}  // namespace

std::string visible(std::string_view text) {
  std::string out;
  for_each_character(text, [&](const Character& c) {
    if (is_hidden(c)) {
      append_escape(out, c.code);
    } else {
      out += c.bytes;
    }
  });
  return out;
}

std::string utf8(std::string_view text) {
  if (std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; })) return std::string(text);
  std::string out;
  for_each_character(text,
                     [&](const Character& c) { out += c.is_utf8 ? c.bytes : "\xEF\xBF\xBD"; });
  return out;
}

std::string shell_quoted(std::string_view word) {
  constexpr std::string_view plain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=.,:/@%^";
  if (!word.empty() && word.find_first_not_of(plain) == std::string_view::npos) {
    return std::string(word);
  }
  if (!any_hidden(word) && !word.contains("##[")) {
    std::string quoted = "'";
    for (const char c : word) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
    return quoted + "'";
  }
  std::string quoted = "$'";
  for_each_character(word, [&](const Character& c) {
    if (is_hidden(c) || (c.code == '[' && quoted.ends_with("##"))) {
      for (const char each : c.bytes) {
        const auto byte = static_cast<unsigned char>(each);
        quoted += '\\';
        for (const int shift : {6, 3, 0}) quoted += static_cast<char>('0' + (byte >> shift & 7));
      }
      return;
    }
    if (c.code == '\'' || c.code == '\\') quoted += '\\';
    quoted += c.bytes;
  });
  return quoted + "'";
}

std::string shell_arguments(std::span<const std::string> words) {
  std::string text;
  for (const std::string& word : words) text += " " + shell_quoted(word);
  return text;
}

std::string markdown(std::string_view text) {
  const std::string shown = visible(text);
  std::string out;
  for (std::size_t i = 0; i < shown.size(); ++i) {
    const char c = shown[i];
    const char before = i > 0 ? shown[i - 1] : ' ';
    const char after = i + 1 < shown.size() ? shown[i + 1] : ' ';
    if (c == '<') {
      out += "&lt;";
      continue;
    }
    if (c == '&' && (is_word(after) || after == '#')) {
      out += "&amp;";
      continue;
    }
    const bool always = std::string_view("\\`*|~$").find(c) != std::string_view::npos;
    const bool emphasis = c == '_' && !(is_word(before) && is_word(after));
    const bool link = c == ']' && (after == '(' || after == '[' || after == ':');
    const bool block =
        i == 0 && std::string_view("#>+-=").find(c) != std::string_view::npos && !is_word(after);
    if (always || emphasis || link || block) out += '\\';
    out += c;
  }
  return out;
}

std::string markdown_code(std::string_view text) {
  std::string out = "`";
  for (const char c : visible(text)) {
    if (c == '|') out += '\\';
    out += c == '`' ? '\'' : c;
  }
  return out + "`";
}

std::string csv_field(std::string_view text) {
  std::string field = visible(utf8(text));  // the same text as in a sweep's JSON parts
  if (!field.empty()) {
    const char first = field[0];
    const bool sign = first == '-' || first == '+';
    if (first == '=' || first == '@' || (sign && !is_quantity(field))) field.insert(0, 1, '\'');
  }
  if (field.find_first_of(",\"") == std::string::npos) return field;
  std::string quoted = "\"";
  for (const char c : field) quoted += c == '"' ? std::string("\"\"") : std::string(1, c);
  return quoted + "\"";
}

std::string xml(std::string_view text) {
  std::string out;
  for_each_character(text, [&](const Character& c) {
    switch (c.code) {
      case '&':
        out += "&amp;";
        break;
      case '<':
        out += "&lt;";
        break;
      case '>':
        out += "&gt;";
        break;
      case '"':
        out += "&quot;";
        break;
      case '\n':
        out += "&#10;";
        break;
      default:
        out += is_hidden(c) ? "?" : c.bytes;
    }
  });
  return out;
}

std::string github_message(std::string_view text) { return github(text, "%\r\n"); }

std::string github_property(std::string_view text) { return github(text, "%\r\n:,"); }

}  // namespace ballast
