// Writes the fields of each message and fact once, for the trace and for the page.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/kernel/observer.h"

namespace ballast {

struct FieldText {
  std::string json;                      // This is a compact object.
  std::vector<std::size_t> node_places;  // See JsonWriter::append_typed().
};

class FieldTexts {
 public:
  // Returns the fields of the occurrence's message or fact, or an empty text if it has neither. The
  // result is valid until the next call.
  const FieldText& of(const Occurrence& seen, const World& world);

 private:
  // An arrival reuses the text of its sending, unless this many later messages have displaced it.
  static constexpr std::size_t remembered_messages = 256;

  struct Message {
    std::uint64_t number = 0;
    std::uint32_t slot = 0;  // A damaged copy has the same number, but another slot in the pool.
    FieldText text;
  };

  std::vector<Message> messages_ = std::vector<Message>(remembered_messages);
  FieldText fact_;
};

// These occurrences have a payload.
inline constexpr OccurrenceMask with_message =
    mask_of(OccurrenceKind::sent) | mask_of(OccurrenceKind::received) |
    mask_of(OccurrenceKind::dropped) | mask_of(OccurrenceKind::corrupted);

}  // namespace ballast
