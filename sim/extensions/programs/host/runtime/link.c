// The host's side of control.h, and the guest's standard output.
#include "sim/extensions/programs/host/runtime/host.h"

struct ControlAnswer simulator;
bool has_spared_question;

static char gathered[1 << 16];
static size_t gathered_size;

void flush_output(void) {
  for (size_t done = 0; done < gathered_size;) {
    const long written = KERNEL(write, output_descriptor, gathered + done, gathered_size - done);
    if (written < 0) break;
    done += written;
  }
  gathered_size = 0;
}

long write_output(const char* bytes, size_t size) {
  for (size_t left = size; left > 0;) {
    if (gathered_size == sizeof gathered) flush_output();
    const size_t room = sizeof gathered - gathered_size;
    const size_t part = left < room ? left : room;
    memcpy(gathered + gathered_size, bytes + size - left, part);
    gathered_size += part;
    left -= part;
  }
  return size;
}

void ask(struct ControlQuestion question) {
  ask_with(question, (struct iovec){0}, (struct iovec){0});
}

void ask_about(struct ControlQuestion question, const char* path, const char* second_path) {
  question.wall = wall_time();
  question.user = user_ids.effective;
  question.group = group_ids.effective;
  ask_with(question, (struct iovec){(char*)path, length_of(path) + 1},
           (struct iovec){(char*)second_path, length_of(second_path) + 1});
}

const char* ask_with(struct ControlQuestion question, struct iovec first, struct iovec second) {
  question.deferred_bytes = shared.deferred_size;
  shared.deferred_size = 0;
  has_spared_question = false;
  const struct iovec parts[] = {
      {&question, sizeof question}, {shared.deferred, question.deferred_bytes}, first, second};
  const struct iovec answer[] = {{&simulator, sizeof simulator},
                                 {shared.readiness, sizeof shared.readiness}};
  flush_output();
  if (is_dumping) {
    answer_during_dump(question);
  } else if (KERNEL(writev, control_descriptor, parts, COUNT(parts)) < 0 ||
             KERNEL(readv, control_descriptor, answer, COUNT(answer)) < (long)sizeof simulator) {
    KERNEL(exit_group, 0);  // the simulator is gone
  }
  return bytes_of_answer();
}

const char* bytes_of_answer(void) {
  return (const char*)(shared.readiness + simulator.socket_count);
}

bool defer(struct DeferredCall call, const struct iovec* parts, int count) {
  call.byte_count = total_of(parts, count);
  if (shared.deferred_size + sizeof call + call.byte_count > sizeof shared.deferred) return false;
  char* end = shared.deferred + shared.deferred_size;
  memcpy(end, &call, sizeof call);
  end += sizeof call;
  for (int i = 0; i < count; end += parts[i++].iov_len)
    memcpy(end, parts[i].iov_base, parts[i].iov_len);
  shared.deferred_size = end - shared.deferred;
  has_spared_question = true;
  return true;
}

void defer_about(struct ControlQuestion question, const char* path) {
  const struct DeferredCall call = {question.what, question.number, .wall = wall_time()};
  if (!defer(call, &(struct iovec){(char*)path, length_of(path)}, 1)) ask_about(question, path, "");
}

void flush_deferred_calls(void) {
  if (shared.deferred_size > 0) ask((struct ControlQuestion){.what = control_flush});
}

void report_progress(void) {
  if (!has_spared_question) return;
  has_spared_question = false;
  const struct ControlQuestion report = {.what = control_progress};
  KERNEL(write, control_descriptor, &report, sizeof report);
}

void tell(long long what, long long number, const char* text) {
  struct ControlQuestion question = {.what = what, .number = number};
  const size_t length = length_of(text);
  memcpy(question.text, text, length < sizeof question.text ? length : sizeof question.text - 1);
  ask(question);
}

void warn(const char* code, const char* sentence) {
  ask_about((struct ControlQuestion){.what = control_warning}, sentence, code);
}

long lacks(const char* feature, int error) {
  tell(control_unknown_call, 0, feature);
  return -error;
}

void refuse(const char* what, const char* detail) {
  Text text = {0};
  append(&text, what);
  append(&text, detail);
  for (;;) tell(control_refused, 0, text.chars);
}
