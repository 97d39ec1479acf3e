#include "sim/base/describe.h"

namespace ballast {

// Eight bytes to a word, little-endian by construction rather than by the host's byte order.
void fold(Fingerprint& f, std::string_view text) {
  f.fold(text.size());
  std::uint64_t word = 0;
  int filled = 0;
  for (const char c : text) {
    word |= static_cast<std::uint64_t>(static_cast<unsigned char>(c)) << (8 * filled);
    if (++filled == 8) {
      f.fold(word);
      word = 0;
      filled = 0;
    }
  }
  if (filled > 0) f.fold(word);
}

void write_json(JsonWriter& w, NodeId v) {
  if (w.style() == JsonWriter::Style::typed) {
    w.begin_object().member(JsonWriter::node_tag, v.value).end_object();
  } else {
    w.value(v.value);
  }
}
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
