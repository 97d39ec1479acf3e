#include "sim/extensions/proxies/import/nginx_files.h"

#include <fnmatch.h>
#include <glob.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "sim/scenario/read_file.h"

namespace ballast::importing {
namespace {

constexpr std::size_t max_depth = 40;
constexpr std::size_t max_lines = 1'000'000;  // Includes can multiply a small file.

// Makes a block for each file, whose one word is the file's path. In the output of nginx -T, a
// comment announces each file.
class Parser {
 public:
  Parser(std::string_view text, std::uint32_t source, Problems& problems)
      : rest_(text), at_{source, 1, 1}, problems_(problems) {}

  std::vector<Block> files() && {
    constexpr std::string_view announcement = "# configuration file ";
    while (!rest_.empty() && open_.size() <= max_depth) {
      const char c = rest_[0];
      if (c == '#' || (at_.column == 1 && rest_.starts_with("nginx: "))) {
        const std::string_view line = rest_.substr(0, rest_.find_first_of("\r\n"));
        if (at_.column == 1 && line.starts_with(announcement) && line.ends_with(':'))
          begin_file(line.substr(announcement.size(), line.size() - announcement.size() - 1));
        for (std::size_t i = 0; i < line.size(); ++i) next();
      } else if (c == ';' || c == '{' || c == '}') {
        punctuate(c);
      } else if (is_blank(c)) {
        next();
      } else {
        read_word();
      }
    }
    if (open_.size() > max_depth)
      problems_.add(ErrorCode::too_large, at_, "the blocks nest too deeply");
    begin_file("");
    return std::move(files_);
  }

 private:
  static bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

  char next() {
    const char c = rest_[0];
    rest_.remove_prefix(1);
    if ((c & 0xC0) != 0x80) ++at_.column;
    if (c == '\n') at_ = {at_.source, at_.line + 1, 1};
    return c;
  }

  void read_word() {
    const Position start = at_;
    if (current_.words.empty()) current_.at = start;
    std::string& word = current_.words.emplace_back();
    const char quote = rest_[0] == '"' || rest_[0] == '\'' ? next() : '\0';
    while (!rest_.empty()) {
      const char c = rest_[0];
      if (quote == 0 && (is_blank(c) || c == ';' || (c == '{' && !word.ends_with('$')))) return;
      next();
      if (quote != 0 && c == quote) return;
      word += c == '\\' && !rest_.empty() ? unescaped(next()) : c;
    }
    if (quote != 0) problems_.add(ErrorCode::syntax, start, "a quote is not closed");
  }

  void punctuate(char c) {
    const Position at = at_;
    next();
    if (c == '}') {
      drop_unfinished();
      return open_.size() > 1 ? close()
                              : problems_.add(ErrorCode::syntax, at, "this } closes no block");
    }
    if (current_.words.empty()) {
      problems_.add(ErrorCode::syntax, at, std::string("expected a directive before ") + c);
      current_ = {{at, {""}}};
    }
    const bool is_lua = current_.words[0].ends_with("_by_lua_block");
    (c == ';' ? open_.back().inside : open_).push_back(std::exchange(current_, {}));
    for (int depth = 1; is_lua && c == '{' && !rest_.empty(); next()) {
      depth += (rest_[0] == '{') - (rest_[0] == '}');
      if (depth == 0) break;
    }
  }

  void drop_unfinished() {
    if (!current_.words.empty())
      problems_.add(ErrorCode::syntax, current_.at, "the directive does not end with ;");
    current_ = {};
  }

  void close() {
    open_[open_.size() - 2].inside.push_back(std::move(open_.back()));
    open_.pop_back();
  }

  void begin_file(std::string_view path) {
    drop_unfinished();
    for (; open_.size() > 1; close())
      problems_.add(ErrorCode::syntax, open_.back().at, "the block is not closed");
    Block file = std::exchange(open_[0], {{at_, {std::string(path)}}});
    if (!file.inside.empty()) files_.push_back(std::move(file));
  }

