// Reads and changes the modes, owners and times of files. The simulator keeps those of the node's
// own files and of its image, because they are the same for all processes and outlast a crash. The
// real files behind them keep a fixed mode, so it makes no difference whether Ballast runs as root.
#include "sim/extensions/programs/host/runtime/handlers.h"

// --- Reading -------------------------------------------------------------------------------------

// The real inodes of pipes and of the project's files differ between runs, so the guest sees a
// count.
static long number_of(const struct stat* status) {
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
  if (known[place].inode != inode) known[place].number = ++count;
  known[place].inode = inode;
  return known[place].number;
}

// Returns null unless the simulator's last answer about this file still holds.
static KnownAttributes* known_attributes(long inode) {
  if (shared.attribute_edition != simulator.attribute_edition) {
    shared.attribute_edition = simulator.attribute_edition;
    shared.attribute_count = 0;
  }
  for (size_t i = 0; i < least_of(shared.attribute_count, COUNT(shared.attributes)); ++i) {
    if (shared.attributes[i].inode == inode) return &shared.attributes[i];
  }
  return NULL;
}

static const KnownAttributes* attributes_of(long inode) {
  KnownAttributes* known = known_attributes(inode);
  has_spared_question |= known != NULL;
  if (known != NULL) return known;
  ask_about((struct ControlQuestion){.what = control_stat, .number = inode}, "", "");
  known = &shared.attributes[shared.attribute_count++ % COUNT(shared.attributes)];
  *known = (KnownAttributes){inode,           simulator.result,   simulator.mode,   simulator.user,
                             simulator.group, simulator.modified, simulator.changed};
  return known;
}

void touch_attributes(long inode, Nanoseconds wall) {
  KnownAttributes* const known = known_attributes(inode);
  if (known != NULL) known->modified = known->changed = wall;
}

// Returns false for a private folder that is only the frame of the node's files in a real one.
static bool take_own_attributes(struct stat* status, long inode) {
  enum { first_own_inode = 1 << 24 };  // This lies above the counts of number_of().
  const KnownAttributes* const own = attributes_of(inode);
  if (own->file == 0 || S_ISDIR(own->mode) != S_ISDIR(status->st_mode)) return false;
  status->st_ino = first_own_inode + own->file;
  status->st_dev = 1;
  status->st_mode = own->mode;
  if (has_image) status->st_uid = own->user;
  if (has_image) status->st_gid = own->group;
  status->st_atim = status->st_mtim = timespec_of(own->modified);
  status->st_ctim = timespec_of(own->changed);
  return true;
}

// Both return the inode by which the simulator knows a file, or 0 if it does not; see control_stat.
static long inode_at(const Path* path) {
  return path->image_file != 0 ? -path->image_file : own_inode(path);
}
static long inode_behind(int descriptor) {
  const long image_file = kind_of(descriptor)->is_file ? descriptors[descriptor].image_file : 0;
  return image_file != 0 ? -image_file : inode_of(descriptor);
}

// Hides the user, the file system and real time. The machine's files keep their times, by which
// Python and Java validate their caches. `inode` is a result of the two functions above.
static void disguise(struct stat* status, long inode, bool is_machines) {
  status->st_uid = user_ids.effective;
  status->st_gid = group_ids.effective;
  status->st_nlink = 1;
  status->st_blksize = page_size;
  if (S_ISDIR(status->st_mode)) status->st_size = page_size;
  status->st_blocks = (status->st_size + 511) / 512;
  if (inode != 0 && take_own_attributes(status, inode)) return;
  status->st_mode &= ~(S_IWGRP | S_IWOTH);
  if (!is_machines || !S_ISREG(status->st_mode)) {
    status->st_ino = number_of(status);
    status->st_dev = 1;
    status->st_mtim = (struct timespec){first_second, 0};
  }
  status->st_atim = status->st_ctim = status->st_mtim;
}

static int mount_behind(int descriptor) {
  return kind_of(descriptor)->is_file ? descriptors[descriptor].mount : 0;
}

static void place_on_mount(struct stat* status, int mount) { status->st_dev += (dev_t)mount << 32; }

long do_fstat(int descriptor, struct stat* status) {
  const long error = KERNEL(fstat, descriptor, status);
  if (error != 0) return error;
  disguise(status, inode_behind(descriptor), is_shared_file(descriptor));
  place_on_mount(status, mount_behind(descriptor));
  if (kind_of(descriptor)->stat != NULL) kind_of(descriptor)->stat(descriptor, status);
  return 0;
}

long stat_path(const Path* path, struct stat* status, int flags) {
  if (descriptor_named(path) >= 0) return do_fstat(descriptor_named(path), status);
  const char* const file = visible_file(path);
  const long error = KERNEL(newfstatat, AT_FDCWD, file, status, flags & AT_SYMLINK_NOFOLLOW);
  if (error != 0) return error;
  disguise(status, inode_at(path), file != path->own.chars && !path->is_in_project);
  place_on_mount(status, mount_of(path));
  return 0;
}

long do_newfstatat(int directory_descriptor, const char* name, struct stat* status, int flags) {
  if ((flags & AT_EMPTY_PATH) && (name == NULL || name[0] == 0)) {
    return do_fstat(directory_descriptor, status);
  }
  Path path;
  const long error = resolve_with(flags, directory_descriptor, name, &path);
  return error != 0 ? error : note_if_missing(&path, stat_path(&path, status, flags));
}

