#include "sim/base/glossary.h"

#include "sim/base/embedded.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

// Returns the lines of the page. An indented line is joined to the one before it.
std::vector<std::string> glossary_lines() {
  std::string_view text = embedded_files("scenarios/guide/reference/glossary.md").front().text;
  std::vector<std::string> lines;
  while (!text.empty()) {
    const std::string_view line = take_line(text);
    if (line.starts_with("  ")) {
      lines.back() += line.substr(1);
    } else {
      lines.emplace_back(line);
    }
  }
  return lines;
}

// Splits a list at its commas, and removes the Markdown around each name.
std::vector<std::string> glossary_names(std::string_view list) {
  constexpr std::string_view markup = " *`";
  std::vector<std::string> names;
  while (!list.empty()) {
    std::string_view name = take_until(list, ',');
    name.remove_prefix(name.find_first_not_of(markup));
    names.emplace_back(name.substr(0, name.find_last_not_of(markup) + 1));
  }
  return names;
}

}  // namespace

std::vector<GlossaryTerm> glossary_terms() {
  std::vector<GlossaryTerm> terms;
  for (std::string_view line : glossary_lines()) {
    if (!line.starts_with("- **")) continue;
    const std::string_view names = take_until(line, ':').substr(1);
    terms.push_back({glossary_names(names), std::string(line.substr(1))});
  }
  return terms;
}

std::vector<Synonym> glossary_synonyms() {
  std::vector<Synonym> synonyms;
  for (std::string_view row : glossary_lines()) {
    if (!row.starts_with("| `")) continue;
    row.remove_prefix(1);
    const std::string ours = glossary_names(take_until(row, '|')).front();
    for (const std::string& theirs : glossary_names(take_until(row, '|')))
      synonyms.push_back({theirs, ours});
  }
  return synonyms;
}

}  // namespace ballast
