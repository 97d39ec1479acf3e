#include "sim/extensions/programs/host/volumes.h"

#include <sys/stat.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "sim/base/escape.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/images/image.h"
#include "sim/scenario/read_file.h"

namespace ballast::external {
namespace {

ProgramError refusal(const std::string& volume, const std::string& why) {
  return {cannot_start, ": the volume " + excerpt(volume) + " " + why};
}

std::set<std::string> places_of(std::vector<std::string> volumes, const Launch& launch) {
  const Image* image = Image::of(launch);
  if (image != nullptr) {
    for (const Value& each : get(image->defaults(), "Volumes").children)
      volumes.push_back(each.key);
  }
  std::set<std::string> places;
  for (const std::string& volume : volumes) {
    std::string place = place_on_node(launch, guest_path(volume));
    if (image != nullptr) place = resolved_in(image->tree(), place);
    if (place.ends_with('/')) place.pop_back();
    if (place.empty() || place.contains('\n')) throw refusal(volume, "cannot be mounted there");
    places.insert(std::move(place));
  }
  return places;
}

// Copies the files of an image into volumes, except where a folder of the scenario hides them.
class ImageCopier {
 public:
  ImageCopier(const Image* image, const std::vector<InstalledFile>& given) : image_(image) {
    for (const InstalledFile& file : given) {
      if (!file.key.empty() && file.path.ends_with('/')) own_folders_.insert(file.path);
    }
  }

  void add_volume(const std::string& place) {
    const ImageFile* folder = image_ == nullptr ? nullptr : image_->find(place);
    if (is_hidden(place) || folder == nullptr) {
      if (!std::ranges::contains(copies, place + '/', &InstalledFile::path))
        copies.push_back({place + '/', "", place});
      return;
    }
    if (!S_ISDIR(folder->mode)) throw refusal(place, "is a file in the image");
    copies.push_back(copy_of(place, *folder, place));
    copies.back().key = place;  // It hides the image's folder.
    const auto [first, end] = below(image_->tree(), place);
    for (const auto& [path, file] : std::ranges::subrange(first, end)) {
      if (!is_hidden(path)) copies.push_back(copy_of(path, file, place));
    }
    own_folders_.insert(place + '/');
  }

  std::vector<InstalledFile> copies;

 private:
  bool is_hidden(const std::string& path) const {
    return std::ranges::any_of(
        own_folders_, [&](const std::string& folder) { return (path + '/').starts_with(folder); });
  }

  InstalledFile copy_of(const std::string& path, const ImageFile& file, const std::string& volume) {
    InstalledFile copy{.path = S_ISDIR(file.mode) ? path + '/' : path,
                       .text = file.target,
                       .mode = S_ISLNK(file.mode) ? file.mode : file.mode & ALLPERMS,
                       .origin = InstalledFile::Origin{file.user, file.group, file.modified}};
    if (S_ISREG(file.mode)) {
      FileText content = ballast::read_bytes(image_->root() + path, disk_size);
      if (content.status != FileStatus::complete)
        throw refusal(volume, "cannot get " + excerpt(path) + ": " + content.why);
      copy.text = std::move(content.text);
    }
    if ((bytes_ += size_of_name + copy.text.size()) > disk_size)
      throw refusal(volume, "begins with more than the 1 GiB of a node's disk");
    return copy;
  }

  const Image* image_;
  std::set<std::string> own_folders_;
  std::size_t bytes_ = 0;
};

}  // namespace

MachineSetup with_volumes(MachineSetup setup, const Launch& launch) {
  const std::set<std::string> places = places_of(setup.volumes, launch);
  ImageCopier copier(Image::of(launch), setup.files);
  for (const std::string& place : places) copier.add_volume(place);
  setup.volumes.assign_range(places);
  // Later files replace earlier ones.
  setup.files.insert_range(setup.files.begin(), copier.copies | std::views::as_rvalue);
  return setup;
}

}  // namespace ballast::external
