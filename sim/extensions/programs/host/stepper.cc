#include "sim/extensions/programs/host/stepper.h"

#include <signal.h>
#include <sys/ioctl.h>
#include <sys/personality.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "sim/base/cancellation.h"
#include "sim/base/embedded.h"
#include "sim/base/escape.h"
#include "sim/base/work_meter.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/costs.h"
#include "sim/extensions/programs/host/guest.h"
#include "sim/extensions/programs/host/images.h"
#include "sim/extensions/programs/host/place.h"
#include "sim/replay/commands/debugger.h"

namespace ballast::external {
namespace {

static_assert(control_descriptor == Child::first_inherited);
static_assert(inspection_signal == SIGUSR1);

constexpr std::int64_t wall_origin = std::int64_t{first_second} * 1'000'000'000;
constexpr std::int64_t monotonic_origin = std::int64_t{first_uptime} * 1'000'000'000;
// Two requests never see the same time, just as on a real machine.
constexpr std::int64_t cost_of_input = 1'000;
// Go sleeps between the reason for its end and the stacks, which are then another event's log.
constexpr std::int64_t longest_dying = 10'000'000;
// Without the host, a program that polls in a busy loop would stop time, so idle polls cost 1, 2,
// ... milliseconds. The first ones are free, because event loops poll between their tasks.
constexpr std::int64_t free_polls = 16;
constexpr std::int64_t max_milliseconds_per_poll = 8;

// Gives the children of this thread the same addresses in every run, where the kernel allows it.
// Programs hash addresses, and Ruby seeds its generator with one.
class FixedAddresses {
 public:
  FixedAddresses() { personality(before_ | ADDR_NO_RANDOMIZE); }
  FixedAddresses(const FixedAddresses&) = delete;
  ~FixedAddresses() { personality(before_); }

