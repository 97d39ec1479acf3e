// The names and addresses of a scenario with real servers, and the templates that use them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/extensions/programs/servers/spec.h"

namespace ballast::external {

// Replaces each {NAME} that `values` has. All other braces stay, and so does ${NAME}.
std::string filled_in(std::string_view text, const std::map<std::string, std::string>& values);

// The commands that a server's `versions` have in place of its own.
std::vector<std::string> commands_of_versions(const Launch& launch);

// The texts of those `files` that may be run, by their paths. Only if the command is a server that
// Ballast knows are the files without a #! line taken for its configuration.
std::map<std::string, std::string> files_with_code(const Launch& launch);

// Adds the members of a `config` to Launch::values, if the command or such a file has their
// placeholders.
void add_placeholder_values(Launch& launch, const Value& config);
// The same for the `config`, `vary`, `variants` and `versions` of a group that has not been
// validated yet.
void add_all_placeholder_values(Launch& launch, const Value& group);
// Each command with the first value of each placeholder, and then with each other value in turn.
// The names and addresses of nodes remain placeholders.
std::vector<std::string> possible_commands(const Launch& launch);

// Collects what the templates of some nodes have used.
struct TemplateUse {
  bool wants_placeholders = false;
  std::set<std::string> problems;       // continue a sentence about the group
  std::set<std::string> listed_groups;  // by {each ...}
  std::set<std::string> placeholders;   // all that occur, known or not
};

class Site {
 public:
  // Takes the `hosts` of all groups.
  explicit Site(const Peers& peers);

  // The mistakes in the `hosts` of the own group.
  const std::vector<std::string>& problems() const { return problems_; }
  const AddressBook& addresses() const { return addresses_; }
  // Takes the name of a group or a server; empty for any other.
  std::vector<NodeId> nodes_of(const std::string& name) const;
  // Takes the name or the address of a server; none for any other.
  NodeId resolve(const std::string& host, Port port) const;

  // Returns the place of a node in its group, from 0.
  std::uint32_t index_of(NodeId node) const;
  // Returns the values of {name}, {number}, {index} and {address}.
  std::map<std::string, std::string> placeholders_of(NodeId node) const;

  // The machine of a node, with its command and files filled in. A version is one of the group's
  // `versions`, or empty for the group's own command and configuration.
  MachineSetup setup_of(NodeId node, const Settings& settings, TemplateUse& use,
                        std::string_view version = {}) const;
  // The machine of a node that starts `version`, while its disk has the files of one of
  // the versions in `installed`.
  MachineSetup setup_for_start(NodeId node, const Settings& settings,
                               const std::set<std::string>& installed,
                               std::string_view version) const;
  // The machine on which a server's client answers `hello`. That comes before the groups are
  // known, so it has no network, and the placeholders stay as they are.
  static MachineSetup setup_for_hello(const Launch& client);

 private:
  std::string add_host(const std::string& host, const std::string& owner);
  std::string name_of_node(NodeId node) const;
  std::string expand(std::string_view text, NodeId node, TemplateUse& use) const;
  std::vector<InstalledFile> system_files(NodeId node, const Launch& launch) const;

  std::map<std::string, std::vector<NodeId>> groups_;
  std::vector<std::pair<std::string, NodeId>> names_;
  AddressBook addresses_;
  std::vector<std::string> problems_;
};

}  // namespace ballast::external
