#include "sim/extensions/proxies/import/haproxy_sections.h"

#include <algorithm>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"

namespace ballast::importing {
namespace {

constexpr std::string_view section_words =
    "global defaults frontend backend listen resolvers peers userlist mailers cache program ring "
    "http-errors fcgi-app log-forward log-profile crt-store traces acme";

// Reads $NAME, ${NAME} or ${NAME-default}, and leaves `i` at its last character. A variable without
// a value stays in the text, so that an error can name it.
std::string expanded(std::string_view line, std::size_t& i, Draft& draft) {
  const std::string_view rest = line.substr(i + 1, 1'000);
  const bool has_braces = rest.starts_with('{');
  const std::size_t end = has_braces ? rest.find('}')
                                     : rest.find_first_not_of(
                                           "abcdefghijklmnopqrstuvwxyz_0123456789"
                                           "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
  const std::string inner(has_braces ? rest.substr(1, end - 1) : rest.substr(0, end));
  if (inner.empty() || (has_braces && end == rest.npos)) return "$";
  i += inner.size() + (has_braces ? 2 : 0);
  const std::size_t dash = inner.find('-');
  const std::string name = inner.substr(0, dash);
  const auto given = draft.answers.variables.find(name);
  if (given != draft.answers.variables.end()) return given->second;
  const Note assumed("assumed_variable_unset",
                     formatted("the variable {} is not set (--env)", in_quotes(utf8(name))));
  if (std::ranges::count(draft.result.assumed, assumed) == 0)
    draft.result.assumed.push_back(assumed);
  return dash == inner.npos ? "${" + inner + "}" : inner.substr(dash + 1);
}

Words words_of(std::string_view line, Position at, Draft& draft) {
  Words words;
  char quote = 0;
  bool in_word = false;
  for (std::size_t i = 0; i < line.size() && (quote != 0 || line[i] != '#'); ++i) {
    const char c = line[i];
    if (quote == 0 && (c == ' ' || c == '\t' || c == '\r')) {
      in_word = false;
      continue;
    }
    if (!std::exchange(in_word, true)) words.emplace_back();
    if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else if (c == '\\' && quote != '\'' && i + 1 < line.size()) {
      words.back() += unescaped(line[++i]);
    } else if (c == '$' && quote != '\'') {
      words.back() += expanded(line, i, draft);
    } else {
      words.back() += c;
    }
  }
  if (quote != 0) draft.problems.add(ErrorCode::syntax, at, "a quote is not closed");
  return words;
}

// Follows .if, .elif, .else and .endif as if every first condition held. `open` says for each open
// .if whether its lines are skipped.
void follow_condition(const Directive& line, std::vector<bool>& open, Draft& draft) {
  if (line.words[0] == ".if") {
    open.push_back(!open.empty() && open.back());
    draft.ignore(line, ".if", "Ballast evaluates no condition, and takes the first branch");
  } else if (is_among(line.words[0], ".elif .else .endif")) {
    if (open.empty())
      return draft.problems.add(ErrorCode::syntax, line.at, line.words[0] + " has no .if");
    open.back() = true;
    if (line.words[0] == ".endif") open.pop_back();
  } else {
    draft.inventory.list({line.at}, line.words[0], rule_for(haproxy_rules(), line.words));
  }
}

}  // namespace

std::vector<Section> sections_of(std::string_view text, std::uint32_t source, Draft& draft) {
  std::vector<Section> sections;
  std::map<std::string, std::size_t> named_defaults;
  std::optional<std::size_t> last_defaults;
  std::vector<bool> conditions;
  for (std::uint32_t number = 1; !text.empty(); ++number) {
    const std::string_view raw = take_line(text);
    const Position at{source, number, static_cast<std::uint32_t>(raw.find_first_not_of(" \t") + 1)};
    const Directive line{at, words_of(raw, at, draft)};
    if (line.words.empty()) continue;
    const std::string& first = line.words[0];
    if (first.starts_with('.')) follow_condition(line, conditions, draft);
    if (first.starts_with('.') || (!conditions.empty() && conditions.back())) continue;
    if (first.starts_with("{{") || first.starts_with("{%") || first.starts_with("<%")) {
      draft.problems.add(ErrorCode::unsupported, at,
                         "the file is a template; import what it renders");
    } else if (is_among(first, section_words)) {
      Section section{line, {}, first == "defaults" ? std::nullopt : last_defaults};
      if (const auto from = std::ranges::find(line.words, "from"); from != line.words.end()) {
        const std::string name = from + 1 == line.words.end() ? "" : from[1];
        if (named_defaults.contains(name)) section.defaults = named_defaults[name];
        if (!named_defaults.contains(name)) draft.reject(line, name, "earlier defaults after from");
      }
      if (first == "defaults") last_defaults = named_defaults[line.word(1)] = sections.size();
      if (is_among(first, "backend listen") && line.word(1).empty())
        draft.reject(line, "", "a name");
      sections.push_back(section);
    } else if (sections.empty()) {
      draft.reject(line, first, "a section such as global or backend");
    } else {
      sections.back().lines.push_back(line);
    }
  }
  if (!conditions.empty()) draft.problems.add(ErrorCode::syntax, {source}, "an .if has no .endif");
  return sections;
}

}  // namespace ballast::importing
