#include "sim/output/record/field_texts.h"

#include "sim/kernel/world.h"

namespace ballast {
namespace {

JsonWriter rewrite(FieldText& text) {
  text.json.clear();
  text.node_places.clear();
  return {text.json, text.node_places};
}

}  // namespace

const FieldText& FieldTexts::of(const Occurrence& seen, const World& world) {
  if ((mask_of(seen.what) & with_message) == 0) {
    JsonWriter w = rewrite(fact_);
    if (seen.fact != nullptr) seen.fact->kind().write(w, *seen.fact);
    return fact_;
  }
  Message& known = messages_[seen.message % remembered_messages];
  const bool is_known = seen.what == OccurrenceKind::received && seen.message != 0 &&
                        known.number == seen.message && known.slot == seen.payload.slot;
  if (is_known) return known.text;
  known.number = seen.message;
  known.slot = seen.payload.slot;
  JsonWriter w = rewrite(known.text);
  world.pools()[seen.payload].write_members(seen.payload.slot, w.begin_object());
  w.end_object();
  return known.text;
}

}  // namespace ballast
