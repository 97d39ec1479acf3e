#include "sim/extensions/programs/child.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <span>
#include <system_error>

#include "sim/base/cancellation.h"
#include "sim/base/escape.h"
#include "sim/base/secrets.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/answer_timer.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/consent.h"
#include "sim/extensions/programs/host/guest.h"
#include "sim/extensions/programs/last_words.h"

namespace ballast::external {
namespace {

constexpr std::size_t longest_line = std::size_t{64} << 20;
constexpr std::size_t longest_log = std::size_t{64} << 10;

// The guard leads the program's process group, and reads a pipe that only the simulator holds open.
// The kernel closes that pipe however the simulator ends, and the guard then kills the group. A
// group of its own also keeps Ctrl-C from the program, whose death would look like a bug. The guard
// stops a program before it removes the program's files, or the program could write new ones.
constexpr const char* guard_script =
    R"(trap '' HUP INT TERM; read line; kill -s TERM 0; )"
    R"([ -z "$1" ] || /bin/rm -rf -- "$1" || /bin/rm -rf -- "$1"; kill -s KILL 0)";

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> pointers(texts.size() + 1);
  for (std::size_t i = 0; i < texts.size(); ++i) pointers[i] = texts[i].data();
  return pointers;
}

// Starts a process in a group; group 0 is a new one. A stream of -1 is closed.
int spawn(const std::string& file, std::vector<std::string> words,
          std::vector<std::string> environment, const std::string& directory,
          std::array<int, 3> streams, int group, std::span<const int> inherited = {}) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  for (int target = 0; const int stream : streams) {
    if (stream < 0) {
      posix_spawn_file_actions_addclose(&actions, target++);
    } else {
      posix_spawn_file_actions_adddup2(&actions, stream, target++);
    }
  }
  int unused = inherited.empty() ? STDERR_FILENO + 1 : Child::first_inherited;
  for (const int each : inherited) posix_spawn_file_actions_adddup2(&actions, each, unused++);
  for (int each = STDERR_FILENO + 1; each < std::min(unused, Child::first_inherited); ++each) {
    posix_spawn_file_actions_addclose(&actions, each);
  }
  posix_spawn_file_actions_addclosefrom_np(&actions, unused);
  posix_spawn_file_actions_addchdir_np(&actions, directory.c_str());
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  posix_spawnattr_setpgroup(&attributes, group);
  pid_t process = 0;
  const int error = posix_spawnp(&process, file.c_str(), &actions, &attributes,
                                 pointers_to(words).data(), pointers_to(environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error == 0) return process;

  std::string place = " (in " + visible(directory) + ")";
  if (error == EACCES || error == ENOEXEC) {
    place += "; a script needs its interpreter in the command, or a #! line and chmod +x";
  } else if (error == EAGAIN || error == ENOMEM) {
    place = "; use fewer --jobs or fewer nodes";
  } else if (!words[0].contains('/')) {
    place = " (in PATH); a file in " + visible(directory) + " is written ./" + excerpt(words[0]);
  }
  throw ProgramError{cannot_start,
                     ": " + excerpt(words[0]) + ": " + std::generic_category().message(error),
                     place};
}

// Adds "NAME=value" unless the name has a value.
void add_variable(std::vector<std::string>& environment, std::string_view variable) {
  const std::string_view name = variable.substr(0, variable.find('=') + 1);
  for (const std::string& other : environment) {
    if (other.starts_with(name)) return;
  }
  environment.push_back(std::string(variable));
}

void pass_on_variable(std::vector<std::string>& environment, const std::string& name) {
  if (const char* value = std::getenv(name.c_str())) add_variable(environment, name + "=" + value);
}

// Appends what a pipe holds. Returns false at its end.
bool read_pipe(int pipe, std::string& out) {
  std::array<char, 65'536> piece;
  const ssize_t count = ::read(pipe, piece.data(), piece.size());
  if (count > 0) out.append(piece.data(), static_cast<std::size_t>(count));
  return count > 0 || (count < 0 && errno == EINTR);
}

ProgramError timeout_error(AnswerTimer::Expiry expiry, Duration timeout) {
  if (expiry == AnswerTimer::Expiry::slept)
    return {.rule = program_sleeps, .detail = " for " + to_text(timeout), .timed_out = true};
  if (expiry == AnswerTimer::Expiry::computed_together) {
    return {.rule = program_is_busy,
            .detail = formatted(", but no single thread for {}", timeout),
            .timed_out = true};
  }
  return {.rule = {"no_answer", "the program has not answered"},
          .detail = " within " + to_text(timeout) + " of CPU time",
          .timed_out = true};
}

}  // namespace

