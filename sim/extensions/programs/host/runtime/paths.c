// The guest sees the machine's files, and over them the node's private folder. Whatever the guest
// writes, at whichever path, goes into that folder; the machine's files never change. A server sees
// only those of the machine's files that the simulator allows; see real_files.h.
//
// An image takes the place of the machine's files. Its links must lead to the node's files, so the
// host follows them itself, as it does with the node's own. The kernel never gets a path with one.
#include "sim/extensions/programs/host/runtime/handlers.h"

Text guest_program;
bool has_image;
static Text private_folder, image_folder;
static bool has_private_folder;  // it is made for the first private file

void start_paths(const char* folder, const char* image, const char* working_folder) {
  append(&private_folder, folder);
  append(&image_folder, image);
  has_image = image_folder.size > 0;
  start_folders(has_image ? working_folder : BALLAST_GUEST_DIRECTORY);
  has_private_folder = KERNEL(access, folder, F_OK) == 0;
}

void cut_last_name(Text* path) {
  while (path->size > 0 && path->chars[--path->size] != '/') continue;
  path->chars[path->size] = 0;
}

static bool may_have_links(void) { return has_image || simulator.has_links; }

// The state of a lookup. Linux follows at most so many links in one.
enum { max_links = 40 };
typedef struct {
  Path* path;  // Its `guest` is the way so far, in which the root is the empty text.
  int links;
} Walk;

static long append_names(Walk* walk, const char* names, bool follows_last);

static long follow_link(Walk* walk) {
  Text target;
  if (!may_have_links() || !is_link(walk->path) || read_link(walk->path, &target) != 0) return 0;
  if (++walk->links > max_links) return -ELOOP;
  target.chars[0] == '/' ? clear(&walk->path->guest) : cut_last_name(&walk->path->guest);
  return append_names(walk, target.chars, true);
}

static long append_names(Walk* walk, const char* names, bool follows_last) {
  Text* const path = &walk->path->guest;
  while (*names != 0) {
    size_t length = 0;
    while (names[length] != 0 && names[length] != '/') ++length;
    if (length == 2 && starts_with(names, "..")) {
      cut_last_name(path);
    } else if (length > 1 || (length == 1 && names[0] != '.')) {
      append(path, "/");
      for (size_t i = 0; i < length; ++i) append(path, (char[]){names[i], 0});
      const long error = names[length] != 0 || follows_last ? follow_link(walk) : 0;
      if (error != 0) return error;
    }
    names += length + (names[length] == '/');
  }
  return 0;
}

static bool has_name(const char* path, const char* slash_and_name) {
  while (*path != 0 && !lies_in(path, slash_and_name)) ++path;
  return *path != 0;
}

// These folders describe the real machine and its load. A server has files of its own in their
// place; see servers/machine_files.h.
static bool is_hidden(const char* path) {
  static const char* const shown[] = {"/dev/null",    "/dev/zero",     "/dev/random",
                                      "/dev/urandom", "/dev/stdin",    "/dev/stdout",
                                      "/dev/stderr",  "/proc/self/fd", "/proc/self/fd/101"};
  for (int i = 0; i < COUNT(shown); ++i) {
    if (compare(path, shown[i]) == 0) return false;
  }
  return lies_in(path, "/proc") || lies_in(path, "/sys") || starts_with(path, "/dev/") ||
         starts_with(path, "/tmp/hsperfdata_");  // the running JVMs
}

// Maps the guest's working directory, and the folders above it, to the real ones.
static bool find_in_project(Path* path) {
  Text folder = {0};
  append(&folder, BALLAST_GUEST_DIRECTORY);
  append(&path->shared, ".");
  for (; folder.size > 0; cut_last_name(&folder)) {
    if (lies_in(path->guest.chars, folder.chars)) {
      append(&path->shared, path->guest.chars + folder.size);
      // Python's cache exists only if the program has run outside Ballast.
      if (has_name(path->guest.chars, "/__pycache__")) clear(&path->shared);
      return true;
    }
    append(&path->shared, "/..");
  }
  clear(&path->shared);
  return false;
}

