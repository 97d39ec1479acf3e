// Opens, changes and syncs files; paths.c says where they lie. The simulator hears of each
// change in the private folder; see file_cache.h.
#include <sys/mman.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

// --- Inodes --------------------------------------------------------------------------------------

// The real inodes of the program's files differ between runs, so the guest sees a count. The kernel
// may give a new file the inode of a removed one.
static long number_of(const struct stat* status, bool is_new) {
  static struct {
    uint64_t inode;
    long number;
  } known[1 << 14];
  static long count;
  const uint64_t inode = status->st_ino ^ status->st_dev << 40;
  int place = (int)(inode % COUNT(known));
  for (int i = 0; i < COUNT(known) && known[place].number != 0 && known[place].inode != inode;
       ++i) {
    place = (place + 1) % COUNT(known);
  }
  if (is_new || known[place].inode != inode) known[place].number = ++count;
  known[place].inode = inode;
  return known[place].number;
}

static void note_name(const char* added, const char* removed) {
  ask_about((struct ControlQuestion){.what = control_named}, added, removed);
}

static void note_new(const Path* path) {
  ask_about(
      (struct ControlQuestion){.what = shared_type(path) == 0 ? control_named : control_copied},
      path->guest.chars, "");
  struct stat status;
  if (KERNEL(stat, path->own.chars, &status) == 0) number_of(&status, true);
}

// --- Opening -------------------------------------------------------------------------------------

// The C library finds the main thread's stack in this file. The real one has the machine's paths.
static long open_memory_map(void) {
  static const char line[] = "7e6fff800000-7e7000000000 rw-p 00000000 00:00 0 [stack]\n";
  const long file = KERNEL(memfd_create, "maps", 0);
  KERNEL(pwrite64, file, line, sizeof line - 1, 0);
  return adopt(file, project_file);
}

static long open_device(const Path* path, int flags) {
  const char* const name = path->guest.chars;
  if (compare(name, "/dev/stdin") == 0) return do_dup(0);
  if (compare(name, "/dev/stdout") == 0) return do_dup(1);
  if (compare(name, "/dev/stderr") == 0) return do_dup(2);
  const bool is_random = compare(name, "/dev/random") == 0 || compare(name, "/dev/urandom") == 0;
  return adopt(KERNEL(open, is_random ? "/dev/zero" : name, flags & ~O_CREAT),
               is_random ? entropy : shared_file);
}

static bool copy_to_own(const Path* path) {
  struct stat status;
  if (KERNEL(stat, path->shared.chars, &status) == 0 && !take_space(status.st_size)) return false;
  const long from = KERNEL(open, path->shared.chars, O_RDONLY);
  const long to = KERNEL(open, path->own.chars, O_WRONLY | O_CREAT, 0644);
  while (on_real_disk(KERNEL(sendfile, to, from, 0, 1 << 30)) > 0) continue;
  KERNEL(close, from);
  KERNEL(close, to);
  return true;
}

long inode_of(int descriptor) {
  struct stat status = {0};
  KERNEL(fstat, descriptor, &status);
  return status.st_ino;
}

void note_change(int descriptor, struct ControlQuestion change) {
  if (kind_of(descriptor) != private_file) return;
  change.number = inode_of(descriptor);
  ask(change);
}

static void note_size(int descriptor, long size) {
  note_change(descriptor, (struct ControlQuestion){.what = control_resized, .size = size});
}

static long open_own(const Path* path, int flags) {
  const bool is_new = own_type(path) == 0;
  if (is_new) {
    const int type = shared_type(path);
    if (type == S_IFDIR) return -EISDIR;
    if (type != 0 && (flags & O_CREAT) && (flags & O_EXCL)) return -EEXIST;
    if (type == 0 && (flags & O_CREAT) == 0) return -ENOENT;
    const long error = prepare_own(path);
    if (error != 0) return error;
    if (type == S_IFREG && (flags & O_TRUNC) == 0 && !copy_to_own(path)) return -ENOSPC;
    flags |= O_CREAT;
  }
  const long file =
      adopt(on_real_disk(KERNEL(open, path->own.chars, flags & ~(O_SYNC | O_DIRECT), 0644)),
            private_file);
  if (is_new && own_type(path) != 0) note_new(path);
  if (file < 0) return file;
  descriptors[file].syncs = (flags & O_DSYNC) != 0;
  if (!is_new && (flags & O_TRUNC)) note_size((int)file, 0);
  return file;
}

