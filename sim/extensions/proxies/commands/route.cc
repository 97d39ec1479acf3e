// `ballast route`: says to which server a hash sends each key, and which keys move.
#include <algorithm>
#include <set>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/cli/commands.h"
#include "sim/command/present.h"
#include "sim/extensions/proxies/commands/import.h"

namespace ballast {
namespace {

// The map of the first group that has one.
KeyMap map_of(const Scenario& scenario, const std::string& file, std::span<const std::string> keys,
              std::span<const NodeId> down) {
  std::string why = "it has no balancer";
  for (const NodeGroup& group : scenario.groups) {
    Peers peers = scenario.peers_of(group);
    if (scenario.workload) peers.key_names = scenario.workload->key_names.shared();
    KeyMap map = group.algorithm->options(group.config).route(peers, keys, down);
    if (!map.servers.empty()) return map;
    if (!map.problem.empty()) why = map.problem;
  }
  throw unsuitable_scenario(visible(file) + " has no map of keys: " + why);
}

// A server keeps its address when another one is added, but may change its number.
std::string server_name(const KeyMap::Server& server) {
  return server.address.empty() ? to_text(server.node) : server.address;
}

std::vector<std::string> keys_to_route(const Arguments& arguments, const Scenario& scenario) {
  if (!arguments.all("KEYS").empty()) return arguments.all("KEYS");
  if (!scenario.workload)
    throw UsageError{ErrorCode::missing_argument, "the scenario has no workload; name some keys"};
  const Workload& workload = *scenario.workload;
  std::vector<std::string> keys(workload.key_names.begin(), workload.key_names.end());
  for (std::uint64_t key = keys.size(); key < workload.keys; ++key)
    keys.push_back(std::to_string(key));
  return keys;
}

std::vector<NodeId> nodes_without(const Arguments& arguments, const KeyMap& map) {
  std::vector<NodeId> nodes;
  for (const std::string& name : arguments.all("--without")) {
    const auto found = std::ranges::find_if(map.servers, [&](const KeyMap::Server& each) {
      return to_text(each.node) == name || server_name(each) == name;
    });
    if (found == map.servers.end()) {
      reject_value("--without", name,
                   "a server's node or address, such as " + server_name(map.servers.front()));
    }
    nodes.push_back(found->node);
  }
  return nodes;
}

struct Routes {
  struct Server {
    std::string name;
    std::array<std::uint64_t, 2> keys = {};  // before and after the change
  };
  std::vector<std::string> keys;
  std::vector<Server> servers = {};
  std::vector<std::vector<std::size_t>> places = {};  // before, and after if there is a change

