#include "sim/replay/commands/debugger.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>

#include "sim/base/assert.h"
#include "sim/base/describe.h"
#include "sim/base/embedded.h"
#include "sim/base/errors.h"
#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/command/watchdog.h"

namespace ballast {
namespace {

Debugger* the_debugger = nullptr;

InputError gdb_error(const std::string& sentence) {
  return input_error(ErrorCode::unsupported, sentence, ExitCode::unavailable, "ballast replay");
}

bool is_gdb_installed() {
  const char* const path = std::getenv("PATH");
  for (std::string_view rest = path == nullptr ? "" : path; !rest.empty();) {
    if (access(formatted("{}/gdb", take_until(rest, ':')).c_str(), X_OK) == 0) return true;
  }
  return false;
}

struct Pipe {
  Pipe() {
    std::array<int, 2> ends{};
    if (pipe(ends.data()) != 0) throw gdb_error("--gdb cannot make a pipe");
    reading = ends[0];
    writing = ends[1];
    for (const int each : ends) fcntl(each, F_SETFD, FD_CLOEXEC);
  }
  int reading = -1;
  int writing = -1;
};

// Returns the bytes up to a zero byte, or up to the end of the pipe.
std::string read_message(int pipe) {
  std::string message;
  for (char byte = 0;;) {
    const ssize_t count = ::read(pipe, &byte, 1);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0 || byte == 0) return message;
    message += byte;
  }
}

void write_message(int pipe, const std::string& message) {
  for (std::string_view rest(message.c_str(), message.size() + 1); !rest.empty();) {
    const ssize_t count = ::write(pipe, rest.data(), rest.size());
    if (count < 0 && errno != EINTR) return;
    if (count > 0) rest.remove_prefix(static_cast<std::size_t>(count));
  }
}

pid_t fork_or_throw() {
  const pid_t child = fork();
  if (child < 0) throw gdb_error("--gdb cannot start a process");
  return child;
}

// Returns the exit code as a shell would. Ctrl-C is meant for gdb or for the replay.
int await_child(pid_t child) {
  std::signal(SIGINT, SIG_IGN);
  int status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

[[noreturn]] void become_gdb(int order, int news) {
  const std::string script = read_message(order);
  if (script.empty()) _exit(0);
  fcntl(news, F_SETFD, 0);
  // A string of JSON is one of Python too.
  const std::string command = formatted("python exec({})", to_json(script));
  execlp("gdb", "gdb", "-quiet", "-ex", command.c_str(), nullptr);
  _exit(1);
}

// Ctrl-C reaches all processes of the terminal. While gdb runs, it only means "stop here".
void on_interrupt_of_replay(int signal) {
  if (Debugger::is_in_use()) return;
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

// The user reads this name when gdb stops here, which happens if the compiler has inlined the
// handler and has left no trace of it.
[[gnu::noinline]] void handler_not_found_compile_it_with_g() {
  static volatile int calls = 0;  // This keeps the linker from merging it with another function.
  calls = calls + 1;
}

}  // namespace

Debugger::Debugger() {
  SIM_ASSERT(the_debugger == nullptr, "a process has one debugger");
  if (!is_gdb_installed())
    throw gdb_error("--gdb needs gdb in PATH; on Debian and Ubuntu: apt install gdb");
  stop_watching_handlers();
  const Pipe status;
  if (const pid_t gdb = fork_or_throw()) {
    close(status.writing);
    await_child(gdb);
    const std::string code = read_message(status.reading);
    _exit(code.empty() ? static_cast<int>(ExitCode::internal_error) : std::atoi(code.c_str()));
  }
  const Pipe order, news;
  if (fork_or_throw() != 0) {
    for (const int each : {status.writing, order.writing}) close(each);
    become_gdb(order.reading, news.writing);
  }
  close(news.writing);
  if (const pid_t replay = fork_or_throw()) {
    close(order.writing);
    write_message(status.writing, std::to_string(await_child(replay)));
    _exit(0);
  }
  for (const int each : {status.reading, status.writing, order.reading}) close(each);
  order_ = order.writing;
  news_ = news.reading;
  news_in_gdb_ = news.writing;
  the_debugger = this;
}

Debugger::~Debugger() { the_debugger = nullptr; }

void Debugger::attach(const DebugTarget& target) {
  SIM_ASSERT(!has_handed_over_ && !target.processes.empty(), "gdb gets some processes, once");
  has_handed_over_ = true;
  std::signal(SIGINT, on_interrupt_of_replay);
  write_message(
      order_,
      formatted("NEWS, PROCESSES = {}, {}\n{}\n{}", news_in_gdb_, to_json(target.processes),
                embedded_files("sim/replay/commands/gdb_attach.py").front().text, target.script));
  const std::string news = read_message(news_);
  if (news.empty())
    throw gdb_error("gdb has ended at once; --gdb needs one with Python, and not gdb-minimal");
  if (news != "attached") {
    throw gdb_error(formatted(
        "gdb cannot attach: {} Allow ptrace: on Linux with sysctl kernel.yama.ptrace_scope=1, and "
        "in Docker with --cap-add SYS_PTRACE. --node and --files need no ptrace",
        visible(news)));
  }
  read_message(news_);  // gdb has resumed, or ended.
}

// A name without its class matches the handlers of all algorithms. The first one to run is that of
// this step.
void Debugger::break_at(std::string_view handler) {
  attach({{getpid()},
          formatted("run_to({}, {})", to_json(std::string(handler)),
                    reinterpret_cast<std::uint64_t>(&handler_not_found_compile_it_with_g))});
}

void Debugger::end_step() { handler_not_found_compile_it_with_g(); }

bool Debugger::awaits_program() { return the_debugger != nullptr && the_debugger->awaits_program_; }

void Debugger::take_program(const DebugTarget& target) {
  the_debugger->awaits_program_ = false;
  the_debugger->attach(target);
}

bool Debugger::is_in_use() {
  if (the_debugger == nullptr || !the_debugger->has_handed_over_) return false;
  pollfd news{the_debugger->news_, POLLIN, 0};
  poll(&news, 1, 0);
  return (news.revents & POLLHUP) == 0;
}

}  // namespace ballast
