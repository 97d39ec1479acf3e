#include "sim/maelstrom/stepper.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>

#include "sim/external/cannot_start.h"

namespace ballast::maelstrom {

// The bytes of the library; preload.cmake defines both.
extern const unsigned char preload_image[];
extern const unsigned preload_size;

namespace {

static_assert(control_descriptor == external::Child::first_inherited);

constexpr const char* library_name = "ballast-preload";
constexpr std::int64_t wall_origin = 1'704'067'200'000'000'000;  // 2024-01-01
constexpr std::int64_t monotonic_origin = 100'000'000'000'000;  // programs subtract from this clock
// Two requests never see the same time, just as on a real machine.
constexpr std::int64_t cost_of_input = 1'000;
// A program that polls in a busy loop would stop time, so idle polls cost 1, 2, ... milliseconds.
// The first ones are free, because event loops poll between their tasks.
constexpr std::int64_t free_polls = 16;
constexpr std::int64_t max_milliseconds_per_poll = 8;

void require(bool succeeded) {
  if (succeeded) return;
  throw external::ProgramError{external::cannot_start,
                               ": " + std::generic_category().message(errno)};
}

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

}  // namespace

Stepper::Stepper(const external::Launch& launch, std::uint64_t seed) {
  int ends[2];
  require(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == 0);
  control_.reset(ends[0]);
  their_control_.reset(ends[1]);  // stays open, so that only Child notices the program's end
  external::Descriptor library;
  library.reset(memfd_create(library_name, MFD_CLOEXEC));
  require(library.get() >= 0 && ::write(library.get(), preload_image, preload_size) ==
                                    static_cast<ssize_t>(preload_size));
  library.reset(fcntl(library.get(), F_DUPFD_CLOEXEC, int{library_descriptor}));
  require(library.get() >= 0);

  const FixedAddresses fixed;
  const int inherited[] = {their_control_.get(), library.get()};
  child_.emplace(
      launch,
      std::vector<std::string>{"LD_PRELOAD=/proc/self/fd/" + std::to_string(library_descriptor),
                               "PERL_HASH_SEED=0"},
      inherited);
  struct stat pipe {};
  require(fstat(child_->input(), &pipe) == 0);
  now_.input = pipe.st_ino;
  now_.seed = seed;
}

std::string Stepper::run(Time wall, Time monotonic, bool timer) {
  const auto set_clocks = [&] {
    now_.wall = std::clamp(wall.ns, -wall_origin, wall_origin) + wall_origin + busy_;
    now_.monotonic = std::min(monotonic.ns, wall_origin) + monotonic_origin + busy_;
  };
  set_clocks();
  if (!deadline_) await_wait();
  while (feed() || timer || sleep() == Duration{}) {
    timer = false;
    set_clocks();
    answer();
    await_wait();
  }
  const std::string lines = output_.substr(0, output_.rfind('\n') + 1);
  output_.erase(0, lines.size());
  return lines;
}

std::optional<Duration> Stepper::sleep() const {
  if (deadline_ == control_no_deadline) return std::nullopt;
  if (*deadline_ > now_.monotonic) return Duration{*deadline_ - now_.monotonic};
  return Duration{1'000'000} *
         std::clamp<std::int64_t>(idle_polls_ - free_polls, 0, max_milliseconds_per_poll);
}

// Writes at most one line, and only into an empty pipe: a program that calls select() before a
// buffered readline() would overlook a second one. Every pipe has room for a page.
bool Stepper::feed() {
  int unread = 0;
  if (input_.empty() || ioctl(child_->input(), FIONREAD, &unread) != 0 || unread > 0) return false;
  const std::size_t size = std::min<std::size_t>(input_.find('\n') + 1, 4096);
  if (::write(child_->input(), input_.data(), size) < 0) return false;
  input_.erase(0, size);
  busy_ += cost_of_input;
  idle_polls_ = 0;
  return true;
}

void Stepper::answer() { send(control_.get(), &now_, sizeof now_, MSG_NOSIGNAL | MSG_DONTWAIT); }

void Stepper::await_wait() try {
  long long question = control_loaded;
  while (question == control_loaded) {  // once for each program that a wrapper script starts
    output_ += child_->read_until(control_.get());
    recv(control_.get(), &question, sizeof question, 0);
    if (question == control_loaded) answer();
  }
  if (question == control_thread) {
    throw external::ProgramError{
        not_covered, ": it starts a thread",
        "; a Maelstrom node must have one thread, such as a loop around select()"};
  }
  deadline_ = question;
  idle_polls_ = question == now_.monotonic ? idle_polls_ + 1 : 0;
} catch (external::ProgramError& error) {
  if (!error.timed_out) throw;
  if (!has_library()) {
    throw external::ProgramError{
        not_covered, ": it is linked statically, or ignores LD_PRELOAD",
        "; a Maelstrom node must be linked dynamically with glibc, which rules out Go"};
  }
  error.evidence =
      "; it loops for ever, or waits in a call that has no virtual time, such as for a lock, a "
      "signal or a child process";
  throw;
}

bool Stepper::has_library() const {
  std::ifstream maps("/proc/" + std::to_string(child_->pid()) + "/maps");
  for (std::string line; std::getline(maps, line);) {
    if (line.find(library_name) != std::string::npos) return true;
  }
  return false;
}

}  // namespace ballast::maelstrom
