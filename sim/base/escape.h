// Escapes untrusted text, such as the name of a scenario, file or node. Each function targets one
// output format, and prevents the injection of lines, commands or markup.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace ballast {

// Escapes text for one line of a terminal, as JSON does: \n, \u001b. Covers control characters and
// bidirectional overrides.
std::string visible(std::string_view text);

// Replaces invalid UTF-8 by U+FFFD. File names may contain it, but JSON may not.
std::string utf8(std::string_view text);

// Quotes a word for bash if necessary. The result is one line and never contains "##[", which
// starts a command in GitHub's log.
std::string shell_quoted(std::string_view word);
// Quotes each word, and puts a space before it.
std::string shell_arguments(std::span<const std::string> words);

// Escapes inline Markdown, as text or as code. Safe in table cells.
std::string markdown(std::string_view text);
std::string markdown_code(std::string_view text);

// Escapes a CSV field (RFC 4180) as one line. Text that a spreadsheet would read as a formula gets
// a leading apostrophe.
std::string csv_field(std::string_view text);

// Text or an attribute of XML 1.0 or HTML. Characters that neither can hold become question marks.
std::string xml(std::string_view text);

// Escapes the message of a GitHub workflow command (several lines allowed), or a property's value.
std::string github_message(std::string_view text);
std::string github_property(std::string_view text);

}  // namespace ballast