bool ProgramError::has_crashed() const {
  constexpr std::array signals{SIGABRT, SIGSEGV, SIGBUS, SIGILL, SIGFPE};
  return std::ranges::count(signals, exit_status - 128) > 0;
}

bool ProgramError::may_be_killed() const { return exit_status == 128 + SIGKILL; }

bool ProgramError::has_segfaulted() const {
  return exit_status == 128 + SIGSEGV || exit_status == 128 + SIGBUS;
}

bool ProgramError::has_stopped_cleanly() const {
  return exit_status == 0 || exit_status - 128 == SIGTERM;
}

ErrorCode ProgramError::error_code() const {
  return rule == not_allowed ? ErrorCode::not_allowed : ErrorCode::program_failed;
}

std::string excerpt(std::string_view text) {
  constexpr std::size_t longest = 300;
  const std::string safe = piece_without_secrets(text);
  return visible(utf8(safe.substr(0, longest))) + (safe.size() > longest ? "..." : "");
}

void keep_secrets_of(const Launch& launch) {
  for (const std::string& name : launch.environment) {
    if (const char* value = std::getenv(name.c_str())) keep_secret(name, value);
  }
}

std::vector<std::string> words_of(std::string_view command) {
  std::vector<std::string> words;
  bool in_word = false;
  char quote = 0;
  for (std::size_t i = 0; i < command.size(); ++i) {
    const char c = command[i];
    const bool separates = quote == 0 && (c == ' ' || c == '\t' || c == '\n');
    if (!separates && !in_word) words.push_back({});
    in_word = !separates;
    if (separates) continue;
    if (c == '\\' && quote != '\'' && i + 1 < command.size()) {
      words.back() += command[++i];
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else {
      words.back() += c;
    }
  }
  if (quote != 0) throw ProgramError{cannot_start, ": the command lacks a closing quote"};
  if (words.empty()) throw ProgramError{cannot_start, ": the command is empty"};
  return words;
}

void require_success(bool succeeded) {
  if (!succeeded) throw ProgramError{cannot_start, ": " + std::generic_category().message(errno)};
}

void Descriptor::reset(int number) {
  if (number_ >= 0) close(number_);
  number_ = number;
}

// Without O_CLOEXEC a sibling would keep the pipe open, and a dead program would seem to hang.
void Child::open_pipe(Descriptor& reading, Descriptor& writing) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) {
    throw ProgramError{cannot_start, ": " + std::generic_category().message(errno),
                       "; use fewer --jobs or fewer nodes"};
  }
  reading.reset(ends[0]);
  writing.reset(ends[1]);
}

