// Opens, changes and syncs files; paths.c says where they lie. The simulator hears of each
// change in the private folder; see file_cache.h.
#include <sys/mman.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

// The copy of a machine's file keeps the mode of that file.
void note_new(const Path* path, int mode) {
  struct stat original;
  const bool is_copy = path->image_file != 0 || KERNEL(stat, path->shared.chars, &original) == 0;
  if (is_copy && path->image_file == 0) mode = original.st_mode;
  ask_about((struct ControlQuestion){.what = is_copy ? control_copied : control_named,
                                     .number = path->image_file,
                                     .size = without_umask(mode)},
            path->guest.chars, "");
  if (!is_copy) notify_of_path(path, IN_CREATE);
}

static void note_use(const Path* path, long inode) {
  if (simulator.is_confined)
    defer_about((struct ControlQuestion){.what = control_opened, .number = inode},
                path->guest.chars);
}

void note_opening(const Path* path) { note_use(path, own_inode(path)); }

long note_if_missing(const Path* path, long result) {
  if (result == -ENOENT) note_use(path, 0);
  return result;
}

void note_reading(const char* real_path) {
  // The host's own files lie in /proc. The loader's index changes with any installed library.
  if (!starts_with(real_path, "/proc/") && compare(real_path, "/etc/ld.so.cache") != 0)
    defer_about((struct ControlQuestion){.what = control_read_real}, real_path);
}

long refuse_special_file(void) {
  warn("special_file_refused",
       "a node tried to make a named pipe or a device, which its simulated disk cannot hold");
  return -EPERM;
}

long refuse_change(const Path* path) {
  if (simulator.is_confined)
    ask_about((struct ControlQuestion){.what = control_real_change}, path->guest.chars, "");
  return -EACCES;
}

// --- The kinds of files --------------------------------------------------------------------------

// A project file lies beside the program or in memory. Its times are hidden.
static const Kind project_file = {.begin_sync = sync_nothing, .is_file = true};
static const Kind shared_file = {.begin_sync = sync_nothing, .is_file = true};

static long read_entropy_at(int descriptor, struct iovec room, long offset) {
  return fill_random(room.iov_base, room.iov_len);
}

static long read_entropy(int descriptor, const struct iovec* parts, int count) {
  return count > 0 ? fill_random(parts->iov_base, parts->iov_len) : 0;
}

static const Kind entropy = {.read = read_entropy, .read_at = read_entropy_at};

static long note_access(int descriptor, long result) {
  if (result > 0) notify_of_file(descriptor, IN_ACCESS);
  return result;
}

static long read_own(int descriptor, const struct iovec* parts, int count) {
  return note_access(descriptor, pass_to_kernel());
}

static long read_own_at(int descriptor, struct iovec room, long offset) {
  return note_access(descriptor, pass_to_kernel());
}

static long write_own_at(int descriptor, const struct iovec* parts, int count, long offset) {
  const long written = write_private_file(descriptor, parts, count, offset);
  return written > 0 && descriptors[descriptor].syncs ? sync_file(descriptor, written) : written;
}

static long write_own(int descriptor, const struct iovec* parts, int count) {
  return write_own_at(descriptor, parts, count, -1);
}

// As in open(), the real file system must not decide whether direct I/O works.
static long set_flags_of_own(int descriptor, long flags) {
  return KERNEL(fcntl, descriptor, F_SETFL, flags & ~O_DIRECT);
}

// A thread may wait for a lock that ends with the descriptor.
static void close_own(int descriptor) { has_changed = true; }

static void release_own(int descriptor) {
  const bool is_read_only = (KERNEL(fcntl, descriptor, F_GETFL) & O_ACCMODE) == O_RDONLY;
  notify_of_file(descriptor, is_read_only ? IN_CLOSE_NOWRITE : IN_CLOSE_WRITE);
}

static const Kind private_file = {
    .read = read_own,
    .write = write_own,
    .read_at = read_own_at,
    .write_at = write_own_at,
    .set_flags = set_flags_of_own,
    .begin_sync = begin_sync_on_disk,
    .close = close_own,
    .release = release_own,
    .is_file = true,
};

bool is_private_file(int descriptor) { return kind_of(descriptor) == &private_file; }
bool is_shared_file(int descriptor) { return kind_of(descriptor) == &shared_file; }

// --- Opening -------------------------------------------------------------------------------------

