#include "sim/output/text/json_changes.h"

namespace ballast {
namespace {

// Removes the first value or key from the content of a list or object, and the separator after it.
std::string_view take_token(std::string_view& text) {
  std::size_t end = 0;
  for (int depth = 0; end < text.size(); ++end) {
    const char c = text[end];
    if (depth == 0 && (c == ',' || c == ':')) break;
    depth += (c == '{' || c == '[') - (c == '}' || c == ']');
    if (c != '"') continue;
    for (++end; text[end] != '"'; ++end) end += text[end] == '\\';
  }
  const std::string_view token = text.substr(0, end);
  text.remove_prefix(end + (end < text.size()));
  return token;
}

// Does what take_token() does if that would return `token`. Comparing is faster than scanning.
bool take_if_equal(std::string_view& text, std::string_view token) {
  if (!text.starts_with(token)) return false;
  const std::string_view rest = text.substr(token.size());
  if (!rest.empty() && rest.front() != ',' && rest.front() != ':') return false;
  text = rest.substr(rest.empty() ? 0 : 1);
  return true;
}

void append_step(std::string& pointer, std::string_view quoted_key) {
  for (const char c : quoted_key.substr(1, quoted_key.size() - 2)) {
    if (c == '~' || c == '/') pointer += '~';
    pointer += c == '~' ? '0' : c == '/' ? '1' : c;
  }
}

void append_change(std::string& out, std::string& pointer, std::string_view before,
                   std::string_view after);

// Appends the changes of the elements, each followed by a comma. Returns false if the two values
// are not lists of one length, or objects with the same keys.
bool append_inner_changes(std::string& out, std::string& pointer, std::string_view before,
                          std::string_view after) {
  const char kind = after.front();
  if (before.front() != kind || (kind != '{' && kind != '[')) return false;
  before = before.substr(1, before.size() - 2);
  after = after.substr(1, after.size() - 2);
  const std::size_t outer = pointer.size();
  for (std::size_t index = 0; before != after && !before.empty() && !after.empty(); ++index) {
    const std::string_view key = kind == '{' ? take_token(after) : std::string_view();
    if (kind == '{' && !take_if_equal(before, key)) return false;
    const std::string_view new_value = take_token(after);
    if (take_if_equal(before, new_value)) continue;
    const std::string_view old_value = take_token(before);
    pointer += '/';
    key.empty() ? static_cast<void>(pointer += std::to_string(index)) : append_step(pointer, key);
    append_change(out, pointer, old_value, new_value);
    pointer.resize(outer);
  }
  return before == after;
}

void append_change(std::string& out, std::string& pointer, std::string_view before,
                   std::string_view after) {
  const std::size_t begin = out.size();
  const std::size_t as_whole = pointer.size() + after.size() + 4;
  if (append_inner_changes(out, pointer, before, after) && out.size() - begin < as_whole) return;
  out.resize(begin);
  out.append("\"").append(pointer).append("\":").append(after) += ',';
}

}  // namespace

bool append_changes(std::string& out, std::string_view before, std::string_view after) {
  const std::size_t begin = out.size();
  std::string pointer;
  if (!append_inner_changes(out += '{', pointer, before, after)) {
    out.resize(begin);
    return false;
  }
  if (out.back() == ',') out.pop_back();
  out += '}';
  return true;
}

}  // namespace ballast
