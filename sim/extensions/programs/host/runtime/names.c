// Makes folders, and removes and renames files. The machine's files can be neither removed nor
// renamed. The name of an image's file is gone once the node's disk has a change of that name.
#include "sim/extensions/programs/host/runtime/handlers.h"

static void note_name(const char* added, const char* removed) {
  ask_about((struct ControlQuestion){.what = control_named}, added, removed);
}

// The first mount is the root, whose path is the empty text.
static const char* mount_points[256] = {""};
static int mount_count = 1;

void start_mounts(const char* lines) {
  static char paths[1 << 16];
  if (length_of(lines) >= sizeof paths) refuse("the paths of its volumes are too long", "");
  for (size_t i = 0; lines[i] != 0; ++i) {
    if (lines[i] == '\n') continue;
    paths[i] = lines[i];
    if (i > 0 && paths[i - 1] != 0) continue;
    if (mount_count == COUNT(mount_points)) refuse("it has too many volumes", "");
    mount_points[mount_count++] = paths + i;
  }
}

int mount_of(const Path* path) {
  int found = 0;
  for (int i = 1; i < mount_count; ++i) {
    if (lies_in(path->guest.chars, mount_points[i]) &&
        lies_in(mount_points[i], mount_points[found]))
      found = i;
  }
  return found;
}

static bool is_mount_point(const Path* path) {
  return compare(path->guest.chars, mount_points[mount_of(path)]) == 0;
}

// Linux would move the volume along, and a container's next start would put it back.
static void refuse_to_move_mounts(const Path* folder) {
  for (int i = 1; i < mount_count; ++i) {
    if (lies_in(mount_points[i], folder->guest.chars))
      refuse("it renames a folder around the volume ", mount_points[i]);
  }
}

// Finds a file whose name the node may change.
static long resolve_own(int directory_descriptor, const char* name, Path* path) {
  const long error = resolve_name(directory_descriptor, name, path);
  if (error != 0 || path->image_file != 0) return error;
  if (lies_in(path->guest.chars, "/proc") && own_type(path) != 0) return -EACCES;
  return shared_type(path) != 0 ? refuse_change(path) : own_type(path) == 0 ? -ENOENT : 0;
}

// Returns the error for removing or replacing the image's file as a folder, or as any other file.
static long check_removal(const Path* path, bool as_folder) {
  if (shared_type(path) != S_IFDIR) return as_folder ? -ENOTDIR : 0;
  return !as_folder ? -EISDIR : is_empty_folder(path) ? 0 : -ENOTEMPTY;
}

long do_mkdirat(int directory_descriptor, const char* name, int mode) {
  Path path;
  long error = resolve_name(directory_descriptor, name, &path);
  if (error == 0)
    error = shared_type(&path) != 0 || is_removed_folder(&path) ? -EEXIST : prepare_own(&path);
  if (error == 0) error = on_real_disk(KERNEL(mkdir, path.own.chars, 0755));
  if (error == 0) note_new(&path, mode);
  return error;
}

long do_unlinkat(int directory_descriptor, const char* name, int flags) {
  Path path;
  long error = resolve_own(directory_descriptor, name, &path);
  const bool as_folder = flags & AT_REMOVEDIR;
  if (error == 0 && is_mount_point(&path) && as_folder == (own_type(&path) != S_IFREG))
    error = -EBUSY;
  if (error == 0 && path.image_file != 0) error = check_removal(&path, as_folder);
  if (error == 0 && path.image_file != 0) error = prepare_own(&path);
  if (error != 0) return error;
  const struct stat removed = status_for_watches(&path);
  if (own_type(&path) != 0) error = KERNEL(unlinkat, AT_FDCWD, path.own.chars, flags);
  if (error != 0) return error;
  note_name("", path.guest.chars);
  forget_image_file(&path);
  if (as_folder) follow_removal(&path);
  notify_of_removal(&path, &removed);
  return 0;
}

// Returns the error for giving a file the name of one of the image or the machine.
static long check_replacement(const Path* old, const Path* new, bool may_replace) {
  if (!may_replace) return -EEXIST;
  return new->image_file == 0 ? refuse_change(new) : check_removal(new, own_type(old) == S_IFDIR);
}

