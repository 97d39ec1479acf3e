// Splits a haproxy.cfg into sections and words, by section 2 of HAProxy's configuration manual.
#pragma once

#include "sim/extensions/proxies/import/draft.h"

namespace ballast::importing {

struct Section {
  Directive head;
  std::vector<Directive> lines = {};
  std::optional<std::size_t> defaults = {};  // an earlier section
};

std::vector<Section> sections_of(std::string_view text, std::uint32_t source, Draft& draft);

}  // namespace ballast::importing
