// Makes and reads symbolic links; paths.c follows them.
#include "sim/extensions/programs/host/runtime/handlers.h"

long read_link(const Path* path, Text* target) {
  const size_t room = sizeof target->chars - 1;
  long size;
  if (own_type(path) == S_IFLNK) {
    const long file = KERNEL(open, path->own.chars, O_RDONLY);
    size = KERNEL(read, file, target->chars, room);
    KERNEL(close, file);
  } else {
    size = KERNEL(readlink, visible_file(path), target->chars, room);
  }
  if (size < 0) return size;
  target->chars[size] = 0;
  target->size = size;
  return 0;
}

long write_link(const Path* path, const char* target) {
  const long file = on_real_disk(KERNEL(open, path->own.chars, O_WRONLY | O_CREAT | O_EXCL, 0644));
  if (file < 0) return file;
  on_real_disk(KERNEL(write, file, target, length_of(target)));
  KERNEL(fchmod, file, mode_of_link_file);
  KERNEL(close, file);
  return 0;
}

long do_readlinkat(int directory_descriptor, const char* name, char* target, size_t room) {
  Text link;
  long error = resolve_process_link(directory_descriptor, name, &link);
  if (error != 0) {
    Path path;
    error = resolve_name(directory_descriptor, name, &path);
    if (error == 0) error = read_link(&path, &link);
  }
  if (error != 0) return error;
  const size_t size = least_of(link.size, room);
  memcpy(target, link.chars, size);
  return size;
}

long do_symlinkat(const char* target, int directory_descriptor, const char* name) {
  if (target[0] == 0) return -ENOENT;
  if (length_of(target) >= max_path) return -ENAMETOOLONG;
  Path path;
  long error = resolve_name(directory_descriptor, name, &path);
  if (error == 0) error = check_new_name(&path);
  if (error == 0) error = prepare_own(&path);
  if (error == 0) error = write_link(&path, target);
  if (error != 0) return error;
  ask_about((struct ControlQuestion){.what = control_linked}, path.guest.chars, "");
  notify_of_path(&path, IN_CREATE);
  return 0;
}

long do_readlink(const char* name, char* target, size_t room) {
  return do_readlinkat(AT_FDCWD, name, target, room);
}
long do_symlink(const char* target, const char* name) {
  return do_symlinkat(target, AT_FDCWD, name);
}
