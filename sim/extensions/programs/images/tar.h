// Reads tar archives and compressed streams with libarchive. It writes no file.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

struct archive;

namespace ballast::external {

// Returns the next piece of a stream, which lasts until the next call. It is empty at the end.
using Pieces = std::function<std::string_view()>;

// An image cannot be read. The sentence continues one about the image: "has no config".
struct ImageError {
  std::string sentence;
};

struct TarEntry {
  std::string path;
  std::uint32_t mode = 0;  // with the bits of its type
  std::uint32_t user = 0;
  std::uint32_t group = 0;
  std::int64_t modified = 0;  // in seconds
  std::uint64_t size = 0;
  std::string target = {};   // of a symbolic link
  std::string same_as = {};  // of a hard link
};

// All members throw ImageError.
class ArchiveReader {
 public:
  // With `stream`, the only entry is the input without its compression.
  enum class Format : std::uint8_t { tar, stream };
  ArchiveReader(Format format, const std::string& file);
  ArchiveReader(Format format, Pieces input);
  ArchiveReader(const ArchiveReader&) = delete;
  ~ArchiveReader();

  std::optional<TarEntry> next();
  // Returns the next piece of the present entry.
  std::string_view read();

 private:
  explicit ArchiveReader(Format format);
  void require(bool succeeded) const;

  archive* archive_ = nullptr;
  Pieces input_;
  std::exception_ptr error_of_input_;
  std::string buffer_;
};

}  // namespace ballast::external
