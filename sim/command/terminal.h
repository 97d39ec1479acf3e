// Terminal output: results go to stdout, everything else to stderr.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

#include "sim/base/escape.h"
#include "sim/base/text.h"

namespace ballast {

enum class ColorChoice : std::uint8_t { automatic, always, never };
constexpr auto enumerators(ColorChoice) {
  return std::array<std::string_view, 3>{"auto", "always", "never"};
}

enum class Color : std::uint8_t { red, green, yellow, bold, dim };

// Colours text. In automatic mode, colour is on if stdout is a terminal, unless NO_COLOR or CI is
// set or TERM is "dumb". CLICOLOR_FORCE and FORCE_COLOR turn it on for any output.
class Painter {
 public:
  explicit Painter(ColorChoice choice);
  std::string operator()(Color color, std::string_view text) const;

 private:
  bool on_ = false;
};

// Writes to stdout, escaping control characters and GitHub workflow commands. Reports a write error
// and returns false.
bool print(std::string_view text);
// Writes to stderr with the same escaping.
void complain(std::string_view text);
// Writes GitHub workflow commands to stdout, unescaped.
bool print_commands(std::string_view commands);
// Whether print() or print_commands() has been given any text.
bool has_printed();
// Whether a person watches stderr. That is not so in CI, even if it provides a terminal.
bool is_stderr_a_terminal();

// Shows progress on stderr: a text that is rewritten on a terminal, else a line every 10 s.
class ProgressLine {
 public:
  ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;
  ~ProgressLine() { erase(); }

  // Whether to show the next text, this long after the work began.
  bool is_due(std::uint64_t milliseconds);
  // A log gets only the last line of the text.
  void show(const std::string& text);
  void erase();

 private:
  bool rewrites_;
  std::uint64_t last_at_ = 0;
  std::size_t shown_lines_ = 0;
};

// Shows how many runs have ended, for a search whose length is not known. Any thread may count.
class RunCounter {
 public:
  explicit RunCounter(std::string activity);
  // `total` says how far the search has come, if that is known: "60 % of its budget".
  void count(std::string_view total = {});
  // A terminal shows these lines above the count from now on. Each ends with a newline.
  void show_above(std::string lines);
  void erase() { line_.erase(); }

 private:
  std::string activity_;
  std::string above_;
  std::uint64_t begun_;
  std::mutex mutex_;
  std::uint64_t runs_ = 0;
  ProgressLine line_;
};

// The columns of the terminal on stdout. A file or a pipe has no limit.
std::size_t stdout_width();

}  // namespace ballast