static long open_device(const Path* path, int flags) {
  const char* const name = path->guest.chars;
  const bool is_random = compare(name, "/dev/random") == 0 || compare(name, "/dev/urandom") == 0;
  return adopt(KERNEL(open, is_random ? "/dev/zero" : name, flags & ~O_CREAT),
               is_random ? &entropy : &shared_file);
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

long take_over(Path* path) {
  Text target;
  long error = prepare_own(path);
  if (error == 0 && read_link(path, &target) == 0) {
    error = write_link(path, target.chars);
  } else if (error == 0 && !copy_to_own(path)) {
    error = -ENOSPC;
  }
  if (error != 0) return error;
  note_new(path, 0);
  note_copy_for_locks(path->image_file);
  forget_image_file(path);
  return 0;
}

long inode_of(int descriptor) {
  return descriptor >= 0 && descriptor < descriptor_count ? descriptors[descriptor].inode : 0;
}

// Bytes that do not fit among the deferred calls are still in the file when the simulator is asked.
void note_change(int descriptor, struct DeferredCall change, const struct iovec* parts, int count) {
  if (!is_private_file(descriptor)) return;
  change.number = inode_of(descriptor);
  change.wall = wall_time();
  touch_attributes(change.number, change.wall);
  if (!defer(change, parts, count))
    ask((struct ControlQuestion){change.what, change.number, change.size, .at = change.at,
                                 .wall = change.wall});
  notify_of_file(descriptor, IN_MODIFY);
}

static void note_size(int descriptor, long size) {
  note_change(descriptor, (struct DeferredCall){.what = control_resized, .size = size}, NULL, 0);
}

// Returns the error that a read-only volume causes, in Linux's order.
static long check_opening(const Path* path, int flags) {
  if (check_writable(mount_of(path)) == 0) return 0;
  const int type = own_type(path) != 0 ? own_type(path) : shared_type(path);
  if (type == 0) return flags & O_CREAT ? -EROFS : -ENOENT;
  if ((flags & O_CREAT) && (flags & O_EXCL)) return -EEXIST;
  if (type == S_IFDIR) return -EISDIR;
  return flags & (O_ACCMODE | O_TRUNC) ? -EROFS : 0;
}

static long open_own(Path* path, int flags, int mode) {
  const long refusal = check_opening(path, flags);
  if (refusal != 0) return refusal;
  if (path->image_file != 0 && shared_type(path) == S_IFREG && (flags & O_EXCL) == 0) {
    const long error = take_over(path);
    if (error != 0) return error;
  }
  const bool is_new = own_type(path) == 0;
  if (is_new) {
    const int type = shared_type(path);
    if (type == S_IFDIR) return -EISDIR;
    if (type != 0 && (flags & O_CREAT) && (flags & O_EXCL)) return -EEXIST;
    if (type == 0 && (flags & O_CREAT) == 0) return -ENOENT;
    if (type != 0 && simulator.is_confined) return refuse_change(path);
    const long error = prepare_own(path);
    if (error != 0) return error;
    if (type == S_IFREG && (flags & O_TRUNC) == 0 && !copy_to_own(path)) return -ENOSPC;
    flags |= O_CREAT;
  }
  const long file =
      adopt(on_real_disk(KERNEL(open, path->own.chars, flags & ~(O_SYNC | O_DIRECT), 0644)),
            &private_file);
  if (is_new && own_type(path) != 0) note_new(path, mode);
  if (file < 0) return file;
  descriptors[file].inode = own_inode(path);
  descriptors[file].mount = mount_of(path);
  if (!is_new && (flags & O_ACCMODE) != O_WRONLY) note_use(path, descriptors[file].inode);
  descriptors[file].syncs = (flags & O_DSYNC) != 0;
  notify_of_file((int)file, IN_OPEN);
  if (!is_new && (flags & O_TRUNC)) note_size((int)file, 0);
  return file;
}

// All that a server writes below /var/log goes to its log. The file exists, but stays empty.
static long open_log(Path* path, int flags, int mode) {
  const long refusal = check_opening(path, flags);
  if (refusal != 0) return refusal;
  const long file = own_type(path) == 0 ? open_own(path, flags, mode) : -EEXIST;
  if (file >= 0) do_close((int)file);
  return open_log_file(path->guest.chars);
}

long do_openat(int directory_descriptor, const char* name, int flags, int mode) {
  Path path;
  const bool is_exclusive = (flags & O_CREAT) && (flags & O_EXCL);
  const bool follows = !is_exclusive && (flags & O_NOFOLLOW) == 0;
  const long error = (follows ? resolve : resolve_name)(directory_descriptor, name, &path);
  if (error != 0) return error;
  if (!follows && (own_type(&path) == S_IFLNK || shared_type(&path) == S_IFLNK))
    return is_exclusive ? -EEXIST : flags & O_DIRECTORY ? -ENOTDIR : -ELOOP;
  if ((flags & O_TMPFILE) == O_TMPFILE) return -EOPNOTSUPP;
  const int named = descriptor_named(&path);
  if (named >= 0 && (flags & O_DIRECTORY)) return -ENOTDIR;
  if (named >= 0) return do_fcntl(named, flags & O_CLOEXEC ? F_DUPFD_CLOEXEC : F_DUPFD, 0);
  const long sdk_file = open_sdk_output(path.guest.chars, flags);
  if (sdk_file != -ENOENT) return sdk_file;
  if (starts_with(path.guest.chars, "/proc/") || starts_with(path.guest.chars, "/sys/")) {
    if (flags & (O_ACCMODE | O_CREAT | O_TRUNC)) return -EACCES;
    const long file = open_process_file(&path, flags);
    if (file != -ENOENT) return file;
  }
  if (starts_with(path.guest.chars, "/dev/") && path.shared.size > 0)
    return open_device(&path, flags);
  if (simulator.is_server && starts_with(path.guest.chars, "/var/log/") &&
      (flags & O_ACCMODE) != O_RDONLY)
    return open_log(&path, flags, mode);
  const int own = own_type(&path);
  if (simulator.is_server && starts_with(path.guest.chars, "/var/log/") && own == S_IFREG)
    warn("log_file_stays_empty",
         "a node read a file below /var/log, which stays empty because its lines go to the node's "
         "log");
  // `flock FILE` asks to create a file that it only reads.
  if ((flags & (O_ACCMODE | O_EXCL | O_TRUNC)) == O_RDONLY && shared_type(&path) == S_IFREG)
    flags &= ~O_CREAT;
  if ((flags & (O_ACCMODE | O_CREAT | O_TRUNC)) != 0 || own == S_IFREG)
    return note_if_missing(&path, open_own(&path, flags, mode));

  const long file = note_if_missing(&path, KERNEL(open, visible_file(&path), flags));
  struct stat status;
  if (file < 0 || KERNEL(fstat, file, &status) != 0) return file;
  if (S_ISREG(status.st_mode)) note_reading(path.shared.chars);
  const long adopted = S_ISDIR(status.st_mode)
                           ? adopt_directory(file, &path)
                           : adopt(file, path.is_in_project ? &project_file : &shared_file);
  if (adopted < 0) return adopted;
  descriptors[adopted].image_file = path.image_file;
  descriptors[adopted].mount = mount_of(&path);
  return adopted;
}

long do_open(const char* name, int flags, int mode) {
  return do_openat(AT_FDCWD, name, flags, mode);
}
long do_creat(const char* name, int mode) {
  return do_open(name, O_WRONLY | O_CREAT | O_TRUNC, mode);
}
long do_memfd_create(void) { return adopt(pass_to_kernel(), &project_file); }

// --- Looking -------------------------------------------------------------------------------------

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

// --- Changing sizes, and syncing -----------------------------------------------------------------

long do_ftruncate(int descriptor, long size) {
  if (!may_grow_to(descriptor, size)) return -ENOSPC;
  const long error = KERNEL(ftruncate, descriptor, size);
  if (error == 0) note_size(descriptor, size);
  return error;
}

long do_truncate(const char* name, long size) {
  const long file = do_open(name, O_WRONLY, 0);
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

static long long ask_for_sync(long long inode, const char* folder) {
  ask_about((struct ControlQuestion){.what = control_sync, .number = inode}, folder, "");
  return simulator.ticket <= simulator.durable ? 0 : simulator.ticket;
}

long long begin_sync_on_disk(int descriptor) {
  const char* const folder = path_of_directory(descriptor);
  return ask_for_sync(inode_of(descriptor), folder != NULL ? folder : "");
}

long outcome_of_sync(long long ticket) {
  if (simulator.failed_from != 0 && ticket >= simulator.failed_from) return -EIO;
  return ticket <= simulator.durable ? 0 : still_waiting;
}

static long await_disk(long long ticket, long result) {
  if (ticket < 0) return ticket;
  current->ticket = ticket;
  return ticket == 0 ? result : wait_until(on_disk, never, result);
}

long sync_file(int descriptor, long result) { return await_disk(begin_sync(descriptor), result); }

long do_fsync(int descriptor) { return sync_file(descriptor, 0); }
long do_sync(void) { return await_disk(ask_for_sync(sync_everything, ""), 0); }
long do_msync(long address, long size, int flags) { return flags & MS_SYNC ? do_sync() : 0; }