static uint64_t with_text(uint64_t digest, const Text* text) {
  for (size_t i = 0; i <= text->size; ++i)
    digest = (digest ^ (uint8_t)text->chars[i]) * 0x100000001b3;
  return next_random(&digest);
}

enum { is_visible = 1 << (look_behind_own + 1), flag_bits = look_behind_own + 2 };

static uint64_t digest_of(const Path* path) {
  return with_text(with_text(0, &path->guest), &path->shared) >> flag_bits;
}

// The simulator's answer for a path changes only with forget_image_file(). So an entry of
// Shared::looks keeps it beside a digest of the path. A hidden file is asked about once for each
// Look, which may earn a warning. For a file of the image, this returns its number.
static long may_see(const Path* path, enum Look why) {
  const char* const name = path->guest.chars;
  // The host itself has chosen the devices and the files of /proc that are left.
  if (!simulator.is_confined || starts_with(name, "/dev/") || starts_with(name, "/proc/") ||
      lies_in(name, BALLAST_PYTHON_DIRECTORY) || lies_in(name, BALLAST_SDK_DIRECTORY) ||
      compare(name, sdk_library) == 0)
    return true;
  const uint64_t digest = digest_of(path);
  KnownLook* const entry = &shared.looks[digest % COUNT(shared.looks)];
  const bool is_known = entry->digest_and_flags >> flag_bits == digest;
  const uint64_t known = is_known ? entry->digest_and_flags : digest << flag_bits;
  has_spared_question |= is_known;
  if (known & is_visible) return entry->result;
  if (shared_type(path) == 0) return false;
  if (own_type(path) != 0) why = look_behind_own;
  if (known & 1 << why) return false;
  ask_about((struct ControlQuestion){.what = control_look, .size = why}, name, path->shared.chars);
  *entry = (KnownLook){known | (simulator.result != 0 ? is_visible : 1 << why), simulator.result};
  return simulator.result;
}

void forget_image_file(Path* path) {
  if (path->image_file == 0) return;
  shared.looks[digest_of(path) % COUNT(shared.looks)] = (KnownLook){0};
  path->image_file = 0;
  clear(&path->shared);
}

// Makes the guest's path absolute and without ., .. and links, and turns /proc/PID of this process
// into /proc/self.
static long normalize(int directory_descriptor, const char* name, bool follows_last, Walk* walk) {
  if (name == NULL) return -EFAULT;
  if (name[0] == 0) return -ENOENT;
  Text* const path = &walk->path->guest;
  clear(path);
  if (name[0] != '/') {
    const char* const start = path_of_directory(directory_descriptor);
    if (start == NULL) return -ENOTDIR;
    if (compare(start, "/") != 0) append(path, start);
  }
  const long error = append_names(walk, name, follows_last);
  if (error != 0) return error;
  const char* rest;
  if (process_in_path(path->chars, &rest) == guest_pid) {
    Text replaced = {0};
    append(&replaced, "/proc/self");
    append(&replaced, rest);
    *path = replaced;
  }
  return 0;
}

long resolve_process_link(int directory_descriptor, const char* name, Text* target) {
  Path path;
  const char* rest = "";
  long error = normalize(directory_descriptor, name, false, &(Walk){.path = &path});
  if (error == 0) error = read_process_link(path.guest.chars, target, &rest);
  return *rest != 0 ? -EINVAL : error;
}

// The node has empty files for init in /proc/1. They stand for those of every other process too, so
// that only opening them needs a special case.
static void find_own_file(Path* path) {
  const char* rest;
  const int process = process_in_path(path->guest.chars, &rest);
  const bool is_of_another = process != 0 && process != guest_pid;
  append(&path->own, private_folder.chars);
  append(&path->own, is_of_another ? "/proc/1" : path->guest.chars);
  if (!is_of_another) return;
  append(&path->own, rest);
  note_if_not_simulated(process, rest);
}