 private:
  unsigned before_ = static_cast<unsigned>(personality(0xFFFFFFFF));
};

bool has_loaded_library(int process) {
  std::ifstream maps("/proc/" + std::to_string(process) + "/maps");
  for (std::string line; std::getline(maps, line);) {
    if (line.contains(image_name)) return true;
  }
  return false;
}

// Whether the host asks these depends on what it remembers, so they must not date any change.
bool only_looks(long long what) {
  return what == control_look || what == control_stat || what == control_opened ||
         what == control_read_real;
}

std::string text_of(const ControlQuestion& question) {
  return excerpt({question.text, strnlen(question.text, sizeof question.text)});
}

}  // namespace

Stepper::Stepper(const Launch& launch, std::uint64_t seed, const MachineSetup& setup,
                 FileCache& files, RealFiles& real_files, SocketTable& sockets)
    : files_(files),
      real_files_(real_files),
      sockets_(sockets),
      why_no_host_(why_host_cannot_run()) {
  int ends[2];
  require_success(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == 0);
  control_.reset(ends[0]);
  their_control_.reset(ends[1]);  // stays open, so that only Child notices the program's end
  why_no_host_.empty() ? start_host(launch, setup) : start_with_library(launch);
  struct stat pipe{};
  require_success(fstat(child_->input(), &pipe) == 0);
  now_.input = pipe.st_ino;
  now_.seed = seed;
  now_.is_confined = launch.is_confined();
  now_.is_server = !launch.server.empty();
  count(work_of::process);
  setup.host_name.copy(now_.host_name, sizeof now_.host_name - 1);
}

void Stepper::start_host(const Launch& launch, const MachineSetup& setup) {
  const Guest guest =
      launch.is_confined() ? confined_guest(launch, setup) : guest_of_program(launch);
  directory_ = guest.directory;
  now_.user = guest.account.user;
  now_.group = guest.account.group;
  Descriptor shim, host, voidstar;
  open_image(shim, shim_image, library_descriptor);
  open_image(host, host_image, host_descriptor);
  open_image(voidstar, voidstar_image, sdk_descriptor);
  const std::string mounts = joined(setup.tmpfs_folders, "\n") + '\n' + joined(setup.volumes, "\n");
  ChildOptions options{{"/proc/self/fd/" + std::to_string(host_descriptor), files_.folder(),
                        guest.image_root, guest.working_folder, mounts, guest.file},
                       guest.directory,
                       sdk_variables(BALLAST_SDK_DIRECTORY),
                       {their_control_.get(), shim.get(), host.get(), voidstar.get()},
                       files_.folder()};
  options.words.insert(options.words.end(), guest.arguments.begin(), guest.arguments.end());
  options.environment.insert(options.environment.end(), guest.variables.begin(),
                             guest.variables.end());
  child_.emplace(launch, options);
}

void Stepper::start_with_library(const Launch& launch) {
  Descriptor library;
  open_image(library, preload_image, library_descriptor);
  const FixedAddresses fixed;
  child_.emplace(launch, sdk_folder_.emplace().offered_to(
                             {.environment = {preload_variable(), "PERL_HASH_SEED=0"},
                              .inherited = {their_control_.get(), library.get()}}));
}

std::string Stepper::run(Time wall, Time monotonic, bool wakes) {
  const auto set_clocks = [&] {
    now_.wall = std::clamp(wall.ns, -wall_origin, wall_origin) + wall_origin + busy_;
    now_.monotonic = std::min(monotonic.ns, wall_origin) + monotonic_origin + busy_;
    files_.set_wall_time(now_.wall);
  };
  set_clocks();
  if (now_.monotonic > logged_at_ + longest_dying) child_->forget_taken_log();
  if (!deadline_) await_wait();
  while (feed() || wakes || sleep() == Duration{}) {
    wakes = false;
    set_clocks();
    answer(sockets_.take_preview(now_));
    await_wait();
  }
  const std::string lines = output_.substr(0, output_.rfind('\n') + 1);
  output_.erase(0, lines.size());
  count_lines(lines);
  return lines;
}

std::vector<std::string_view> Stepper::unfinished_lines() const {
  std::vector<std::string_view> lines{output_};
  for (const auto& [stream, text] : unfinished_line_by_stream_) {
    if (stream < 0) lines.push_back(text);
  }
  return lines;
}

// A program that sends in a loop would keep the run at one moment for hours.
void Stepper::count_lines(std::string_view lines) {
  constexpr std::int64_t most = 15'000, second = 1'000'000'000;
  if (!is_busy_ || now_.monotonic > counted_since_ + second) {
    busy_lines_ = 0;
    counted_since_ = now_.monotonic;
  }
  if (is_busy_ && (busy_lines_ += std::ranges::count(lines, '\n')) > most) {
    throw ProgramError{{"endless_sending", "the program sends in a loop that never waits"},
                       {},
                       "; it printed over 15,000 lines within a second, and last " +
                           excerpt(lines.substr(lines.rfind('\n', lines.size() - 2) + 1))};
  }
}

std::string Stepper::take_log() {
  std::string log = child_->take_log(true);
  if (!log.empty()) logged_at_ = now_.monotonic;
  return log;
}

std::optional<Duration> Stepper::sleep() const {
  if (!deadline_ || deadline_ == control_no_deadline) return std::nullopt;
  if (*deadline_ > now_.monotonic) return Duration{*deadline_ - now_.monotonic};
  return Duration{1'000'000} *
         std::clamp<std::int64_t>(idle_polls_ - free_polls, 0, max_milliseconds_per_poll);
}

// Writes at most one line, and only into an empty pipe: a program that calls select() before a
// buffered readline() would overlook a second one. Every pipe has room for a page.
bool Stepper::feed() {
  int unread = 0;
  if (input_.empty() || ioctl(child_->input(), FIONREAD, &unread) != 0 || unread > 0) return false;
  std::string& line = input_.front();
  const std::size_t size = std::min<std::size_t>(line.size(), 4096);
  if (::write(child_->input(), line.data(), size) < 0) return false;
  if (line.erase(0, size).empty()) input_.pop_front();
  busy_ += cost_of_input;
  idle_polls_ = 0;
  return true;
}

void Stepper::make_durable(std::int64_t ticket) {
  now_.durable = std::max<long long>(now_.durable, ticket);
}

// A later sync that writes nothing must not wait for the failed ones.
void Stepper::fail_after(std::int64_t ticket) {
  now_.failed_from = ticket + 1;
  now_.ticket = ticket;
}

bool Stepper::set_stall(ThreadStall stall) {
  const auto number = static_cast<long long>(stall.number);
  now_.stall_call = static_cast<long long>(stall.call);
  return std::exchange(now_.stall, number) != number;
}

void Stepper::answer(std::string_view bytes) {
  const std::span<const SocketReadiness> readiness = sockets_.readiness();
  now_.socket_count = std::ssize(readiness);
  now_.attribute_edition = files_.attribute_edition();
  now_.has_links = files_.has_links();
  iovec parts[] = {{&now_, sizeof now_},
                   {const_cast<SocketReadiness*>(readiness.data()), readiness.size_bytes()},
                   {const_cast<char*>(bytes.data()), bytes.size()}};
  msghdr packet{};
  packet.msg_iov = parts;
  packet.msg_iovlen = std::size(parts);
  sendmsg(control_.get(), &packet, MSG_NOSIGNAL | MSG_DONTWAIT);
  now_.failed_from = now_.preview_end = 0;
}

void Stepper::count(std::uint64_t work) const {
  count_work(now_.is_server ? work * work_of::server_factor : work);
}

ControlQuestion Stepper::next_question() {
  ControlQuestion question{};
  const iovec parts[] = {{&question, sizeof question}, {buffer_.data(), buffer_.size()}};
  std::size_t size = 0;
  do {
    throw_if_cancelled();
    child_->read_until(control_.get(), output_);
    question = {};
    size = static_cast<std::size_t>(
        std::max<ssize_t>(readv(control_.get(), parts, 2), sizeof question));
  } while (question.what == control_progress);
  const std::string_view rest{buffer_.data(), size - sizeof question};
  const std::string_view deferred =
      rest.substr(0, static_cast<std::size_t>(question.deferred_bytes));
  serve_deferred(deferred);
  attached_ = rest.substr(deferred.size());
  count_call(question.what);
  return question;
}

// How many files a program looks at, such as libraries, differs between machines.
void Stepper::count_call(long long what) const {
  if (what != control_look && what != control_read_real && what != control_flush)
    count(work_of::system_call);
}

void Stepper::serve_deferred(std::string_view calls) {
  for (DeferredCall call{}; calls.size() >= sizeof call;) {
    std::memcpy(&call, calls.data(), sizeof call);
    attached_ = calls.substr(sizeof call, static_cast<std::size_t>(call.byte_count));
    calls.remove_prefix(sizeof call + attached_.size());
    const ControlQuestion question{call.what, call.number, call.size, call.at, call.wall,
                                   {},        {},          {},        {}};
    if (call.what > socket_open) {
      count_call(call.what);
      serve_files(question);
    } else if (ControlAnswer unheard{}; now_.host_name[0] != 0) {
      sockets_.serve(question, attached_, unheard);
    }
  }
}

void Stepper::serve_stat(std::int64_t inode) {
  const FileAttributes* found = files_.attributes_of(inode);
  const FileAttributes attributes = found == nullptr ? FileAttributes{} : *found;
  now_.result = static_cast<long long>(attributes.file);
  now_.mode = attributes.mode;
  now_.modified = attributes.modified;
  now_.changed = attributes.changed;
  now_.user = attributes.user;
  now_.group = attributes.group;
}

// Only whole lines join the output, and before any line that the server has yet to finish. So the
// lines of commands never mix, and keep their order with the server's lines and with SDK messages.
void Stepper::add_command_output(std::int64_t stream) {
  constexpr std::size_t longest_line = 1 << 20;
  std::string& text = unfinished_line_by_stream_[stream] += attached_;
  if (text.size() > longest_line) text += '\n';
  const std::size_t whole = text.rfind('\n') + 1;
  const std::size_t place = output_.rfind('\n') + 1;
  output_.insert(place, text, 0, whole);
  for (std::size_t end = 1; end <= whole; ++end) {
    if (text[end - 1] == '\n') streams_of_lines_[place + end] = stream;
  }
  if (text.erase(0, whole).empty()) unfinished_line_by_stream_.erase(stream);
}

void Stepper::serve_files(const ControlQuestion& question) {
  const std::string paths = std::string(attached_) + '\0', path = paths.substr(0, paths.find('\0'));
  const auto size = static_cast<std::uint64_t>(question.size);
  const char* const second_path = &paths[path.size() + 1];
  const auto mode = static_cast<std::uint32_t>(question.size & ALLPERMS);
  if (question.wall != 0 && !only_looks(question.what)) files_.set_wall_time(question.wall);
  files_.set_owner({question.user, question.group});
  switch (question.what) {
    case control_sync:
      if (files_.sync(question.number, path)) now_.ticket = ++last_ticket_;
      return;
    case control_written:
      return files_.note_write(question.number, static_cast<std::uint64_t>(question.at), size,
                               attached_);
    case control_resized:
      return files_.note_size(question.number, size);
    case control_mapped:
      return files_.note_mapping(question.number);
    case control_named:
      return files_.note_name(path, second_path, mode);
    case control_linked:
      return files_.note_link(path);
    case control_take_folder:
      return real_files_.take_over_folder(path, files_);
    case control_chown:
      return files_.note_owner(question.number, question.size, question.at);
    case control_copied:
      if (question.number != 0) return files_.note_copy_from_image(path, question.number);
      real_files_.note_copy(path);
      return files_.note_copy(path, mode);
    case control_stat:
      return serve_stat(question.number);
    case control_chmod:
      return files_.note_mode(question.number, mode);
    case control_socket_file:
      return files_.note_socket(question.number);
    case control_utime:
      return files_.note_modification_time(question.number, question.at);
    case control_opened:
      return files_.note_opening(path, question.number);
    case control_executed:
      return real_files_.note_execution(path);
    case control_read_real:
      return read_files_.push_back((std::filesystem::path(directory_) / path).lexically_normal());
    case control_look:
      now_.result = real_files_.look_at(path, second_path, question.size, files_);
      return;
    case control_warning:
      return real_files_.warn({NoteCode::received(utf8(second_path)), visible(utf8(path))});
    case control_real_change:
      real_files_.refuse_change(path);
    case control_sdk_output:
      return sdk_messages_.add(question.number, attached_, output_.size());
    case control_command_output:
      return add_command_output(question.number);
    case control_usage:
      now_.used = files_.used();
      return;
    case control_no_space:
      files_.report_no_space();
    default:
      return;
  }
}

void Stepper::await_wait() try {
  ControlQuestion question = next_question();
  for (; question.what < control_no_deadline; question = next_question()) {
    if (question.what <= socket_open && now_.host_name[0] != 0) {
      const std::string bytes = sockets_.serve(question, attached_, now_);
      // Another thread of the program may be about to read what was sent.
      answer(question.what == socket_send ? sockets_.take_preview(now_) : bytes);
      continue;
    }
    if (question.what == control_loaded) {
      debug_table_ = why_no_host_.empty() ? question.number : 0;
      if (is_for_debugger_ && Debugger::awaits_program()) Debugger::take_program(debug_target());
    }
    serve_files(question);
    if (question.what == control_unknown_call) recently_denied_.insert(text_of(question));
    if (question.what == control_unknown_call && unknown_calls_.insert(text_of(question)).second) {
      real_files_.warn(
          {"unknown_system_call",
           formatted("Ballast does not simulate {}, so it failed as on an older kernel",
                     text_of(question))});
    }
    if (question.what == control_spinning) {
      throw ProgramError{{"spinning", "the program has spun for more than a second"},
                         {},
                         explain_spin(question, child_->pid())};
    }
    if (question.what == control_refused && why_no_host_.empty()) {
      throw ProgramError{not_covered, ": " + text_of(question)};
    }
    if (question.what == control_refused) {
      throw ProgramError{not_covered, ": it starts a thread",
                         "; threads need the host, which cannot run: " + why_no_host_};
    }
    answer();
  }
  deadline_ = question.what;
  is_busy_ = question.number != 0;
  idle_polls_ = !why_no_host_.empty() && question.what == now_.monotonic ? idle_polls_ + 1 : 0;
} catch (ProgramError& error) {
  if (error.timed_out) explain_timeout(error);
  throw;
}

std::string Stepper::explain_spin(const ControlQuestion& question, int process) {
  const std::string place = place_in_process(process, static_cast<std::uint64_t>(question.number));
  collect_last_output();
  return "; " + text_of(question) + " runs without a system call, at " + place;
}

void Stepper::explain_timeout(ProgramError& error) try {
  if (why_no_host_.empty()) {
    const int process = error.busy_thread != 0 ? error.busy_thread : child_->pid();
    kill(process, SIGXCPU);
    const ControlQuestion question = next_question();
    if (question.what != control_spinning) return;
    error.evidence = explain_spin(question, process) + "; \"timeout\" in the group gives it longer";
    // All threads of a process share one of the kernel, so the timer has seen only their sum.
    if (error.busy_thread != 0 && Duration{question.size} < child_->timeout() / 10 * 9) {
      error.rule = program_is_busy;
      error.detail = formatted(", but no single thread for {}", child_->timeout());
    }
  } else if (has_loaded_library(child_->pid())) {
    error.evidence =
        "; it loops for ever, or waits in a call that has no virtual time, such as for a lock, a "
        "signal or a child process; the host cannot run: " +
        why_no_host_;
  } else {
    error = {not_covered, ": it is linked statically, or ignores LD_PRELOAD",
             "; such a program needs the host, which cannot run: " + why_no_host_};
  }
} catch (const ProgramError&) {
  return;  // the timeout remains the error
}

// A process that has just been forked, or has passed the turn, may not have begun its wait yet.
std::vector<int> Stepper::waiting_processes() const {
  constexpr useconds_t pause = 1000;
  while (child_->processes().activity().is_awake) {
    throw_if_cancelled();
    usleep(pause);
  }
  return child_->processes().living();
}

DebugTarget Stepper::debug_target() const {
  if (debug_table_ == 0) return {{child_->pid()}};
  const auto script = embedded_files("sim/extensions/programs/host/gdb_threads.py").front().text;
  return {waiting_processes(), formatted("TABLE = {}\n{}", debug_table_, script)};
}

InspectedProcess Stepper::inspect(int process, int guest_signal) {
  InspectedProcess inspected{.real_id = process};
  output_.clear();
  sigqueue(process, inspection_signal, {.sival_int = guest_signal});
  ControlQuestion report = next_question();
  for (; report.what == control_thread; report = next_question())
    inspected.threads.push_back({text_of(report), std::string(attached_)});
  inspected.id = static_cast<std::uint64_t>(report.number);
  inspected.is_go = report.size != 0;
  inspected.arguments = attached_;
  inspected.output = std::exchange(output_, {});
  return inspected;
}

// All threads are described first, because a process that prints its stacks may signal others.
std::vector<ProcessStacks> Stepper::take_stacks() {
  if (debug_table_ == 0) return {};
  std::vector<ProcessStacks> all;
  try {
    std::vector<InspectedProcess> processes;
    for (const int each : waiting_processes()) processes.push_back(inspect(each, 0));
    std::erase_if(processes, [](const InspectedProcess& each) { return each.threads.empty(); });
    std::ranges::stable_sort(processes, {}, &InspectedProcess::id);
    for (const InspectedProcess& each : processes)
      all.push_back(
          stacks_of(each, [&](int signal) { return inspect(each.real_id, signal).output; }));
  } catch (const ProgramError& error) {
    all.push_back({.command = "unknown", .stacks = {}, .remark = error.text()});
  }
  return all;
}

// Lets the program print its stacks, for which Java uses standard output and needs a few sleeps.
void Stepper::collect_last_output() {
  constexpr long long patience = 100'000'000;
  output_.clear();
  try {
    for (const long long end = now_.monotonic + patience; now_.monotonic < end;) {
      now_.result = 0;  // Nobody serves the questions now, so the machine's files are hidden.
      answer();
      const long long what = next_question().what;
      if (what <= socket_open || what == control_no_deadline || what == control_refused ||
          what == control_no_space)
        break;
      now_.monotonic = std::max(now_.monotonic, what);
    }
  } catch (const ProgramError&) {
    // Go and Python end after they have printed.
  }
  child_->add_to_log(std::exchange(output_, {}));
}

}  // namespace ballast::external
