// Bytes of any length behind a handle of one word, for facts and other plain structs.
#pragma once

#include <compare>
#include <string>
#include <string_view>

#include "sim/base/describe.h"

namespace ballast {

// Equal bytes share one copy, which lasts until the simulator ends. A Blob thus suits names and
// other values from a bounded set, and not the values that a run makes up. Hashes and the order
// depend on the bytes alone.
class Blob {
 public:
  Blob() = default;
  explicit Blob(std::string_view bytes);

  std::string_view bytes() const { return held_ == nullptr ? std::string_view() : *held_; }

  friend bool operator==(Blob, Blob) = default;
  friend auto operator<=>(Blob a, Blob b) { return a.bytes() <=> b.bytes(); }
  friend void fold(Fingerprint& f, Blob blob) { fold(f, blob.bytes()); }
  friend void write_json(JsonWriter& w, Blob blob) { w.value(blob.bytes()); }
  friend std::string to_text(Blob blob) { return std::string(blob.bytes()); }

 private:
  const std::string* held_ = nullptr;
};

}  // namespace ballast
