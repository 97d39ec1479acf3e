#include "sim/extensions/programs/host/disk.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <set>

#include "sim/base/errors.h"
#include "sim/base/escape.h"
#include "sim/base/json_writer.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/line.h"

namespace ballast::external {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t block_size = 4096;
// Also bounds what a corrupted record can ask for.
constexpr std::uint64_t max_file_size = std::uint64_t{256} << 20;
constexpr std::string_view hex_digits = "0123456789abcdef";

std::string new_folder_name() {
  std::uint64_t word = 0;
  require_success(getentropy(&word, sizeof word) == 0);
  std::error_code error;
  const fs::path parent = fs::absolute(fs::temp_directory_path(error), error);
  return ((error ? "/tmp" : parent) / ("ballast-node-" + to_hex(word))).string();
}

std::uint64_t number_in(const Value& body, std::string_view key) {
  return static_cast<std::uint64_t>(integer_of(get(body, key)).value_or(0));
}

void write_bytes(JsonWriter& w, std::string_view bytes) {
  if (std::ranges::all_of(bytes, [](char c) { return c == '\n' || (c >= ' ' && c <= '~'); })) {
    w.member("text", bytes);
    return;
  }
  std::string hex;
  for (const char c : bytes) {
    hex += hex_digits[static_cast<unsigned char>(c) / 16];
    hex += hex_digits[static_cast<unsigned char>(c) % 16];
  }
  w.member("hex", hex);
}

std::string bytes_in(const Value& body) {
  std::string bytes = get(body, "text").text;
  const std::string& hex = get(body, "hex").text;
  for (std::size_t i = 0; i + 1 < hex.size(); i += 2) {
    bytes += static_cast<char>(hex_digits.find(hex[i]) * 16 + hex_digits.find(hex[i + 1]));
  }
  return bytes;
}

void apply_record(std::string_view type, const Value& body, std::string& content) {
  const std::uint64_t at = number_in(body, type == "file_size" ? "size" : "at");
  if (at > max_file_size) return;
  if (type == "file_size") return content.resize(at);
  const std::string bytes = bytes_in(body);
  content.resize(std::max(content.size(), at + bytes.size()));
  content.replace(at, bytes.size(), bytes);
}

Item size_record(std::uint64_t file, std::uint64_t size) {
  Item record{"file_size", ""};
  JsonWriter(record.body).begin_object().member("file", file).member("size", size).end_object();
  return record;
}

bool allow_more_descriptors() {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  return setrlimit(RLIMIT_NOFILE, &limit) == 0;
}

std::string content_of(int descriptor) {
  struct stat status {};
  require_success(fstat(descriptor, &status) == 0);
  if (static_cast<std::uint64_t>(status.st_size) > max_file_size) {
    throw ProgramError{not_covered, ": it syncs a file of more than 256 MiB"};
  }
  std::string content(static_cast<std::size_t>(status.st_size), '\0');
  require_success(pread(descriptor, content.data(), content.size(), 0) == status.st_size);
  return content;
}

}  // namespace

Disk::Disk() : folder_(new_folder_name()) {}

// The constructor delegates, so that an error in restore() still runs the destructor.
Disk::Disk(const Value& journal) : Disk() {
  std::map<std::uint64_t, std::string> contents;
  for (const Value& record : journal.children) {
    const std::string& type = get(record, "type").text;
    const Value& body = get(record, "body");
    if (type == "file_write" || type == "file_size") {
      last_number_ = std::max(last_number_, number_in(body, "file"));
      apply_record(type, body, contents[number_in(body, "file")]);
    }
    if (type != "file_names") continue;
    for (const Value& name : body.children) {
      const auto number = static_cast<std::uint64_t>(integer_of(name).value_or(0));
      last_number_ = std::max(last_number_, number);
      names_[name.key] = number;
      const bool stays_inside =
          name.key.starts_with('/') && fs::path(name.key).lexically_normal() == name.key;
      if (name.is(Value::Kind::null) || !stays_inside) names_.erase(name.key);
    }
  }
  if (!names_.empty()) restore(contents);
}

Disk::~Disk() {
  std::error_code ignored;
  fs::remove_all(folder_, ignored);
}

std::int64_t Disk::used() const {
  std::int64_t bytes = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator at(folder_, error), end; !error && at != end;
       at.increment(error)) {
    bytes += size_of_name;
    if (at->is_regular_file(error))
      bytes += static_cast<std::int64_t>(at->file_size(error) / at->hard_link_count(error));
  }
  return bytes;
}

void Disk::report_no_space() const {
  throw OutputError{false,
                    fs::path(folder_).parent_path().string() +
                        ": no space is left for the files of the nodes; free some, or set TMPDIR"};
}