  void add(const KeyMap& map) {
    std::vector<std::size_t> index;
    for (const KeyMap::Server& server : map.servers) {
      const auto found = std::ranges::find(servers, server_name(server), &Server::name);
      index.push_back(static_cast<std::size_t>(found - servers.begin()));
      if (found == servers.end()) servers.push_back({server_name(server)});
    }
    std::vector<std::size_t>& added = places.emplace_back();
    for (const std::uint32_t place : map.places)
      ++servers[added.emplace_back(index[place])].keys[places.size() - 1];
  }
  bool has_change() const { return places.size() > 1; }
  const Server& before(std::size_t key) const { return servers[places.front()[key]]; }
  const Server& after(std::size_t key) const { return servers[places.back()[key]]; }
  bool moves(std::size_t key) const { return &before(key) != &after(key); }
};

ResultTable table_of_keys(const Routes& routes) {
  ResultTable table;
  for (std::size_t i = 0; i < routes.keys.size(); ++i) {
    const std::string change = routes.moves(i) ? " -> " + routes.after(i).name : "";
    table.rows.push_back(
        {{"", "key", utf8(routes.keys[i])}, {"", "server", utf8(routes.before(i).name + change)}});
  }
  return table;
}

ResultTable table_of_servers(const Routes& routes) {
  ResultTable table;
  for (const Routes::Server& server : routes.servers) {
    table.rows.push_back({{"", "server", utf8(server.name)},
                          {"", "keys", server.keys[0]},
                          {"", routes.has_change() ? "then" : "", server.keys[1]}});
  }
  return table;
}

// A log can have a million keys, for which rows of cells would take too much memory.
ResultCell keys_cell(const Routes& routes) {
  std::string json;
  JsonWriter w(json, JsonWriter::Style::indented);
  w.begin_array();
  for (std::size_t i = 0; i < routes.keys.size(); ++i) {
    w.begin_object().member("key", utf8(routes.keys[i]));
    w.member("server", utf8(routes.before(i).name));
    if (routes.moves(i)) w.member("moves_to", utf8(routes.after(i).name));
    w.end_object();
  }
  w.end_array();
  return json_cell(std::move(json));
}

Result routes_result(const Routes& routes, bool lists_keys) {
  Result result{.tables = {lists_keys ? table_of_keys(routes) : table_of_servers(routes)}};
  result.data.emplace_back("keys", keys_cell(routes));
  if (!routes.has_change()) return result;
  std::uint64_t moved = 0;
  std::uint64_t needlessly = 0;
  for (std::size_t i = 0; i < routes.keys.size(); ++i) {
    moved += routes.moves(i);
    needlessly += routes.moves(i) && routes.before(i).keys[1] > 0 && routes.after(i).keys[0] > 0;
  }
  result.headline =
      formatted("moved: {} of {}", with_commas(moved), counted(routes.keys.size(), "key"));
  if (!lists_keys)
    result.headline += formatted(", {} of them between servers that stay", with_commas(needlessly));
  return result;
}

ExitCode execute_route(const Arguments& arguments) {
  std::vector<std::string> files{arguments.text("FILE")};
  if (arguments.has("--to")) files.push_back(arguments.text("--to"));
  const std::unique_ptr<ScenarioLoader> loader = loader_for(arguments, files);
  std::set<Note> notes;  // the guesses about the load do not bear on the map
  const auto load_file = [&](const std::string& file) {
    Scenario loaded = loader->load({.file = file,
                                    .set = arguments.all("--set"),
                                    .until = {},
                                    .recordings = arguments.text("--recordings")},
                                   nullptr);
    for (const std::string& caveat : loaded.caveats) notes.insert(Note("caveat", visible(caveat)));
    for (const Note& note : loaded.notes) {
      if (!note.code.starts_with("assumed_")) notes.insert(note);
    }
    return loaded;
  };
  Scenario scenario = load_file(files.front());
  Routes routes{keys_to_route(arguments, scenario)};
  KeyMap map = map_of(scenario, files.front(), routes.keys, {});
  routes.add(map);
  if (arguments.has("--to")) {
    scenario = load_file(files.back());
    map = map_of(scenario, files.back(), routes.keys, {});
  }
  if (arguments.has("--without"))
    map = map_of(scenario, files.back(), routes.keys, nodes_without(arguments, map));
  if (arguments.has("--to") || arguments.has("--without")) routes.add(map);
  Result result = routes_result(routes, !arguments.all("KEYS").empty());
  result.notes.assign(notes.begin(), notes.end());
  return show_result(result, arguments);
}

CommandSpec route_spec() {
  return {
      "route",
      "Say to which server a balancer hashes a key, and which keys move",
      "Examples:\n"
      "  ballast route haproxy.cfg /home /cart\n"
      "  ballast route haproxy.cfg --log access.log --without 10.0.0.2:80\n"
      "  ballast route old.json --to new.json --json\n\n"
      "Without KEYS the command counts the keys of the workload; --json lists them. It runs\n"
      "nothing, so no server is busy.",
      with_import_options(
          {{"FILE", "", "A scenario, or a configuration of HAProxy, nginx or Envoy", Occurs::once},
           {"KEYS", "TEXT", "The keys, as the balancer hashes them", Occurs::any_number},
           {"--without", "SERVER", "Then take this node or address as down; may be repeated",
            Occurs::any_number},
           {"--to", "FILE", "Then change to this scenario or configuration"},
           set_option,
           recordings_option,
           json_option}),
      execute_route,
      ProgramUse::if_allowed};
}

const RegisterCommand registered_route{CommandGroup::search, route_spec};

}  // namespace
}  // namespace ballast
