// Unpacks the layers of an image into the user's cache.
#pragma once

#include <string>
#include <vector>

#include "sim/extensions/programs/images/store.h"
#include "sim/extensions/programs/images/tree.h"

namespace ballast::external {

struct Unpacked {
  std::string root;  // the real folder
  ImageTree tree;
};

// Returns the cache's entry for the digest, and makes it if there is none. Each layer must have its
// digest in `layer_digests`, so that no archive can put other files under an image's digest. Throws
// ImageError.
Unpacked unpacked(const ImageStore& store, const StoredImage& image, const std::string& digest,
                  const std::vector<std::string>& layer_digests);

}  // namespace ballast::external