// As in Docker's overlay, a folder of the image cannot be renamed, except within a volume.
static long take_over_folder(Path* path) {
  const long error = mount_of(path) != 0 ? prepare_own(path) : -EXDEV;
  if (error != 0) return error;
  ask_about((struct ControlQuestion){.what = control_take_folder}, path->guest.chars, "");
  memset(shared.looks, 0, sizeof shared.looks);
  return 0;
}

static int mount_of_parent(const Path* path) {
  Path parent = {.guest = path->guest};
  cut_last_name(&parent.guest);
  return mount_of(&parent);
}

// Returns the error that the mounts cause for a new name, in Linux's order.
static long check_mounts(const Path* old, const Path* new, bool links, bool must_be_new) {
  if (links) return is_mount_point(new) ? -EEXIST : mount_of(old) != mount_of(new) ? -EXDEV : 0;
  if (mount_of_parent(old) != mount_of_parent(new)) return -EXDEV;
  if (must_be_new && is_mount_point(new)) return -EEXIST;
  return is_mount_point(old) || is_mount_point(new) ? -EBUSY : 0;
}

// `call` is renameat2 or linkat.
static long name_anew(long call, int from_directory, const char* from, int to_directory,
                      const char* to, unsigned flags) {
  Path old, new;
  long error = resolve_own(from_directory, from, &old);
  if (error == 0) error = resolve_name(to_directory, to, &new);
  if (error == 0) error = check_mounts(&old, &new, call == SYS_linkat, flags != 0);
  if (error == 0 && old.image_file != 0) {
    error = shared_type(&old) == S_IFDIR ? take_over_folder(&old) : take_over(&old);
    if (error == 0) error = resolve_name(to_directory, to, &new);  // It may be the same file.
  }
  if (error == 0 && simulator.is_confined && shared_type(&new) != 0)
    error = check_replacement(&old, &new, call != SYS_linkat && flags == 0);
  if (error == 0) error = prepare_own(&new);
  if (error != 0) return error;
  const struct stat replaced = status_for_watches(&new);
  error = on_real_disk(
      system_call(call, AT_FDCWD, (long)old.own.chars, AT_FDCWD, (long)new.own.chars, flags, 0));
  if (error != 0) return error;
  note_name(new.guest.chars, call == SYS_linkat ? "" : old.guest.chars);
  forget_image_file(&new);
  if (own_type(&new) == S_IFDIR && compare(old.guest.chars, new.guest.chars) != 0) {
    refuse_to_move_mounts(&old);
    follow_removal(&new);
    follow_rename(&old, &new);
  }
  call == SYS_linkat ? notify_of_path(&new, IN_CREATE) : notify_of_rename(&old, &new, &replaced);
  return 0;
}

long do_renameat2(int from_directory, const char* from, int to_directory, const char* to,
                  unsigned flags) {
  enum { no_replace = 1 };  // file systems differ in the other flags that they offer
  if (flags > no_replace) return -EINVAL;
  return name_anew(SYS_renameat2, from_directory, from, to_directory, to, flags);
}
long do_renameat(int from_directory, const char* from, int to_directory, const char* to) {
  return do_renameat2(from_directory, from, to_directory, to, 0);
}
long do_linkat(int from_directory, const char* from, int to_directory, const char* to) {
  return name_anew(SYS_linkat, from_directory, from, to_directory, to, 0);
}

long do_mkdir(const char* name, int mode) { return do_mkdirat(AT_FDCWD, name, mode); }
long do_unlink(const char* name) { return do_unlinkat(AT_FDCWD, name, 0); }
long do_rmdir(const char* name) { return do_unlinkat(AT_FDCWD, name, AT_REMOVEDIR); }
long do_rename(const char* from, const char* to) {
  return do_renameat(AT_FDCWD, from, AT_FDCWD, to);
}
long do_link(const char* from, const char* to) { return do_linkat(AT_FDCWD, from, AT_FDCWD, to); }
