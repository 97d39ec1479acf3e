#include "sim/extensions/programs/servers/site.h"

#include "sim/base/text.h"
#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/servers/machine_files.h"

namespace ballast::external {
namespace {

constexpr std::size_t none = std::string_view::npos;

// The place of the brace that closes the text's first; npos if there is none.
std::size_t closing_brace(std::string_view text) {
  for (std::size_t i = 0, depth = 0; i < text.size(); ++i) {
    depth += text[i] == '{';
    if (text[i] == '}' && --depth == 0) return i;
  }
  return none;
}

void collect_placeholders(std::string_view text, std::set<std::string>& names) {
  static const Regex placeholder(R"((?:^|[^$%])\{([A-Za-z_]\w*)\})");
  while (!text.empty()) {
    for (std::string_view line = take_line(text); const auto found = placeholder.search(line);) {
      names.emplace((*found)[1]);
      line = {(*found)[0].end(), line.end()};
    }
  }
}

// Returns the command of the group, and those of its versions.
std::vector<std::string> commands_of(const Launch& launch) {
  std::vector<std::string> commands = commands_of_versions(launch);
  commands.insert(commands.begin(), launch.command);
  return commands;
}

void add_placeholder_value(Launch& launch, const std::string& name, const Value& value) {
  const std::pair entry{name, placeholder_text(value)};
  if (std::ranges::count(launch.values, entry) > 0) return;
  std::string code = joined(commands_of(launch));
  for (const auto& [path, text] : files_with_code(launch)) code += text;
  for (const auto& [variable, text] : launch.variables) code += text;
  if (code.find('{' + name + '}') != none) launch.values.push_back(entry);
}

// A client gets its group's `real_files`, and those `files` that are empty. So the advice on a
// hidden or changed real file holds for it too.
void add_files_of_client(const Launch& client, MachineSetup& setup) {
  const ServerSpec spec = server_of({.command = {}, .server = client.client_of});
  setup.real_files = spec.real_files.files;
  for (const auto& [path, lines, at] : spec.files.members) {
    if (lines.text.empty()) setup.files.push_back({guest_path(path), "", path});
  }
}

// An image brings its own users and packages.
std::vector<InstalledFile> with_folders_of_container(std::vector<InstalledFile> files,
                                                     const std::string& host_name) {
  for (const char* folder : {"/tmp/", "/dev/shm/"}) files.push_back({folder, "", "", 01777});
  files.push_back({BALLAST_BYTECODE_DIRECTORY, ""});
  files.append_range(machine_files(host_name));
  return files;
}

}  // namespace

std::vector<std::string> commands_of_versions(const Launch& launch) {
  std::vector<std::string> commands;
  if (launch.server.empty()) return commands;
  for (const ServerSpec spec = server_of(launch); const auto& version : spec.versions.members) {
    if (!version.value.server.empty()) commands.push_back(version.value.server);
  }
  return commands;
}

std::map<std::string, std::string> files_with_code(const Launch& launch) {
  std::map<std::string, std::string> texts;
  if (launch.server.empty()) return texts;
  const bool is_known = std::ranges::all_of(commands_of(launch), [](const std::string& command) {
    return is_known_server(server_name({command}));
  });
  for (const ServerSpec spec = server_of(launch);
       const auto& [path, lines, at] : spec.files.members) {
    if (!is_known || lines.text.starts_with("#!")) texts[path] = lines.text;
  }
  return texts;
}

void add_placeholder_values(Launch& launch, const Value& config) {
  for (const Value& option : config.children) add_placeholder_value(launch, option.key, option);
}

void add_all_placeholder_values(Launch& launch, const Value& group) {
  add_placeholder_values(launch, get(group, "config"));
  for (const Value& values : get(group, "vary").children) {
    for (const Value& value : values.children) add_placeholder_value(launch, values.key, value);
  }
  for (const char* key : {"variants", "versions"}) {
    for (const Value& each : get(group, key).children)
      add_placeholder_values(launch, get(each, "config"));
  }
}

std::vector<std::string> possible_commands(const Launch& launch) {
  std::map<std::string, std::string> first;
  for (const auto& [name, value] : launch.values) first.try_emplace(name, value);
  std::vector<std::string> commands;
  for (const std::string& command : commands_of(launch)) {
    commands.push_back(filled_in(command, first));
    for (const auto& [name, value] : launch.values) {
      if (first[name] == value || command.find('{' + name + '}') == none) continue;
      std::map<std::string, std::string> other = first;
      other[name] = value;
      commands.push_back(filled_in(command, other));
    }
  }
  return commands;
}

std::string filled_in(std::string_view text, const std::map<std::string, std::string>& values) {
  std::string out;
  for (std::size_t open = 0; (open = text.find('{')) != none;) {
    const std::size_t close = text.find_first_of("{}", open + 1);
    const auto known = values.find(std::string(text.substr(open + 1, close - open - 1)));
    out += text.substr(0, open);
    const bool fits =
        close != none && text[close] == '}' && known != values.end() && !out.ends_with('$');
    out += fits ? known->second : "{";
    text.remove_prefix((fits ? close : open) + 1);
  }
  return out.append(text);
}

Site::Site(const Peers& peers) {
  for (const PeerGroup& group : peers.groups) {
    groups_[std::string(group.name)] = group.nodes;
    addresses_.servers += static_cast<std::uint32_t>(group.nodes.size());
    const Settings* settings = settings_of(*group.config);
    const bool has_udp = settings != nullptr && settings->program->launch().threads;
    for (const NodeId node : group.nodes) {
      names_.emplace_back(to_text(node), node);
      if (!has_udp) addresses_.without_udp.push_back(node);
    }
  }
  for (const PeerGroup& group : peers.groups) {
    const ServerSpec* spec = server_in(*group.config);
    if (spec == nullptr) continue;
    for (const auto& [host, owner, at] : spec->hosts.members) {
      const std::string problem = add_host(host, owner);
      if (!problem.empty() && &group == &peers.own())
        problems_.push_back(
            formatted("hosts gives {} to {}, but {}", in_quotes(host), in_quotes(owner), problem));
    }
  }
  // As in Compose, a group's name leads to all its nodes, unless `hosts` has given it away.
  for (const auto& [name, nodes] : groups_) {
    if (name != "localhost" && !parse_address(name) && !resolve(name, 0)) add_host(name, name);
  }
}

std::string Site::add_host(const std::string& host, const std::string& owner) {
  static const Regex host_name(R"([\w.-]*[A-Za-z][\w.-]*)");
  const std::vector<NodeId> nodes = nodes_of(owner);
  const std::optional<SocketAddress> address = parse_address(host);
  if (nodes.empty()) return "that is neither a group nor a server such as \"n2\"";
  if (!address) {
    if (!host_name.matches(host))
      return "the key must be a name, an IPv4 address, or such an address with a port";
    for (const NodeId node : nodes) names_.emplace_back(host, node);
    return {};
  }
  if (nodes.size() > 1) return "an address belongs to one node";
  if (*address == SocketAddress{0x7f000001} || address->ip == 0)
    return "every node has that address; add a port, as in \"127.0.0.1:8001\"";
  const auto old = std::ranges::find(addresses_.aliases, *address, &AddressBook::Alias::address);
  if (old != addresses_.aliases.end() && old->node != nodes[0])
    return to_text(old->node) + " has that address";
  addresses_.aliases.push_back({*address, nodes[0]});
  return {};
}

std::vector<NodeId> Site::nodes_of(const std::string& name) const {
  if (groups_.contains(name)) return groups_.at(name);
  const NodeId node = resolve(name, 0);
  return node && to_text(node) == name ? std::vector{node} : std::vector<NodeId>{};
}

NodeId Site::resolve(const std::string& host, Port port) const {
  if (const auto address = parse_address(host)) return addresses_.node_at({address->ip, port});
  const auto found = std::ranges::find(names_, host, &std::pair<std::string, NodeId>::first);
  return found == names_.end() ? NodeId{} : found->second;
}

std::string Site::name_of_node(NodeId node) const {
  return node.value <= addresses_.servers ? to_text(node)
                                          : "c" + std::to_string(node.value - addresses_.servers);
}

// The clients count as one group.
std::uint32_t Site::index_of(NodeId node) const {
  for (const auto& [name, nodes] : groups_) {
    if (std::ranges::binary_search(nodes, node)) return node.value - nodes.front().value;
  }
  return node.value - addresses_.servers - 1;
}

std::map<std::string, std::string> Site::placeholders_of(NodeId node) const {
  return {{"name", name_of_node(node)},
          {"number", std::to_string(node.value)},
          {"index", std::to_string(index_of(node))},
          {"address", to_text(SocketAddress{addresses_.ip_of(node)})}};
}

// {each GROUP, "SEPARATOR": TEXT} repeats the text for each node of the group, by default on lines
// of their own. `first` in place of `each` takes only the first node, and `rest` all others.
std::string Site::expand(std::string_view text, NodeId node, TemplateUse& use) const {
  static const Regex head(R"j(^\{(each|first|rest) ([^,:]+)(, *"([^"]*)")?: ?)j");
  std::string out;
  for (std::size_t at = 0;
       (at = std::min({text.find("{each "), text.find("{first "), text.find("{rest ")})) != none;) {
    out += text.substr(0, at);
    text.remove_prefix(at);
    const std::size_t end = closing_brace(text);
    const auto parts = end == none ? std::nullopt : head.search(text.substr(0, end));
    std::vector<NodeId> nodes = parts ? nodes_of(std::string((*parts)[2])) : std::vector<NodeId>{};
    if (nodes.empty()) {
      use.problems.insert(" has the template " + in_quotes(take_line(text)) +
                          "; expected a group, as in {each " + groups_.begin()->first +
                          ", \",\": {address}:2380}");
      break;
    }
    if ((*parts)[1] == "first") nodes.resize(1);
    if ((*parts)[1] == "rest") nodes.erase(nodes.begin());
    if ((*parts)[1] != "first") use.listed_groups.emplace((*parts)[2]);
    std::vector<std::string> items;
    for (const NodeId each : nodes)
      items.push_back(
          filled_in(text.substr(0, end).substr((*parts)[0].size()), placeholders_of(each)));
    out += joined(items, (*parts)[3].empty() ? "\n" : (*parts)[4]);
    text.remove_prefix(end + 1);
  }
  return filled_in(out.append(text), placeholders_of(node));
}

// Names, and the user and folders that the server's package would make. All users are the same. A
// start script may run any server, so its node has the packages of all that Ballast knows.
std::vector<InstalledFile> Site::system_files(NodeId node, const Launch& launch) const {
  const std::string server = server_name(launch);
  std::vector<std::string> packaged{server.substr(0, server.find('-'))};
  if (!is_known_server(server))
    packaged.insert(packaged.end(), {"etcd", "haproxy", "nats", "nginx", "redis"});
  std::vector<std::string> accounts = packaged;
  accounts.insert(accounts.end(), {"www-data", "nobody", "nogroup", "root"});
  const auto line = [&](const std::string& name, NodeId of) {
    return to_text(SocketAddress{addresses_.ip_of(of)}) + ' ' + name + '\n';
  };
  std::string hosts = "127.0.0.1 localhost\n", users, groups;
  for (const auto& [name, each] : names_) hosts += line(name, each);
  if (node.value > addresses_.servers) hosts += line(name_of_node(node), node);
  for (const std::string& name : accounts) {
    users += name + ":x:1000:1000::/tmp:/bin/sh\n";
    groups += name + ":x:1000:\n";
  }
  std::vector<InstalledFile> files{
      {"/etc/hosts", hosts}, {"/etc/host.conf", "multi on\n"}, {"/etc/resolv.conf", ""}};
  if (!launch.image.empty()) return with_folders_of_container(std::move(files), name_of_node(node));
  files.append_range(std::array<InstalledFile, 4>{
      {{"/etc/nsswitch.conf", "hosts: files\npasswd: files\ngroup: files\n"},
       {"/etc/pam.d/su",
        "auth required pam_permit.so\naccount required pam_permit.so\nsession required "
        "pam_permit.so\n"},
       {"/etc/passwd", users},
       {"/etc/group", groups}}});
  for (const char* folder : {"/tmp/", "/var/tmp/", "/dev/shm/", "/run/lock/", "/var/lock/"})
    files.push_back({folder, "", "", 01777});
  for (const char* folder : {"/var/local/", "/var/opt/", "/var/spool/", BALLAST_BYTECODE_DIRECTORY})
    files.push_back({folder, ""});
  for (const char* folder : {"/var/lib/", "/var/log/", "/var/cache/", "/run/"}) {
    for (const std::string& user : packaged) files.push_back({folder + user + '/', ""});
  }
  std::ranges::move(machine_files(name_of_node(node)), std::back_inserter(files));
  return files;
}

MachineSetup Site::setup_of(NodeId node, const Settings& settings, TemplateUse& use,
                            std::string_view version) const {
  const Launch& launch = settings.program->launch();
  const ServerSpec* spec = settings.program->server();
  std::map<std::string, std::string> variables;
  for (const OptionRange& range : settings.program->hello().vary) {
    if (spec != nullptr) variables[range.option] = range.values.front().text;
  }
  for (const Value& option : settings.options.children) {
    if (spec != nullptr) variables[option.key] = placeholder_text(option);
  }
  std::string command = launch.command;
  if (!version.empty()) {
    const VersionSpec& changes = *spec->versions.find(version);
    if (!changes.server.empty()) command = changes.server;
    for (const auto& each : changes.config.members) variables[each.key] = each.value.text;
  }
  const auto fill = [&](std::string_view text) {
    if (use.wants_placeholders) collect_placeholders(text, use.placeholders);
    return expand(filled_in(text, variables), node, use);
  };
  MachineSetup setup{name_of_node(node), fill(command), addresses_, system_files(node, launch)};
  for (const auto& [name, value] : launch.variables) setup.variable_values.push_back(fill(value));
  if (!launch.client_of.empty()) add_files_of_client(launch, setup);
  if (spec == nullptr) return setup;
  setup.file_system = spec->file_system;
  const std::string& probe = spec->ready.command;
  setup.runs_commands = !probe.empty() || (settings.commands && !settings.commands->empty());
  if (!probe.empty()) setup.files.push_back({BALLAST_PROBE_FILE, fill(probe)});
  for (const auto& [path, lines, at] : spec->files.members)
    setup.files.push_back({guest_path(path), fill(lines.text), path});
  setup.real_files = spec->real_files.files;
  for (const std::string& each : spec->volumes) {
    const std::string text = fill(each);
    const std::size_t options = std::min(text.find(':'), text.size());
    setup.volumes.push_back(guest_path(text.substr(0, options)) + text.substr(options));
  }
  return setup;
}

MachineSetup Site::setup_for_hello(const Launch& client) {
  MachineSetup setup{"", client.command, {}, Site(Peers{}).system_files({1}, client)};
  add_files_of_client(client, setup);
  return setup;
}

MachineSetup Site::setup_for_start(NodeId node, const Settings& settings,
                                   const std::set<std::string>& installed,
                                   std::string_view version) const {
  TemplateUse unused;
  MachineSetup setup = setup_of(node, settings, unused);
  if (version.empty()) return setup;
  std::vector<MachineSetup> before;
  for (const std::string& each : installed)
    before.push_back(setup_of(node, settings, unused, each));
  const MachineSetup after = setup_of(node, settings, unused, version);
  setup.command = after.command;
  setup.variable_values = after.variable_values;
  for (std::size_t i = 0; i < after.files.size(); ++i) {
    const auto differs = [&](const MachineSetup& old) {
      return old.files[i].text != after.files[i].text;
    };
    if (std::ranges::any_of(before, differs)) setup.replaced_files.push_back(after.files[i]);
  }
  return setup;
}

}  // namespace ballast::external
