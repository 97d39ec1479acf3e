// The commands of a test template, in the format that Antithesis documents at
// https://antithesis.com/docs/test_templates/test_composer_reference/.
#pragma once

#include <string>
#include <string_view>

#include "sim/base/describe.h"

namespace ballast::external {

constexpr std::string_view folder_of_templates = "/opt/antithesis/test/v1";

// A command's file name begins with its kind and an underscore; composer.h has the rules.
BALLAST_ENUM(CommandKind, first, parallel_driver, serial_driver, singleton_driver, anytime,
             eventually, finally);

constexpr bool is_driver(CommandKind kind) {
  return kind >= CommandKind::parallel_driver && kind <= CommandKind::singleton_driver;
}
constexpr bool runs_under_faults(CommandKind kind) {
  return is_driver(kind) || kind == CommandKind::anytime;
}
constexpr bool is_final(CommandKind kind) { return kind >= CommandKind::eventually; }

struct TemplateCommand {
  std::string name;
  CommandKind kind = CommandKind::first;
  std::string path;  // The node has the file at this absolute path.
};

// Under a template, these two messages become events, which the composer hears.
constexpr std::string_view setup_event = "antithesis_setup";
constexpr std::string_view stop_faults_event = "antithesis_stop_faults";

}  // namespace ballast::external
