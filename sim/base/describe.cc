#include "sim/base/describe.h"

namespace ballast {

// Eight bytes to a word, little-endian by construction rather than by the host's byte order.
void fold(Fingerprint& f, std::string_view text) {
  f.fold(text.size());
  const auto byte = [&](std::size_t i) {
    return std::uint64_t{static_cast<unsigned char>(text[i])} << (8 * i);
  };
  Fingerprint whole = f;  // A local copy stays in registers.
  for (; text.size() >= 8; text.remove_prefix(8))
    whole.fold(byte(0) | byte(1) | byte(2) | byte(3) | byte(4) | byte(5) | byte(6) | byte(7));
  std::uint64_t rest = 0;
  for (std::size_t i = 0; i < text.size(); ++i) rest |= byte(i);
  if (!text.empty()) whole.fold(rest);
  f = whole;
}

void write_json(JsonWriter& w, NodeId v) { w.node(v.value); }
void write_json(JsonWriter& w, Duration v) { w.value(to_text(v)); }
void write_json(JsonWriter& w, Time v) { w.value(to_text(Duration{v.ns})); }
void write_json(JsonWriter& w, const DurationRange& v) {
  w.begin_array().value(to_text(v.min)).value(to_text(v.max)).end_array();
}
void write_json(JsonWriter& w, const Ratio& v) { w.value(to_text(v)); }

void write_fields(JsonWriter& w, std::initializer_list<FieldToWrite> fields) {
  for (const FieldToWrite& each : fields) each.write(w.key(each.spec->name), each.value);
}

ChangedFields changed_fields(std::initializer_list<FieldToWrite> a,
                             std::initializer_list<const void*> b) {
  ChangedFields changed;
  const auto* other = b.begin();
  for (const FieldToWrite& field : a) {
    const auto json = [&](const void* value) {
      std::string text;
      JsonWriter w(text);
      field.write(w, value);
      return text;
    };
    if (json(field.value) != json(*other++)) changed.push_back(field.spec);
  }
  return changed;
}

}  // namespace ballast
