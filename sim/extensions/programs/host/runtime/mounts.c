// The folders and files that are file systems of their own: volumes, and those in memory.
#include "sim/extensions/programs/host/runtime/handlers.h"

// The first mount is the root, whose path is the empty text.
static struct {
  const char* path;
  bool is_read_only;
} mounts[256] = {{.path = ""}};
static int mount_count = 1;

static void add_mount(char* line) {
  if (mount_count == COUNT(mounts)) refuse("it has too many volumes", "");
  const size_t size = length_of(line), mark = length_of(BALLAST_READ_ONLY_MARK);
  const bool is_read_only = size > mark && compare(line + size - mark, BALLAST_READ_ONLY_MARK) == 0;
  if (is_read_only) line[size - mark] = 0;
  mounts[mount_count].path = line;
  mounts[mount_count++].is_read_only = is_read_only;
}

void start_mounts(const char* lines) {
  static char paths[1 << 16];
  const size_t size = length_of(lines);
  if (size >= sizeof paths) refuse("the paths of its volumes are too long", "");
  for (size_t i = 0, start = 0; i <= size; ++i) {
    paths[i] = lines[i] == '\n' ? 0 : lines[i];
    if (paths[i] != 0) continue;
    if (i > start) add_mount(paths + start);
    start = i + 1;
  }
}

int mount_of(const Path* path) {
  int found = 0;
  for (int i = 1; i < mount_count; ++i) {
    if (lies_in(path->guest.chars, mounts[i].path) && lies_in(mounts[i].path, mounts[found].path))
      found = i;
  }
  return found;
}

int mount_of_parent(const Path* path) {
  Path parent = {.guest = path->guest};
  cut_last_name(&parent.guest);
  return mount_of(&parent);
}

bool is_mount_point(const Path* path) {
  return compare(path->guest.chars, mounts[mount_of(path)].path) == 0;
}

long check_writable(int mount) { return mounts[mount].is_read_only ? -EROFS : 0; }

long check_new_name(const Path* path) {
  return path_exists(path) ? -EEXIST : check_writable(mount_of(path));
}

long check_link(const Path* old, const Path* new) {
  const long error = check_new_name(new);
  return error == 0 && mount_of(old) != mount_of(new) ? -EXDEV : error;
}

long check_rename(const Path* old, const Path* new, bool may_replace) {
  const int mount = mount_of_parent(old);
  const long error = mount != mount_of_parent(new) ? -EXDEV : check_writable(mount);
  if (error != 0) return error;
  if (!may_replace && is_mount_point(new)) return -EEXIST;
  return is_mount_point(old) || is_mount_point(new) ? -EBUSY : 0;
}

// Linux would move the volume along, and a container's next start would put it back.
void refuse_to_move_mounts(const Path* folder) {
  for (int i = 1; i < mount_count; ++i) {
    if (lies_in(mounts[i].path, folder->guest.chars))
      refuse("it renames a folder around the volume ", mounts[i].path);
  }
}
