// The guest sees the machine's files, and over them the node's private folder. Whatever the guest
// writes, at whichever path, goes into that folder; the machine's files never change. A server sees
// only those of the machine's files that the simulator allows; see real_files.h.
#include "sim/extensions/programs/host/runtime/handlers.h"

Text guest_program, guest_directory;
static Text private_folder;
static bool has_private_folder;  // it is made for the first private file

void start_paths(const char* folder) {
  append(&private_folder, folder);
  append(&guest_directory, BALLAST_GUEST_DIRECTORY);
  has_private_folder = KERNEL(access, folder, F_OK) == 0;
}

void cut_last_name(Text* path) {
  while (path->size > 0 && path->chars[--path->size] != '/') continue;
  path->chars[path->size] = 0;
}

// Appends the names of a path to another, in which the root is the empty text.
static void append_names(Text* path, const char* names) {
  while (*names != 0) {
    size_t length = 0;
    while (names[length] != 0 && names[length] != '/') ++length;
    if (length == 2 && starts_with(names, "..")) {
      cut_last_name(path);
    } else if (length > 1 || (length == 1 && names[0] != '.')) {
      append(path, "/");
      for (size_t i = 0; i < length; ++i) append(path, (char[]){names[i], 0});
    }
    names += length + (names[length] == '/');
  }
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

// The simulator's answer for a path never changes. So an entry of Shared::looks keeps it beside a
// digest of the path. A hidden file is asked about once for each Look, which may earn a warning.
static bool may_see(const Path* path, enum Look why) {
  const char* const name = path->guest.chars;
  // The host itself has chosen the devices and the files of /proc that are left.
  if (!simulator.is_confined || starts_with(name, "/dev/") || starts_with(name, "/proc/") ||
      lies_in(name, BALLAST_PYTHON_DIRECTORY) || lies_in(name, BALLAST_SDK_DIRECTORY) ||
      compare(name, sdk_library) == 0)
    return true;
  enum { is_visible = 1 << (look_behind_own + 1), flag_bits = look_behind_own + 2 };
  const uint64_t digest = with_text(with_text(0, &path->guest), &path->shared) >> flag_bits;
  uint64_t* const entry = &shared.looks[digest % COUNT(shared.looks)];
  const uint64_t known = *entry >> flag_bits == digest ? *entry : digest << flag_bits;
  has_spared_question |= *entry == known;
  if (known & is_visible) return true;
  if (shared_type(path) == 0) return false;
  if (own_type(path) != 0) why = look_behind_own;
  if (known & 1 << why) return false;
  ask_about((struct ControlQuestion){.what = control_look, .size = why}, name, path->shared.chars);
  *entry = known | (simulator.result != 0 ? is_visible : 1 << why);
  return simulator.result != 0;
}

// Makes `path` absolute and without . and .., and turns /proc/PID of this process into /proc/self.
static long normalize(int directory_descriptor, const char* name, Text* path) {
  if (name == NULL) return -EFAULT;
  if (name[0] == 0) return -ENOENT;
  clear(path);
  if (name[0] != '/') {
    const char* const start = directory_descriptor == AT_FDCWD
                                  ? guest_directory.chars
                                  : path_of_directory(directory_descriptor);
    if (start == NULL) return -ENOTDIR;
    append_names(path, start);
  }
  append_names(path, name);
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
  Text path;
  const char* rest = "";
  long error = normalize(directory_descriptor, name, &path);
  if (error == 0) error = read_process_link(path.chars, target, &rest);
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

static long translate(int directory_descriptor, const char* name, Path* path) {
  long error = normalize(directory_descriptor, name, &path->guest);
  if (error != 0) return error;
  clear(&path->shared);
  clear(&path->own);
  Text target;
  const char* rest;
  error = read_process_link(path->guest.chars, &target, &rest);
  if (error == 0) {
    append(&target, rest);
    return translate(AT_FDCWD, target.chars, path);
  }
  if (error != -EINVAL) return error;
  // /var/run is a symbolic link to /run, and a node can have no such links.
  if (simulator.is_confined && lies_in(path->guest.chars, "/var/run")) {
    const Text written = path->guest;
    return translate(AT_FDCWD, written.chars + length_of("/var"), path);
  }
  if (path->guest.size == 0) append(&path->guest, "/");
  if (path->guest.size >= max_path) return -ENAMETOOLONG;

  path->is_in_project = find_in_project(path) || find_python_module(path) || find_sdk_path(path);
  if (!path->is_in_project && !is_hidden(path->guest.chars)) {
    // The kernel knows where .. leads after a symbolic link.
    const bool is_as_written = name[0] == '/' && !lies_in(path->guest.chars, "/proc");
    append(&path->shared, is_as_written ? name : path->guest.chars);
  }
  find_own_file(path);
  return path->own.is_cut || path->shared.is_cut ? -ENAMETOOLONG : 0;
}

long resolve(int directory_descriptor, const char* name, Path* path) {
  const long error = translate(directory_descriptor, name, path);
  if (error == 0 && !may_see(path, look_by_name)) clear(&path->shared);
  return error;
}

bool is_listed(const Path* folder, const char* name) {
  if (!simulator.is_confined) return true;
  Text whole = folder->guest;
  append(&whole, "/");
  append(&whole, name);
  Path path;
  return translate(AT_FDCWD, whole.chars, &path) == 0 && may_see(&path, look_in_listing);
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

static int type_of(const char* file, int flags) {
  struct stat status;
  return KERNEL(newfstatat, AT_FDCWD, file, &status, flags) == 0 ? status.st_mode & S_IFMT : 0;
}

int own_type(const Path* path) {
  return has_private_folder ? type_of(path->own.chars, AT_SYMLINK_NOFOLLOW) : 0;
}

int shared_type(const Path* path) { return type_of(path->shared.chars, 0); }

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
  const bool is_link = type_of(path->shared.chars, AT_SYMLINK_NOFOLLOW) == S_IFLNK;
  guest_program = path->guest;
  if (own_type(path) != 0 || (path->is_in_project && !is_link)) return;
  const Text target = canonical_path(path->shared.chars), project = canonical_path(".");
  guest_program = target;
  if (!lies_in(target.chars, project.chars)) return;
  clear(&guest_program);
  append(&guest_program, BALLAST_GUEST_DIRECTORY);
  append(&guest_program, target.chars + project.size);
}

long do_getcwd(char* path, size_t room) {
  if (room <= guest_directory.size) return -ERANGE;
  memcpy(path, guest_directory.chars, guest_directory.size + 1);
  return guest_directory.size + 1;
}

static long change_directory(int directory_descriptor, const char* name) {
  Path path;
  const long error = resolve(directory_descriptor, name, &path);
  if (error != 0) return error;
  const int type = type_of(visible_file(&path), 0);
  if (type != S_IFDIR) return type == 0 ? -ENOENT : -ENOTDIR;
  guest_directory = path.guest;
  return 0;
}

long do_chdir(const char* name) { return change_directory(AT_FDCWD, name); }
long do_fchdir(int descriptor) { return change_directory(descriptor, "."); }
