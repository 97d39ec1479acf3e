// The items that `ballast list` and `ballast describe` show, by kind.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/type_info.h"

namespace ballast::reference {

struct Entry {
  std::string name;
  std::string summary;
  std::string details;  // shown before the options
  TypeInfo options = TypeInfo::object("", "", {});
  std::string source = {};
  std::vector<std::string> aliases = {};  // other names under which `describe` finds it
  std::string appendix = {};              // shown after the options
  std::string_view topic = {};            // the heading in a list
  std::optional<bool> has_duration = {};  // Only faults say whether they take `for` and `until`.
  std::string_view area = {};             // See sim/protocol/area.h.
};

struct Kind {
  std::string_view one;
  std::string_view many;
  std::vector<Entry> (*entries)();
};

// A kind whose items cannot be listed, but only asked for: `describe program ./node`.
struct Lookup {
  std::string_view kind;
  Entry (*entry)(const std::string& name);
};

// The core's kinds, then those of the extensions by name.
std::span<const Kind> kinds();
std::span<const Lookup> lookups();
const Lookup* find_lookup(std::string_view kind);

// Adds a kind. An extension defines one at namespace scope.
struct RegisterKind {
  explicit RegisterKind(const Kind& kind);
  explicit RegisterKind(const Lookup& lookup);
};

// Groups rows or entries by their topic. Those without one come first, and all keep their order.
template <class T>
std::map<std::string_view, std::vector<T>> by_topic(std::vector<T> items) {
  std::map<std::string_view, std::vector<T>> groups;
  for (T& item : items) groups[item.topic].push_back(std::move(item));
  return groups;
}

// The kind's page of the guide's reference. For "scenario", the page has the keys.
std::string markdown_page(const Kind& kind);

// Appends a name to a list that commas separate.
void add_listed(std::string& list, std::string_view name);

}  // namespace ballast::reference
