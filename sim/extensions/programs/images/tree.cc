#include "sim/extensions/programs/images/tree.h"

#include <sys/stat.h>

#include <charconv>
#include <filesystem>
#include <set>

#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/images/tar.h"

namespace ballast::external {
namespace {

namespace fs = std::filesystem;

// Appends the names to a path in which the root is the empty text. A loop of links ends as if its
// last link were a file.
void append_names(const ImageTree& tree, std::string_view names, std::string& path, int& links) {
  constexpr int max_links = 40;
  if (names.starts_with('/')) path.clear();
  while (!names.empty()) {
    const std::string_view name = take_until(names, '/');
    if (name == "..") path.erase(path.empty() ? 0 : path.rfind('/'));
    if (name.empty() || name == "." || name == "..") continue;
    const auto found = tree.find(path.append("/").append(name));
    if (found == tree.end() || !S_ISLNK(found->second.mode) || ++links > max_links) continue;
    path.erase(path.rfind('/'));
    append_names(tree, found->second.target, path, links);
  }
}

template <class Number>
void take_number(std::string_view& text, Number& number) {
  const std::string_view digits = take_until(text, ' ');
  std::from_chars(digits.data(), digits.data() + digits.size(), number);
}

void add_folder(PlainFolder& found, const fs::path& real, const std::string& path) {
  ImageTree& tree = found.tree;
  struct stat status{};
  if (lstat(real.c_str(), &status) != 0) return;
  if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode) && !S_ISLNK(status.st_mode)) return;
  if (tree.size() == max_image_files) throw ImageError{"has more than a million files"};
  const auto number = static_cast<std::uint32_t>(tree.size() + 1);
  // Programs compare the times of files, but those of folders change with any copy.
  tree[path.empty() ? "/" : path] = {
      number,
      status.st_mode,
      0,
      0,
      S_ISREG(status.st_mode) ? status.st_mtim.tv_sec : 0,
      S_ISLNK(status.st_mode) ? fs::read_symlink(real).string() : ""};
  if (S_ISREG(status.st_mode))
    found.stamps += formatted("{} {} ", status.st_size, status.st_mtim.tv_nsec);
  if (!S_ISDIR(status.st_mode)) return;
  std::set<std::string> names;
  for (const fs::directory_entry& each : fs::directory_iterator(real))
    names.insert(each.path().filename());
  for (const std::string& name : names) add_folder(found, real / name, path + '/' + name);
}

}  // namespace

std::string resolved_in(const ImageTree& tree, const std::string& path) {
  std::string resolved;
  int links = 0;
  append_names(tree, path, resolved, links);
  return resolved.empty() ? "/" : resolved;
}

std::string name_resolved_in(const ImageTree& tree, const std::string& path) {
  const fs::path whole = path;
  return fs::path(resolved_in(tree, whole.parent_path())) / whole.filename();
}

// The character after the slash is '0'.
std::pair<ImageTree::const_iterator, ImageTree::const_iterator> below(const ImageTree& tree,
                                                                      const std::string& folder) {
  const std::string start = folder == "/" ? "" : folder;
  return {tree.upper_bound(start + '/'), tree.lower_bound(start + '0')};
}

std::string listing_of(const ImageTree& tree) {
  std::string listing;
  for (const auto& [path, file] : tree) {
    listing +=
        formatted("{} {} {} {} {} ", file.number, file.mode, file.user, file.group, file.modified);
    ((listing += path) += '\0').append(file.target) += '\0';
  }
  return listing;
}

ImageTree tree_from(std::string_view listing) {
  ImageTree tree;
  while (!listing.empty()) {
    ImageFile file;
    for (std::uint32_t* number : {&file.number, &file.mode, &file.user, &file.group})
      take_number(listing, *number);
    take_number(listing, file.modified);
    const std::string_view path = take_until(listing, '\0');
    file.target = take_until(listing, '\0');
    tree.emplace_hint(tree.end(), path, std::move(file));
  }
  return tree;
}

PlainFolder read_plain_folder(const std::string& folder) try {
  PlainFolder found;
  add_folder(found, folder, "");
  return found;
} catch (const fs::filesystem_error& error) {
  throw ImageError{
      formatted("cannot be read: {}: {}", error.path1().string(), error.code().message())};
}

}  // namespace ballast::external
