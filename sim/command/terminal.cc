#include "sim/command/terminal.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <sstream>
#include <utility>

#include "sim/base/sentence.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

bool stdout_is_used = false;  // Only the main thread prints results.

bool is_set(const char* variable) {
  const char* value = std::getenv(variable);
  return value != nullptr && *value != '\0';
}

bool wants_color(ColorChoice choice) {
  if (choice != ColorChoice::automatic) return choice == ColorChoice::always;
  if (is_set("NO_COLOR")) return false;
  if (is_set("CLICOLOR_FORCE") || is_set("FORCE_COLOR")) return true;
  const char* term = std::getenv("TERM");
  if (term == nullptr || std::string_view(term) == "dumb" || is_set("CI")) return false;
  return isatty(STDOUT_FILENO) != 0;
}

constexpr std::string_view code(Color color) {
  switch (color) {
    case Color::red:
      return "\033[1;31m";
    case Color::green:
      return "\033[1;32m";
    case Color::yellow:
      return "\033[1;33m";
    case Color::bold:
      return "\033[1m";
    case Color::dim:
      return "\033[2m";
  }
  return {};
}

constexpr std::string_view plain_code = "\033[0m";
constexpr std::string_view rewrite_code = "\r\033[K";  // erases the progress line
constexpr std::string_view line_up_code = "\033[A";

// Returns the length of the program's own escape sequence at the start of the text, or 0.
std::size_t own_code(std::string_view text) {
  for (const Color color : {Color::red, Color::green, Color::yellow, Color::bold, Color::dim}) {
    if (text.starts_with(code(color))) return code(color).size();
  }
  return text.starts_with(plain_code)     ? plain_code.size()
         : text.starts_with(rewrite_code) ? rewrite_code.size()
                                          : 0;
}

// Escapes all other control characters. Also escapes "##[" and a leading "::", which GitHub reads
// as commands. The escapes are those of JSON, so JSON output keeps its meaning.
std::string harmless(std::string_view text) {
  std::string out;
  bool line_begins = true;
  while (!text.empty()) {
    std::size_t length = std::max<std::size_t>(own_code(text), text[0] == '\n' || text[0] == '\t');
    if (length > 0) {
      line_begins = text[0] == '\n' || line_begins;
      out += text.substr(0, length);
      text.remove_prefix(length);
      continue;
    }
    length = std::min(text.find_first_of("\n\t\r\033", 1), text.size());
    std::string part = visible(text.substr(0, length));
    text.remove_prefix(length);
    for (std::size_t i = 0; (i = part.find("##[", i)) != std::string::npos;) {
      part.replace(i + 2, 1, "\\u005b");
    }
    // GitHub's runner also skips Unicode white space before "::".
    const std::size_t colons = line_begins ? part.find("::") : std::string::npos;
    if (colons != std::string::npos &&
        std::none_of(part.begin(), part.begin() + static_cast<std::ptrdiff_t>(colons),
                     [](char c) { return c > ' ' && c < '\x7f'; })) {
      part.replace(colons, 1, "\\u003a");
    }
    line_begins = line_begins && part.find_first_not_of(' ') == std::string::npos;
    out += part;
  }
  return out;
}

bool write(std::FILE* file, std::string_view text) {
  return std::fwrite(text.data(), 1, text.size(), file) == text.size() && std::fflush(file) == 0;
}

std::size_t width_of(int descriptor) {
  winsize size{};
  const bool known = ioctl(descriptor, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  return known ? size.ws_col : std::string::npos;
}

}  // namespace

Painter::Painter(ColorChoice choice) : on_(wants_color(choice)) {}

std::string Painter::operator()(Color color, std::string_view text) const {
  if (!on_) return std::string(text);
  return std::string(code(color)) + std::string(text) + std::string(plain_code);
}

bool print(std::string_view text) { return print_commands(harmless(text)); }

bool print_commands(std::string_view commands) {
  if (!commands.empty()) stdout_is_used = true;
  const bool good = write(stdout, commands);
  if (!good) complain("ballast: cannot write to the standard output\n");
  return good;
}

bool has_printed() { return stdout_is_used; }

void complain(std::string_view text) { write(stderr, harmless(text)); }

bool is_stderr_a_terminal() { return isatty(STDERR_FILENO) != 0 && !is_set("CI"); }

ProgressLine::ProgressLine() : rewrites_(is_stderr_a_terminal()) {}

bool ProgressLine::is_due(std::uint64_t milliseconds) {
  if (milliseconds < last_at_ + (rewrites_ ? 100 : 10'000)) return false;
  last_at_ = milliseconds;
  return true;
}

void ProgressLine::show(const std::string& text) {
  if (!rewrites_) return complain(text.substr(text.rfind('\n') + 1) + "\n");
  erase();
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    // A line that wraps cannot be erased.
    complain(formatted("{}{}", shown_lines_++ == 0 ? rewrite_code : "\n",
                       line.substr(0, width_of(STDERR_FILENO) - 1)));
  }
}

void ProgressLine::erase() {
  std::string codes;
  for (; shown_lines_ > 0; --shown_lines_)
    codes += formatted("{}{}", rewrite_code, shown_lines_ > 1 ? line_up_code : "");
  write(stderr, codes);
}

RunCounter::RunCounter(std::string activity)
    : activity_(std::move(activity)), begun_(wall_milliseconds()) {}

void RunCounter::count(std::string_view total) {
  const std::lock_guard lock(mutex_);
  ++runs_;
  const std::uint64_t milliseconds = wall_milliseconds() - begun_;
  if (!line_.is_due(milliseconds)) return;
  line_.show(above_ + formatted("{}: {}{} in {} s", activity_, counted(runs_, "run"),
                                total.empty() ? "" : formatted(" ({})", total),
                                milliseconds / 1000));
}

void RunCounter::show_above(std::string lines) {
  const std::lock_guard lock(mutex_);
  above_ = std::move(lines);
}

std::size_t stdout_width() { return width_of(STDOUT_FILENO); }

}  // namespace ballast
