// Makes folders, and removes and renames files. The machine's files can be neither removed nor
// renamed. The name of an image's file is gone once the node's disk has a change of that name.
#include "sim/extensions/programs/host/runtime/handlers.h"

static void note_name(const char* added, const char* removed) {
  ask_about((struct ControlQuestion){.what = control_named}, added, removed);
}

// Returns an error unless the file exists, and the node may change its name.
static long check_own(const Path* path) {
  if (path->image_file != 0) return 0;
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
  if (error == 0) error = is_removed_folder(&path) ? -EEXIST : check_new_name(&path);
  if (error == 0) error = prepare_own(&path);
  if (error == 0) error = on_real_disk(KERNEL(mkdir, path.own.chars, 0755));
  if (error == 0) note_new(&path, mode);
  return error;
}

long do_unlinkat(int directory_descriptor, const char* name, int flags) {
  Path path;
  long error = resolve_name(directory_descriptor, name, &path);
  if (error == 0) error = check_writable(mount_of_parent(&path));
  if (error == 0) error = check_own(&path);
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

// `call` is renameat2 or linkat.
static long name_anew(long call, int from_directory, const char* from, int to_directory,
                      const char* to, unsigned flags) {
  Path old, new;
  long error = resolve_name(from_directory, from, &old);
  if (error == 0) error = check_own(&old);
  if (error == 0) error = resolve_name(to_directory, to, &new);
  if (error == 0)
    error = call == SYS_linkat ? check_link(&old, &new) : check_rename(&old, &new, flags == 0);
  if (error == 0 && old.image_file != 0) {
    error = shared_type(&old) == S_IFDIR ? take_over_folder(&old) : take_over(&old);
    if (error == 0) error = resolve_name(to_directory, to, &new);  // It may be the same file.
  }
  if (error == 0 && simulator.is_confined && shared_type(&new) != 0)
    error = check_replacement(&old, &new, flags == 0);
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