// Fills in the real paths. `on_machine` is the way to the machine's file, for the kernel.
static void find_files(Path* path, const char* on_machine) {
  const char* const name = path->guest.chars;
  clear(&path->shared);
  clear(&path->own);
  path->image_file = 0;
  path->is_in_project =
      (!has_image && find_in_project(path)) || find_python_module(path) || find_sdk_path(path);
  const bool is_shown = !path->is_in_project && !is_hidden(name);
  path->is_in_image =
      is_shown && has_image && !starts_with(name, "/dev/") && !starts_with(name, "/proc/");
  if (path->is_in_image) append(&path->shared, image_folder.chars);
  if (is_shown) append(&path->shared, has_image ? name : on_machine);
  find_own_file(path);
}

bool is_link(Path* path) {
  if (lies_in(path->guest.chars, "/proc")) return false;
  find_files(path, "");
  const int own = own_type(path);
  if (own != 0 || !path->is_in_image) return own == S_IFLNK;
  return shared_type(path) == S_IFLNK && may_see(path, look_by_name);
}

static long translate(int directory_descriptor, const char* name, bool follows_last, Path* path) {
  Walk walk = {.path = path};
  long error = normalize(directory_descriptor, name, follows_last, &walk);
  if (error != 0) return error;
  Text target;
  const char* rest;
  error = read_process_link(path->guest.chars, &target, &rest);
  if (error == 0) {
    append(&target, rest);
    return translate(AT_FDCWD, target.chars, follows_last, path);
  }
  if (error != -EINVAL) return error;
  // The machine's /var/run is a symbolic link to /run, where a node has only its own files.
  if (simulator.is_confined && !has_image && lies_in(path->guest.chars, "/var/run")) {
    const Text written = path->guest;
    return translate(AT_FDCWD, written.chars + length_of("/var"), follows_last, path);
  }
  if (path->guest.size == 0) append(&path->guest, "/");
  if (path->guest.size >= max_path) return -ENAMETOOLONG;

  // The kernel knows where .. leads after a symbolic link of the machine.
  const bool is_as_written =
      name[0] == '/' && walk.links == 0 && !lies_in(path->guest.chars, "/proc");
  find_files(path, is_as_written ? name : path->guest.chars);
  return path->own.is_cut || path->shared.is_cut ? -ENAMETOOLONG : 0;
}

long resolve_with(int flags, int directory_descriptor, const char* name, Path* path) {
  const long error = translate(directory_descriptor, name, !(flags & AT_SYMLINK_NOFOLLOW), path);
  if (error != 0) return error;
  const long seen = may_see(path, look_by_name);
  if (seen == 0) clear(&path->shared);
  if (path->is_in_image) path->image_file = seen;
  // A file of a volume must stay the same for all who hold it, so the guest sees only its copy.
  const bool needs_copy =
      path->image_file != 0 && mount_of(path) != 0 && shared_type(path) == S_IFREG;
  return needs_copy ? take_over(path) : 0;
}

long resolve(int directory_descriptor, const char* name, Path* path) {
  return resolve_with(0, directory_descriptor, name, path);
}
long resolve_name(int directory_descriptor, const char* name, Path* path) {
  return resolve_with(AT_SYMLINK_NOFOLLOW, directory_descriptor, name, path);
}

bool is_listed(const Path* folder, const char* name) {
  if (!simulator.is_confined) return true;
  Text whole = folder->guest;
  append(&whole, "/");
  append(&whole, name);
  Path path;
  if (translate(AT_FDCWD, whole.chars, false, &path) != 0) return false;
  return (path.is_in_image || !folder->is_in_image) && may_see(&path, look_in_listing);
}

int descriptor_named(const Path* path) {
  static const char* const streams[] = {"/dev/stdin", "/dev/stdout", "/dev/stderr"};
  static const char* const folders[] = {"/dev/fd/", "/proc/self/fd/"};
  const char* const name = path->guest.chars;
  for (int i = 0; i < COUNT(streams); ++i) {
    if (compare(name, streams[i]) == 0) return i;
  }
  for (int i = 0; i < COUNT(folders); ++i) {
    if (!starts_with(name, folders[i])) continue;
    const int descriptor = parse_number(name + length_of(folders[i]));
    // A file would have to be opened anew, with an offset of its own.
    if (kind_of(descriptor)->is_sequential && !is_hosts(descriptor)) return descriptor;
  }
  return -1;
}

