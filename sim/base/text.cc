#include "sim/base/text.h"

#include <algorithm>
#include <array>
#include <vector>

namespace ballast {
namespace {

std::string digits(std::uint64_t number) { return std::to_string(number); }

// whole.fraction with trailing zeros of the fraction removed down to `keep` decimals.
std::string decimal(std::uint64_t number, int decimals, int keep) {
  std::string text = digits(number);
  if (text.size() <= static_cast<std::size_t>(decimals)) {
    text.insert(0, static_cast<std::size_t>(decimals) + 1 - text.size(), '0');
  }
  if (decimals == 0) return text;
  text.insert(text.size() - static_cast<std::size_t>(decimals), 1, '.');
  int shown = decimals;
  while (shown > keep && text.back() == '0') {
    text.pop_back();
    --shown;
  }
  if (text.back() == '.') text.pop_back();
  return text;
}

std::uint64_t magnitude(std::int64_t v) {
  return v < 0 ? 0 - static_cast<std::uint64_t>(v) : static_cast<std::uint64_t>(v);
}

}  // namespace

std::string to_text(Duration d) {
  struct Unit {
    std::string_view name;
    int decimals;
  };
  // The largest unit in which no more than one decimal is needed reads best; nanoseconds always do.
  static constexpr std::array<Unit, 4> largest_first{{{"s", 9}, {"ms", 6}, {"us", 3}, {"ns", 0}}};
  const std::string sign = d.ns < 0 ? "-" : "";
  const std::uint64_t ns = magnitude(d.ns);
  if (ns == 0) return "0s";
  std::uint64_t scale = 1'000'000'000;
  for (const Unit& unit : largest_first) {
    if (unit.decimals == 0 || (ns >= scale && ns % (scale / 10) == 0)) {
      return sign + decimal(ns, unit.decimals, 0) + std::string(unit.name);
    }
    scale /= 1000;
  }
  return sign + digits(ns) + "ns";
}

std::string to_text(Time t) {
  return (t.ns < 0 ? "-" : "") + decimal(magnitude(t.ns), 9, 3) + " s";
}

std::string to_microsecond_text(Time t) { return to_text(Time{t.ns / 1000 * 1000}); }

std::string to_brief_text(Time t) {
  const std::uint64_t ns = magnitude(t.ns);
  std::uint64_t unit = 1'000'000;
  while (unit > 1 && ns < 100 * unit) unit /= 10;
  return (t.ns < 0 ? "-" : "") + decimal((ns + unit / 2) / unit * unit, 9, 3) + " s";
}

std::string to_text(const Ratio& r) {
  const Ratio exact = r.reduced();
  if (exact.denominator == 1) return digits(exact.numerator);
  return digits(exact.numerator) + "/" + digits(exact.denominator);
}

std::string to_text(NodeId node) { return "n" + digits(node.value); }

std::string to_hex(std::uint64_t word) {
  static constexpr char hex[] = "0123456789abcdef";
  std::string text(16, '0');
  for (std::size_t i = 16; i-- > 0; word >>= 4) text[i] = hex[word & 15];
  return text;
}

std::string with_commas(std::uint64_t number) {
  std::string text = digits(number);
  for (std::size_t i = text.size(); i > 3; i -= 3) text.insert(i - 3, 1, ',');
  return text;
}

std::string with_article(std::string_view noun) {
  return (noun.find_first_of("aeiou") == 0 ? "an " : "a ") + std::string(noun);
}

std::string counted(std::uint64_t n, std::string_view one) {
  return with_commas(n) + " " + std::string(one) + (n == 1 ? "" : "s");
}

std::string first_few(const std::vector<std::string>& items, std::size_t most) {
  std::string text;
  for (std::size_t i = 0; i < items.size() && i < most; ++i)
    text += (i == 0 ? "" : ", ") + items[i];
  return items.size() <= most ? text : text + " and " + with_commas(items.size() - most) + " more";
}

std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

bool matches_wildcards(std::string_view pattern, std::string_view text) {
  constexpr std::size_t none = std::string_view::npos;
  bool is_anchored = true;
  for (std::size_t star = 0; (star = pattern.find('*')) != none; is_anchored = false) {
    const std::size_t at = text.find(pattern.substr(0, star));
    if (at == none || (is_anchored && at != 0)) return false;
    text.remove_prefix(at + star);
    pattern.remove_prefix(star + 1);
  }
  return is_anchored ? text == pattern : text.ends_with(pattern);
}

std::string lower(std::string_view word) {
  std::string out(word);
  for (char& c : out) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return out;
}

std::string upper(std::string_view word) {
  std::string out(word);
  for (char& c : out) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return out;
}

std::string joined(const std::vector<std::string>& items, std::string_view separator) {
  std::string text;
  for (const std::string& item : items) {
    if (!text.empty() && !item.empty()) text += separator;
    text += item;
  }
  return text;
}

std::string enumerated(std::vector<std::string> items) {
  if (items.empty()) return {};
  const std::string last = std::move(items.back());
  items.pop_back();
  return joined({joined(items), last}, " and ");
}

std::string fixed_point(std::int64_t value, int decimals) {
  return (value < 0 ? "-" : "") + decimal(magnitude(value), decimals, decimals);
}

std::string short_fixed_point(std::int64_t value, int decimals) {
  return (value < 0 ? "-" : "") + decimal(magnitude(value), decimals, 0);
}

std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::vector<std::size_t>> d(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
  for (std::size_t i = 0; i <= a.size(); ++i) d[i][0] = i;
  for (std::size_t j = 0; j <= b.size(); ++j) d[0][j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t change = a[i - 1] == b[j - 1] ? 0 : 1;
      d[i][j] = std::min({d[i - 1][j] + 1, d[i][j - 1] + 1, d[i - 1][j - 1] + change});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        d[i][j] = std::min(d[i][j], d[i - 2][j - 2] + 1);
      }
    }
  }
  return d[a.size()][b.size()];
}