long do_stat(const char* name, struct stat* status) {
  return do_newfstatat(AT_FDCWD, name, status, 0);
}
long do_lstat(const char* name, struct stat* status) {
  return do_newfstatat(AT_FDCWD, name, status, AT_SYMLINK_NOFOLLOW);
}

// Like root, the guest may read and write its own files whatever their modes are.
long do_faccessat(int directory_descriptor, const char* name, int mode) {
  Path path;
  long error = resolve(directory_descriptor, name, &path);
  if (error == 0 && (mode & W_OK) && path_exists(&path)) error = check_writable(mount_of(&path));
  if (error != 0) return error;
  if (path.image_file == 0 && own_type(&path) != S_IFREG && descriptor_named(&path) < 0)
    return note_if_missing(&path, KERNEL(access, visible_file(&path), mode & ~W_OK));
  struct stat status;
  error = stat_path(&path, &status, 0);
  return error == 0 && (mode & X_OK) && (status.st_mode & 0111) == 0 ? -EACCES : error;
}

long do_access(const char* name, int mode) { return do_faccessat(AT_FDCWD, name, mode); }

// --- Changing ------------------------------------------------------------------------------------

static int creation_mask = 022;

int without_umask(int mode) { return mode & 07777 & ~creation_mask; }

long do_umask(int mask) {
  const int before = creation_mask;
  creation_mask = mask & 0777;
  return before;
}

// Takes a name in a directory or, with a null name, the descriptor of the file itself. On one of
// the machine's files the call succeeds without an effect, unless the effect would show.
static long change_attribute(int descriptor, const char* name, int flags,
                             struct ControlQuestion change) {
  if (name == NULL || (name[0] == 0 && (flags & AT_EMPTY_PATH))) {
    if (KERNEL(fcntl, descriptor, F_GETFD) < 0) return -EBADF;
    if (check_writable(mount_behind(descriptor)) != 0) return -EROFS;
    change.number = inode_behind(descriptor);
    notify_of_file(descriptor, IN_ATTRIB);
  } else {
    Path path;
    const long error = resolve_with(flags, descriptor, name, &path);
    if (error != 0) return error;
    // The C library changes a file that it has opened with O_PATH through this folder.
    static const char open_files[] = "/proc/self/fd/";
    if (starts_with(name, open_files))
      return change_attribute(parse_number(name + length_of(open_files)), NULL, 0, change);
    change.number = inode_at(&path);
    if (change.number == 0 && shared_type(&path) == 0) return -ENOENT;
    if (check_writable(mount_of(&path)) != 0) return -EROFS;
    const bool allows_exec = change.what == control_chmod && (change.size & S_IXUSR);
    if (change.number == 0 && allows_exec && do_faccessat(descriptor, name, X_OK) != 0)
      return refuse_change(&path);
    notify_of_path(&path, IN_ATTRIB);
  }
  if (change.number != 0) ask_about(change, "", "");
  return 0;
}

long do_fchmodat(int directory_descriptor, const char* name, int mode) {
  return change_attribute(directory_descriptor, name, 0,
                          (struct ControlQuestion){.what = control_chmod, .size = mode & 07777});
}
long do_fchmod(int descriptor, int mode) { return do_fchmodat(descriptor, NULL, mode); }
long do_chmod(const char* name, int mode) { return do_fchmodat(AT_FDCWD, name, mode); }

// Without an image all users are the same, so the call only looks for the file.
long do_fchownat(int directory_descriptor, const char* name, int user, int group, int flags) {
  struct stat status;
  const long error = do_newfstatat(directory_descriptor, name, &status, flags);
  if (error != 0 || !has_image) return error;
  const bool keeps_user = user == -1 || (uid_t)user == status.st_uid;
  if (user_ids.effective != 0 && !(keeps_user && status.st_uid == user_ids.effective))
    return -EPERM;
  return change_attribute(
      directory_descriptor, name, flags,
      (struct ControlQuestion){.what = control_chown, .size = user, .at = group});
}
long do_fchown(int descriptor, int user, int group) {
  return has_image ? do_fchownat(descriptor, "", user, group, AT_EMPTY_PATH) : 0;
}
long do_chown(const char* name, int user, int group) {
  return do_fchownat(AT_FDCWD, name, user, group, 0);
}
long do_lchown(const char* name, int user, int group) {
  return do_fchownat(AT_FDCWD, name, user, group, AT_SYMLINK_NOFOLLOW);
}

// Each call takes the time of the last access, which is not kept, and then the modification time.
long do_utimensat(int directory_descriptor, const char* name, const struct timespec* times,
                  int flags) {
  struct ControlQuestion change = {.what = control_utime, .at = wall_time()};
  if (times != NULL && times[1].tv_nsec == UTIME_OMIT)
    return name == NULL ? 0 : do_faccessat(directory_descriptor, name, F_OK);
  if (times != NULL && times[1].tv_nsec != UTIME_NOW) change.at = span_of(&times[1]);
  return change_attribute(directory_descriptor, name, flags, change);
}

long do_utimes(const char* name, const struct timeval* times) {
  if (times == NULL) return do_utimensat(AT_FDCWD, name, NULL, 0);
  const struct timespec exact[] = {{0}, {times[1].tv_sec, times[1].tv_usec * 1000}};
  return do_utimensat(AT_FDCWD, name, exact, 0);
}

long do_utime(const char* name, const time_t* times) {
  return do_utimes(name, times == NULL ? NULL : (struct timeval[]){{0}, {times[1], 0}});
}
