#include "sim/command/pictures.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <utility>
#include <vector>

#include "sim/base/embedded.h"
#include "sim/base/escape.h"
#include "sim/base/invocation.h"
#include "sim/command/interrupt.h"
#include "sim/command/terminal.h"
#include "sim/output/files/output.h"
#include "sim/stored/upgrade.h"

namespace ballast {
namespace {

enum class ChildOutput : std::uint8_t { shown, only_errors, hidden };

// Returns the exit status; nothing if the program cannot start or a signal ends it.
std::optional<int> run_to_end(std::vector<std::string> words, const std::string& folder,
                              ChildOutput output) {
  if (words[0].contains('/')) words[0] = std::filesystem::absolute(words[0]).string();
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addchdir_np(&actions, folder.c_str());
  if (output != ChildOutput::shown)
    posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  if (output == ChildOutput::hidden)
    posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
  pid_t process = 0;
  const int error =
      posix_spawnp(&process, pointers[0], &actions, nullptr, pointers.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return std::nullopt;
  int status = 0;
  // A terminal sends Ctrl-C to the child too, but `kill` and a CI service reach only this process.
  for (bool is_told = false; waitpid(process, &status, WNOHANG) == 0; poll(nullptr, 0, 10)) {
    if (is_interrupted() && !std::exchange(is_told, true)) kill(process, SIGTERM);
  }
  return WIFEXITED(status) ? std::optional(WEXITSTATUS(status)) : std::nullopt;
}

// Debian installs matplotlib for its own Python, which may not be the first in PATH.
std::optional<std::string> python_with_matplotlib(const std::string& folder) {
  constexpr const char* probe =
      "import sys, importlib.util as u; sys.exit(not u.find_spec('matplotlib'))";
  for (const char* python :
       std::initializer_list<const char*>{std::getenv("PYTHON"), "python3", "/usr/bin/python3"}) {
    if (python != nullptr && run_to_end({python, "-c", probe}, folder, ChildOutput::hidden) == 0)
      return python;
  }
  return std::nullopt;
}

// scripts/ballast names the script that installs packages. No other start installs anything.
std::optional<std::string> find_python(const std::string& folder) {
  if (std::optional<std::string> python = python_with_matplotlib(folder)) return python;
  if (is_interrupted()) return std::nullopt;
  if (const char* setup = std::getenv("BALLAST_SETUP")) {
    complain("ballast: the first picture installs matplotlib, which can take three minutes\n");
    run_to_end({setup, "--plot"}, folder, ChildOutput::only_errors);
    if (std::optional<std::string> python = python_with_matplotlib(folder)) return python;
  }
  if (is_interrupted()) return std::nullopt;
  complain(
      "ballast: pictures need matplotlib; install it with\n  sudo apt-get install "
      "python3-matplotlib    # or: python3 -m pip install matplotlib\n");
  return std::nullopt;
}

void write_file(const std::string& path, std::string_view text) {
  std::ofstream out(path, std::ios::binary);
  out << text;
  close_or_throw(out, path);
}

// The plotting code, as a temporary folder that Python can run.
class PlotCode {
 public:
  PlotCode() {
    std::error_code error;
    folder_ = (std::filesystem::temp_directory_path(error) / "ballast-plot-XXXXXX").string();
    if (error || mkdtemp(folder_.data()) == nullptr) {
      throw OutputError{ErrorCode::cannot_create,
                        "cannot create a temporary folder for the plotting code; check TMPDIR"};
    }
  }
  PlotCode(const PlotCode&) = delete;
  PlotCode& operator=(const PlotCode&) = delete;
  ~PlotCode() {
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
  }

  const std::string& write() const {
    for (const EmbeddedFile& file : embedded_files("scripts/plots/"))
      write_file(folder_ + std::string(file.path.substr(file.path.rfind('/'))), file.text);
    return folder_;
  }

 private:
  std::string folder_;
};

// The plotting code knows only the present formats. So the files of an older result are upgraded
// into a folder of their own. Returns that folder, or nothing if the result needs none.
std::optional<std::string> upgraded_copy(const std::string& result, const std::string& folder) {
  bool is_older = false;
  for (const char* name :
       {"summary.json", "scenario.resolved.json", "runs.csv", "grid.csv", "trace.jsonl"}) {
    StoredText file;
    try {
      file = read_stored_text(result + "/" + name);
    } catch (const InputError& error) {
      // The plotting code reports what is missing or broken, if a picture needs it.
      if (error.reports.front().code == ErrorCode::unsupported) throw;
    }
    // The summary comes first, and tells whether the others are worth reading.
    if (!file.was_older && !is_older) return std::nullopt;
    if (!file.was_older) continue;
    is_older = true;
    std::error_code ignored;
    std::filesystem::create_directory(folder, ignored);
    write_file(folder + "/" + name, file.text);
  }
  return folder;
}

std::string not_an_option(const std::string& path) {
  return path.starts_with('-') ? "./" + path : path;
}

// Python, matplotlib and version managers all read files of the working directory, which may be a
// stranger's. So Python starts in the folder of the plotting code. The option -I would hide a
// matplotlib that pip has installed for the user, or that PYTHONPATH names.
ExitCode run_plots(const std::vector<std::string>& results, const std::vector<std::string>& options,
                   ChildOutput output) {
  catch_interrupts();  // so that the folder is removed
  const PlotCode code;
  const std::string& folder = code.write();
  const std::optional<std::string> python = find_python(folder);
  if (!python) return is_interrupted() ? ExitCode::interrupted : ExitCode::unavailable;
  std::vector<std::string> words{*python, "-B", folder,
                                 "--directory=" + std::filesystem::current_path().string()};
  words.insert(words.end(), options.begin(), options.end());
  for (const std::string& each : results) {
    words.push_back(not_an_option(each));
    const auto copy = upgraded_copy(each, formatted("{}/upgraded-{}", folder, words.size()));
    if (!copy) continue;
    complain(formatted("ballast: an earlier version has stored {}; these are its stored figures\n",
                       visible(each)));
    words.insert(words.end(), {"--upgraded", not_an_option(each), *copy});
  }
  const std::optional<int> status = run_to_end(words, folder, output);
  if (!status || is_interrupted()) return ExitCode::interrupted;
  // Python ends with 1 after an exception, which must not read as a violation.
  return *status == 1 ? ExitCode::io_error : static_cast<ExitCode>(*status);
}

}  // namespace

ExitCode draw_pictures(const std::vector<std::string>& words,
                       const std::vector<std::string>& options) {
  return run_plots(words, options, ChildOutput::shown);
}

ExitCode add_picture(Result& result, const std::string& results, const std::string& kind,
                     bool wanted) {
  const ExitCode code =
      wanted ? run_plots({results}, {"--kind=" + kind}, ChildOutput::only_errors) : ExitCode::held;
  result.next.push_back(
      wanted && code == ExitCode::held
          ? ResultLine{"picture", formatted("{}/plots/{}.png, and .svg", visible(results), kind)}
          : ResultLine{"plot", plot_command(results)});
  return code;
}

}  // namespace ballast