long do_openat(int directory_descriptor, const char* name, int flags) {
  Path path;
  const long error = resolve(directory_descriptor, name, &path);
  if (error != 0) return error;
  if ((flags & O_TMPFILE) == O_TMPFILE) return -EOPNOTSUPP;
  if (compare(path.guest.chars, "/proc/self/maps") == 0) return open_memory_map();
  if (starts_with(path.guest.chars, "/dev/") && path.shared.size > 0)
    return open_device(&path, flags);
  if (simulator.is_server && starts_with(path.guest.chars, "/var/log/") &&
      (flags & O_ACCMODE) != O_RDONLY)
    return adopt(KERNEL(dup, output_descriptor), output);
  const int own = own_type(&path);
  if ((flags & (O_ACCMODE | O_CREAT | O_TRUNC)) != 0 || own == S_IFREG)
    return open_own(&path, flags);

  const long file = KERNEL(open, visible_file(&path), flags);
  struct stat status;
  if (file < 0 || KERNEL(fstat, file, &status) != 0) return file;
  if (!S_ISDIR(status.st_mode)) return adopt(file, path.is_in_project ? project_file : shared_file);
  if (adopt(file, directory) < 0) return -EMFILE;
  memcpy(descriptors[file].path, path.guest.chars, path.guest.size + 1);
  return file;
}

long do_open(const char* name, int flags) { return do_openat(AT_FDCWD, name, flags); }
long do_creat(const char* name) { return do_open(name, O_WRONLY | O_CREAT | O_TRUNC); }
long do_memfd_create(void) { return adopt(pass_to_kernel(), project_file); }

// --- Looking -------------------------------------------------------------------------------------

// Hides the user, the file system and real time. The machine's files keep their times, by which
// Python and Java validate their caches.
static void disguise(struct stat* status, bool is_machines) {
  static const struct timespec origin = {1704067200, 0};  // 2024-01-01
  status->st_uid = status->st_gid = guest_user;
  status->st_mode &= ~(S_IWGRP | S_IWOTH);
  status->st_nlink = 1;
  status->st_blksize = page_size;
  if (S_ISDIR(status->st_mode)) status->st_size = page_size;
  status->st_blocks = (status->st_size + 511) / 512;
  if (!is_machines || !S_ISREG(status->st_mode)) {
    status->st_ino = number_of(status, false);
    status->st_dev = 1;
    status->st_mtim = origin;
  }
  status->st_atim = status->st_ctim = status->st_mtim;
}

long do_fstat(int descriptor, struct stat* status) {
  const long error = KERNEL(fstat, descriptor, status);
  if (error == 0) disguise(status, kind_of(descriptor) == shared_file);
  if (kind_of(descriptor) == simulated_socket) status->st_mode = S_IFSOCK | 0755;
  return error;
}

long do_newfstatat(int directory_descriptor, const char* name, struct stat* status, int flags) {
  if ((flags & AT_EMPTY_PATH) && (name == NULL || name[0] == 0)) {
    return do_fstat(directory_descriptor, status);
  }
  Path path;
  long error = resolve(directory_descriptor, name, &path);
  if (error != 0) return error;
  const char* const file = visible_file(&path);
  error = KERNEL(newfstatat, AT_FDCWD, file, status, flags);
  if (error == 0) disguise(status, file != path.own.chars && !path.is_in_project);
  return error;
}

long do_stat(const char* name, struct stat* status) {
  return do_newfstatat(AT_FDCWD, name, status, 0);
}
long do_lstat(const char* name, struct stat* status) {
  return do_newfstatat(AT_FDCWD, name, status, AT_SYMLINK_NOFOLLOW);
}

// Every file that exists can be written, as a private copy.
long do_faccessat(int directory_descriptor, const char* name, int mode) {
  Path path;
  const long error = resolve(directory_descriptor, name, &path);
  return error != 0 ? error : KERNEL(access, visible_file(&path), mode & ~W_OK);
}

long do_access(const char* name, int mode) { return do_faccessat(AT_FDCWD, name, mode); }

// Modes, owners and times are not kept, so these calls only look for the file.
long touch_path(const char* name) { return do_access(name, F_OK); }
long touch_path_at(int directory_descriptor, const char* name) {
  return name == NULL ? 0 : do_faccessat(directory_descriptor, name, F_OK);
}

long do_readlinkat(int directory_descriptor, const char* name, char* target, size_t room) {
  Path path;
  const long error = resolve(directory_descriptor, name, &path);
  if (error != 0) return error;
  if (compare(name, "/proc/self/exe") != 0)
    return KERNEL(readlink, visible_file(&path), target, room);
  const size_t size = guest_program.size < room ? guest_program.size : room;
  memcpy(target, guest_program.chars, size);
  return size;
}

long do_readlink(const char* name, char* target, size_t room) {
  return do_readlinkat(AT_FDCWD, name, target, room);
}

