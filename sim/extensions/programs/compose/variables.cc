#include "sim/extensions/programs/compose/variables.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/text.h"

namespace ballast::external::compose {
namespace {

constexpr std::size_t max_text_size = 1 << 20, max_open_braces = 100;

std::size_t length_of_name(std::string_view text) {
  constexpr std::string_view letters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789";
  if (text.empty() || (text[0] >= '0' && text[0] <= '9')) return 0;
  return std::min(text.find_first_not_of(letters), text.size());
}

// The text begins with an opening brace.
std::size_t closing_brace(std::string_view text, Position at) {
  for (std::size_t i = 0, depth = 0; i < text.size() && depth <= max_open_braces; ++i) {
    depth += text[i] == '{';
    if (text[i] == '}' && --depth == 0) return i;
  }
  throw Problem{ErrorCode::syntax, at, "a variable lacks its closing brace"};
}

std::string_view without_blanks(std::string_view text) {
  constexpr std::string_view blanks = " \t\r";
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  return text.substr(0, text.find_last_not_of(blanks) + 1);
}

// Returns what a backslash and this character stand for, within these quotes.
std::string escaped(char c, char quote) {
  constexpr std::string_view letters = "nrt\\", meanings = "\n\r\t\\";
  if (c == quote) return {c};
  if (quote == '"' && c == '$') return "$$";
  if (quote == '"' && letters.contains(c)) return {meanings[letters.find(c)]};
  return {'\\', c};
}

}  // namespace

std::optional<std::string> Expander::value_of(const std::string& name) const {
  return values_.contains(name) ? std::optional(values_.at(name)) : std::nullopt;
}

std::string Expander::expand_braces(std::string_view inside, Position at,
                                    const Variables& further) {
  const std::string name(inside.substr(0, length_of_name(inside)));
  inside.remove_prefix(name.size());
  std::optional<std::string> value = value_of(name);
  if (!value && further.contains(name)) value = further.at(name);
  if (!value) unset_[name] |= inside.empty();
  if (!name.empty() && inside.empty()) return value.value_or("");
  const bool takes_empty_as_unset = inside.starts_with(':');
  inside.remove_prefix(takes_empty_as_unset ? 1 : 0);
  if (name.empty() || inside.empty() || !std::string_view("-+?").contains(inside[0]))
    throw Problem{ErrorCode::syntax, at, "expected ${NAME}, or a form such as ${NAME:-default}"};
  const bool is_set = value && !(takes_empty_as_unset && value->empty());
  if (inside[0] == '+') return is_set ? expand(inside.substr(1), at, further) : "";
  if (is_set) return *value;
  if (inside[0] == '-') return expand(inside.substr(1), at, further);
  throw Problem{ErrorCode::missing_key, at,
                formatted("the variable {} is required; add --env {}=VALUE", name, name)};
}

std::string Expander::expand(std::string_view text, Position at, const Variables& further) {
  std::string out;
  for (std::size_t sign = 0; (sign = text.find('$')) != text.npos;) {
    out += text.substr(0, sign);
    text.remove_prefix(sign + 1);
    std::size_t used = length_of_name(text);
    if (text.starts_with('{')) {
      used = closing_brace(text, at) + 1;
      out += expand_braces(text.substr(1, used - 2), at, further);
    } else if (used > 0) {
      out += expand_braces(text.substr(0, used), at, further);
    } else {
      used = text.starts_with('$') ? 1 : 0;
      out += '$';
    }
    text.remove_prefix(used);
    if (out.size() > max_text_size)
      throw Problem{ErrorCode::too_large, at, "the value has more than 1 MiB"};
  }
  return out.append(text);
}

void Expander::expand_all(Value& tree) {
  if (tree.is(Value::Kind::string)) tree.text = expand(tree.text, tree.at);
  for (Value& child : tree.children) expand_all(child);
}

// Takes all up to the end of the value's last line.
std::string Expander::take_value(std::string_view& text, Position& at, const Variables& earlier) {
  const std::size_t first = text.find_first_not_of(" \t");
  const char quote = first == text.npos ? '\n' : text[first];
  if (quote != '"' && quote != '\'') {
    const std::string_view line = take_line(text);
    return expand(without_blanks(line.substr(0, line.find(" #", first))), at, earlier);
  }
  std::string value;
  std::size_t end = first + 1;
  for (; end < text.size() && text[end] != quote; ++end) {
    at.line += text[end] == '\n';
    const bool is_escape = text[end] == '\\' && end + 1 < text.size();
    value += is_escape ? escaped(text[++end], quote) : std::string{text[end]};
  }
  if (end == text.size()) throw Problem{ErrorCode::syntax, at, "the value lacks its closing quote"};
  text.remove_prefix(end);
  take_line(text);
  return quote == '"' ? expand(value, at, earlier) : value;
}

Variables Expander::read(std::string_view text, std::uint32_t source, Variables variables,
                         const Variables& preferred) {
  Variables usable = preferred;
  usable.insert(variables.begin(), variables.end());
  for (Position at{source, 1, 1}; !text.empty(); ++at.line) {
    const std::size_t end = std::min(text.find_first_of("=:#\n"), text.size());
    std::string_view name = without_blanks(text.substr(0, end));
    if (name.starts_with("export ")) name = without_blanks(name.substr(name.find(' ')));
    if (name.contains(' ')) throw Problem{ErrorCode::syntax, at, "expected NAME=VALUE"};
    text.remove_prefix(end);
    if (text.starts_with('=') || text.starts_with(':')) {
      text.remove_prefix(1);
      std::string value = take_value(text, at, usable);
      if (!preferred.contains(std::string(name))) usable[std::string(name)] = value;
      variables[std::string(name)] = std::move(value);
    } else {
      take_line(text);
      if (const auto value = value_of(std::string(name))) variables[std::string(name)] = *value;
    }
  }
  return variables;
}

}  // namespace ballast::external::compose