  std::string_view rest_;
  Position at_;
  Problems& problems_;
  Block current_;
  std::vector<Block> open_{Block{{{}, {""}}}};
  std::vector<Block> files_;
};

Words paths_matching(const std::string& pattern) {
  glob_t found{};
  Words paths;
  if (glob(pattern.c_str(), 0, nullptr, &found) == 0)
    paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  globfree(&found);
  return paths;
}

class Includes {
 public:
  // `listed` has the files of the text, and first the main one.
  Includes(const std::string& file, std::vector<Block> listed, Draft& draft)
      : folder_(std::filesystem::absolute(file).parent_path()),
        listed_(std::move(listed)),
        draft_(draft) {}

  Block main_file() {
    Block main{listed_.front()};
    main.inside.clear();
    add_lines(listed_.front(), 0, main);
    if (lines_ > max_lines) {
      draft_.problems.add(ErrorCode::too_large, {main.at.source},
                          "the includes go in a circle, or are too many");
    }
    return main;
  }

 private:
  void add_lines(const Block& from, std::size_t depth, Block& to) {
    if (depth > max_depth) lines_ = max_lines + 1;
    for (const Block& line : from.inside) {
      if (++lines_ > max_lines) return;
      if (line.words[0] != "include") {
        add_lines(line, depth + 1, to.inside.emplace_back(Block{{line.at, line.words}}));
        continue;
      }
      const bool is_listing = !listed_.front().words[0].empty();
      for (const Block* file : is_listing ? listed_files(line.word(1)) : real_files(line))
        add_lines(*file, depth + 1, to);
    }
  }

  // With these flags, fnmatch(3) matches as glob(3) does.
  std::vector<const Block*> listed_files(const std::string& name) {
    const std::string pattern =
        std::filesystem::path(listed_.front().words[0]).parent_path() / name;
    std::vector<const Block*> files;
    for (const Block& each : listed_) {
      if (fnmatch(pattern.c_str(), each.words[0].c_str(), FNM_PATHNAME | FNM_PERIOD) == 0)
        files.push_back(&each);
    }
    lines_ += listed_.size() / 100;
    return files;
  }

  // A file elsewhere may be private, or belong to another nginx than the imported one.
  std::vector<const Block*> real_files(const Directive& line) {
    const std::string name = line.word(1);
    const std::filesystem::path pattern = folder_ / name;
    const Words paths = paths_matching(pattern);
    const auto is_allowed = [&](const std::string& path) {
      return place_in(folder_, path) == FilePlace::below;
    };
    const bool may_be_empty = name.find_first_of("*?[") != name.npos && !name.starts_with('/') &&
                              !paths_matching(pattern.parent_path()).empty();
    if (paths.empty() ? !may_be_empty : !std::ranges::all_of(paths, is_allowed)) {
      if (name.ends_with("mime.types") || name.contains("nginx/modules")) {
        draft_.note(line, Fate::harmless, "names types of files, or loads modules");
      } else {
        draft_.ignore(line, "include " + name,
                      "it is not in the folder of the file; import the output of nginx -T");
        draft_.hint_of_unread_file =
            formatted("; the included {} was not read, so import the output of nginx -T",
                      in_quotes(utf8(name)));
      }
      return {};
    }
    std::vector<const Block*> files;
    for (const std::string& path : paths) {
      const auto [known, is_new] = read_.try_emplace(path);
      if (is_new) known->second = parsed_file(path, line);
      for (const Block& each : known->second) files.push_back(&each);
    }
    return files;
  }

  std::vector<Block> parsed_file(const std::string& path, const Directive& include) {
    const FileText content = read_file(path);
    if (content.status != FileStatus::complete) {
      draft_.problems.add(content.error_code(), include.at, content.why);
      return {};
    }
    const std::string name = std::filesystem::path(path).lexically_relative(folder_);
    const std::uint32_t source = draft_.problems.add_source(name, content.text);
    draft_.result.included_files[source] = name;
    return Parser(content.text, source, draft_.problems).files();
  }

  std::filesystem::path folder_;
  std::vector<Block> listed_;
  std::map<std::string, std::vector<Block>> read_;
  Draft& draft_;
  std::size_t lines_ = 0;
};

}  // namespace

Block read_nginx_files(const std::string& file, std::string_view text, std::uint32_t source,
                       Draft& draft) {
  std::vector<Block> listed = Parser(text, source, draft.problems).files();
  if (listed.empty()) return {{{source}, {""}}};
  return Includes(file, std::move(listed), draft).main_file();
}

}  // namespace ballast::importing
