// Reads the blocks of an nginx.conf with its includes, or of the output of `nginx -T`.
#pragma once

#include "sim/extensions/proxies/import/draft.h"

namespace ballast::importing {

struct Block : Directive {
  std::vector<Block> inside = {};
};

// Returns the main file, in which the lines of the included files have replaced each `include`.
// Unless the text has those files, they are read from the folder of `file`, and from nowhere else.
Block read_nginx_files(const std::string& file, std::string_view text, std::uint32_t source,
                       Draft& draft);

}  // namespace ballast::importing
