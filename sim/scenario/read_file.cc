#include "sim/scenario/read_file.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"

namespace ballast {
namespace {

// /dev/null, which is empty.
bool is_null_device(const struct stat& status) {
  return S_ISCHR(status.st_mode) && status.st_rdev == makedev(1, 3);
}

// Why this kind of file is refused; empty if it is accepted.
std::string reason_to_refuse(int file) {
  struct stat status{};
  if (fstat(file, &status) != 0) return std::generic_category().message(errno);
  if (S_ISREG(status.st_mode)) return {};
  if (S_ISDIR(status.st_mode)) return "a directory; expected a file";
  if (isatty(file) != 0 || is_null_device(status)) return {};
  std::error_code error;
  const std::filesystem::path link = "/proc/self/fd/" + std::to_string(file);
  const std::string name = std::filesystem::read_symlink(link, error).string();
  if (name.starts_with("pipe:")) return {};
  return S_ISFIFO(status.st_mode) ? "a named pipe; expected a file" : "a device; expected a file";
}

using OwnedFile = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

FileText failure_of(const std::string& path, int error) {
  const bool missing = error == ENOENT || error == ENOTDIR;
  return {missing ? FileStatus::missing : FileStatus::unreadable,
          {},
          visible(path) + ": " + std::generic_category().message(error)};
}

// Returns no text, but only whether the file can be read.
FileText open_file(const std::string& path, OwnedFile& file) {
  // A named pipe without a writer would keep open() waiting.
  const int descriptor = open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (descriptor < 0) return failure_of(path, errno);
  file.reset(fdopen(descriptor, "rb"));
  const std::string why = reason_to_refuse(descriptor);
  if (!why.empty()) return {FileStatus::unreadable, {}, visible(path) + ": " + why};
  fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) & ~O_NONBLOCK);
  return {};
}

void drop_byte_order_mark(std::string& text) {
  constexpr std::string_view mark = "\xEF\xBB\xBF";
  if (text.starts_with(mark)) text.erase(0, mark.size());
}

}  // namespace

ErrorCode FileText::error_code() const {
  return status == FileStatus::too_large ? ErrorCode::too_large : ErrorCode::cannot_read;
}

InputError FileText::to_error(const std::string& path) const {
  InputError error = input_error(error_code(), why);
  error.reports.front().source = visible(path);
  if (status != FileStatus::too_large) error.exit_code = ExitCode::no_input;
  return error;
}

LineReader::LineReader(const std::string& path) : path_(path), file_(nullptr, &std::fclose) {
  why_ = open_file(path, file_).why;
  if (read_more()) drop_byte_order_mark(buffer_);
}

LineReader::LineReader(std::string name, std::string text)
    : path_(std::move(name)), file_(nullptr, &std::fclose), buffer_(std::move(text)) {}

bool LineReader::read_more() {
  constexpr std::size_t part = 65'536;
  if (!file_ || !why_.empty() || std::feof(file_.get()) != 0) return false;
  buffer_.erase(0, std::exchange(from_, 0));
  const std::size_t kept = buffer_.size();
  buffer_.resize(kept + part);
  buffer_.resize(kept + std::fread(&buffer_[kept], 1, part, file_.get()));
  if (std::ferror(file_.get()) != 0) why_ = failure_of(path_, errno).why;
  if (kept > usual_file_bytes) why_ = visible(path_) + ": a line is longer than 16 MiB";
  return why_.empty();
}

bool LineReader::next(std::string_view& line) {
  if (from_ >= buffer_.size()) read_more();
  if (std::exchange(follows_return_, false) && from_ < buffer_.size() && buffer_[from_] == '\n')
    ++from_;
  std::size_t size = 0;
  do {
    const char* const begin = buffer_.data() + from_;
    size += std::strcspn(begin + size, "\r\n");
    while (from_ + size < buffer_.size() && begin[size] == '\0')
      size += 1 + std::strcspn(begin + size + 1, "\r\n");
  } while (from_ + size == buffer_.size() && read_more());
  if (!why_.empty() || from_ >= buffer_.size()) return false;
  line = std::string_view(buffer_).substr(from_, size);
  follows_return_ = buffer_[from_ + size] == '\r';
  from_ = std::min(from_ + size + 1, buffer_.size());
  return true;
}

FileText read_bytes(const std::string& path, std::size_t max_bytes) {
  OwnedFile file(nullptr, &std::fclose);
  FileText out = open_file(path, file);
  if (out.status != FileStatus::complete) return out;
  FileText too_large{
      FileStatus::too_large,
      {},
      formatted("{}: the file is larger than {} MiB", visible(path), max_bytes >> 20)};
  std::error_code unknown;
  const std::uintmax_t size = std::filesystem::file_size(path, unknown);
  if (!unknown && size > max_bytes) return too_large;
  if (!unknown) out.text.reserve(static_cast<std::size_t>(size) + 1);
  std::array<char, 65'536> part;
  std::size_t got = part.size();
  while (got == part.size() && out.text.size() <= max_bytes) {
    got = std::fread(part.data(), 1, part.size(), file.get());
    out.text.append(part.data(), got);
  }
  if (std::ferror(file.get()) != 0) return failure_of(path, errno);
  if (out.text.size() > max_bytes) return too_large;
  return out;
}

FileText read_file(const std::string& path, std::size_t max_bytes) {
  FileText out = read_bytes(path, max_bytes);
  drop_byte_order_mark(out.text);
  return out;
}

std::string link_error(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_symlink(path, ignored)) return {};
  return visible(path) +
         " is a symbolic link, and Ballast follows no link among results; remove it";
}

std::string link_error_inside(const std::string& folder) {
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    if (std::string link = link_error(at->path().string()); !link.empty()) return link;
  }
  const bool is_missing = error == std::errc::no_such_file_or_directory;
  return error && !is_missing ? visible(folder) + ": " + error.message() : "";
}

std::vector<std::string> names_matching(const std::string& folder, const std::string& pattern) {
  std::vector<std::string> names;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(folder, ignored)) {
    std::string name = entry.path().filename().string();
    if (fnmatch(pattern.c_str(), name.c_str(), FNM_PERIOD) == 0) names.push_back(std::move(name));
  }
  std::sort(names.begin(), names.end());
  return names;
}

FilePlace place_in(const std::string& folder, const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::path top = fs::weakly_canonical(fs::absolute(folder, error), error);
  const fs::path file = fs::weakly_canonical(fs::absolute(path, error), error);
  const auto [of_top, rest] = std::mismatch(top.begin(), top.end(), file.begin(), file.end());
  if (error || of_top != top.end()) return FilePlace::outside;
  const auto is_hidden = [](const fs::path& name) { return name.string().starts_with('.'); };
  return std::any_of(rest, file.end(), is_hidden) ? FilePlace::hidden : FilePlace::below;
}

}  // namespace ballast
