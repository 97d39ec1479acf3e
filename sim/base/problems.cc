#include "sim/base/problems.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "sim/base/escape.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

// A line with more bytes is cut to the part around the error.
constexpr std::size_t long_line = 160;

bool continues_character(char c) { return (static_cast<unsigned char>(c) & 0xC0) == 0x80; }

std::string_view line_of(std::string_view text, std::uint32_t line) {
  for (; line > 1; --line) {
    const std::size_t end = text.find('\n');
    if (end == std::string_view::npos) return {};
    text.remove_prefix(end + 1);
  }
  text = text.substr(0, text.find('\n'));
  if (!text.empty() && text.back() == '\r') text.remove_suffix(1);
  return text;
}

// The byte at which character number `column` (from 1) of a line starts.
std::size_t byte_of(std::string_view line, std::uint32_t column) {
  std::size_t i = 0;
  for (; column > 1 && i < line.size(); --column) {
    ++i;
    while (i < line.size() && continues_character(line[i])) ++i;
  }
  return i;
}

// The number of bytes of the JSON token at the start of `text`: what the caret underlines.
std::size_t token_length(std::string_view text) {
  if (text.empty()) return 1;
  if (text[0] == '"') {
    for (std::size_t i = 1; i < text.size(); ++i) {
      if (text[i] == '\\') {
        ++i;
      } else if (text[i] == '"') {
        return i + 1;
      }
    }
    return text.size();
  }
  return std::clamp<std::size_t>(text.find_first_of(",:[]{}\" \t"), 1, text.size());
}

// A source line with unprintable characters replaced, and the line of marks below it.
struct Snippet {
  std::string source;
  std::string marks;
};

Snippet snippet(std::string_view line, std::uint32_t column) {
  const std::size_t start = byte_of(line, column);
  const std::size_t end = std::min(line.size(), start + token_length(line.substr(start)));
  std::size_t from = 0;
  std::size_t to = line.size();
  if (to > long_line) {
    from = start > long_line / 2 ? start - long_line / 2 : 0;
    to = std::min(to, from + long_line);
  }
  while (from > 0 && from < line.size() && continues_character(line[from])) --from;
  while (to < line.size() && continues_character(line[to])) ++to;

  Snippet out;
  if (from > 0) out = {"...", "   "};
  for (std::size_t i = from; i < to; ++i) {
    const auto byte = static_cast<unsigned char>(line[i]);
    const bool control = (byte < 0x20 && byte != '\t') || byte == 0x7F;
    out.source += control ? '?' : line[i];
    if (continues_character(line[i]) || (i > start && i >= end)) continue;
    out.marks += i == start ? '^' : i > start ? '~' : line[i] == '\t' ? '\t' : ' ';
  }
  if (start >= to) out.marks += '^';
  if (to < line.size()) out.source += "...";
  return out;
}

std::string question_of(const Problem& problem) {
  if (const std::string& path = problem.help.move_to; !path.empty()) {
    const bool is_top_level = !path.contains('.');
    return " did you mean " + visible(path) + (is_top_level ? ", at the top level?" : "?");
  }
  return problem.suggestion.empty() ? "" : " did you mean " + in_quotes(problem.suggestion) + "?";
}

}  // namespace

std::uint32_t Problems::add_source(std::string name, std::string_view text) {
  for (std::size_t i = 0; i < sources_.size(); ++i) {
    if (sources_[i].name == name && sources_[i].text == text) return static_cast<std::uint32_t>(i);
  }
  sources_.push_back({std::move(name), std::string(text)});
  return static_cast<std::uint32_t>(sources_.size() - 1);
}

void Problems::add(ErrorCode code, Position at, std::string sentence, std::string suggestion) {
  add({code, at, std::move(sentence), std::move(suggestion)});
}

void Problems::add(Problem problem) {
  ++count_;
  if (std::find(problems_.begin(), problems_.end(), problem) != problems_.end()) return;
  if (problems_.size() < max_kept) {
    problems_.push_back(std::move(problem));
  } else {
    ++dropped_;  // dropped problems are not deduplicated
  }
}

bool Problems::has(ErrorCode code) const {
  return std::ranges::count(problems_, code, &Problem::code) > 0;
}

std::vector<Problem> Problems::sorted() const {
  std::vector<Problem> all = problems_;
  std::stable_sort(all.begin(), all.end(), [](const Problem& a, const Problem& b) {
    return std::tie(a.at, a.sentence, a.suggestion) < std::tie(b.at, b.sentence, b.suggestion);
  });
  return all;
}

void Problems::append(std::string& out, const Problem& problem) const {
  const Position at = problem.at;
  const bool known = at.source < sources_.size();
  out += known ? visible(sources_[at.source].name) : "input";
  if (at.line > 0) out += ":" + std::to_string(at.line) + ":" + std::to_string(at.column);
  out += ": error: " + visible(problem.sentence);
  const std::string hint = question_of(problem);
  if (!known || at.line == 0 || sources_[at.source].text.empty()) {
    out += hint.empty() ? "\n" : ";" + hint + "\n";
    return;
  }
  const Snippet shown = snippet(line_of(sources_[at.source].text, at.line), at.column);
  std::string number = std::to_string(at.line);
  if (number.size() < 5) number.insert(0, 5 - number.size(), ' ');
  out += "\n" + number + " | " + shown.source + "\n";
  out += std::string(number.size(), ' ') + " | " + shown.marks + hint + "\n";
}

std::string Problems::to_text() const {
  if (empty()) return {};
  std::string out;
  const std::vector<Problem> all = sorted();
  std::set<std::string> given_help;  // Similar errors need their help only once.
  const auto add_help = [&](std::string_view label, std::string_view text) {
    if (!given_help.emplace(text).second) return;
    while (!text.empty()) out += wrap(label, visible(take_line(text)), 4);
  };
  for (const Problem& problem : all) {
    append(out, problem);
    add_help("  ", problem.help.meaning);
    const std::vector<std::string>& keys = problem.help.valid_keys;
    const std::size_t most =
        max_listed_names - (problem.help.meaning.empty() ? 0 : max_explained_names);
    add_help("  valid keys: ",
             first_few(keys, most) + (keys.size() > most ? "; --json lists all" : ""));
  }
  const std::size_t total = all.size() + dropped_;
  if (total > all.size()) {
    out += "The first " + with_commas(all.size()) + " of " + with_commas(total) + " are shown.\n";
  }
  out += with_commas(total) + (total == 1 ? " error" : " errors") + "; nothing was run.\n";
  return out;
}

InputError Problems::to_error() const {
  InputError error{to_text()};
  for (const Problem& problem : sorted()) {
    const Position at = problem.at;
    error.reports.push_back(
        {.code = problem.code,
         .message = visible(problem.sentence),
         .suggestion = visible(problem.suggestion),
         .source = at.source < sources_.size() ? visible(sources_[at.source].name) : "",
         .line = at.line,
         .column = at.column,
         .help = problem.help});
  }
  return error;
}

}  // namespace ballast
