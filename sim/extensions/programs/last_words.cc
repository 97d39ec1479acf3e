#include "sim/extensions/programs/last_words.h"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <ranges>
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

// How surely a line says what went wrong, in ascending order.
enum class Severity : std::uint8_t { harmless, complaint, error, fatal };

struct Entry {
  Severity severity = Severity::harmless;
  std::string_view text;  // It begins after the time, if the line begins with one.
  bool has_level = false;
};

Severity severity_of_level(std::string_view level) {
  static const Regex fatal("(?i)panic|fatal|ftl|crit|critical|emerg|alert|c|f");
  static const Regex error("(?i)error|err|severe|e");
  if (fatal.matches(level)) return Severity::fatal;
  return error.matches(level) ? Severity::error : Severity::harmless;
}

// The first level in a line counts, so that "INFO no ERROR yet" is harmless. In each pattern, group
// 1 is where the quote begins, and group 2 is the level.
Entry entry_of(std::string_view line) {
  static const Regex formats[] = {
      Regex(R"re(((?:"level": ?"|\blevel=)(\w+)))re"),  // JSON and logfmt
      Regex(R"(^(([IWEF])\d{4} \d\d:))"),               // glog
      Regex(R"(\d (([DINWEC]) \| ))"),                  // etcd before 3.5
      Regex(R"((?:^|\s)(\[?(TRACE|DEBUG|DBG|INFO|INF|NOTICE|LOG|WARN|WARNING|WRN|)"
            R"(ERROR|ERR|SEVERE|FATAL|FTL|CRITICAL|CRIT|ALERT|EMERG|PANIC))\W)"),
      Regex(R"((\[(debug|info|notice|warn|error|crit|alert|emerg)\]))"),  // nginx
      Regex(R"((?i)^((?:==> |[\w./-]+: )?(error|fatal))\b)")};            // command lines
  static const Regex complaint(
      R"((?i)\b(error|failed|failure|cannot|can't|could not|unable to|invalid|corrupt\w*)\b)");
  for (const Regex& format : formats) {
    if (const auto found = format.search(line))
      return {severity_of_level((*found)[2]), {(*found)[1].begin(), line.end()}, true};
  }
  return {complaint.search(line) ? Severity::complaint : Severity::harmless, line};
}

// Returns the lines that may say what went wrong. A program that prints its usage with each error
// would otherwise always end with the same words, so only the heading of a usage text stays, and
// only if it is the first thing that the program printed in its last step.
std::vector<std::string_view> telling_lines(std::string_view log, const char* last_step) {
  static const Regex usage(R"((?i)^usage( of \S+)?:)");
  std::vector<std::string_view> lines;
  for (bool is_in_usage = false; !log.empty();) {
    const std::string_view line = take_line(log);
    if (line.empty() || is_trailer(line)) continue;
    const bool begins_usage = usage.search(line).has_value();
    is_in_usage = begins_usage || (is_in_usage && (is_indented(line) || line.ends_with(':') ||
                                                   opens_with(line, {"-", "Use \"", "Run '"})));
    if (!is_in_usage || (begins_usage && (lines.empty() || line.data() == last_step)))
      lines.push_back(line);
  }
  return lines;
}

// A server logs why it gives up, and then often that it shuts down. Any error or complaint of its
// last step may be the reason, so this quotes them all, and then the last line. It may have got
// over an earlier error. Those count only if they are fatal, or if the last step has no error: then
// the latest one does, or the exception after which a JVM announces its exit and waits in silence.
std::string errors_and_last_line(std::string_view log, std::size_t size_of_last_step) {
  constexpr std::size_t max_quotes = 8;
  static const Regex exception_of_java(R"([\w.]+(Exception|Error)(: .*)?)");
  const char* const last_step = log.data() + (log.size() - size_of_last_step);
  const std::vector<std::string_view> lines = telling_lines(log, last_step);
  if (lines.empty()) return {};
  std::size_t last = lines.size() - 1;
  while (last > 0 && is_indented(lines[last])) --last;
  std::vector<std::string> quotes;  // The latest comes first.
  bool has_reason = false;
  bool has_last_line = false;
  for (std::size_t i = last + 1; i-- > 0 && quotes.size() < max_quotes;) {
    if (exception_of_java.matches(lines[i]) && i > 0 &&
        entry_of(lines[i - 1]).severity >= Severity::error)
      continue;  // It joins the line before it.
    const Entry entry = entry_of(lines[i]);
    const bool has_exception = i < last && exception_of_java.matches(lines[i + 1]);
    const bool follows_silent_exit =
        has_exception && lines[last].data() < last_step && quotes.size() == 1;
    const Severity least = lines[i].data() >= last_step         ? Severity::complaint
                           : !has_reason || follows_silent_exit ? Severity::error
                                                                : Severity::fatal;
    if (entry.severity < least) continue;
    has_reason |= entry.severity >= Severity::error;
    has_last_line |= i + (has_exception ? 1 : 0) >= last;
    std::string quote = excerpt(
        joined({std::string(entry.text), has_exception ? std::string(lines[i + 1]) : ""}, ": "));
    if (!std::ranges::contains(quotes, quote)) quotes.push_back(std::move(quote));
  }
  std::ranges::reverse(quotes);
  if (!has_last_line) quotes.push_back(excerpt(lines[last]));
  return joined(quotes, " ... ");
}

// Returns the exception, panic or report that ends the log.
std::optional<std::string> crash_report(std::string_view log) {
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
  }
  return std::nullopt;
}

}  // namespace

std::string last_words(std::string_view log, std::size_t size_of_last_step) {
  const std::optional<std::string> report = crash_report(log);
  return report ? *report : errors_and_last_line(log, size_of_last_step);
}

bool has_error(std::string_view log) {
  static const Regex without_level(
      R"(^[\w.]+(?:Error|Exception)(?::|$)|: (?:command )?not found$)");
  return crash_report(log) || std::ranges::any_of(telling_lines(log, nullptr), [](auto line) {
           return entry_of(line).severity >= Severity::error || without_level.search(line);
         });
}

// The quote has the error and the last line. A line without a level between them may be the cause.
bool has_distinct_last_words(std::string_view log) {
  const std::vector<std::string_view> lines = telling_lines(log, nullptr);
  if (crash_report(log) || lines.size() == 1) return true;
  for (const std::string_view line : lines | std::views::reverse) {
    const Entry entry = entry_of(line);
    if (entry.severity >= Severity::error) return true;
    if (!entry.has_level && !is_indented(line) && line.data() != lines.back().data()) break;
  }
  return false;
}

void RecentOutput::add(Time now, std::string output) {
  constexpr std::size_t max_bytes = 128'000;
  if (!steps_.empty() && steps_.back().output.empty()) steps_.pop_back();
  for (; bytes_ > max_bytes && steps_.size() > 1; steps_.pop_front())
    bytes_ -= steps_.front().output.size();
  bytes_ += output.size();
  steps_.push_back({now, std::move(output)});
}

std::string RecentOutput::output_since(Time since) const {
  std::string recent, all;
  for (const Step& step : steps_) {
    all += step.output;
    if (step.at > since) recent += step.output;
  }
  return recent.empty() ? all : recent;
}

std::string RecentOutput::last_words_since(Time since) const {
  const std::string output = output_since(since);
  return output.empty() ? "" : last_words(output, steps_.back().output.size());
}

}  // namespace ballast::external
