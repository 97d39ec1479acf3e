// The kernel's asynchronous I/O; see io_submit(2). Reads and plain writes complete at once, as they
// do on Linux in the page cache. A request that syncs completes when the simulated disk has written
// it, and the thread goes on meanwhile.
#include <sys/mman.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

enum { max_contexts = 256, max_requests = 8192, aio_max_nr = 65536 };

// A request from its submission until the guest takes its event.
typedef struct {
  long context;
  long long ticket;  // The request waits for this sync. It is complete if this is 0.
  int eventfd;       // This is told of the completion, unless it is -1.
  struct io_event event;
} AioRequest;

static long contexts[max_contexts];
static int context_count;
static AioRequest requests[max_requests];
static int request_count;

void forget_aio(void) { context_count = request_count = 0; }

static long* find_context(long context) {
  for (long* each = contexts; each < contexts + context_count; ++each) {
    if (*each == context) return each;
  }
  return NULL;
}

// A context is the address of a ring of events. Libraries read that ring themselves only if it has
// the kernel's magic number, so a page of zeros makes them call io_getevents.
long do_io_setup(unsigned capacity, long* context) {
  if (capacity == 0 || *context != 0) return -EINVAL;
  if (capacity > aio_max_nr || context_count == max_contexts) return -EAGAIN;
  const long ring =
      do_mmap(0, page_size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (ring < 0) return ring;
  *context = contexts[context_count++] = ring;
  return 0;
}

// --- Submitting ----------------------------------------------------------------------------------

static void complete(AioRequest* request) {
  request->ticket = 0;
  if (request->eventfd >= 0 && kind_of(request->eventfd) == &stream)
    KERNEL(write, request->eventfd, &(uint64_t){1}, sizeof(uint64_t));
  has_changed = has_made_call = true;
}

// Returns the error of the submission itself. That of the transfer goes into the event.
static long transfer(const struct iocb* order, AioRequest* request) {
  const int file = order->aio_fildes, operation = order->aio_lio_opcode;
  const bool is_vector = operation == IOCB_CMD_PREADV || operation == IOCB_CMD_PWRITEV;
  const struct iovec whole = {(void*)order->aio_buf, order->aio_nbytes};
  const struct iovec* const parts = is_vector ? whole.iov_base : &whole;
  const int count = is_vector ? (int)whole.iov_len : 1;
  if (order->aio_offset < 0) return -EINVAL;
  if (order->aio_rw_flags & ~(RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_NOWAIT)) return -EOPNOTSUPP;
  if (operation == IOCB_CMD_PREAD || operation == IOCB_CMD_PREADV) {
    request->event.res = KERNEL(preadv, file, parts, count, order->aio_offset);
  } else {
    request->event.res = write_private_file(file, parts, count, order->aio_offset);
    const bool syncs = descriptors[file].syncs || (order->aio_rw_flags & (RWF_DSYNC | RWF_SYNC));
    if (request->event.res > 0 && syncs) request->ticket = begin_sync(file);
  }
  return request->event.res == -EBADF ? -EBADF : 0;
}

static long submit(long context, const struct iocb* order) {
  const int file = order->aio_fildes;
  if (request_count == max_requests) return -EAGAIN;
  if (KERNEL(fcntl, file, F_GETFD) < 0) return -EBADF;
  if (!kind_of(file)->is_file) refuse("it uses kernel AIO on something that is no file", "");
  AioRequest request = {.context = context,
                        .eventfd = order->aio_flags & IOCB_FLAG_RESFD ? (int)order->aio_resfd : -1,
                        .event = {.data = order->aio_data, .obj = (uint64_t)order}};
  switch (order->aio_lio_opcode) {
    case IOCB_CMD_FSYNC:
    case IOCB_CMD_FDSYNC:
      request.ticket = begin_sync(file);
      break;
    case IOCB_CMD_PREAD:
    case IOCB_CMD_PREADV:
    case IOCB_CMD_PWRITE:
    case IOCB_CMD_PWRITEV: {
      const long error = transfer(order, &request);
      if (error != 0) return error;
      break;
    }
    default:
      return -EINVAL;
  }
  if (request.ticket == 0) complete(&request);
  requests[request_count++] = request;
  return 0;
}

long do_io_submit(long context, long count, const struct iocb** orders) {
  if (count < 0 || find_context(context) == NULL) return -EINVAL;
  for (long done = 0; done < count; ++done) {
    const long error = submit(context, orders[done]);
    if (error != 0) return done > 0 ? done : error;
  }
  return count;
}

// --- Completing ----------------------------------------------------------------------------------

bool has_aio_on_disk(void) {
  for (const AioRequest* each = requests; each < requests + request_count; ++each) {
    if (each->ticket != 0) return true;
  }
  return false;
}

void complete_aio(void) {
  for (AioRequest* each = requests; each < requests + request_count; ++each) {
    if (each->ticket == 0) continue;
    const long outcome = outcome_of_sync(each->ticket);
    if (outcome == -EIO) each->event.res = outcome;
    if (outcome != still_waiting) complete(each);
  }
}

static long count_requests(long context, bool are_complete) {
  long count = 0;
  for (const AioRequest* each = requests; each < requests + request_count; ++each)
    count += each->context == context && (each->ticket == 0) == are_complete;
  return count;
}

// Removes complete requests, and returns their number. `events` may be null.
static long take_events(long context, long most, struct io_event* events) {
  long taken = 0;
  for (int i = 0; i < request_count; ++i) {
    if (taken < most && requests[i].context == context && requests[i].ticket == 0) {
      if (events != NULL) events[taken] = requests[i].event;
      ++taken;
    } else {
      requests[i - taken] = requests[i];
    }
  }
  request_count -= taken;
  return taken;
}

long do_io_getevents(long context, long least, long most, struct io_event* events,
                     const struct timespec* timeout) {
  if (least < 0 || least > most || find_context(context) == NULL) return -EINVAL;
  if (count_requests(context, /*are_complete=*/true) < least &&
      poll_for(span_of(timeout), 0) == still_waiting)
    return still_waiting;
  return take_events(context, most, events);
}

long do_io_destroy(long context) {
  long* const place = find_context(context);
  if (place == NULL) return -EINVAL;
  if (count_requests(context, /*are_complete=*/false) > 0) return poll_for(never, 0);
  take_events(context, max_requests, NULL);
  *place = contexts[--context_count];
  has_changed = true;
  return KERNEL(munmap, context, page_size);
}
