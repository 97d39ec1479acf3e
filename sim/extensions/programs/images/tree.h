// The names and attributes of an image's files.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace ballast::external {

// Beyond either limit, an image is refused.
inline constexpr std::uint64_t max_image_bytes = std::uint64_t{16} << 30;
inline constexpr std::size_t max_image_files = 1'000'000;

struct ImageFile {
  std::uint32_t number = 0;  // Hard links have the same. It is never 0.
  std::uint32_t mode = 0;    // with the bits of a file, a folder or a symbolic link
  std::uint32_t user = 0;
  std::uint32_t group = 0;
  std::int64_t modified = 0;  // in seconds
  std::string target = {};    // of a symbolic link
};

// The key is an absolute path, and all on the way to it are folders of the tree.
using ImageTree = std::map<std::string, ImageFile>;

// Returns the path without ".", ".." and links, as a process in that root would find it. The rest
// of a path that leaves the tree is kept.
std::string resolved_in(const ImageTree& tree, const std::string& path);
// The same, but a link at the last name stays.
std::string name_resolved_in(const ImageTree& tree, const std::string& path);

// Returns the entries below a folder, at any depth.
std::pair<ImageTree::const_iterator, ImageTree::const_iterator> below(const ImageTree& tree,
                                                                      const std::string& folder);

// A tree as bytes, and back.
std::string listing_of(const ImageTree& tree);
ImageTree tree_from(std::string_view listing);

struct PlainFolder {
  ImageTree tree;
  std::string stamps;  // Any edit changes these sizes and exact times of the files.
};
// All files of a plain folder belong to root. Throws ImageError.
PlainFolder read_plain_folder(const std::string& folder);

}  // namespace ballast::external
