#include "sim/extensions/programs/images/image.h"

#include <algorithm>
#include <filesystem>
#include <map>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/images/sha256.h"
#include "sim/extensions/programs/line.h"
#include "sim/scenario/read_file.h"

namespace ballast::external {
namespace {

namespace fs = std::filesystem;

StoredImage choose(const std::vector<StoredImage>& images, const std::string& name) {
  std::vector<std::string> names;
  for (const StoredImage& each : images) {
    if (!name.empty() && each.is_called(name)) return each;
    if (!each.names.empty()) names.push_back(in_quotes(each.names.front()));
  }
  if (images.empty()) throw ImageError{"has nothing for Linux on x86-64"};
  const auto is_first = [&](const StoredImage& each) { return each.config == images[0].config; };
  if (name.empty() && std::ranges::all_of(images, is_first)) return images.front();
  throw ImageError{formatted("{}; add # and one of its names: {}",
                             name.empty() ? "is one of several" : "is not in that file",
                             first_few(names))};
}

std::optional<std::uint32_t> id_in(const std::string& word) {
  constexpr std::size_t max_digits = 9;
  if (word.empty() || word.size() > max_digits || word.find_first_not_of("0123456789") != word.npos)
    return std::nullopt;
  return static_cast<std::uint32_t>(std::stoul(word));
}

}  // namespace

const Image& Image::at(const std::string& directory, const std::string& reference) {
  static std::mutex mutex;
  static std::map<std::pair<std::string, std::string>, Image> known;
  std::string_view name = reference;
  std::error_code ignored;
  const std::string path =
      fs::weakly_canonical(fs::absolute(fs::path(directory) / take_until(name, '#')), ignored);
  const std::scoped_lock lock(mutex);
  return known.try_emplace({path, std::string(name)}, path, std::string(name), reference)
      .first->second;
}

const Image* Image::of(const Launch& launch) {
  return launch.image.empty() ? nullptr : &at(launch.directory, launch.image);
}

Image::Image(const std::string& path, const std::string& name, std::string reference)
    : path_(path), reference_(std::move(reference)) {
  if (std::error_code ignored; !fs::exists(path, ignored)) {
    const std::string wanted = name.empty() ? reference_ : name;
    throw refusal(formatted(
        "is no file or folder, and Ballast pulls nothing; run `docker save -o image.tar {}`, and "
        "name that file",
        wanted.ends_with(".tar") ? "NAME" : shell_quoted(wanted)));
  }
  if (!ImageStore::is_at(path)) return;
  try {
    stored_ = choose(store_.emplace(path).images(), name);
    const std::string text = store_->text_of(stored_.config);
    const Value config = json_of_image(text, stored_.config);
    const std::string& architecture = get(config, "architecture").text;
    if (!architecture.empty() && architecture != "amd64")
      throw ImageError{formatted("is for {}; pull or build it with --platform linux/amd64",
                                 in_quotes(architecture))};
    digest_ = sha256_of(text);
    defaults_ = get(config, "config");
    layer_digests_ = texts_of(get(get(config, "rootfs"), "diff_ids"));
  } catch (const ImageError& error) {
    throw refusal(error.sentence);
  }
}

ProgramError Image::refusal(const std::string& sentence) const {
  return {cannot_start,
          formatted(": the image {} {}", in_quotes(reference_), visible(utf8(sentence)))};
}

const Unpacked& Image::content() const try {
  const std::scoped_lock lock(mutex_);
  if (!content_ && store_) content_ = unpacked(*store_, stored_, digest_, layer_digests_);
  if (!content_) {
    PlainFolder folder = read_plain_folder(path_);
    digest_ = sha256_of(listing_of(folder.tree) + folder.stamps);
    content_ = {path_, std::move(folder.tree)};
  }
  return *content_;
} catch (const ImageError& error) {
  throw refusal(error.sentence);
}

std::string Image::digest() const {
  content();
  return digest_;
}

const ImageFile* Image::find(const std::string& path) const {
  const auto found = tree().find(resolved_in(tree(), path));
  return found == tree().end() ? nullptr : &found->second;
}

// Returns the fields of the line of /etc/passwd or /etc/group that has this name or id, or none.
std::vector<std::string> Image::entry_in(const std::string& file, const std::string& word) const {
  constexpr std::size_t field_count = 7;
  const ImageFile* found = find(file);
  if (found == nullptr || !found->target.empty()) return {};
  const std::string text = read_bytes(root() + resolved_in(tree(), file), usual_file_bytes).text;
  for (std::string_view rest = text; !rest.empty();) {
    std::vector<std::string> fields;
    for (std::string_view line = take_line(rest); fields.size() < field_count;)
      fields.emplace_back(take_until(line, ':'));
    if (fields[id_in(word) ? 2 : 0] == word) return fields;
  }
  return {};
}

Account Image::account(const std::string& given) const {
  std::string_view group = given.empty() ? get(defaults_, "User").text : given;
  const std::string name(take_until(group, ':'));
  const auto id_of = [&](const std::string& file, const std::string& word) {
    const std::vector<std::string> fields = entry_in(file, word);
    if (const auto id = id_in(fields.empty() ? word : fields[2])) return *id;
    if (word == "root") return std::uint32_t{0};
    throw refusal(formatted("has no {} in its {}", in_quotes(word), file));
  };
  const std::string user = name.empty() ? "0" : name;
  Account account{id_of("/etc/passwd", user)};
  if (const std::vector<std::string> fields = entry_in("/etc/passwd", user); !fields.empty())
    account = {account.user, id_in(fields[3]).value_or(0), fields[5]};
  if (!group.empty()) account.group = id_of("/etc/group", std::string(group));
  return account;
}

std::string working_folder_of(const Launch& launch) {
  const Image& image = *Image::of(launch);
  const std::string& given = launch.working_directory;
  return resolved_in(image.tree(),
                     given.empty() ? get(image.defaults(), "WorkingDir").text : given);
}

std::string place_on_node(const Launch& launch, const std::string& path) {
  const Image* image = Image::of(launch);
  if (image == nullptr) return path;
  constexpr std::string_view here = BALLAST_GUEST_DIRECTORY "/";
  const std::string whole =
      path.starts_with(here) ? working_folder_of(launch) + '/' + path.substr(here.size()) : path;
  return name_resolved_in(image->tree(), whole);
}

std::string command_from(const std::vector<std::string>& words) {
  std::vector<std::string> quoted;
  for (const std::string& word : words) {
    const bool is_plain = !word.empty() && word.find_first_of(" \t\n'\"\\") == word.npos;
    std::string& text = quoted.emplace_back(is_plain ? "" : "'");
    for (const char c : word) text += c == '\'' ? R"('\'')" : std::string(1, c);
    if (!is_plain) text += '\'';
  }
  return joined(quoted, " ");
}

}  // namespace ballast::external