static int mode_of(const char* file, int flags) {
  struct stat status;
  return KERNEL(newfstatat, AT_FDCWD, file, &status, flags) == 0 ? (int)status.st_mode : 0;
}

static int type_of(const char* file, int flags) { return mode_of(file, flags) & S_IFMT; }

int own_type(const Path* path) {
  const int mode = has_private_folder ? mode_of(path->own.chars, AT_SYMLINK_NOFOLLOW) : 0;
  return mode == (S_IFREG | mode_of_link_file) ? S_IFLNK : mode & S_IFMT;
}

int shared_type(const Path* path) {
  return type_of(path->shared.chars, path->is_in_image ? AT_SYMLINK_NOFOLLOW : 0);
}

bool path_exists(const Path* path) { return own_type(path) != 0 || shared_type(path) != 0; }

long own_inode(const Path* path) {
  struct stat status;
  return has_private_folder && KERNEL(lstat, path->own.chars, &status) == 0 ? status.st_ino : 0;
}

// A private folder may only be the frame for a private file. The machine's one may be a link.
const char* visible_file(const Path* path) {
  const int own = own_type(path);
  const bool is_own = own != 0 && (own != S_IFDIR || shared_type(path) == 0);
  return is_own ? path->own.chars : path->shared.chars;
}

long prepare_own(const Path* path) {
  if (lies_in(path->guest.chars, "/proc") || lies_in(path->guest.chars, "/sys")) return -EACCES;
  if (own_type(path) == 0 && !take_space(size_of_name)) return -ENOSPC;
  Path parent;
  Text name = path->guest;
  cut_last_name(&name);
  append(&name, "/");
  const long error = resolve(AT_FDCWD, name.chars, &parent);
  if (error != 0 || own_type(&parent) == S_IFDIR) return error;
  // A program may write into a hidden folder such as /dev/shm. A server has its own.
  if (!parent.is_in_project && !simulator.is_confined) parent.shared = parent.guest;
  if (own_type(&parent) != 0 || shared_type(&parent) != S_IFDIR) return -ENOENT;
  prepare_own_folder(&parent);
  return 0;
}

void prepare_own_folder(const Path* folder) {
  Text own = folder->own;
  if (!has_private_folder && on_real_disk(KERNEL(mkdir, private_folder.chars, 0700)) != 0) {
    refuse("the host cannot make the folder ", private_folder.chars);
  }
  has_private_folder = true;
  for (size_t i = private_folder.size + 1; i <= own.size; ++i) {
    const char next = own.chars[i];
    if (next != '/' && next != 0) continue;
    own.chars[i] = 0;
    on_real_disk(KERNEL(mkdir, own.chars, 0755));
    own.chars[i] = next;
  }
}

Text real_path_of(int descriptor) {
  Text link = {0}, target = {0};
  if (descriptor < 0) return target;
  append(&link, "/proc/self/fd/");
  append_number(&link, descriptor);
  KERNEL(readlink, link.chars, target.chars, sizeof target.chars - 1);
  target.size = length_of(target.chars);
  return target;
}

// Follows all symbolic links in the path of a real file.
static Text canonical_path(const char* real) {
  const long file = KERNEL(open, real, O_PATH);
  const Text target = real_path_of((int)file);
  if (target.size == 0) refuse("the host cannot follow the path ", real);
  KERNEL(close, file);
  return target;
}

// Programs find their libraries from this path, so it must not be that of a symbolic link.
void set_program(const Path* path) {
  const bool is_linked = type_of(path->shared.chars, AT_SYMLINK_NOFOLLOW) == S_IFLNK;
  guest_program = path->guest;
  if (has_image || own_type(path) != 0 || (path->is_in_project && !is_linked)) return;
  const Text target = canonical_path(path->shared.chars), project = canonical_path(".");
  guest_program = target;
  if (!lies_in(target.chars, project.chars)) return;
  clear(&guest_program);
  append(&guest_program, BALLAST_GUEST_DIRECTORY);
  append(&guest_program, target.chars + project.size);
}
