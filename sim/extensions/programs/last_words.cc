#include "sim/extensions/programs/last_words.h"

#include <algorithm>
#include <initializer_list>
#include <vector>

#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/regex.h"

namespace ballast::external {
namespace {

constexpr std::size_t none = std::string_view::npos;

bool opens_with(std::string_view line, std::initializer_list<std::string_view> openings) {
  return std::any_of(openings.begin(), openings.end(),
                     [&](std::string_view opening) { return line.starts_with(opening); });
}

bool is_indented(std::string_view line) { return opens_with(line, {" ", "\t"}); }

// Whether the line is a stack frame, or a remark that a runtime adds to its report.
bool is_trailer(std::string_view line) {
  return opens_with(line, {"    at ", "\tat ", "\tfrom ", "goroutine ",
                           "runtime stack:", "[signal ", "exit status ", "stack backtrace:",
                           "Stack backtrace:", "note: ", "Caused by:", "(Use `node ", "Node.js v"});
}

// Ruby: "node.rb:3:in `step': undefined method (NoMethodError)".
bool is_ruby_exception(std::string_view line) {
  const std::size_t at = line.find(":in ");
  return !is_indented(line) && at != none && at > 0 && line[at - 1] >= '0' && line[at - 1] <= '9' &&
         line.find(": ", at) != none;
}

// Node.js quotes the line that threw and underlines it, and then shows the exception.
bool is_underline(std::string_view line) {
  return line.ends_with('^') && line.find_first_not_of(" \t^") == none;
}

// Joins a message with its further lines from the log, up to the stack trace.
std::string message(std::string_view first, std::string_view log) {
  std::string text(first);
  while (!log.empty()) {
    const std::string_view line = take_line(log);
    // Ruby's cause of an exception follows the exception, and its source an empty line.
    if (is_trailer(line) || is_ruby_exception(line)) break;
    if (line.empty() && is_ruby_exception(first)) break;
    const std::size_t start = line.find_first_not_of(" \t");
    if (start != none) text.append(text.empty() ? "" : " ").append(line.substr(start));
  }
  return excerpt(text);
}

// Go's race detector names two accesses, each before its stack. Returns their innermost places
// outside the runtime, in an order that does not depend on which access came first.
std::string race(std::string_view log) {
  std::vector<std::string> places;
  for (bool wants_place = false; !log.empty() && places.size() < 2;) {
    const std::string_view line = take_line(log);
    if (!is_indented(line)) wants_place |= line.find(" at 0x") != none;
    if (!wants_place || !line.starts_with("  ") || line.starts_with("  runtime.")) continue;
    if (line.starts_with("   ")) continue;  // the file of a skipped function
    const std::string_view file = take_line(log);
    const std::string_view name = file.substr(file.find_last_of("/ ", file.rfind(':')) + 1);
    places.push_back(std::string(line.substr(2, line.rfind('(') - 2)) + " at " +
                     std::string(name.substr(0, name.find(' '))));
    wants_place = false;
  }
  std::sort(places.begin(), places.end());
  return excerpt(places.size() < 2 ? "data race"
                                   : "data race of " + places[0] + " and " + places[1]);
}

// Returns "node.py:12" for a stack frame of Python, Go, Node.js or Java in the user's own code.
std::string place_in(std::string_view frame) {
  for (const char* library : {"/lib/python", "<frozen ", "/src/runtime/", "\truntime/", "/src/log/",
                              "\tlog/", "node:", "java.base/"}) {
    if (frame.find(library) != none) return {};
  }
  for (const std::string_view mark : {".py\", line ", ".go:", ".js:", ".mjs:", ".ts:", ".java:"}) {
    const std::size_t at = frame.find(mark);
    if (at == none || !is_indented(frame)) continue;
    const std::string_view name = frame.substr(frame.find_last_of("/ \t(\"", at) + 1);
    const std::string_view line = frame.substr(at + mark.size());
    return std::string(name.substr(0, name.find_first_of(":\""))) + ":" +
           std::string(line.substr(0, line.find_first_not_of("0123456789")));
  }
  return {};
}

// Adds the innermost place of a stack trace. Python lists that one last.
std::string placed(const std::string& words, std::string_view trace) {
  std::string place;
  while (!trace.empty()) {
    const std::string_view frame = take_line(trace);
    const std::string own = place_in(frame);
    if (!own.empty() && (place.empty() || frame.starts_with("  File "))) place = own;
  }
  return place.empty() ? words : words + " (at " + excerpt(place) + ")";
}

// Returns the log from the first of its entries with this level on, without the time before that.
std::string_view from_first_entry(std::string_view log, std::string_view level) {
  static const Regex entry(R"((?:^|\s)(\[?(DEBUG|INFO|WARN|WARNING|ERROR|FATAL|PANIC))\W)");
  for (std::string_view rest = log; !rest.empty();) {
    const auto found = entry.search(take_line(rest));
    if (found && (*found)[2] == level) return {(*found)[1].begin(), log.end()};
  }
  return {};
}

// A server logs why it gives up, and then often that it shuts down. So this puts the first entry of
// the worst level in `tail` before the last line. Both are parts of one log.
std::string with_first_error(std::string_view tail, std::string_view last) {
  static const Regex exception_of_java(R"([\w.]+(Exception|Error)(: .*)?)");
  for (const std::string_view level : {"PANIC", "FATAL", "ERROR"}) {
    std::string_view rest = from_first_entry(tail, level);
    if (rest.empty()) continue;
    std::string_view quoted = take_line(rest);
    std::string words(quoted);
    if (const std::string_view next = take_line(rest); exception_of_java.matches(next))
      words.append(": ").append(quoted = next);
    return excerpt(words) + (last.data() > quoted.data() ? " ... " + excerpt(last) : "");
  }
  return excerpt(last);
}

}  // namespace

std::string last_words(std::string_view log, std::size_t size_of_last_step) {
  const std::string_view last_step = log.substr(log.size() - size_of_last_step);
  // Python shows the causes first, and each exception after its indented frames.
  std::size_t python = log.rfind("Traceback (most recent call last):\n");
  if (python == none) python = log.rfind("  File \"");  // a syntax error has no traceback
  if (python != none) {
    std::string_view rest = log.substr(python);
    take_line(rest);
    while (is_indented(rest)) take_line(rest);
    if (!rest.empty()) return placed(message({}, rest), log.substr(python));
  }
  const bool is_node = log.find("\nNode.js v") != none;
  std::string_view last;
  while (!log.empty()) {
    const std::string_view line = take_line(log);
    if (line.starts_with("SUMMARY: ")) return excerpt(line);  // a sanitizer
    if (line == "WARNING: DATA RACE") return race(log);
    // Rust's name of the thread may hold its id, which differs in each run.
    if (const std::size_t at = line.find(" panicked at ");
        at != none && line.starts_with("thread '")) {
      return message(line.substr(at + 1), log);
    }
    if (opens_with(line,
                   {"panic: ", "fatal error: ", "Exception in thread ", "terminate called "}) ||
        is_ruby_exception(line)) {
      return placed(message(line, log), log);
    }
    if (is_node && is_underline(line)) return placed(message({}, log), log);
    if (!line.empty() && !is_trailer(line) && (last.empty() || !is_indented(line))) last = line;
  }
  return with_first_error(last_step, last);
}

}  // namespace ballast::external
