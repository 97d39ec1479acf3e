// Tells a node of the changes that its processes make to its files; see inotify(7). The kernel's
// own inotify would also report what the simulator does to them, and allows a user only 128
// instances.
//
// Unlike Linux, the host reports no reading of a folder or of the machine's files, and it ends the
// watch of a removed file even if the file is still open. truncate() and the bind() of a unix
// socket also show as an opening and a closing.
#include <sys/ioctl.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

enum { max_instances = 32, max_watches = 8192, queue_size = 1 << 19 };

typedef struct inotify_event Event;

typedef struct {
  bool exists;
  int last_watch_id;
  int size, last_event;    // Both are offsets in the queue of the instance.
  unsigned short changes;  // See SocketReadiness.
} Instance;

typedef struct {
  int instance, id;
  uint64_t device, inode;  // These are of the real file.
  uint32_t mask;
} FileWatch;

static struct __attribute__((aligned(page_size))) {
  int watch_count;
  uint32_t last_cookie;
  Instance instances[max_instances];
  FileWatch watches[max_watches];
  char queues[max_instances][queue_size];
} inotify;

void start_inotify(void) { share_among_processes(&inotify, sizeof inotify); }

// --- Queues --------------------------------------------------------------------------------------

static void enqueue(int number, const Event* head, const char* name) {
  Event event = *head;
  Instance* const instance = &inotify.instances[number];
  event.len = *name == 0 ? 0 : (length_of(name) + sizeof event) & -sizeof event;
  // The last place is kept for the news that events were lost.
  if (instance->size + 2 * sizeof event + event.len > queue_size) {
    event = (Event){.wd = -1, .mask = IN_Q_OVERFLOW};
    name = "";
  }
  const Event* const last = (Event*)(inotify.queues[number] + instance->last_event);
  const bool is_repeated = instance->size > 0 && last->wd == event.wd && last->mask == event.mask &&
                           compare(last->len == 0 ? "" : last->name, name) == 0;
  if (is_repeated) return;
  Event* const place = (Event*)(inotify.queues[number] + instance->size);
  *place = event;
  memset(place->name, 0, event.len);
  memcpy(place->name, name, length_of(name));
  instance->last_event = instance->size;
  instance->size += sizeof event + event.len;
  ++instance->changes;
  has_changed = true;
}

static Instance* instance_of(int descriptor) {
  return &inotify.instances[descriptors[descriptor].number];
}

static struct SocketReadiness readiness_of_changes(int descriptor) {
  return (struct SocketReadiness){
      .events = instance_of(descriptor)->size > 0 ? POLLIN | POLLRDNORM : 0,
      .changes = instance_of(descriptor)->changes};
}

static long ioctl_of_changes(int descriptor, unsigned request, long argument) {
  if (request != FIONREAD) return usual_ioctl(descriptor, request, argument);
  *(int*)argument = instance_of(descriptor)->size;
  return 0;
}

static long read_changes(int descriptor, const struct iovec* parts, int count) {
  if (count == 0) return 0;
  const struct iovec room = *parts;
  Instance* const instance = instance_of(descriptor);
  char* const queue = inotify.queues[descriptors[descriptor].number];
  if (instance->size == 0) return await_input(descriptor, 0);
  int taken = 0;
  while (taken < instance->size) {
    const size_t end = taken + sizeof(Event) + ((Event*)(queue + taken))->len;
    if (end > room.iov_len) break;
    taken = (int)end;
  }
  if (taken == 0) return -EINVAL;
  memcpy(room.iov_base, queue, taken);
  instance->size -= taken;
  instance->last_event = instance->size == 0 ? 0 : instance->last_event - taken;
  memcpy(queue, queue + taken, instance->size);  // The host's memcpy copies from low to high.
  return taken;
}

// --- Instances and watches -----------------------------------------------------------------------

// The last watch takes the place of this one.
static void end_watch(FileWatch* watch) {
  enqueue(watch->instance, &(Event){.wd = watch->id, .mask = IN_IGNORED}, "");
  *watch = inotify.watches[--inotify.watch_count];
}

static void release_instance(int descriptor) {
  for (int i = inotify.watch_count; i-- > 0;) {
    if (inotify.watches[i].instance == descriptors[descriptor].number)
      end_watch(&inotify.watches[i]);
  }
  instance_of(descriptor)->exists = false;
}

static const Kind change_queue = {
    .read = read_changes,
    .write = refuse_write,
    .readiness = readiness_of_changes,
    .ioctl = ioctl_of_changes,
    .release = release_instance,
    .read_may_wait = true,
    .is_sequential = true,
};

long do_inotify_init1(int flags) {
  int number = 0;
  while (number < max_instances && inotify.instances[number].exists) ++number;
  const long descriptor = number == max_instances ? -EMFILE : open_stand_in(&change_queue, flags);
  if (descriptor < 0) return descriptor;
  descriptors[descriptor].number = number;
  inotify.instances[number] = (Instance){.exists = true};
  return descriptor;
}

long do_inotify_init(void) { return do_inotify_init1(0); }

static bool is_watch_of(const FileWatch* watch, const struct stat* file) {
  return watch->inode == file->st_ino && watch->device == file->st_dev;
}

