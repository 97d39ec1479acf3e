// Files are written atomically, and never over a user's files.
#include "sim/output/files/output.h"

#include <doctest/doctest.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "sim/scenario/read_file.h"
#include "tests/support/errors.h"

using namespace ballast;

namespace {

namespace fs = std::filesystem;

class OutputFolder {
 public:
  OutputFolder() : path_(fs::temp_directory_path() / ("ballast-output-" + process_name())) {
    fs::remove_all(path_);
    fs::create_directories(path_);
  }
  ~OutputFolder() { fs::remove_all(path_); }
  OutputFolder(const OutputFolder&) = delete;
  OutputFolder& operator=(const OutputFolder&) = delete;

  std::string operator/(const std::string& name) const { return (path_ / name).string(); }
  std::size_t files() const {
    return static_cast<std::size_t>(std::distance(fs::directory_iterator(path_), {}));
  }

 private:
  fs::path path_;
};

}  // namespace

TEST_CASE("several files are written together, or none is") {
  const OutputFolder folder;
  write_files({{folder / "a", "# 1", "# "}, {folder / "b", "# 1", "# "}}, {});
  write_files({{folder / "a", "# 2", "# "}, {folder / "b", "# 2", "# "}}, {});
  CHECK(read_file(folder / "b").text == "# 2");

  std::ofstream(folder / "b") << "somebody's own";
  const std::vector<OutputFile> again{{folder / "a", "# 3", "# "}, {folder / "b", "# 3", "# "}};
  CHECK_THROWS_AS(write_files(again, {}), OutputError);
  CHECK_THROWS_AS(write_files({again[0]}, {folder / "a"}), OutputError);
  CHECK(read_file(folder / "a").text == "# 2");
  CHECK(read_file(folder / "b").text == "somebody's own");
  CHECK(folder.files() == 2);
}

TEST_CASE("a process removes the leftovers of ended processes, and nothing else") {
  const OutputFolder folder;
  const std::string ended = (folder / "a.tmp-") + host_name() + "-999999999";
  for (const std::string& name : {ended, folder / "a.tmp-mine"}) std::ofstream(name) << "old";
  write_files({{folder / "a", "# 1", "# "}}, {});
  CHECK(!fs::exists(ended));
  CHECK(fs::exists(folder / "a.tmp-mine"));
}

TEST_CASE("a path is followed through links, also to what is not there yet") {
  const OutputFolder folder;
  fs::create_symlink("there/b", folder / "a");
  CHECK(followed(folder / "a") == followed(folder / "there/b"));
  write_files({{folder / "a", "# 1", "# "}}, {});
  CHECK(fs::is_symlink(folder / "a"));
  CHECK(read_file(folder / "there/b").text == "# 1");
  fs::create_symlink("loop", folder / "loop");
  CHECK_THROWS_AS(followed(folder / "loop"), OutputError);
}

TEST_CASE("a full disk is reported as full, whenever the write failed") {
  for (const std::size_t size : {1U, 100'000U}) {
    std::ofstream out("/dev/full");
    out << std::string(size, 'x');
    std::string sentence;
    try {
      close_or_throw(out, "a.csv");
    } catch (const OutputError& error) {
      CHECK(error.code == ErrorCode::cannot_write);
      sentence = error.sentence;
    }
    CHECK(has_tokens(sentence, {"a.csv", std::strerror(ENOSPC)}));
  }
}
