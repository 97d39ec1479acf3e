// Puts the real HAProxy or nginx, with the unchanged configuration, before the imported servers.
#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/parse.h"
#include "sim/extensions/proxies/import/draft.h"

namespace ballast::importing {
namespace {

// The way by which a plain request reaches the backend.
struct Entrance {
  std::string address;  // "*:80", "10.1.0.5:8080" or "80"
  std::string path = "/";
  std::string host = {};
};

bool is_plain_ipv4(const Words& listener) {
  return std::ranges::count(listener, "ssl") == 0 && std::ranges::count(listener[1], ':') < 2 &&
         !listener[1].contains('/');
}

Entrance entrance_of(std::string_view text, const Imported& imported) {
  const bool is_nginx = imported.product == "nginx";
  Entrance entrance;
  bool leads_there = false;
  for (const std::string& line : split(text, "\n")) {
    for (const std::string& directive :
         split(line.substr(0, line.find('#')), is_nginx ? ";{}" : "")) {
      Words words = split(directive, " \t\r,");
      words.resize(std::max<std::size_t>(words.size(), 2));
      if (is_nginx ? words == Words{"server", ""} : is_among(words[0], "frontend listen")) {
        entrance = {};
        leads_there = false;
      }
      if (words[0] == (is_nginx ? "listen" : "bind") && is_plain_ipv4(words))
        entrance.address = words[1];
      if (words[0] == "server_name") entrance.host = words[1];
      if (words[0] == "location" && words.back().starts_with('/')) entrance.path = words.back();
      leads_there |= is_among(words[0], "listen default_backend proxy_pass") &&
                     std::ranges::count(split(words[1], "/"), imported.backend) > 0;
      if (leads_there && !entrance.address.empty()) return entrance;
    }
  }
  throw UsageError{ErrorCode::unsupported,
                   "--real needs a port without TLS whose requests go to " +
                       in_quotes(imported.backend) + " without a rule; `new scenario " +
                       imported.product + "` shows how to write any other case"};
}

// A node has no IPv6 address but the wildcard, and a proxy that cannot listen does not start.
bool listens_on_ipv6(std::string_view line) {
  const Words words = split(line, " \t");
  return words.size() > 1 && is_among(words[0], "listen bind") &&
         std::ranges::count(words[1], ':') > 1 && !words[1].starts_with("[::]") &&
         !words[1].starts_with(":::") && !words[1].contains(',') &&
         std::ranges::count(line, ';') < 2;
}

// The output of nginx -T has several files. Sets `main` to the path of the first.
std::string files_json(std::string_view text, std::string& main) {
  constexpr std::string_view heading = "# configuration file /";
  std::map<std::string, Words> files;
  for (std::string path = main; !text.empty();) {
    const std::string_view line = take_line(text);
    if (!line.starts_with(heading) || !line.ends_with(':')) {
      files[path].push_back(json_of((listens_on_ipv6(line) ? "# " : "") + std::string(line)));
      continue;
    }
    path = line.substr(heading.size() - 1, line.size() - heading.size());
    if (!main.starts_with('/')) main = path;
  }
  Words members;
  for (const auto& [path, lines] : files)
    members.push_back(json_of(path) + ": [" + joined(lines) + "]");
  return "{" + joined(members) + "}";
}

// The proxy is n1, and the servers follow. Servers that share a name differ in their ports.
std::string hosts_json(const Entrance& entrance, const Draft& draft) {
  std::map<std::string, std::size_t> nodes;
  const auto add = [&](const std::string& address, std::size_t node) {
    std::string host = address.substr(0, address.find(':'));
    const std::string port = address.substr(host.size());
    if (is_host_name(address) && nodes.try_emplace(host, node).second) return;
    if (is_host_name(address))
      host = "10.0." + std::to_string(nodes[host] / 256) + "." + std::to_string(nodes[host] % 256);
    nodes[(host == "localhost" ? "127.0.0.1" : host) + port] = node;
  };
  if (const std::string host = entrance.address.substr(0, entrance.address.find(':'));
      host != entrance.address && !host.empty() && !is_among(host, "* 0.0.0.0"))
    add(entrance.address, 1);
  for (std::size_t i = 0; i < draft.servers.size(); ++i) add(draft.servers[i].address, i + 2);
  Words members;
  for (const auto& [host, node] : nodes)
    members.push_back(json_of(host) + ": \"n" + std::to_string(node) + '"');
  return "{" + joined(members) + "}";
}

Duration interval_of_checks(const Draft& draft) {
  const auto interval = std::ranges::find(draft.config.parts, "probe_interval", &Setting::key);
  if (interval == draft.config.parts.end()) return {};
  const std::string_view quoted = interval->json;
  return parse_duration(quoted.substr(1, quoted.size() - 2)).value.value_or(Duration{});
}

}  // namespace

std::string real_proxy(std::string_view text, Draft& draft) {
  const std::string& product = draft.result.product;
  if (product == "envoy")
    throw UsageError{ErrorCode::unsupported, "--real runs HAProxy and nginx, but not Envoy"};
  if (draft.result.servers != draft.servers.size())
    throw UsageError{ErrorCode::unsupported,
                     "--real needs a file that lists every server, because there is no DNS"};
  if (!draft.result.included_files.empty())
    throw UsageError{ErrorCode::unsupported,
                     "--real needs all files in one, as nginx -T prints them"};
  const Entrance entrance = entrance_of(text, draft.result);
  std::string main = product + ".conf", command;
  const std::string files = files_json(text, main);
  for (const auto& [name, value] : draft.answers.variables)
    command += "env " + shell_quoted(name + "=" + value) + " ";
  command += (product == "nginx" ? "nginx -p . -c " : "haproxy -dr -f ") + shell_quoted(main);
  draft.result.head_start = interval_of_checks(draft);
  if (const std::int64_t milliseconds = draft.result.head_start.ns / 1'000'000; milliseconds > 0) {
    command = "sh -c " + shell_quoted(formatted("sleep $(shuf -i 0-{} -n 1)e-3; exec {}",
                                                milliseconds - 1, command));
  }
  const std::string key = draft.answers.log.empty() ? "" : draft.logged_key;
  const std::string path = is_among(key, "path uri") ? "" : entrance.path;
  const Ratio posts = draft.answers.posts.value_or(Ratio{});
  if (!posts.is_zero() && posts < Ratio{1, 1})
    throw UsageError{ErrorCode::wrong_value, "--real sends one method: give --posts 0% or 100%"};
  Words client{
      R"("like": "http", "port": )" + entrance.address.substr(entrance.address.rfind(':') + 1),
      R"("operations": {"work": {"send": )" +
          json_of((posts.is_zero() ? "GET " : "POST ") + path + "{key}") + "}}"};
  if (!draft.has("connections")) client.emplace_back(R"("max_age": "0s")");
  if (key == "client") client.emplace_back(R"("source": "{key}")");
  if (!entrance.host.empty())
    client.push_back(R"("headers": [)" + json_of("host: " + entrance.host) + "]");
  return R"({"server": )" + json_of(command) + R"(, "files": )" + files +
         ",\n\"hosts\": " + hosts_json(entrance, draft) + ",\n\"client\": {" + joined(client) +
         "}}";
}

}  // namespace ballast::importing