Child::Child(const Launch& launch, const ChildOptions& options) : timeout_(launch.timeout) {
  require_consent(launch);
  const std::vector<std::string> words =
      options.words.empty() ? words_of(launch.command) : options.words;
  std::vector<std::string> environment;
  for (const std::string& variable : options.environment) add_variable(environment, variable);
  for (const auto& [name, value] : launch.final_variables())
    add_variable(environment, name + "=" + value);
  // Python otherwise orders a set of strings differently in each process.
  add_variable(environment, "PYTHONHASHSEED=0");
  if (launch.server.empty() && !launch.search_path.empty())
    add_variable(environment, "PATH=" + launch.search_path);
  for (const std::string_view name : usual_environment) {
    if (launch.image.empty()) pass_on_variable(environment, std::string(name));
  }
  for (const std::string& name : launch.environment) pass_on_variable(environment, name);
  // A sweep with many jobs needs more than the usual 1,024 descriptors.
  if (rlimit files{}; getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = std::max(files.rlim_cur, std::min<rlim_t>(files.rlim_max, 65'536));
    setrlimit(RLIMIT_NOFILE, &files);
  }

  Descriptor guarded, out, errors;
  open_pipe(guarded, lifeline_);
  open_pipe(stdin_reader_, stdin_);  // both ends stay open, so a write never raises SIGPIPE
  open_pipe(stdout_, out);
  open_pipe(stderr_, errors);
  fcntl(stdin_.get(), F_SETFL, O_NONBLOCK);
  guard_ = spawn("/bin/sh", {"/bin/sh", "-c", guard_script, "guard", options.scratch}, {}, "/",
                 {guarded.get(), -1, -1}, 0);
  try {
    program_ = spawn(located(words[0], launch), words, std::move(environment),
                     options.directory.empty() ? launch.directory : options.directory,
                     {stdin_reader_.get(), out.get(), errors.get()}, guard_, options.inherited);
  } catch (const ProgramError&) {
    kill_group();
    throw;
  }
}

Child::~Child() { kill_group(); }

// Nothing has reaped the two processes yet, so their ids cannot belong to others.
void Child::kill_group() {
  kill(-guard_, SIGKILL);
  for (const int process : {program_, guard_}) {
    if (process == 0) continue;
    kill(process, SIGKILL);  // the program may have left the group
    while (waitpid(process, nullptr, 0) < 0 && errno == EINTR) continue;
  }
  // The forks of a server are children of the simulator too.
  while (waitpid(-guard_, nullptr, 0) >= 0 || errno == EINTR) continue;
}

void Child::reap_forks() const {
  for (siginfo_t ended{};; ended = {}) {
    waitid(P_PGID, static_cast<id_t>(guard_), &ended, WEXITED | WNOHANG | WNOWAIT);
    if (ended.si_pid == 0 || ended.si_pid == program_ || ended.si_pid == guard_) return;
    waitpid(ended.si_pid, nullptr, 0);
  }
}

void Child::write_line(std::string_view line) {
  log_.clear();
  input_.erase(0, written_);
  written_ = 0;
  input_.append(line) += '\n';
  flush();
}

void Child::flush() {
  const ssize_t count = ::write(stdin_.get(), input_.data() + written_, input_.size() - written_);
  if (count > 0) written_ += static_cast<std::size_t>(count);
}

void Child::read_log() {
  if (!read_pipe(stderr_.get(), log_)) stderr_.reset();
  if (log_.size() > longest_log)
    log_.replace(longest_log / 2, log_.size() - longest_log, "\n...\n");
}

std::string Child::take_log(bool remembers) {
  if (remembers) taken_log_ += log_;
  if (taken_log_.size() > 2 * longest_log) taken_log_.erase(0, taken_log_.size() - longest_log);
  return std::exchange(log_, {});
}

// Once a program has closed its output, its end is near.
int Child::poll_milliseconds() const {
  return stdout_.get() < 0 ? 1 : AnswerTimer::poll_milliseconds;
}

std::string_view Child::read_line() {
  output_.erase(0, consumed_);
  consumed_ = 0;
  AnswerTimer timer(timeout_, processes());
  std::size_t end = output_.find('\n');
  while (end == std::string::npos) {
    std::array<pollfd, 3> pipes{
        {{stdout_.get(), POLLIN, 0}, {stderr_.get(), POLLIN, 0}, {stdin_.get(), POLLOUT, 0}}};
    // A descendant may hold the pipes of a dead program open, hence the short wait.
    poll(pipes.data(), written_ < input_.size() ? 3 : 2, poll_milliseconds());
    if (pipes[2].revents != 0) flush();
    if (pipes[1].revents != 0) read_log();
    const std::size_t searched = output_.size();
    if (pipes[0].revents != 0 && !read_pipe(stdout_.get(), output_)) stdout_.reset();
    end = output_.find('\n', searched);
    if (end != std::string::npos) break;

    throw_if_ended();
    throw_if_cancelled();
    if (output_.size() > longest_line)
      throw ProgramError{{"too_much_output", "the program wrote a line of over 64 MiB"}};
    const std::optional<AnswerTimer::Expiry> expiry = timer.poll();
    if (!expiry) continue;
    ProgramError error = timeout_error(*expiry, timeout_);
    if (!output_.empty()) {
      error.evidence = "; its output lacks the newline: " + excerpt(output_);
    } else if (*expiry == AnswerTimer::Expiry::slept) {
      error.evidence = "; it hangs, or does not flush its standard output";
    } else {
      error.evidence = "; it loops for ever, or needs a longer \"timeout\"";
    }
    throw error;
  }
  consumed_ = end + 1;
  return std::string_view(output_).substr(0, end);
}

void Child::read_until(int done, std::string& output) {
  if (++waits_ == 0) reap_forks();
  for (AnswerTimer timer(timeout_, processes()); output.size() <= longest_line;) {
    // poll() looks at `done` first, and so sees all output that came before it.
    std::array<pollfd, 3> pipes{
        {{done, POLLIN, 0}, {stdout_.get(), POLLIN, 0}, {stderr_.get(), POLLIN, 0}}};
    const int ready = poll(pipes.data(), pipes.size(), poll_milliseconds());
    if (ready == 1 && pipes[0].revents != 0) return;
    if (pipes[1].revents != 0 && !read_pipe(stdout_.get(), output)) stdout_.reset();
    if (pipes[2].revents != 0) read_log();
    if (ready == 0) throw_if_ended();
    throw_if_cancelled();
    if (const auto expiry = timer.poll()) {
      ProgramError error = timeout_error(*expiry, timeout_);
      error.busy_thread = timer.busy_thread();
      throw error;
    }
  }
  throw ProgramError{{"too_much_output", "the program wrote over 64 MiB at once"}};
}

void Child::await_end() try {
  stdin_.reset();
  read_until(-1, output_);
} catch (const ProgramError&) {
  return;  // read_until() reports both the end and the timeout in this way
}

// Throws once the program has ended and its pipes are empty.
void Child::throw_if_ended() const {
  siginfo_t status{};
  waitid(P_PID, static_cast<id_t>(program_), &status, WEXITED | WNOHANG | WNOWAIT);
  if (status.si_pid == 0) return;
  std::array<pollfd, 2> pipes{{{stdout_.get(), POLLIN, 0}, {stderr_.get(), POLLIN, 0}}};
  if (poll(pipes.data(), pipes.size(), 0) != 0) return;
  const std::string how = status.si_code == CLD_EXITED
                              ? " with exit code " + std::to_string(status.si_status)
                              : std::string(" by a signal (") + strsignal(status.si_status) + ")";
  const std::string words = last_words(taken_log_ + log_);
  const std::string ending = words.empty() ? how : formatted("{}: {}", how, words);
  const bool was_killed = status.si_code != CLD_EXITED && status.si_status == SIGKILL;
  throw ProgramError{
      .rule = program_ended,
      .detail = ending + (words.empty() ? ", and wrote nothing to standard error" : ""),
      .evidence = was_killed ? "; the machine may have run out of memory" : "",
      .quote = words.empty() && status.si_code != CLD_EXITED ? strsignal(status.si_status) : words,
      .ending = ending,
      .exit_status = status.si_status + (status.si_code == CLD_EXITED ? 0 : 128),
      .was_killed = was_killed};
}

}  // namespace ballast::external
