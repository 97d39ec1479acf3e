#include "sim/extensions/programs/host/guest.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#if defined(__x86_64__)
#include <sys/auxv.h>
#include <sys/prctl.h>
#endif

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <list>
#include <mutex>
#include <sstream>

#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/consent.h"
#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/host/images.h"
#include "sim/extensions/programs/line.h"
#include "sim/scenario/read_file.h"

namespace ballast::external {
namespace {

namespace fs = std::filesystem;

// These stand for the user's own, unless the guest has an image.
constexpr std::string_view machine_variables[] = {"PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin",
                                                  "HOME=/tmp",
                                                  "TMPDIR=/tmp",
                                                  "LANG=C.UTF-8",
                                                  "LC_ALL=C.UTF-8",
                                                  "LC_CTYPE=C.UTF-8",
                                                  "TZ=UTC"};
constexpr std::string_view path_of_containers =
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// Every guest gets these, unless the scenario's `environment` names the variable.
constexpr std::string_view guest_variables[] = {
    "NO_COLOR=1",
    "PERL_HASH_SEED=0",
    "PYTHONHASHSEED=0",
    "PYTHONDONTWRITEBYTECODE=1",
    "PYTHONFAULTHANDLER=1",       // prints the stacks of a stalled program
    "GODEBUG=asyncpreemptoff=1",  // Go would interrupt goroutines in real time
    "GORACE=halt_on_error=1"};    // a race ends the program, which is a violation

// A shell sets these by itself.
constexpr std::string_view shell_variables[] = {"PWD=", "OLDPWD=", "SHLVL=", "_=", "LD_PRELOAD="};

std::string_view name_and_sign(std::string_view variable) {
  return variable.substr(0, variable.find('=') + 1);
}

bool is_shell(const fs::path& file) {
  constexpr std::string_view shells[] = {"sh", "bash", "dash", "zsh", "ksh"};
  return std::ranges::count(shells, file.filename().string()) > 0;
}

// Whether the launcher of a program, or a script that it sources, has the command `exec` with more
// than redirections.
bool has_exec(std::string script, const fs::path& folder, int depth = 4) {
  std::ranges::replace(script, ';', '\n');
  std::istringstream lines(script);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    for (std::string before, word; words >> word && word[0] != '#';) {
      if (word.find_first_of("<>") != std::string::npos) {
        if (word.back() == '<' || word.back() == '>') words >> word;
        continue;
      }
      if (before == "exec") return true;
      if ((before == "." || before == "source") && depth > 0 &&
          has_exec(read_file(folder / word, 1 << 20).text, folder, depth - 1))
        return true;
      before = word;
    }
  }
  return false;
}

// A command on its way to an executable.
struct Command {
  std::string directory;
  std::string file;  // as execvp takes it
  std::vector<std::string> arguments;
  std::vector<std::string> variables = {};  // those that scripts have set
  std::string usual_path = users_search_path();

  fs::path path() const { return fs::path(directory) / file; }

  // Debian leaves the folder of its servers out of a user's PATH, so this adds it.
  std::string search_path() const {
    std::string folders = usual_path;
    for (const std::string& each : variables) {
      if (each.starts_with("PATH=")) folders = each.substr(5);
    }
    return folders + ":/usr/sbin";
  }

  ProgramError not_found() const {
    return {.rule = cannot_start,
            .detail = formatted(": {} is no executable file", excerpt(file)),
            .evidence = formatted("; a file in {} is written ./NAME, and needs chmod +x",
                                  excerpt(directory)),
            .lacks_executable = true};
  }

  // Replaces a bare name by its place in PATH. Returns false if it has none.
  bool locate() {
    const auto is_executable = [](const fs::path& each) {
      std::error_code ignored;
      return fs::is_regular_file(each, ignored) && access(each.c_str(), X_OK) == 0;
    };
    if (file.contains('/')) return is_executable(path());
    const std::string all = search_path();
    for (std::string_view folders = all; !folders.empty();) {
      const fs::path found = fs::path(folders.substr(0, folders.find(':'))) / file;
      folders.remove_prefix(std::min(folders.find(':'), folders.size() - 1) + 1);
      if (!is_executable(directory / found)) continue;
      arguments[0] = file = found.string();  // Python finds its library from this argument
      return true;
    }
    return false;
  }

