#include "sim/extensions/programs/known_failures.h"

#include <algorithm>

#include "sim/base/secrets.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/last_words.h"
#include "sim/extensions/programs/regex.h"

namespace ballast::external {
namespace {

constexpr std::string_view assertion_kind = "assertion: ";
constexpr std::string_view exit_kind = "exit of ";
constexpr std::string_view server_end_kind = "last words: ";

// Times, ids and addresses become *. The line in "node.py:12" stays, because it may be all
// that tells two errors of a file apart.
std::string with_wildcards_for_numbers(std::string_view words) {
  static const Regex number(
      R"((\w+\.(?:py|go|rs|c|cc|cpp|h|js|ts|java|rb|sh|pl):\d+)|\w*\d\w*(?:[-:./ ]\w*\d\w*)*)");
  std::string out;
  while (const auto found = number.search(words)) {
    out.append(words.begin(), (*found)[0].begin()).append((*found)[1].empty() ? "*" : (*found)[1]);
    words = {(*found)[0].end(), words.end()};
  }
  return out.append(words);
}

// Words without a plain one, such as "E12", would become wildcards alone, which match any failure.
FailureName with_last_words(const std::string& prefix, const LastWords& words) {
  static const Regex plain_word(R"(\b[A-Za-z]+\b)");
  const std::string pattern = with_wildcards_for_numbers(words.text);
  const std::string exact = prefix + words.text;
  if (!words.are_distinct) return {exact, ""};
  return {exact, plain_word.search(pattern) ? prefix + pattern : exact};
}

}  // namespace

LastWords LastWords::of(std::string_view log) {
  return {last_words(log), has_distinct_last_words(log)};
}

FailureName FailureName::of_assertion(std::string_view message) {
  const std::string name = std::string(assertion_kind).append(message);
  return {name, name};
}

FailureName FailureName::of_exit(std::string_view command, const LastWords& words) {
  const std::string name = std::string(exit_kind).append(command);
  if (words.text.empty()) return {name, ""};
  // A command ends with these words whatever has failed: a bare exception, make's error, or a
  // count.
  static const Regex names_no_error(
      R"(^[\w.]*(?:Error|Exception)$|^g?make\S*: \*\*\*)"
      R"(|\b\d+ (?:tests? )?(?:failed|failing|failures?|errors?|passed)(?:$|[,.;)]| in ))");
  FailureName failure = with_last_words(name + ": ", words);
  if (names_no_error.search(words.text)) failure.suggested_entry.clear();
  return failure;
}

FailureName FailureName::of_hang(std::string_view command) {
  const std::string name = formatted("{}{}: (never ends)", exit_kind, command);
  return {name, name};
}

FailureName FailureName::of_server_end(const LastWords& words) {
  const std::string kind(server_end_kind);
  return words.text.empty() ? FailureName{kind + "(none)", ""} : with_last_words(kind, words);
}

bool KnownFailures::set_aside(const FailureName& failure, ProgramTallies& tallies) const {
  const auto found = std::ranges::find_if(entries, [&](const std::string& entry) {
    return matches_wildcards(without_secrets(entry), failure.exact);
  });
  if (found != entries.end()) tallies.add(KnownFailureTally{*found, 1});
  return found != entries.end();
}

bool read_known_failures(const Value& list, std::vector<std::string>& entries, Reader& r) {
  if (!read(list, entries, r)) return false;
  bool good = true;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const std::string& entry = entries[i];
    if (entry.starts_with(assertion_kind) || entry.starts_with(exit_kind) ||
        entry.starts_with(server_end_kind))
      continue;
    const Reader::Level level = r.enter(i);
    good = r.wrong(
        list.children[i],
        formatted(R"("{}MESSAGE", "{}COMMAND" or "{}TEXT", as the report of a failure gives it)",
                  assertion_kind, exit_kind, server_end_kind),
        ExampleFrom::caller);
  }
  return good;
}

}  // namespace ballast::external
