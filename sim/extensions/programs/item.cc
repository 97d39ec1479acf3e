#include "sim/extensions/programs/item.h"

#include <charconv>

#include "sim/base/secrets.h"
#include "sim/extensions/programs/line.h"

namespace ballast {
namespace external {
namespace {

std::optional<std::uint64_t> magnitude_of(const Value& v) {
  if (!v.is(Value::Kind::number)) return std::nullopt;
  const char* end = v.text.data() + v.text.size();
  std::uint64_t magnitude = 0;
  const auto result = std::from_chars(v.text.data() + v.text.starts_with('-'), end, magnitude);
  return result.ec == std::errc() && result.ptr == end ? std::optional(magnitude) : std::nullopt;
}

void collect_leaves(Value& v, std::vector<Value*>& leaves) {
  if (v.is(Value::Kind::boolean) || magnitude_of(v)) leaves.push_back(&v);
  for (Value& child : v.children) collect_leaves(child, leaves);
}

}  // namespace

bool is_plain_name(std::string_view name) {
  for (const char c : name) {
    const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (!letter && std::string_view("_-.:/ ").find(c) == std::string_view::npos) return false;
  }
  return !name.empty() && name.size() <= 64;
}

std::string_view shown_name(std::string_view name) {
  const std::string safe = without_secrets(name);
  return safe == name ? name : Blob(safe).bytes();
}

void write_body(JsonWriter& w, std::string_view json) {
  const std::string body = json_without_secrets(json);
  if (!body.starts_with('{')) {
    w.key("body").raw(body);
  } else if (body != "{}") {
    w.raw(std::string_view(body).substr(1, body.size() - 2));
  }
}

bool corrupt_body(std::string& body, Corruptible::Of of, std::uint64_t which, std::uint64_t how) {
  Value tree;
  parse_line(body, tree);
  std::vector<Value*> leaves;
  collect_leaves(tree, leaves);
  if (leaves.empty()) return false;
  Value& leaf = *leaves[scale(which, leaves.size())];
  if (std::optional<std::uint64_t> magnitude = magnitude_of(leaf)) {
    Corruptible number(of);
    number.add(*magnitude);
    number.change(0, how);
    leaf.text.resize(leaf.text.starts_with('-') && *magnitude != 0 ? 1 : 0);
    leaf.text += std::to_string(*magnitude);
  } else {
    leaf.truth = !leaf.truth;
  }
  body = to_json(tree);
  return true;
}

}  // namespace external

template <>
std::string_view Pool<external::Item>::message_name(std::uint32_t slot) const {
  return external::shown_name((*this)[slot].type);
}

template <>
void Pool<external::Item>::write_members(std::uint32_t slot, JsonWriter& w) const {
  external::write_body(w, (*this)[slot].body);
}

template <>
std::optional<std::uint32_t> Pool<external::Item>::put_damaged(std::uint32_t slot,
                                                               std::uint64_t word) {
  external::Item copy = (*this)[slot];
  if (!external::corrupt_body(copy.body, Corruptible::Of::message, mix(word), mix(~word)))
    return {};
  return put(std::move(copy));
}

}  // namespace ballast