  // Returns false if the file is no script.
  bool follow_interpreter() {
    std::string line(256, '\0');
    std::ifstream(path(), std::ios::binary).getline(line.data(), std::ssize(line));
    if (!line.starts_with("#!")) return false;
    arguments[0] = file;
    const std::vector<std::string> words = words_of(line.c_str() + 2);
    arguments.insert(arguments.begin(), words.begin(), words.end());
    file = arguments[0];
    return true;
  }

  // Returns false if env has an option that only env itself understands.
  bool follow_env() {
    auto word = arguments.begin() + 1;
    for (; word != arguments.end() && (*word == "-S" || !name_and_sign(*word).empty()); ++word) {
      if (*word != "-S") variables.insert(variables.begin(), *word);
    }
    if (word == arguments.end() || word->starts_with('-')) return false;
    arguments.erase(arguments.begin(), word);
    file = arguments[0];
    return true;
  }

  // A script without exec would start its node outside the host, among the real files. So
  // its shell is the guest, and the host refuses it when it starts a process.
  bool may_call_exec() const {
    const auto script =
        std::find_if(arguments.begin() + 1, arguments.end(),
                     [](const std::string& word) { return !word.starts_with('-'); });
    if (script == arguments.end()) return false;
    if (!script[-1].ends_with('c') || script[-1].starts_with("--")) {
      return std::any_of(script, arguments.end(), [&](const std::string& word) {
        return has_exec(read_file(fs::path(directory) / word, 1 << 20).text, directory);
      });
    }
    // bash -c calls exec for a single command.
    return has_exec(*script, directory) ||
           (file.ends_with("/bash") && script->find_first_of(";&|<>\n") == std::string::npos);
  }

