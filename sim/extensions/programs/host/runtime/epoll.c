// Adds the descriptors that have a stand-in to an epoll. The kernel keeps watching all others.
#include "sim/extensions/programs/host/runtime/handlers.h"

typedef struct {
  int epoll;  // Descriptor::number, which copies share
  int descriptor;
  struct epoll_event wanted;
  int reported;  // SocketReadiness::changes; -1 before the first report
} Watch;

static Watch watches[2 * max_descriptors];
static int watch_count;

long do_epoll_create(void) {
  static int made;
  const long epoll = adopt(pass_to_kernel(), &stream);
  if (epoll >= 0) descriptors[epoll].number = ++made;
  return epoll;
}

static int number_of(int epoll) {
  return epoll >= 0 && epoll < descriptor_count && kind_of(epoll) == &stream
             ? descriptors[epoll].number
             : 0;
}

void stop_watching(int descriptor) {
  int epoll = number_of(descriptor);
  for (int copy = 0; copy < descriptor_count && epoll != 0; ++copy) {
    if (copy != descriptor && number_of(copy) == epoll) epoll = 0;
  }
  for (int i = watch_count; i-- > 0;) {
    if (watches[i].descriptor == descriptor || watches[i].epoll == epoll)
      watches[i] = watches[--watch_count];
  }
}

static _Noreturn void refuse_nesting(void) {
  refuse("it waits for an epoll with poll, select or another epoll", "");
}

// A program without a network may nest an epoll, as long as the kernel knows all that it watches.
void refuse_nested_epoll(int descriptor) {
  const int number = number_of(descriptor);
  if (number == 0) return;
  if (simulator.host_name[0] != 0) refuse_nesting();
  for (const Watch* each = watches; each < watches + watch_count; ++each) {
    if (each->epoll == number) refuse_nesting();
  }
}

static void mark_as_nested(int number) {
  for (int copy = 0; copy < descriptor_count; ++copy) {
    if (number_of(copy) == number) descriptors[copy].is_nested = true;
  }
}

long do_epoll_ctl(int epoll, int operation, int descriptor, const struct epoll_event* wanted) {
  refuse_nested_epoll(descriptor);
  if (number_of(descriptor) != 0) mark_as_nested(number_of(descriptor));
  if (!has_stand_in(descriptor)) return change_descriptor();
  const int number = number_of(epoll);
  if (number == 0) return -EINVAL;
  if (descriptors[epoll].is_nested) refuse_nesting();
  Watch* watch = watches;
  while (watch < watches + watch_count &&
         (watch->descriptor != descriptor || watch->epoll != number))
    ++watch;
  const bool exists = watch < watches + watch_count;
  if (exists == (operation == EPOLL_CTL_ADD)) return exists ? -EEXIST : -ENOENT;
  if (watch == watches + COUNT(watches)) return -ENOSPC;
  watch_count += !exists;
  *watch = operation == EPOLL_CTL_DEL ? watches[--watch_count]
                                      : (Watch){number, descriptor, *wanted, -1};
  has_changed = true;
  return 0;
}

// The search goes on where it has stopped, so that no socket starves if `most` is small.
long ready_events(int epoll, void* events, int most) {
  static int place;
  const int number = number_of(epoll);
  long ready = KERNEL(epoll_wait, epoll, events, most, 0);
  for (int left = watch_count; left > 0 && ready >= 0 && ready < most; --left) {
    Watch* const watch = &watches[place = (place + 1) % watch_count];
    if (watch->epoll != number) continue;
    const struct SocketReadiness socket = readiness_of(watch->descriptor);
    const uint32_t wanted = watch->wanted.events;
    const uint32_t found = socket.events & (wanted | EPOLLERR | EPOLLHUP);
    if (found == 0 || ((wanted & EPOLLET) && watch->reported == socket.changes) ||
        ((wanted & EPOLLONESHOT) && watch->reported >= 0))
      continue;
    watch->reported = socket.changes;
    ((struct epoll_event*)events)[ready++] = (struct epoll_event){found, watch->wanted.data};
  }
  return ready;
}
