#include "sim/base/invocation.h"

#include <filesystem>

#include "sim/base/escape.h"

namespace ballast {
namespace {

std::string_view invoked_as = "ballast";

}  // namespace

void set_invocation(std::string_view program) { invoked_as = program; }

std::string invocation() { return std::string(invoked_as); }

std::string own_command(std::string_view verb) {
  return shell_quoted(invoked_as) + " " + std::string(verb) + " ";
}

std::string own_name() {
  const std::string name(invoked_as.substr(invoked_as.rfind('/') + 1));
  return shell_quoted(name) == name ? name : "ballast";
}

std::string own_path() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self/exe", error).string();
}

std::string plot_command(std::string_view results) {
  return own_command("plot") + shell_quoted(results);
}

}  // namespace ballast
