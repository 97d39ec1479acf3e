#include "sim/extensions/programs/images/tar.h"

#if __has_include(<archive.h>)
#include <archive.h>
#include <archive_entry.h>
#define BALLAST_HAS_LIBARCHIVE
#endif

#include <utility>

#include "sim/extensions/programs/shared_library.h"

namespace ballast::external {

#ifdef BALLAST_HAS_LIBARCHIVE

namespace {

constexpr std::size_t piece_size = 1 << 16;

struct Library : SharedLibrary {
  Library() : SharedLibrary("libarchive.so.13") {}
  BALLAST_FUNCTION(archive_entry_gid);
  BALLAST_FUNCTION(archive_entry_hardlink);
  BALLAST_FUNCTION(archive_entry_mode);
  BALLAST_FUNCTION(archive_entry_mtime);
  BALLAST_FUNCTION(archive_entry_pathname);
  BALLAST_FUNCTION(archive_entry_size);
  BALLAST_FUNCTION(archive_entry_symlink);
  BALLAST_FUNCTION(archive_entry_uid);
  BALLAST_FUNCTION(archive_error_string);
  BALLAST_FUNCTION(archive_read_data);
  BALLAST_FUNCTION(archive_read_free);
  BALLAST_FUNCTION(archive_read_new);
  BALLAST_FUNCTION(archive_read_next_header);
  BALLAST_FUNCTION(archive_read_open);
  BALLAST_FUNCTION(archive_read_open_filename);
  BALLAST_FUNCTION(archive_read_support_filter_gzip);
  BALLAST_FUNCTION(archive_read_support_filter_xz);
  BALLAST_FUNCTION(archive_read_support_filter_zstd);
  BALLAST_FUNCTION(archive_read_support_format_raw);
  BALLAST_FUNCTION(archive_read_support_format_tar);
};

const Library& library() {
  static const Library loaded;
  return loaded;
}

archive* new_archive() {
  if (!library().is_complete)
    throw ImageError{"needs libarchive; on Debian and Ubuntu: apt install libarchive13"};
  return library().archive_read_new();
}

std::string text_or_empty(const char* text) { return text == nullptr ? "" : text; }

}  // namespace

ArchiveReader::ArchiveReader(Format format) : archive_(new_archive()), buffer_(piece_size, '\0') {
  const Library& la = library();
  la.archive_read_support_filter_gzip(archive_);
  la.archive_read_support_filter_xz(archive_);
  la.archive_read_support_filter_zstd(archive_);
  (format == Format::tar ? la.archive_read_support_format_tar
                         : la.archive_read_support_format_raw)(archive_);
}

ArchiveReader::ArchiveReader(Format format, const std::string& file) : ArchiveReader(format) {
  require(library().archive_read_open_filename(archive_, file.c_str(), piece_size) == ARCHIVE_OK);
}

ArchiveReader::ArchiveReader(Format format, Pieces input) : ArchiveReader(format) {
  input_ = std::move(input);
  // No exception may pass through the library.
  const auto read_input = [](archive*, void* data, const void** bytes) -> la_ssize_t {
    auto& self = *static_cast<ArchiveReader*>(data);
    try {
      const std::string_view piece = self.input_();
      *bytes = piece.data();
      return std::ssize(piece);
    } catch (...) {
      self.error_of_input_ = std::current_exception();
      return ARCHIVE_FATAL;
    }
  };
  require(library().archive_read_open(archive_, this, nullptr, read_input, nullptr) == ARCHIVE_OK);
}

ArchiveReader::~ArchiveReader() { library().archive_read_free(archive_); }

void ArchiveReader::require(bool succeeded) const {
  if (error_of_input_) std::rethrow_exception(error_of_input_);
  if (!succeeded)
    throw ImageError{"cannot be read: " + text_or_empty(library().archive_error_string(archive_))};
}

// A warning says that a name is not ASCII. Its bytes are then taken as they are.
std::optional<TarEntry> ArchiveReader::next() {
  const Library& la = library();
  archive_entry* entry = nullptr;
  const int status = la.archive_read_next_header(archive_, &entry);
  require(status == ARCHIVE_EOF || status == ARCHIVE_OK || status == ARCHIVE_WARN);
  if (status == ARCHIVE_EOF) return std::nullopt;
  return TarEntry{text_or_empty(la.archive_entry_pathname(entry)),
                  la.archive_entry_mode(entry),
                  static_cast<std::uint32_t>(la.archive_entry_uid(entry)),
                  static_cast<std::uint32_t>(la.archive_entry_gid(entry)),
                  la.archive_entry_mtime(entry),
                  static_cast<std::uint64_t>(la.archive_entry_size(entry)),
                  text_or_empty(la.archive_entry_symlink(entry)),
                  text_or_empty(la.archive_entry_hardlink(entry))};
}

std::string_view ArchiveReader::read() {
  const la_ssize_t size = library().archive_read_data(archive_, buffer_.data(), buffer_.size());
  require(size >= 0);
  return {buffer_.data(), static_cast<std::size_t>(size)};
}

#else

ArchiveReader::ArchiveReader(Format) {
  throw ImageError{"needs libarchive, which this build lacks; run scripts/setup, and build anew"};
}
ArchiveReader::ArchiveReader(Format format, const std::string&) : ArchiveReader(format) {}
ArchiveReader::ArchiveReader(Format format, Pieces) : ArchiveReader(format) {}
ArchiveReader::~ArchiveReader() = default;
std::optional<TarEntry> ArchiveReader::next() { return std::nullopt; }
std::string_view ArchiveReader::read() { return {}; }

#endif

}  // namespace ballast::external
