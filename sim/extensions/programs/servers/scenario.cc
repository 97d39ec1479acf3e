#include "sim/extensions/programs/servers/scenario.h"

#include "sim/base/similar_names.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/servers/ends.h"
#include "sim/extensions/programs/servers/site.h"
#include "sim/extensions/programs/servers/start_order.h"
#include "sim/run/run.h"
#include "sim/scenario/programs.h"

namespace ballast::external {
namespace {

class SocketDialect final : public ClientDialect {
  std::string_view name() const override { return "a real server"; }
  bool pins_clients() const override { return false; }
  std::optional<ClientMessage> translate(const Occurrence& message,
                                         const World& world) const override {
    const auto* segment = payload_as<StreamSegment>(world.pools(), message.payload);
    if (segment == nullptr || !segment->server || !segment->request.id.client ||
        segment->kind > SegmentKind::Data)
      return std::nullopt;
    return ClientMessage{.request = segment->request, .server = segment->server};
  }
  std::string history_members(const World&, const RequestId&, bool) const override { return {}; }
};

std::string sets_unused(const std::string& name) {
  return " sets " + in_quotes(name) +
         ", but neither its command nor its files have that placeholder";
}

void check_templates(Scenario& scenario, const NodeGroup& group,
                     std::vector<std::string>& problems) {
  const Site site(scenario.peers_of(group));
  const ServerSpec& spec = *server_in(group.config);
  TemplateUse use;
  use.wants_placeholders = true;
  std::set<std::string> variables;
  for (const auto& each : spec.vary.members) variables.insert(each.key);
  for (const NodeId node : site.nodes_of(group.name)) {
    const Settings& settings = *settings_of(group.config_of(node));
    site.setup_of(node, settings, use);
    for (const auto& version : spec.versions.members) {
      site.setup_of(node, settings, use, version.key);
      for (const auto& option : version.value.config.members) {
        if (use.placeholders.contains(option.key)) variables.insert(option.key);
      }
    }
    use.wants_placeholders = false;
    for (const Value& option : settings.options.children) variables.insert(option.key);
  }
  for (const std::string& problem : site.problems()) problems.push_back("." + problem);
  problems.insert(problems.end(), use.problems.begin(), use.problems.end());
  if (spec.client && spec.client->sentinel && site.nodes_of(spec.client->sentinel->group).empty())
    problems.push_back(".client.sentinel.group is no group of nodes");
  std::vector<std::string_view> known{"name", "address", "number", "index"};
  for (const std::string& name : variables) {
    if (std::ranges::count(known, name) > 0)
      problems.push_back(" sets {" + name + "}, which Ballast fills in; choose another name");
    if (use.placeholders.erase(name) == 0) problems.push_back(sets_unused(name));
  }
  known.insert(known.end(), variables.begin(), variables.end());
  // The servers' own formats have braces too.
  for (const std::string& name : use.placeholders) {
    if (const std::string_view meant = closest_spelling(name, known);
        !meant.empty() && std::ranges::count(known, name) == 0)
      scenario.notes.push_back(
          {"unknown_placeholder",
           formatted("nodes.{}: {{}} stays as it is; did you mean {{}}?", group.name, name, meant),
           "nodes." + group.name});
  }
}

// Whether a fault asks for the leader of this group, and no other group can be meant.
bool strikes_by_role(const Scenario& scenario, const NodeGroup& group) {
  const bool is_default = &group == &scenario.groups.front() &&
                          std::ranges::none_of(scenario.groups, &NodeGroup::states_leader);
  bool asks = false;
  for (const Fault& fault : scenario.faults) {
    for (const Selector::Part& part : leader_parts_of(fault))
      asks |= part.within.empty() ? is_default : part.within == group.name;
  }
  return asks && !scenario.has_random_faults;
}

// Each version must use the values that it sets, and have one for each placeholder of the others.
void check_version_values(const Scenario& scenario, const NodeGroup& group,
                          std::vector<std::string>& problems) {
  const auto& versions = server_in(group.config)->versions.members;
  const Site site(scenario.peers_of(group));
  const NodeId node = site.nodes_of(group.name).front();
  std::set<std::string> keys;
  for (const auto& version : versions) {
    for (const auto& option : version.value.config.members) keys.insert(option.key);
  }
  const auto check = [&](const std::string& name, const VersionSpec& version) {
    const std::string place = name.empty() ? "" : ".versions." + name;
    TemplateUse use;
    use.wants_placeholders = true;
    const MachineSetup setup = site.setup_of(node, *settings_of(group.config_of(node)), use, name);
    std::string texts = setup.command;
    for (const InstalledFile& file : setup.files) texts += file.text;
    for (const std::string& key : keys) {
      if (filled_in(texts, {{key, ""}}) != texts)
        problems.push_back(formatted("{}.config needs a value for {}, which another version sets",
                                     place, in_quotes(key)));
      if (version.config.find(key) != nullptr && !use.placeholders.contains(key))
        problems.push_back(place + sets_unused(key));
    }
  };
  check("", {});
  for (const auto& version : versions) check(version.key, version.value);
}

// Each result continues a sentence about the group.
std::vector<std::string> problems_of(Scenario& scenario, const NodeGroup& group) {
  std::vector<std::string> problems;
  const ServerSpec* spec = server_in(group.config);
  const bool is_asked = scenario.client_count() > 0 && &group == target_of(scenario);
  if (is_asked && (spec == nullptr || !spec->client))
    problems.emplace_back(
        R"( gets the workload, so it must be a server with a "client", such as "redis")");
  if (spec != nullptr) {
    check_templates(scenario, group, problems);
    check_version_values(scenario, group, problems);
    if (std::string problem = problem_of_order(scenario, group); !problem.empty())
      problems.push_back(std::move(problem));
    if (scenario.network.uses(Transport::datagram))
      problems.emplace_back(
          " is a real server, so all links need the transport tcp, beside which UDP works too");
    if (group.count > 1 && !spec->states_leader() && strikes_by_role(scenario, group))
      problems.emplace_back(R"( needs "roles" with a leader, primary or master, )"
                            R"(as in {"leader": "became leader"}, )"
                            "because a fault names its leader or a follower");
    if (is_asked && scenario.workload->value_size != 0)
      problems.emplace_back(
          " gets only the bytes that its client sends; remove workload.value_size, and see "
          "client.max_value_size");
    if (is_asked && scenario.workload->script &&
        std::ranges::any_of(*scenario.workload->script, [](const ScriptedOperation& each) {
          return each.command().operation == Operation::administer;
        }))
      problems.emplace_back(
          R"( takes commands only from the fault "administer", and not from workload.script)");
    if (spec->voters && Site(scenario.peers_of(group)).nodes_of(group.name).back().value > 63)
      problems.emplace_back(".voters can follow only the nodes up to n63");
    note_unused(Notes(scenario.notes), "nodes." + group.name, *spec,
                ServerFacts{.is_asked = is_asked, .has_minority = group.count >= 3});
  } else if (group.program ? group.program->dialect != nullptr
                           : group.forwards() || (!group.algorithm->operations.empty() &&
                                                  !group.traits().answers_http)) {
    problems.push_back(
        formatted(" runs {}, which cannot talk to a real server; only endpoints, monitors and "
                  "programs can run beside one",
                  group.algorithm->name));
  }
  return problems;
}

}  // namespace

const NodeGroup* target_of(const Scenario& scenario) {
  const std::string& name = scenario.workload->target;
  const auto found = name.empty() ? scenario.groups.begin()
                                  : std::ranges::find(scenario.groups, name, &NodeGroup::name);
  return found == scenario.groups.end() ? nullptr : &*found;
}

const ClientDialect& socket_dialect() {
  static const SocketDialect dialect;
  return dialect;
}

bool fit_to_servers(Scenario& scenario, Reader& r) {
  bool good = true;
  for (const NodeGroup& group : scenario.groups) {
    for (const std::string& problem : problems_of(scenario, group))
      good = r.error(ErrorCode::invalid_config, group.at, "nodes." + group.name + problem);
  }
  return good;
}

// Removing a node moves the numbers of the later ones, so no text may name any node itself.
bool may_shrink_beside_servers(const Scenario& scenario, const NodeGroup& group) {
  static const Regex literal(R"(10\.0\.\d+\.\d|(^|[^\w\\])n\d+(\W|$))");
  TemplateUse use;
  for (const NodeGroup& each : scenario.groups) {
    const ServerSpec* spec = server_in(each.config);
    if (spec == nullptr) continue;
    const Settings& settings = *settings_of(each.config);
    const Launch& launch = settings.program->launch();
    std::string texts = launch.command + launch.server + launch.options;
    for (const auto& [name, value] : launch.variables) texts += " " + value;
    if (!spec->hosts.members.empty() || !each.variants.empty() || literal.search(texts))
      return false;
    Site(scenario.peers_of(each)).setup_of({1}, settings, use);
  }
  return use.listed_groups.contains(group.name);
}

std::unique_ptr<Process> make_client_of_servers(const Scenario& scenario,
                                                const ClientSettings& settings) {
  const NodeGroup& target = *target_of(scenario);
  return make_wire_client(
      *settings_of(target.algorithm->connected(target.config, scenario.peers_of(target))),
      settings);
}

}  // namespace ballast::external