  // Returns false if the shell ends or waits without having called exec; see shim.c.
  bool follow_shell(const Launch& launch) {
    Descriptor report, shim;
    open_image(report, {}, 0);
    open_image(shim, launcher_image, library_descriptor);
    ChildOptions options{{file}, directory, variables, {report.get(), shim.get()}};
    options.words.insert(options.words.end(), arguments.begin() + 1, arguments.end());
    options.environment.insert(options.environment.begin(), preload_variable());
    Child shell(launch, options);
    shell.await_end();
    std::ifstream texts("/proc/self/fd/" + std::to_string(report.get()), std::ios::binary);
    Command next;
    for (std::string text; std::getline(texts, text, '\0');) {
      if (text[0] == 'd') next.directory = text.substr(1);
      if (text[0] == 'f') next.file = text.substr(1);
      if (text[0] == 'a') next.arguments.push_back(text.substr(1));
      if (text[0] == 'v') next.variables.push_back(text.substr(1));
    }
    if (next.arguments.empty()) return false;
    if (!next.file.contains('/')) next.file.insert(0, "./");
    *this = std::move(next);
    return true;
  }
};

Command first_command(const Launch& launch, const std::vector<std::string>& words) {
  Command command{launch.directory, words[0], words};
  for (const auto& [name, value] : launch.final_variables())
    command.variables.push_back(name + "=" + value);
  command.usual_path = search_path_of(launch);
  return command;
}

// Writes the real directory, wherever it occurs, as the guest's.
std::string as_guest_sees(std::string text, const std::string& directory) {
  for (std::size_t at = 0; directory != "/" && (at = text.find(directory, at)) != std::string::npos;
       ++at) {
    const std::size_t end = at + directory.size();
    const bool begins = at == 0 || text[at - 1] == '=' || text[at - 1] == ':';
    const bool ends = end == text.size() || text[end] == '/' || text[end] == ':';
    if (begins && ends) text.replace(at, directory.size(), BALLAST_GUEST_DIRECTORY);
  }
  return text;
}

Guest guest_from(const Command& command, const Launch& launch) {
  std::error_code ignored;
  Guest guest;
  guest.directory = fs::canonical(command.directory, ignored).string();
  const fs::path relative = (fs::path(BALLAST_GUEST_DIRECTORY) / command.file).lexically_normal();
  const bool is_nearby =
      relative.string().starts_with("/ballast/") && !fs::is_symlink(command.path(), ignored);
  guest.file = is_nearby ? relative.string()
                         : as_guest_sees(fs::canonical(command.path(), ignored), guest.directory);
  for (const std::string& each : command.arguments) {
    guest.arguments.push_back(as_guest_sees(each, guest.directory));
  }
  // The first value of a variable wins.
  for (const std::string& name : launch.environment) {
    if (const char* value = std::getenv(name.c_str()))
      guest.variables.push_back(name + "=" + value);
  }
  for (const std::string& each : command.variables) {
    const std::string_view name = name_and_sign(each);
    const bool is_users =
        std::ranges::count(usual_environment, name.substr(0, name.size() - 1)) > 0;
    if (is_users || std::ranges::count(shell_variables, name) > 0) continue;
    guest.variables.push_back(as_guest_sees(each, guest.directory));
  }
  for (const auto& [name, value] : launch.final_variables())
    guest.variables.push_back(name + "=" + value);
  for (const std::string_view each : machine_variables) guest.variables.emplace_back(each);
  for (const std::string_view each : guest_variables) guest.variables.emplace_back(each);
  return guest;
}

Guest find_guest(const Launch& launch) {
  const auto refusal = [](const std::string& why) { return ProgramError{not_covered, ": " + why}; };
  constexpr int max_wrappers = 16;
  const std::vector<std::string> words =
      words_of(launch.expanded.empty() ? launch.command : launch.expanded);
  Command command = first_command(launch, words);
  for (int step = 0; step < max_wrappers; ++step) {
    if (!command.locate()) throw command.not_found();
    const std::string name = fs::path(command.file).filename().string();
    if (command.follow_interpreter()) continue;
    if (name == "env") {
      if (!command.follow_env())
        throw refusal("the host cannot follow the options of env; give it only NAME=VALUE");
    } else if (is_shell(name) && command.may_call_exec()) {
      if (!command.follow_shell(launch)) {
        throw refusal(
            "the script does not start the node with exec; end it with a line such as: exec "
            "python3 node.py");
      }
    } else {
      return guest_from(command, launch);
    }
  }
  throw refusal("the command leads through too many scripts; name the node itself");
}

// Whether a server's command is a script, a shell, or a wrapper such as `nice etcd`.
bool runs_other_programs(Command command) {
  const auto is_in_path = [&](const std::string& word) {
    return !word.contains('/') &&
           Command{command.directory, word, {word}, {}, command.usual_path}.locate();
  };
  return is_shell(command.file) || command.file.ends_with("/env") ||
         std::any_of(command.arguments.begin() + 1, command.arguments.end(), is_in_path) ||
         command.follow_interpreter();
}

Guest guest_on_machine(const Launch& launch, const MachineSetup& setup) {
  const std::vector<std::string> words = words_of(setup.command);
  Command command = first_command(launch, words);
  const bool is_own =
      words[0].contains('/') &&
      std::ranges::count(setup.files, guest_path(words[0]), &InstalledFile::path) > 0;
  if (!is_own && !command.locate()) throw command.not_found();
  Guest guest = guest_from(command, launch);
  // A script gets its own name as it was written, unless that leads too far up for the host.
  if (is_own) guest.arguments[0] = words[0];
  if (command.file.starts_with('/') || guest_path(command.file).starts_with("/ballast/"))
    guest.file = guest.arguments[0];
  // An absolute path must mean the same in the command as in the server's files and scripts.
  std::copy(words.begin() + 1, words.end(), guest.arguments.begin() + 1);
  // The user's PATH differs between machines, so only a command that needs it gets it.
  if (is_own || setup.runs_commands || runs_other_programs(command))
    guest.variables.insert(guest.variables.begin(), "PATH=" + command.search_path());
  return guest;
}

// Returns the path of the executable that a word names, or an empty text.
std::string locate_in_image(const std::string& word, const Guest& guest, const Image& image,
                            const MachineSetup& setup) {
  const auto is_executable = [&](const std::string& path) {
    const std::string whole = resolved_in(image.tree(), fs::path(guest.working_folder) / path);
    const ImageFile* file = image.find(whole);
    return std::ranges::contains(setup.files, whole, &InstalledFile::path) ||
           (file != nullptr && S_ISREG(file->mode) && (file->mode & S_IXUSR) != 0);
  };
  if (word.contains('/')) return is_executable(word) ? word : "";
  std::string_view folders = *std::ranges::find(guest.variables, "PATH=", name_and_sign);
  for (take_until(folders, '='); !folders.empty();) {
    std::string path = fs::path(take_until(folders, ':')) / word;
    if (is_executable(path)) return path;
  }
  return {};
}

// As in Docker, the command keeps its first word as it was written.
Guest guest_in_image(const Launch& launch, const MachineSetup& setup, const Image& image) {
  Guest guest{"/",
              {},
              words_of(setup.command),
              {},
              image.root(),
              working_folder_of(launch),
              image.account(launch.user)};
  // The first value of a variable wins.
  for (const std::string& name : launch.environment) {
    if (const char* value = std::getenv(name.c_str()))
      guest.variables.push_back(name + "=" + value);
  }
  for (const auto& [name, value] : launch.final_variables())
    guest.variables.push_back(name + "=" + value);
  // A variable that the user is to give has no default in the image.
  for (const std::string& each : texts_of(get(image.defaults(), "Env"))) {
    if (!std::ranges::contains(launch.environment, each.substr(0, each.find('='))))
      guest.variables.push_back(each);
  }
  guest.variables.append_range(std::array{std::string(path_of_containers),
                                          "HOME=" + guest.account.home,
                                          "HOSTNAME=" + setup.host_name});
  for (const std::string_view each : guest_variables) guest.variables.emplace_back(each);
  guest.file = locate_in_image(guest.arguments[0], guest, image, setup);
  if (guest.file.empty())
    throw ProgramError{
        cannot_start, formatted(": the image {} has no executable file {}", in_quotes(launch.image),
                                excerpt(guest.arguments[0]))};
  return guest;
}

}  // namespace

