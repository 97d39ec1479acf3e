// Reads a Compose file into its services, as `docker compose config` would show them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/command/remarks.h"
#include "sim/extensions/programs/compose/variables.h"

namespace ballast::external::compose {

using Words = std::vector<std::string>;

struct Mount {
  enum class Kind : std::uint8_t { volume, bind, text };
  Kind kind = Kind::volume;
  // This is a volume's name, which may be empty, or an absolute path, or the content of a file.
  std::string source = {};
  std::string target = {};
  bool is_read_only = false;
  Position at = {};
  bool begins_empty = false;  // A volume gets nothing of the image.
};

struct Service {
  std::string name;
  std::string image;
  bool is_built = false;
  std::uint64_t count = 1;
  std::optional<Words> entrypoint, command;
  // A variable without a value gets the user's when the scenario runs.
  std::map<std::string, std::optional<std::string>> environment;
  std::string user, working_directory;
  std::vector<Mount> mounts;
  Words host_names;  // or addresses
  Words after;
  std::optional<Words> health_test;  // as in an image: "CMD", "CMD-SHELL" or "NONE" comes first
  bool has_ports = false;
  bool restarts = false;
  bool restarts_after_success = false;
  bool runs_once = false;  // Another service waits for its end.
};

struct Project : Remarks {
  std::string name;
  std::vector<Service> services;  // Those that `docker compose up` does not start are left out.
};

// Whether the text is a Compose file, and not the configuration of a proxy.
bool is_compose_file(std::string_view text);
// Throws InputError.
Project read_project(const std::string& file, std::string_view text, Variables given);

}  // namespace ballast::external::compose