std::string first_sentence(const std::string& text) {
  std::size_t stop = text.find(". ");
  while (stop != std::string::npos && text.substr(0, stop).ends_with(" et al")) {
    stop = text.find(". ", stop + 1);
  }
  return stop == std::string::npos ? text : text.substr(0, stop + 1);
}

// A unit stays on the line of its number.
static bool begins_with_unit(std::string_view text) {
  const std::string_view word = text.substr(0, text.find_first_of(" .,;:)"));
  return word == "%" || word == "s" || word == "ms" || word == "us" || word == "h" || word == "d";
}

std::string wrap(std::string_view first, std::string_view quoted, std::size_t indent,
                 std::size_t width) {
  // Escape newlines, so that a quoted name cannot start a line.
  std::string paragraph(quoted);
  for (std::size_t i = 0; (i = paragraph.find('\n', i)) != std::string::npos;) {
    paragraph.replace(i, 1, "\\n");
  }
  std::string_view text = paragraph;
  std::string out;
  std::string line(first);
  for (bool done = false; !done;) {
    std::size_t end = text.size();
    if (line.size() + end > width) {
      end = text.rfind(' ', width > line.size() ? width - line.size() : 0);
      if (end != std::string_view::npos && end > 0 && begins_with_unit(text.substr(end + 1))) {
        end = text.rfind(' ', end - 1);
      }
      if (end == std::string_view::npos || end == 0) end = std::min(text.find(' ', 1), text.size());
    }
    done = end == text.size();
    out += line + std::string(text.substr(0, end)) + "\n";
    text.remove_prefix(done ? end : end + 1);
    line.assign(indent, ' ');
  }
  return out;
}

std::vector<std::string> parts_between(char separator, std::string_view text) {
  std::vector<std::string> parts(1);
  for (const char c : text) {
    if (c == separator) {
      parts.emplace_back();
    } else {
      parts.back() += c;
    }
  }
  return parts;
}

}  // namespace ballast