Guest confined_guest(const Launch& launch, const MachineSetup& setup) {
  const Image* image = Image::of(launch);
  Guest guest =
      image != nullptr ? guest_in_image(launch, setup, *image) : guest_on_machine(launch, setup);
  // Python would hold back the lines that it writes to a pipe, as to tee.
  if (!launch.server.empty())
    guest.variables.append_range(std::array{"PYTHONUNBUFFERED=1", "TERM=dumb"});
  if (setup.runs_commands) {
    guest.arguments.insert(guest.arguments.begin(), {BALLAST_RUNNER_FILE, guest.file});
    guest.file = BALLAST_RUNNER_FILE;
    guest.variables.insert(guest.variables.begin(),
                           {"ANTITHESIS_STOP_FAULTS=" BALLAST_STOP_FAULTS_FILE,
                            "BALLAST_EVENTS=" BALLAST_EVENTS_FILE});
  }
  return guest;
}

const std::string& search_path_of(const Launch& launch) {
  return launch.search_path.empty() ? users_search_path() : launch.search_path;
}

std::string located(const std::string& word, const Launch& launch) {
  Command command{launch.directory, word, {word}, {}, search_path_of(launch)};
  command.locate();
  return command.file;
}

const std::string& users_search_path() {
  static const std::string folders = [] {
    std::vector<std::string> kept;
    for (std::string_view rest = std::getenv("PATH") == nullptr ? "" : std::getenv("PATH");
         !rest.empty();) {
      const std::string_view folder = take_until(rest, ':');
      if (std::error_code ignored; !folder.starts_with('/') || fs::is_directory(folder, ignored))
        kept.emplace_back(folder.empty() ? "." : folder);
    }
    return joined(kept, ":");
  }();
  return folders;
}

std::string why_host_cannot_run() {
  if (const char* off = std::getenv("BALLAST_NO_HOST"); off != nullptr && *off != 0) {
    return "BALLAST_NO_HOST is set";
  }
#if defined(__x86_64__)
  constexpr unsigned long can_set_thread_pointer = 2;  // HWCAP2_FSGSBASE
  if ((getauxval(AT_HWCAP2) & can_set_thread_pointer) == 0) return "it needs Linux 5.9 or later";
  if (prctl(PR_GET_SECCOMP) < 0) return "this kernel has no seccomp";
#endif
  return host_image.empty() ? "it needs Linux on x86-64" : "";
}

const Guest& guest_of_program(const Launch& launch) {
  require_consent(launch);
  static std::mutex mutex;
  static std::list<std::pair<Launch, Guest>> known;
  Launch key = launch;
  key.options.clear();
  const std::lock_guard lock(mutex);
  for (const auto& [each, guest] : known) {
    if (each == key) return guest;
  }
  return known.emplace_back(key, find_guest(launch)).second;
}

std::string preload_variable() {
  return "LD_PRELOAD=/proc/self/fd/" + std::to_string(library_descriptor);
}

void open_image(Descriptor& file, std::span<const unsigned char> image, int least) {
  file.reset(memfd_create(image_name, MFD_CLOEXEC));
  require_success(file.get() >= 0 &&
                  ::write(file.get(), image.data(), image.size()) == std::ssize(image));
  file.reset(fcntl(file.get(), F_DUPFD_CLOEXEC, least));
  require_success(file.get() >= 0);
}

}  // namespace ballast::external
