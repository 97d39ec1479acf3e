#include "sim/base/secrets.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <shared_mutex>

#include "sim/base/describe.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

constexpr std::size_t shortest_secret = 8;
constexpr std::size_t shortest_hidden_end = 4;

// One secret may contain another.
struct LongestFirst {
  bool operator()(const std::string& a, const std::string& b) const {
    return a.size() != b.size() ? a.size() > b.size() : a < b;
  }
};

struct Secrets {
  std::shared_mutex mutex;
  std::map<std::string, std::string, LongestFirst> replacements;
};

Secrets& secrets() {
  static Secrets all;
  return all;
}

}  // namespace

void keep_secret(const std::string& name, std::string_view value) {
  const std::scoped_lock lock(secrets().mutex);
  const auto keep = [&](std::string_view text) {
    if (text.size() < shortest_secret) return;
    const std::string json = to_json(std::string(text));
    secrets().replacements.try_emplace(json.substr(1, json.size() - 2), "$" + name);
    secrets().replacements.try_emplace(std::string(text), "$" + name);
  };
  while (!value.empty()) {
    std::string_view line = take_line(value);
    if (line.ends_with('\r')) line.remove_suffix(1);
    keep(line);
    for (take_until(line, '"'); !line.empty(); take_until(line, '"')) {
      const std::string_view quoted = take_until(line, '"');
      if (!line.starts_with(':')) keep(quoted);
    }
  }
}

std::string without_secrets(std::string_view text) {
  std::string safe(text);
  const std::shared_lock lock(secrets().mutex);
  for (const auto& [secret, name] : secrets().replacements) {
    for (std::size_t at = 0; (at = safe.find(secret, at)) != safe.npos; at += name.size())
      safe.replace(at, secret.size(), name);
  }
  return safe;
}

std::string json_without_secrets(std::string_view json) {
  if (std::string safe = without_secrets(json); safe == json) return safe;
  constexpr std::string_view delimiters = "\"{}[],: \t\r\n";
  std::string safe;
  while (!json.empty()) {
    const bool is_string = json.front() == '"';
    std::size_t end = is_string ? 1 : std::max<std::size_t>(json.find_first_of(delimiters), 1);
    while (is_string && end < json.size() && json[end] != '"') end += json[end] == '\\' ? 2 : 1;
    const std::string_view token = json.substr(0, is_string ? end + 1 : end);
    const std::string_view inside = is_string ? token.substr(1, token.size() - 2) : token;
    const std::string hidden = without_secrets(inside);
    safe += hidden == inside ? std::string(token) : '"' + hidden + '"';
    json.remove_prefix(token.size());
  }
  return safe;
}

std::string piece_without_secrets(std::string_view piece) {
  std::string safe = without_secrets(piece);
  const std::shared_lock lock(secrets().mutex);
  for (const auto& [secret, name] : secrets().replacements) {
    if (safe.size() >= shortest_hidden_end && secret.contains(safe)) return name;
    for (std::size_t size = secret.size() - 1; size >= shortest_hidden_end; --size) {
      if (safe.ends_with(std::string_view(secret).substr(0, size)))
        safe.replace(safe.size() - size, size, name);
      if (safe.starts_with(std::string_view(secret).substr(secret.size() - size)))
        safe.replace(0, size, name);
    }
  }
  return safe;
}

}  // namespace ballast
