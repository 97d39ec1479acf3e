#include "sim/output/files/output.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "sim/scenario/read_file.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

std::string reason(int error) { return std::generic_category().message(error); }

// The prefix of the temporary names for a destination. A very long name is cut to leave room for
// the process tag.
std::string scratch_start(const fs::path& place) {
  constexpr std::size_t longest = 160;
  return place.filename().string().substr(0, longest) + ".tmp-";
}

// Whether a name such as "NAME.tmp-HOST-PID" or "NAME.tmp-HOST-PID-2" comes from a process of this
// host that has ended.
bool has_ended(std::string_view maker) {
  const std::string host = host_name() + "-";
  if (!maker.starts_with(host)) return false;
  maker.remove_prefix(host.size());
  pid_t process = 0;
  const auto parsed = std::from_chars(maker.data(), maker.data() + maker.size(), process);
  if (parsed.ec != std::errc() || process <= 0) return false;
  return process != getpid() && kill(process, 0) != 0 && errno == ESRCH;
}

// Owns a file descriptor.
class File {
 public:
  explicit File(int descriptor) : descriptor_(descriptor) {}
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  ~File() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }
  int get() const { return descriptor_; }
  // Returns 0, or the errno of the failure.
  int write(std::string_view text) const {
    while (!text.empty()) {
      const ssize_t written = ::write(descriptor_, text.data(), text.size());
      if (written < 0 && errno != EINTR) return errno;
      if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
    }
    return 0;
  }

 private:
  int descriptor_;
};

bool is_one_of(const std::string& path, const std::vector<std::string>& inputs) {
  return std::any_of(inputs.begin(), inputs.end(), [&](const std::string& input) {
    std::error_code error;
    return fs::equivalent(path, input, error) && !error;
  });
}

bool begins_with(const std::string& path, std::string_view begins) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return false;
  std::string start(begins.size(), '\0');
  in.read(start.data(), static_cast<std::streamsize>(start.size()));
  return in.gcount() == 0 || start == begins;
}

void refuse_link(const std::string& path) {
  if (std::string link = link_error(path); !link.empty())
    throw OutputError{ErrorCode::cannot_create, link};
}

bool is_stream(const std::string& path) {
  struct stat status{};
  return stat(path.c_str(), &status) == 0 &&
         (S_ISCHR(status.st_mode) || S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode));
}

