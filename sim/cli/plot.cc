#include "sim/cli/plot.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "sim/cli/terminal.h"
#include "sim/explore/invocation.h"

namespace ballast {

ExitCode draw_results(const std::string& results) {
  std::string script = plot_link();
  std::string folder = results.starts_with('-') ? "./" + results : results;
  char* const words[] = {script.data(), folder.data(), nullptr};
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  pid_t process = 0;
  const int error = posix_spawn(&process, words[0], &actions, nullptr, words, environ);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) {
    complain("ballast: cannot start " + visible(script) + ": " +
             std::generic_category().message(error) + "; draw the picture with scripts/plot " +
             shell_quoted(folder) + "\n");
    return ExitCode::cannot_create;
  }
  int status = 0;
  while (waitpid(process, &status, 0) < 0 && errno == EINTR) continue;
  if (!WIFEXITED(status)) return ExitCode::interrupted;
  // Python ends with 1 after an exception, which must not read as a violation.
  return WEXITSTATUS(status) == 1 ? ExitCode::io_error : static_cast<ExitCode>(WEXITSTATUS(status));
}

}  // namespace ballast