// The node's new files in a folder of the machine appear in the private folder with the same path.
// So that one is made now, and watched.
static long find_file_to_watch(const char* name, struct stat* file) {
  Path path;
  const long error = resolve(AT_FDCWD, name, &path);
  if (error != 0) return error;
  if (shared_type(&path) == S_IFDIR) prepare_own_folder(&path);
  return KERNEL(stat, own_type(&path) != 0 ? path.own.chars : path.shared.chars, file);
}

long do_inotify_add_watch(int descriptor, const char* name, uint32_t mask) {
  if (kind_of(descriptor) != &change_queue || mask == 0) return -EINVAL;
  struct stat file;
  const long error = find_file_to_watch(name, &file);
  if (error != 0) return error;
  if ((mask & IN_ONLYDIR) && !S_ISDIR(file.st_mode)) return -ENOTDIR;
  const int instance = descriptors[descriptor].number;
  for (FileWatch* each = inotify.watches; each < inotify.watches + inotify.watch_count; ++each) {
    if (each->instance != instance || !is_watch_of(each, &file)) continue;
    if (mask & IN_MASK_CREATE) return -EEXIST;
    each->mask = mask | (mask & IN_MASK_ADD ? each->mask : 0);
    return each->id;
  }
  if (inotify.watch_count == max_watches) return -ENOSPC;
  const int id = ++instance_of(descriptor)->last_watch_id;
  inotify.watches[inotify.watch_count++] =
      (FileWatch){instance, id, file.st_dev, file.st_ino, mask};
  return id;
}

long do_inotify_rm_watch(int descriptor, int id) {
  if (kind_of(descriptor) != &change_queue) return -EINVAL;
  for (FileWatch* each = inotify.watches; each < inotify.watches + inotify.watch_count; ++each) {
    if (each->instance != descriptors[descriptor].number || each->id != id) continue;
    end_watch(each);
    return 0;
  }
  return -EINVAL;
}

// --- Events --------------------------------------------------------------------------------------

static void tell_watches(const struct stat* file, uint32_t event, uint32_t cookie,
                         const char* name) {
  for (int i = inotify.watch_count; i-- > 0;) {
    FileWatch* const watch = &inotify.watches[i];
    if (!is_watch_of(watch, file)) continue;
    const bool is_wanted = watch->mask & event & IN_ALL_EVENTS;
    if (is_wanted)
      enqueue(watch->instance, &(Event){.wd = watch->id, .mask = event, .cookie = cookie}, name);
    if (event == IN_DELETE_SELF || (is_wanted && (watch->mask & IN_ONESHOT))) end_watch(watch);
  }
}

static uint32_t folder_flag(const struct stat* file) {
  return S_ISDIR(file->st_mode) ? IN_ISDIR : 0;
}

static void tell_folder(Text real_path, const struct stat* file, uint32_t event, uint32_t cookie) {
  cut_last_name(&real_path);
  const char* const name = real_path.chars + real_path.size + 1;
  struct stat folder;
  if (KERNEL(stat, real_path.chars, &folder) == 0)
    tell_watches(&folder, event | folder_flag(file), cookie, name);
}

struct stat status_for_watches(const Path* path) {
  struct stat file = {0};
  if (inotify.watch_count > 0) KERNEL(lstat, path->own.chars, &file);
  return file;
}

void notify_of_file(int descriptor, uint32_t event) {
  if (inotify.watch_count == 0 || !is_private_file(descriptor)) return;
  struct stat file;
  if (KERNEL(fstat, descriptor, &file) != 0 || file.st_nlink == 0) return;
  tell_folder(real_path_of(descriptor), &file, event, 0);
  tell_watches(&file, event, 0, "");
}

// A file that has a watch when it gets a name has got a further link, which is an attribute.
void notify_of_path(const Path* path, uint32_t event) {
  const struct stat file = status_for_watches(path);
  if (file.st_ino == 0) return;
  if (event == IN_CREATE) tell_watches(&file, IN_ATTRIB, 0, "");
  tell_folder(path->own, &file, event, 0);
  if (event != IN_CREATE) tell_watches(&file, event | folder_flag(&file), 0, "");
}

static void end_watches_if_gone(const struct stat* unlinked) {
  if (S_ISDIR(unlinked->st_mode) || unlinked->st_nlink == 1)
    tell_watches(unlinked, IN_DELETE_SELF, 0, "");
}

void notify_of_removal(const Path* path, const struct stat* removed) {
  if (removed->st_ino == 0) return;
  if (!S_ISDIR(removed->st_mode)) tell_watches(removed, IN_ATTRIB, 0, "");
  end_watches_if_gone(removed);
  tell_folder(path->own, removed, IN_DELETE, 0);
}

void notify_of_rename(const Path* from, const Path* to, const struct stat* replaced) {
  const struct stat file = status_for_watches(to);
  if (file.st_ino == replaced->st_ino) return;
  const uint32_t cookie = ++inotify.last_cookie;
  tell_folder(from->own, &file, IN_MOVED_FROM, cookie);
  tell_folder(to->own, &file, IN_MOVED_TO, cookie);
  tell_watches(replaced, IN_ATTRIB | folder_flag(replaced), 0, "");
  tell_watches(&file, IN_MOVE_SELF, 0, "");
  end_watches_if_gone(replaced);
}