// Every file system is the node's disk, an ext4.
long do_statfs(long file, struct statfs* status) {
  enum { ext4 = 0xef53, blocks = disk_size / page_size };
  const long left = free_space() / page_size;
  *status = (struct statfs){.f_type = ext4,
                            .f_bsize = page_size,
                            .f_blocks = blocks,
                            .f_bfree = left,
                            .f_bavail = left,
                            .f_files = blocks,
                            .f_ffree = left,
                            .f_namelen = 255,
                            .f_frsize = page_size};
  return 0;
}

// --- Changing names. The machine's files can be neither removed nor renamed. ---------------------

static long resolve_own(int directory_descriptor, const char* name, Path* path) {
  const long error = resolve(directory_descriptor, name, path);
  if (error != 0) return error;
  return shared_type(path) != 0 ? -EACCES : own_type(path) == 0 ? -ENOENT : 0;
}

long do_mkdirat(int directory_descriptor, const char* name) {
  Path path;
  long error = resolve(directory_descriptor, name, &path);
  if (error == 0) error = shared_type(&path) != 0 ? -EEXIST : prepare_own(&path);
  if (error == 0) error = on_real_disk(KERNEL(mkdir, path.own.chars, 0755));
  if (error == 0) note_new(&path);
  return error;
}

long do_unlinkat(int directory_descriptor, const char* name, int flags) {
  Path path;
  long error = resolve_own(directory_descriptor, name, &path);
  if (error == 0) error = KERNEL(unlinkat, AT_FDCWD, path.own.chars, flags);
  if (error == 0) note_name("", path.guest.chars);
  return error;
}

// `call` is renameat2 or linkat.
static long name_anew(long call, int from_directory, const char* from, int to_directory,
                      const char* to, unsigned flags) {
  Path old, new;
  long error = resolve_own(from_directory, from, &old);
  if (error == 0) error = resolve(to_directory, to, &new);
  if (error == 0) error = prepare_own(&new);
  if (error != 0) return error;
  error = on_real_disk(
      system_call(call, AT_FDCWD, (long)old.own.chars, AT_FDCWD, (long)new.own.chars, flags, 0));
  if (error == 0) note_name(new.guest.chars, call == SYS_linkat ? "" : old.guest.chars);
  return error;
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

long do_mkdir(const char* name) { return do_mkdirat(AT_FDCWD, name); }
long do_unlink(const char* name) { return do_unlinkat(AT_FDCWD, name, 0); }
long do_rmdir(const char* name) { return do_unlinkat(AT_FDCWD, name, AT_REMOVEDIR); }
long do_rename(const char* from, const char* to) {
  return do_renameat(AT_FDCWD, from, AT_FDCWD, to);
}
long do_link(const char* from, const char* to) { return do_linkat(AT_FDCWD, from, AT_FDCWD, to); }

// --- Changing sizes, and syncing -----------------------------------------------------------------

long do_ftruncate(int descriptor, long size) {
  if (!may_grow_to(descriptor, size)) return -ENOSPC;
  const long error = KERNEL(ftruncate, descriptor, size);
  if (error == 0) note_size(descriptor, size);
  return error;
}

long do_truncate(const char* name, long size) {
  const long file = do_open(name, O_WRONLY);
  if (file < 0) return file;
  const long error = do_ftruncate((int)file, size);
  do_close((int)file);
  return error;
}

// File systems differ in the modes that they offer.
long do_fallocate(int descriptor, int mode, long offset, long size) {
  if (mode != 0) return -EOPNOTSUPP;
  struct stat status;
  const long error = KERNEL(fstat, descriptor, &status);
  if (error != 0 || status.st_size >= offset + size) return error;
  return do_ftruncate(descriptor, offset + size);
}

static long await_disk(long long inode, const char* folder, long result) {
  ask_about((struct ControlQuestion){.what = control_sync, .number = inode}, folder, "");
  current->ticket = simulator.ticket;
  return simulator.ticket <= simulator.durable ? result : wait_until(on_disk, never, result);
}

long sync_file(int descriptor, long result) {
  const Kind kind = kind_of(descriptor);
  if (kind == private_file) return await_disk(inode_of(descriptor), "", result);
  Path path;
  if (kind == directory && resolve(descriptor, ".", &path) == 0) {
    // The inode of a machine's folder may equal that of a private file on another file system.
    return await_disk(shared_type(&path) == 0 ? inode_of(descriptor) : 0, path.guest.chars, result);
  }
  return kind == shared_file || kind == project_file || (kind == output && simulator.is_server)
             ? result
             : -EINVAL;
}

long do_fsync(int descriptor) { return sync_file(descriptor, 0); }
long do_sync(void) { return await_disk(sync_everything, "", 0); }
long do_msync(long address, long size, int flags) { return flags & MS_SYNC ? do_sync() : 0; }
