// The registered algorithms, as scenarios and commands see them.
#pragma once

#include <any>
#include <memory>
#include <span>
#include <string_view>
#include <typeinfo>
#include <vector>

#include "sim/base/type_info.h"
#include "sim/protocol/config.h"
#include "sim/protocol/goal.h"

namespace ballast {

// A member of an algorithm's visible state that holds a single number, truth value or word.
struct StateScalar {
  std::string_view name;
  std::vector<std::string_view> words = {};  // of an enumeration
};

// An algorithm without its types. Each `config` holds a value of the algorithm's Config.
struct AlgorithmInfo {
  std::string_view name;
  std::string_view summary;
  std::span<const Operation> operations;  // all that some options serve
  std::span<const GoalInfo> goals = {};
  // These user events are known before a run. A program may state others too.
  std::span<const std::string_view> events = {};
  std::span<const std::string_view> timers = {};
  ConfigSpec config;                 // how the options are read, described and written
  NoteUnused note_unused = nullptr;  // null for a program
  const AlgorithmConfig& (*view)(const std::any& config) = nullptr;
  std::unique_ptr<Process> (*make)(const std::any& config) = nullptr;
  bool connects = false;  // the Config overrides connect()
  bool forgets = false;   // has remembers()
  bool detects = false;   // has has_declared_failed()
  bool degrades = false;  // has on_degradation()
  bool uses_members = true;
  // The following are known from the types. A program has no types, and keeps these defaults.
  bool writes = true;                               // has a Record
  const std::type_info* message_type = nullptr;     // null without a Message
  std::span<const std::string_view> messages = {};  // the names of the messages
  std::vector<StateScalar> (*state_scalars)() = nullptr;
  bool has_leading_role = false;  // The state has an enumeration `role`, of which one word leads.
  std::span<const std::string_view> metrics = {};                // see metric.h
  std::string_view yaml_files = {};                              // see AlgorithmConfig
  std::span<const std::string_view> service_options = {};        // likewise
  std::string_view (*mutant)(const std::any& config) = nullptr;  // the one that the options name
  std::string_view file = {};  // This source file has registered it; see area.h.

  const AlgorithmConfig& options(const std::any& given) const { return view(given); }
  AlgorithmConfig& options(std::any& given) const {
    return const_cast<AlgorithmConfig&>(view(given));
  }
  // Whether both algorithms have a Message, and the same one.
  bool has_messages_of(const AlgorithmInfo& other) const {
    return message_type != nullptr && other.message_type != nullptr &&
           *message_type == *other.message_type;
  }
  // Like AlgorithmConfig::support(), for any operation.
  Support support(const std::any& given, Operation operation) const;
  // Traits::takes_commands, or else its default.
  bool takes_commands(const std::any& given) const;
  // A copy of the options after connect(). REQUIRES that the scenario was validated.
  std::any connected(std::any given, const Peers& peers) const;
};

// Something that an algorithm lets users choose by name, such as a policy: for `list` and
// `describe`.
struct CatalogueEntry {
  std::string_view kind;
  std::string_view name;
  std::string_view summary;
  std::string_view source = {};
  ConfigSpec (*options)() = nullptr;  // none if it has no options
  // The settings of products that it stands for: "nginx: least_conn; HAProxy: leastconn".
  std::string_view products = {};
  std::string_view topic = {};  // the heading under which `ballast list` shows it
};

// The registries, sorted by name. They are complete and constant once main() runs.
std::span<const AlgorithmInfo> algorithms();
const AlgorithmInfo* find_algorithm(std::string_view name);
std::span<const CatalogueEntry> catalogue();

void register_algorithm(AlgorithmInfo info);
void register_entry(CatalogueEntry entry);

}  // namespace ballast