void write_stream(const OutputFile& file) {
  // Opening a named pipe without a reader would block.
  const File out(open(file.path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
  if (out.get() < 0)
    throw OutputError{ErrorCode::cannot_create, file.path + ": cannot write: " + reason(errno)};
  fcntl(out.get(), F_SETFL, fcntl(out.get(), F_GETFL) & ~O_NONBLOCK);
  const int wrong = out.write(file.text);
  if (wrong != 0)
    throw OutputError{ErrorCode::cannot_write, file.path + ": cannot write: " + reason(wrong)};
}

// A temporary file beside its destination. The destructor removes it unless it was renamed.
class PreparedFile {
 public:
  explicit PreparedFile(const OutputFile& file) : path_(file.path), place_(followed(file.path)) {
    std::error_code error;
    const fs::path folder = fs::path(place_).parent_path();
    if (!folder.empty()) fs::create_directories(folder, error);
    if (error)
      throw OutputError{ErrorCode::cannot_create, path_ + ": cannot create: " + error.message()};
    for (const Leftover& each : leftovers_of(place_)) {
      if (each.maker == Leftover::Maker::ended) fs::remove(each.path, error);
    }
    struct stat before{};
    const bool exists = stat(place_.c_str(), &before) == 0;
    const mode_t mode = file.text.starts_with("#!") ? 0777 : 0666;  // A script must be executable.
    int descriptor = -1;
    for (unsigned number = 1; descriptor < 0; ++number) {
      scratch_ = scratch_name(place_, number);
      descriptor = open(scratch_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
      if (descriptor >= 0 || errno == EEXIST) continue;
      throw OutputError{ErrorCode::cannot_create, path_ + ": cannot create: " + reason(errno)};
    }
    const File out(descriptor);
    if (exists) fchmod(out.get(), before.st_mode & 07777);
    const int wrong = out.write(file.text);
    if (wrong == 0) return;
    unlink(scratch_.c_str());
    throw OutputError{ErrorCode::cannot_write, path_ + ": cannot write: " + reason(wrong)};
  }
  PreparedFile(PreparedFile&& other) noexcept
      : path_(std::move(other.path_)),
        place_(std::move(other.place_)),
        scratch_(std::exchange(other.scratch_, {})) {}
  PreparedFile& operator=(PreparedFile&&) = delete;
  ~PreparedFile() {
    if (!scratch_.empty()) unlink(scratch_.c_str());
  }
  void move_there() {
    if (rename(scratch_.c_str(), place_.c_str()) != 0) {
      throw OutputError{ErrorCode::cannot_write, path_ + ": cannot write: " + reason(errno)};
    }
    scratch_.clear();
  }

 private:
  std::string path_;
  std::string place_;
  std::string scratch_;
};

}  // namespace

void close_or_throw(std::ofstream& out, const std::string& where) {
  errno = 0;
  if (out) out.flush();
  int wrong = errno;
  if (!out && wrong == 0) {
    // The stream does not keep the errno of an earlier failure, so write one more byte to get it.
    out.clear();
    out.put('\n').flush();
    wrong = errno;
  } else if (out) {
    out.close();
    if (out) return;
    wrong = errno;
  }
  throw OutputError{ErrorCode::cannot_write,
                    where + ": cannot write: " + reason(wrong == 0 ? EIO : wrong)};
}

std::string host_name() {
  std::array<char, 256> host{};
  if (gethostname(host.data(), host.size() - 1) != 0) host[0] = '\0';
  return host.data();
}

std::string process_name() { return host_name() + "-" + std::to_string(getpid()); }

std::string followed(const std::string& path) {
  constexpr int max_links = 40;  // the limit of Linux
  fs::path place = path;
  std::error_code error;
  for (int links = 0; fs::is_symlink(place, error); ++links) {
    if (links == max_links)
      throw OutputError{ErrorCode::cannot_create, path + ": " + reason(ELOOP)};
    const fs::path target = fs::read_symlink(place, error);
    if (error) throw OutputError{ErrorCode::cannot_create, path + ": " + error.message()};
    place = target.is_absolute() ? target : place.parent_path() / target;
  }
  const fs::path whole = fs::weakly_canonical(fs::absolute(place), error);
  if (error) throw OutputError{ErrorCode::cannot_create, path + ": " + error.message()};
  const std::string text = whole.string();
  return text.size() > 1 && text.back() == '/' ? text.substr(0, text.size() - 1) : text;
}

std::string in_results(const std::string& place) {
  fs::path path = "results";
  for (const fs::path& name : fs::path(place)) refuse_link((path /= name).string());
  return path.string();
}

std::string scratch_name(const std::string& place, unsigned number) {
  return fs::path(place).replace_filename(scratch_start(place)).string() + process_name() +
         (number > 1 ? "-" + std::to_string(number) : "");
}

int make_locked(const std::string& path) {
  const int file = open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
  // A process that looks for leftovers may hold the lock briefly.
  while (file >= 0 && flock(file, LOCK_EX) != 0 && errno == EINTR) {
  }
  return file;
}

int lock_file(const std::string& path, bool& held_by_other) {
  held_by_other = false;
  const int file = open(path.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
  if (file < 0 || flock(file, LOCK_EX | LOCK_NB) == 0) return file;
  held_by_other = errno == EWOULDBLOCK;
  ::close(file);
  return -1;
}

int await_lock(const std::string& path) {
  for (;;) {
    const int file = open(path.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (file < 0) return -1;
    struct stat locked{}, present{};
    const bool has_lock = flock(file, LOCK_EX) == 0 && fstat(file, &locked) == 0;
    if (has_lock && stat(path.c_str(), &present) == 0 && present.st_ino == locked.st_ino)
      return file;
    ::close(file);
    if (!has_lock) return -1;
  }
}

void unlock(int lock) {
  if (lock >= 0) ::close(lock);
}

#ifdef __linux__
bool exchange_names(const std::string& a, const std::string& b) {
  return renameat2(AT_FDCWD, a.c_str(), AT_FDCWD, b.c_str(), RENAME_EXCHANGE) == 0;
}

bool can_be_renamed(const std::string& path) {
  struct statx status{};
  const bool is_mount_point = statx(AT_FDCWD, path.c_str(), 0, STATX_BASIC_STATS, &status) == 0 &&
                              (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
  return !is_mount_point && access(fs::path(path).parent_path().c_str(), W_OK) == 0;
}
#else
bool exchange_names(const std::string&, const std::string&) { return false; }
bool can_be_renamed(const std::string&) { return true; }
#endif

std::vector<Leftover> leftovers_of(const std::string& place) {
  std::vector<Leftover> found;
  const fs::path path(place);
  const std::string start = scratch_start(path);
  std::error_code error;
  for (auto each = fs::directory_iterator(path.parent_path(), error);
       !error && each != fs::end(each); each.increment(error)) {
    const std::string name = each->path().filename().string();
    if (!name.starts_with(start) || !link_error(each->path().string()).empty()) continue;
    Leftover leftover{each->path().string(), Leftover::Maker::unknown};
    bool alive = false;
    const int lock = lock_file((each->path() / manifest_file).string(), alive);
    unlock(lock);
    if (alive) {
      leftover.maker = Leftover::Maker::alive;
    } else if (lock >= 0 || has_ended(std::string_view(name).substr(start.size()))) {
      leftover.maker = Leftover::Maker::ended;
    }
    found.push_back(std::move(leftover));
  }
  std::stable_sort(found.begin(), found.end(),
                   [](const Leftover& a, const Leftover& b) { return a.path < b.path; });
  return found;
}

void check_output(const OutputFile& file, const std::vector<std::string>& inputs) {
  const auto refuse = [&](ErrorCode code, const std::string& why) {
    throw OutputError{code, file.path + ": cannot write: " + why};
  };
  if (!file.named_by_user) refuse_link(file.path);
  if (is_one_of(file.path, inputs))
    refuse(ErrorCode::would_overwrite, "the command reads this file; choose another name");
  if (is_stream(file.path)) return;
  const std::string place = followed(file.path);
  std::error_code error;
  const fs::file_status status = fs::status(place, error);
  if (status.type() == fs::file_type::not_found) return;
  if (status.type() == fs::file_type::directory)
    refuse(ErrorCode::cannot_create, "it is a directory; name a file in it");
  if (status.type() != fs::file_type::regular)
    refuse(ErrorCode::cannot_create, error ? error.message() : "it is not a regular file");
  if (!begins_with(place, file.begins)) {
    refuse(ErrorCode::would_overwrite,
           "the file exists and ballast did not write it; choose another name");
  }
}

void write_files(const std::vector<OutputFile>& files, const std::vector<std::string>& inputs) {
  write_files(files, inputs, nullptr);
}

void write_files(const std::vector<OutputFile>& files, const std::vector<std::string>& inputs,
                 FileTexts* texts) {
  for (const OutputFile& file : files) check_output(file, inputs);
  std::vector<PreparedFile> prepared;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const OutputFile made{files[i].path, texts != nullptr ? texts->text_of(i) : "", {}};
    const OutputFile& file = texts != nullptr ? made : files[i];
    if (is_stream(file.path)) {
      write_stream(file);
    } else {
      prepared.emplace_back(file);
    }
  }
  for (PreparedFile& each : prepared) each.move_there();
}

}  // namespace ballast
