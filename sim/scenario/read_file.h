// Reads the user's files. All such reads go through this header.
#pragma once

#include <cstddef>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/errors.h"

namespace ballast {

// The maximum size of a scenario or a profile.
constexpr std::size_t usual_file_bytes = std::size_t{16} << 20;
// The maximum size of a file that Ballast has written, which holds the recordings of its scenario.
constexpr std::size_t result_file_bytes = (std::size_t{1} << 31) - 1;

enum class FileStatus { complete, missing, unreadable, too_large };

// The content of a file, or an error message. A missing or unreadable file means exit code 66; an
// oversized one means 65 and is not read to its end. Devices and named pipes are refused because
// they may never end. Standard input and process substitution, <(...), are accepted.
struct FileText {
  FileStatus status = FileStatus::complete;
  std::string text = {};
  std::string why = {};

  // Both REQUIRE that the file is not complete.
  ErrorCode error_code() const;
  InputError to_error(const std::string& path) const;
};
FileText read_bytes(const std::string& path, std::size_t max_bytes);
// Reads UTF-8. The text lacks the byte order mark that some editors write.
FileText read_file(const std::string& path, std::size_t max_bytes = usual_file_bytes);

// Reads the same kinds of files line by line, whatever their size. A line ends with LF, CRLF or CR.
class LineReader {
 public:
  explicit LineReader(const std::string& path);
  // Reads a text that is at hand.
  LineReader(std::string name, std::string text);
  // The next line without its end, valid until the next call. False at the end and after an error.
  bool next(std::string_view& line);
  // Empty unless there was an error.
  const std::string& why() const { return why_; }

 private:
  bool read_more();

  std::string path_;
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_;
  std::string buffer_;
  std::size_t from_ = 0;
  bool follows_return_ = false;
  std::string why_;
};

// A result, a part or a corpus may come from a stranger, so Ballast follows no symbolic link to a
// name that it has chosen itself. Both return an error message if they find a link, else nothing.
std::string link_error(const std::string& path);
std::string link_error_inside(const std::string& folder);

// The names in a folder that match a pattern of the shell, sorted; none if it cannot be read.
std::vector<std::string> names_matching(const std::string& folder, const std::string& pattern);

// Where a file lies as seen from a folder, after resolving symbolic links. A file below the folder
// is hidden if a name on the way begins with a dot, as in .env or .ssh/id_rsa.
enum class FilePlace { outside, hidden, below };
FilePlace place_in(const std::string& folder, const std::string& path);

}  // namespace ballast