// A name whose folder was lost is lost too.
void Disk::restore(const std::map<std::uint64_t, std::string>& contents) {
  const auto require_written = [&](bool succeeded) {
    if (!succeeded && (errno == ENOSPC || errno == EDQUOT)) report_no_space();
    require_success(succeeded);
  };
  require_written(mkdir(folder_.c_str(), 0700) == 0);
  std::map<std::uint64_t, std::string> first_paths;
  for (const auto& [name, number] : names_) {
    const std::string path = folder_ + name;
    std::error_code error;
    if (number == 0) fs::create_directory(path, error);
    if (error == std::errc::no_space_on_device) report_no_space();
    if (number == 0 || !fs::is_directory(fs::path(path).parent_path(), error)) continue;
    if (const auto [first, is_new] = first_paths.try_emplace(number, path); !is_new) {
      fs::create_hard_link(first->second, path, error);
      continue;
    }
    const std::string content = contents.contains(number) ? contents.at(number) : "";
    require_written((std::ofstream(path, std::ios::binary) << content << std::flush).good());
    adopt(path, number).synced = content;
  }
}

// `number` applies if the file is new.
Disk::File& Disk::adopt(const std::string& path, std::uint64_t number) {
  struct stat status {};
  require_success(lstat(path.c_str(), &status) == 0);
  File& file = files_[static_cast<std::int64_t>(status.st_ino)];
  if (file.number != 0) return file;
  file.descriptor.reset(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.descriptor.get() < 0 && errno == EMFILE && allow_more_descriptors()) {
    file.descriptor.reset(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  }
  require_success(file.descriptor.get() >= 0);
  file.number = number;
  last_number_ = std::max(last_number_, number);
  return file;
}

// Numbers new files in the order of their names, and forgets those without a name.
Disk::Names Disk::scan(std::int64_t synced) {
  Names names;
  std::error_code error;
  for (fs::recursive_directory_iterator at(folder_, error), end; !error && at != end;
       at.increment(error)) {
    const std::string name = at->path().string().substr(folder_.size());
    if (utf8(name) != name) throw ProgramError{not_covered, ": the name of a file is not UTF-8"};
    struct stat status {};
    require_success(lstat(at->path().c_str(), &status) == 0);
    if (S_ISREG(status.st_mode) && (status.st_mode & mode_of_copy) != 0) {
      if (synced != sync_everything && synced != static_cast<std::int64_t>(status.st_ino)) continue;
      require_success(chmod(at->path().c_str(), 0644) == 0);
    }
    names[name] = S_ISDIR(status.st_mode) ? 0 : 1;
  }
  std::set<std::uint64_t> named;
  for (auto& [name, number] : names) {
    if (number != 0) named.insert(number = adopt(folder_ + name, last_number_ + 1).number);
  }
  std::erase_if(files_, [&](const auto& each) { return !named.contains(each.second.number); });
  return names;
}

void Disk::note_truncation(std::int64_t inode, std::uint64_t size) {
  const auto found = files_.find(inode);
  if (found != files_.end()) found->second.least_size = std::min(found->second.least_size, size);
}

void Disk::note_loss() {
  are_names_lost_ = true;
  for (auto& [inode, file] : files_) file.is_in_doubt = true;
}

// Each block is a record of its own, so a crash can tear the file between two of them.
void Disk::write_content(File& file) {
  const std::string content = content_of(file.descriptor.get());
  std::string& old = file.synced;
  if (const auto least = std::exchange(file.least_size, ~std::uint64_t{0}); least < old.size()) {
    records_.push_back(size_record(file.number, least));
    old.resize(least);
  }
  std::size_t size = old.size();  // after the records so far
  old.resize(content.size());
  for (std::size_t block = 0; block < content.size(); block += block_size) {
    std::size_t from = block;
    std::size_t to = std::min(block + block_size, content.size());
    if (!file.is_in_doubt) {
      if (content.compare(from, to - from, old, from, to - from) == 0) continue;
      while (content[from] == old[from]) ++from;
      while (content[to - 1] == old[to - 1]) --to;
    }
    Item& record = records_.emplace_back(Item{"file_write", ""});
    JsonWriter w(record.body);
    write_bytes(w.begin_object().member("file", file.number).member("at", std::uint64_t{from}),
                std::string_view(content).substr(from, to - from));
    w.end_object();
    size = std::max(size, to);
  }
  if (std::exchange(file.is_in_doubt, false) || size != content.size())
    records_.push_back(size_record(file.number, content.size()));
  old = content;
}

void Disk::write_names(const Names& names) {
  std::string body;
  JsonWriter w(body);
  w.begin_object();
  for (const auto& [name, number] : names_) {
    if (!names.contains(name)) w.key(name).null();
  }
  for (const auto& [name, number] : names) {
    const auto old = names_.find(name);
    if (!are_names_lost_ && old != names_.end() && old->second == number) continue;
    number == 0 ? w.member(name, "folder") : w.member(name, number);
  }
  w.end_object();
  if (body != "{}") records_.push_back({"file_names", body});
  names_ = names;
  are_names_lost_ = false;
}

bool Disk::sync(std::int64_t inode) {
  const std::size_t before = records_.size();
  const Names names = scan(inode);
  std::map<std::uint64_t, File*> chosen;  // by number, because inodes differ between runs
  for (auto& [its_inode, file] : files_) {
    if (inode == sync_everything || inode == its_inode) chosen[file.number] = &file;
  }
  for (const auto& [number, file] : chosen) write_content(*file);
  write_names(names);
  return records_.size() > before;
}

}  // namespace ballast::external
