// A message or a record of a program.
#pragma once

#include <string>
#include <string_view>

#include "sim/base/blob.h"
#include "sim/protocol/host/payload.h"

namespace ballast {
namespace external {

struct Item {
  std::string_view type;    // the bytes of a Blob
  std::string body = "{}";  // compact JSON
  static constexpr auto fields = Fields{field("type", &Item::type), field("body", &Item::body)};
  std::uint32_t values = 0;  // the client values in it, as the program counts them
};
inline void fold(Fingerprint& f, const Item& item) {
  fold_fields(f, item, Item::fields);
  f.count_values(item.values);
}

// Whether traces can show this name of a type, a timer or a program without escaping.
bool is_plain_name(std::string_view name);

// The program must get its own names back, so a secret in one is hidden only where it is shown.
std::string_view shown_name(std::string_view name);

// Writes the members of compact JSON into an open object; any other value becomes the member
// "body".
void write_body(JsonWriter& w, std::string_view body);
// Changes one whole number or boolean, as Corruptible::change() does.
bool corrupt_body(std::string& body, Corruptible::Of of, std::uint64_t which, std::uint64_t how);

}  // namespace external

// The type is the name of the message, and the members of the body are its fields.
template <>
std::string_view Pool<external::Item>::message_name(std::uint32_t slot) const;
template <>
void Pool<external::Item>::write_members(std::uint32_t slot, JsonWriter& w) const;
template <>
std::optional<std::uint32_t> Pool<external::Item>::put_damaged(std::uint32_t slot,
                                                               std::uint64_t word);

}  // namespace ballast
