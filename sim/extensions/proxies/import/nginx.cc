// Takes one upstream of nginx, and one of the routes that lead to it.
#include <algorithm>
#include <ranges>
#include <utility>

#include "sim/extensions/proxies/import/nginx_files.h"

namespace ballast::importing {
namespace {

constexpr Duration second{1'000'000'000};

// The blocks around a line, from the main file inwards.
using Nesting = std::vector<const Block*>;

// A proxy_pass, or its like in another module.
struct Pass {
  const Block* line;
  std::string target;
  Nesting around;

  std::string module() const { return line->words[0].substr(0, line->words[0].size() - 4); }
  // Such a pass may lead to any upstream.
  bool has_variable_target() const { return target.starts_with('$'); }
  // A block inherits the lines of a name only if it has none of its own.
  std::vector<const Block*> all(std::string_view name) const {
    std::vector<const Block*> found;
    for (const Block* block : around | std::views::reverse) {
      for (const Block& each : block->inside) {
        if (each.words[0] == name) found.push_back(&each);
      }
      if (!found.empty()) break;
    }
    return found;
  }
  // Returns the line that holds here, or null.
  const Block* find(std::string_view name) const {
    const std::vector<const Block*> found = all(name);
    return found.empty() ? nullptr : found.back();
  }
};

struct Upstream {
  const Block* block;
  Nesting around;
};

bool is_stream(const Nesting& around) {
  return around.size() > 1 && around[1]->words[0] == "stream";
}

// Finds the upstreams and the passes.
struct Survey {
  std::vector<Upstream> upstreams;
  std::vector<Pass> passes;
  Words log_formats;

  void walk(Nesting around) {
    for (const Block& line : around.back()->inside) {
      const std::string& name = line.words[0];
      if (name == "upstream") upstreams.push_back({&line, around});
      if (is_among(name, "proxy_pass grpc_pass fastcgi_pass uwsgi_pass scgi_pass"))
        passes.push_back({&line, target_of(line), around});
      // log_format NAME [escape=json] TEXT...
      if (name == "log_format" && line.words.size() > 2) {
        const auto texts = line.words.begin() + (line.words[2].starts_with("escape=") ? 3 : 2);
        log_formats.push_back(joined({texts, line.words.end()}, ""));
      }
      if (!is_among(name, "http stream server location if")) continue;
      around.push_back(&line);
      walk(around);
      around.pop_back();
    }
  }

  static std::string target_of(const Directive& pass) {
    std::string target = pass.word(1);
    if (const std::size_t at = target.find("://"); at != target.npos) target.erase(0, at + 3);
    return target.starts_with("unix:") ? target : target.substr(0, target.find_first_of("/$", 1));
  }
};

Server server_of(const Directive& line, Draft& draft) {
  Server server{line, line.word(1)};
  if (server.address.empty()) draft.reject(line, "", "an address");
  server.is_name = is_host_name(server.address);
  server.shared = {{"max_fails", "1"}, {"fail_timeout", "\"10s\""}};
  for (std::size_t i = 2; i < line.words.size(); ++i) {
    const std::string& word = line.words[i];
    const std::string name = word.substr(0, word.find('='));
    const std::string value = word.substr(std::min(word.size(), name.size() + 1));
    if (name == "weight") {
      server.weight = draft.number(line, value, 1'000'000);
    } else if (name == "max_conns") {
      server.max_connections = draft.number(line, value);
    } else if (name == "max_fails") {
      server.shared[name] = std::to_string(draft.number(line, value));
    } else if (name == "fail_timeout") {
      server.shared[name] = json_of(draft.duration(line, value, second));
    } else if (is_among(word, "backup down drain")) {
      (word == "backup" ? server.is_backup : server.is_disabled) = true;
    } else if (const Rule& rule = rule_for(nginx_rules(), {"server", word});
               rule.names.contains("server:")) {
      draft.inventory.list({line.at, name}, "server " + name, rule);
    } else {
      draft.reject(line, word, "a parameter such as weight=2, or ;");
    }
  }
  if (server.shared["fail_timeout"] == json_of(Duration{})) {
    server.shared = {{"max_fails", "0"}};
    draft.note(line, Fate::approximated, "never skipped");
  }
  return server;
}

// The values of $upstream_addr; none if DNS decides them.
Words logged_addresses(const std::vector<Server>& servers) {
  Words all;
  for (const Server& each : servers) {
    if (each.is_name || each.address.starts_with("localhost")) return {};
    const bool has_port =
        each.address.find(':') != each.address.npos && !each.address.ends_with(']');
    all.push_back(each.address + (has_port ? "" : ":80"));
  }
  return all;
}

// Returns what a header's value is for a request that asks for no upgrade, if that is known.
std::optional<std::string> value_without_upgrade(const std::string& value, const Pass& pass) {
  if (!value.contains('$')) return lower(value);
  for (const Block* map : pass.all("map")) {
    if (lower(map->word(1)) != "$http_upgrade" || map->word(2) != value) continue;
    std::string found;
    for (const std::string_view key : {"default", ""}) {
      for (const Block& entry : map->inside) {
        if (entry.words[0] == key) found = lower(entry.word(1));
      }
    }
    return found;
  }
  return std::nullopt;
}

// Whether the location lets nginx keep its connections to the servers.
bool reuses_connections(const Pass& pass, Draft& draft) {
  const auto is_set = [&](std::string_view name, std::string_view value) {
    const Block* line = pass.find(name);
    if (line != nullptr) draft.note(*line, Fate::taken, "for keepalive");
    return line != nullptr && line->word(1) == value;
  };
  if (pass.module() == "fastcgi_") return is_set("fastcgi_keep_conn", "on");
  if (pass.module() != "proxy_") return pass.module() == "grpc_";
  std::optional<std::string> connection = "close";
  for (const Block* header : pass.all("proxy_set_header")) {
    if (lower(header->word(1)) != "connection") continue;
    connection = value_without_upgrade(header->word(2), pass);
    if (!connection)
      draft.ignore(*header, "proxy_set_header Connection", "its variable counts as close");
  }
  const bool is_persistent = is_set("proxy_http_version", "1.1") || connection == "keep-alive";
  return is_persistent && connection.value_or("close") != "close";
}

void read_upstream_line(const Directive& line, bool reuses, Draft& draft) {
  const std::string& name = line.words[0];
  if (name == "server") {
    draft.servers.push_back(server_of(line, draft));
  } else if (name == "least_conn") {
    if (line.words.size() > 1) draft.reject(line, line.words[1], ";");
    draft.take(line, "policy", json_of(name));
  } else if (name == "random") {
    draft.take(line, "policy", json_of(line.word(1) == "two" ? "random_two" : "weighted_random"));
    if (line.word(2).starts_with("least_time")) draft.note(line, Fate::approximated, "least_conn");
  } else if (name == "least_time") {
    draft.take(line, "policy", json_of(name));
  } else if (name == "hash" || name == "ip_hash") {
    const bool is_ring = line.word(2) == "consistent";
    draft.take(line, "policy",
               is_ring ? R"({"ring_hash": {"dialect": "nginx"}})"
                       : json_of(name == "hash" ? "nginx_hash" : name));
    const Options keys{{"", "client"},
                       {"$remote_addr", "client"},
                       {"$binary_remote_addr", "client"},
                       {"$uri", "path"},
                       {"$request_uri", "uri"}};
    const std::string key = line.word(1);
    draft.hash_by(line, keys.contains(key) ? keys.at(key) : "",
                  key == "$binary_remote_addr" ? "address"
                  : key == "$uri"              ? "path"
                                               : nullptr);
  } else if (name == "keepalive" && !reuses) {
    draft.note(
        line, Fate::taken,
        "has no effect: before nginx 1.29.7, it needs proxy_http_version 1.1 and an empty header "
        "Connection, or fastcgi_keep_conn, and must follow the method of balancing");
  } else if (name == "keepalive") {
    draft.take(
        line, name,
        std::to_string(std::min<std::uint64_t>(draft.number(line, line.word(1)), 1'000'000)));
    draft.set("shares_keepalive", "true", line.at.line);
  } else if (name == "keepalive_time" && line.word(1) == "1h") {
    draft.note(line, Fate::harmless, "is the default");
  } else if (name == "keepalive_time") {
    draft.ignore(line, name, "in the model, only idleness ends a connection");
  } else if (name == "keepalive_timeout") {
    draft.take(line, name, json_of(draft.duration(line, line.word(1), second)));
  } else if (name == "keepalive_requests" && draft.number(line, line.word(1)) < 100) {
    draft.ignore(line, name, "the model does not count the requests of a connection");
  } else if (name == "zone") {
    draft.note(line, Fate::taken, "the workers share their counts");
  } else {
    draft.note_typo(line, {name}, "server least_conn random hash ip_hash");
  }
}

void read_conditions(const Directive& line, Draft& draft) {
  Words conditions;
  for (std::size_t i = 1; i < std::max<std::size_t>(line.words.size(), 2); ++i) {
    const std::string word = line.word(i);
    if (word == "error") conditions.insert(conditions.end(), {"refused", "reset"});
    if (word == "timeout") conditions.insert(conditions.end(), {"connect_timeout", "timeout"});
    if (word == "on") conditions.push_back("connect");
    if (word == "http_503") conditions.push_back("status");
    if (!word.starts_with("http_") &&
        !is_among(word, "error timeout invalid_header non_idempotent denied on off"))
      draft.reject(line, word, "a condition such as error or http_503");
  }
  if (std::ranges::count(line.words, "off") > 0) return draft.take(line, "retries", "0");
  draft.take_conditions(line, conditions);
}

// Returns the words of the zone that a limit names, if all requests have the same key there.
std::optional<Words> shared_zone(const std::string& name, const Directive& limit,
                                 const Pass& pass) {
  for (const Block* zone : pass.all(limit.words[0] + "_zone")) {
    const auto is_name = [&](const std::string& word) {
      return word.starts_with("zone=" + name + ":");
    };
    const std::string key = zone->word(1);
    if (std::ranges::any_of(zone->words, is_name) &&
        (!key.contains('$') || is_among(key, "$server_name $server_port $server_addr")))
      return zone->words;
  }
  return std::nullopt;
}

std::string parameter(const Words& words, const std::string& name) {
  for (const std::string& word : words) {
    if (word.starts_with(name + "=")) return word.substr(name.size() + 1);
  }
  return {};
}

// nginx's bucket takes one request more than its burst. Without nodelay, the burst waits.
void read_rate_limit(const Directive& line, const Pass& pass, Draft& draft) {
  const std::optional<Words> zone = shared_zone(parameter(line.words, "zone"), line, pass);
  const std::string given_burst = parameter(line.words, "burst");
  const std::uint64_t burst = given_burst.empty() ? 0 : draft.number(line, given_burst, 999'999);
  if (!zone || draft.has("rate_limit"))
    return draft.ignore(line, "limit_req", "the model has one bucket for all requests");
  if (burst > 0 && !std::ranges::contains(line.words, "nodelay"))
    return draft.ignore(line, "limit_req", "the model delays no request, as with nodelay");
  const std::string rate = parameter(*zone, "rate");
  const Rate refill{draft.number(line, rate.substr(0, rate.find('r'))),
                    rate.ends_with("/m") ? second * 60 : second};
  draft.take(line, "rate_limit.rate", json_of(to_text(refill)));
  draft.take(line, "rate_limit.burst", std::to_string(burst + 1));
}

// Lets no more than `limit` requests in at once.
void limit_requests(const Directive& line, std::uint64_t limit, Draft& draft) {
  if (draft.has("connections") && limit < imported_clients)
    return draft.ignore(line, line.words[0], "the model limits no long-lived connections");
  const auto earlier = std::ranges::find(draft.config.parts, "max_in_flight", &Setting::key);
  const bool is_lowest = earlier == draft.config.parts.end() || limit < std::stoull(earlier->json);
  if (is_lowest && !draft.has("connections"))
    draft.set("max_in_flight", std::to_string(std::max<std::uint64_t>(limit, 1)), line.at.line);
  if (line.at.line > 0) draft.note(line, Fate::taken, "max_in_flight");
}

// Each request takes two of a worker's connections.
void read_workers(const Pass& pass, bool has_zone, Draft& draft) {
  const Block* processes = pass.find("worker_processes");
  const std::string count = processes == nullptr ? "1" : processes->word(1);
  if (count != "1" && !has_zone)
    draft.note(*processes, Fate::approximated, "one worker; without a zone each counts for itself");
  const Block* events = pass.find("events");
  if (events == nullptr) return;
  Directive line{{}, {"worker_connections", "512"}};
  for (const Block& each : events->inside) {
    if (each.words[0] == line.words[0]) line = each;
  }
  if (count == "auto") {
    if (line.at.line > 0)
      draft.note(line, Fate::approximated, "no limit, for the CPUs are unknown");
    return draft.note(*processes, Fate::approximated,
                      "the CPUs are unknown, so worker_connections sets no limit");
  }
  if (const Block* files = pass.find("worker_rlimit_nofile");
      files != nullptr && draft.number(*files, files->word(1)) < draft.number(line, line.word(1)))
    draft.ignore(*files, "worker_rlimit_nofile", "the model's limit is worker_connections");
  const std::uint64_t workers = processes == nullptr ? 1 : draft.number(*processes, count, 1'000);
  limit_requests(line, workers * draft.number(line, line.word(1), 1'000'000) / 2, draft);
}

void read_limits(const Pass& pass, Draft& draft) {
  for (const Block* line : pass.all("limit_req")) read_rate_limit(*line, pass, draft);
  for (const Block* line : pass.all("limit_conn")) {
    if (shared_zone(line->word(1), *line, pass)) {
      limit_requests(*line, draft.number(*line, line->word(2)), draft);
    } else {
      draft.ignore(*line, "limit_conn", "the model has one limit for all clients");
    }
  }
}

void read_pass(const Pass& pass, Draft& draft) {
  const auto own = [&](const char* name) { return pass.find(pass.module() + name); };
  const Block* conditions = own("next_upstream");
  draft.note(*pass.line, Fate::taken, "the settings that hold here");
  if (pass.has_variable_target())
    draft.ignore(*pass.line, pass.line->words[0],
                 "a variable names the upstream; see also --route");
  if (is_stream(pass.around)) {
    draft.pin_connections();
    draft.set("retry_on", "[\"connect\"]");
    draft.set("per_try_timeout", "\"600s\"");
  } else if (conditions == nullptr || !std::ranges::contains(conditions->words, "non_idempotent")) {
    // Each call of gRPC is a POST.
    pass.module() == "grpc_" ? draft.set("non_idempotent", json_of("100%")) : draft.spare_posts();
  }
  for (const auto& [name, option] : {std::pair{"connect_timeout", "connect_timeout"},
                                     {"read_timeout", "per_try_timeout"},
                                     {"timeout", "per_try_timeout"}}) {
    const Block* line = own(name);
    if (line == nullptr) continue;
    if (line->words.size() > 2) draft.reject(*line, line->words[2], ";");
    draft.take(*line, option, json_of(draft.duration(*line, line->word(1), second)));
  }
  if (const Block* line = own("next_upstream_timeout")) {
    const Duration time = draft.duration(*line, line->word(1), second);
    draft.take(*line, "retry_timeout", time.ns == 0 ? "null" : json_of(time));
  }
  if (const Block* line = own("next_upstream_tries")) {
    const std::uint64_t tries = draft.number(*line, line->word(1), 1'000);
    draft.take(*line, "retries", std::to_string(tries == 0 ? 1'000 : tries - 1));
    // An error status that nginx passes on is no failure of the server.
    if (tries == 1 && conditions != nullptr)
      return draft.note(*conditions, Fate::harmless, "a request has only one try");
  }
  if (conditions != nullptr) read_conditions(*conditions, draft);
}

// Returns whether the workers share their counts. `pass` may be null.
bool read_upstream(const Block& upstream, const Pass* pass, Draft& draft) {
  const auto has = [](auto lines, std::string_view names) {
    return std::ranges::any_of(lines,
                               [&](const Block& each) { return is_among(each.words[0], names); });
  };
  const std::span lines(upstream.inside);
  for (std::size_t i = 0; i < lines.size(); ++i) {
    // A method of balancing replaces the hook that an earlier keepalive has installed.
    const bool reuses = lines[i].words[0] == "keepalive" &&
                        !has(lines.subspan(i), "least_conn least_time random hash ip_hash") &&
                        (pass == nullptr || reuses_connections(*pass, draft));
    read_upstream_line(lines[i], reuses, draft);
  }
  return has(lines, "zone");
}

// Lists the lines of a block. Those of an `if` count too, because its condition may hold.
void list_lines(const Block& block, Draft& draft) {
  draft.inventory.mark_read({block.at});
  for (const Block& line : block.inside) {
    const std::string& name = line.words[0];
    // An error page that has a status of its own may turn a failure into a success.
    const bool hides_errors = std::ranges::any_of(line.words, [](const std::string& word) {
      return word.starts_with('=') || word.starts_with('@');
    });
    for (const std::string& word : line.words) {
      if (name == "listen" &&
          (word == "udp" || (word.starts_with("backlog=") && word != "backlog=511")))
        draft.ignore(line, "listen " + word.substr(0, word.find('=')), "the model lacks it");
    }
    if (is_among(name, "if events")) {
      list_lines(line, draft);
    } else if (name == "error_page") {
      draft.inventory.list({line.at}, name,
                           hides_errors ? Rule{Fate::ignored, {}, "the model has no fallback"}
                                        : Rule{Fate::harmless, {}, "keeps the status"});
    } else {
      draft.inventory.list({line.at}, name, rule_for(nginx_rules(), line.words));
    }
  }
}

bool has_pass(const Block& block) {
  return std::ranges::any_of(block.inside,
                             [](const Block& each) { return each.words[0].ends_with("_pass"); });
}

// Returns the location with the longest prefix of the path, or null. Patterns are not tried.
const Block* location_for(const std::string& path, const std::vector<const Block*>& locations) {
  const Block* best = nullptr;
  for (const Block* each : locations) {
    const std::string& prefix = each->words.back();
    if (each->word(1) == "=" ? path != prefix : !path.starts_with(prefix)) continue;
    if (best == nullptr || prefix.size() > best->words.back().size()) best = each;
  }
  return best;
}

// The model has one location, and no way from one to another.
void find_ways_between_locations(const Pass& pass, Draft& draft) {
  const auto server = std::ranges::find_if(
      pass.around, [](const Block* each) { return each->words[0] == "server"; });
  if (server == pass.around.end()) return;
  std::vector<const Block*> locations;
  for (const Block& line : (*server)->inside) {
    if (line.words[0] == "location") locations.push_back(&line);
  }
  for (const Block* block : pass.around) {
    for (const Block& line : block->inside) {
      if (line.words[0] == "rewrite" && locations.size() > 1 && !line.word(2).starts_with("http") &&
          !is_among(line.word(3), "redirect permanent") &&
          (line.word(3) != "break" || block == *server))
        draft.ignore(line, "rewrite", "the request may then take another location");
    }
  }
  for (const Block* line : pass.all("error_page")) {
    const Block* target = location_for(line->words.back(), locations);
    if (target != nullptr && has_pass(*target))
      draft.ignore(*line, "error_page", "the model sends no second request for that page");
  }
  const std::string& own_name = pass.around.back()->words.back();
  const auto leads_here = [&](const Block& line) { return line.words.back() == own_name; };
  for (const Block* location : locations) {
    if (!own_name.starts_with('@') || std::ranges::none_of(location->inside, leads_here)) continue;
    for (const Block& line : location->inside) {
      if (is_among(line.words[0], "limit_req limit_conn auth_request"))
        draft.ignore(line, line.words[0], "it stands in a location that leads to this one");
    }
  }
}

RouteChoice route_of(const Pass& pass) {
  const Block& block = *pass.around.back();
  const bool is_location = block.words[0] == "location";
  RouteChoice route{
      pass.line->at, block.words.back(),
      is_location ? block.words.back() == "/" && block.word(1) != "=" : block.words[0] == "server",
      pass.module()};
  for (const Block* each : pass.around) {
    for (const Block& line : each->inside) {
      if (rule_for(nginx_rules(), line.words).fate != Fate::harmless ||
          lower(line.word(1)) == "connection")
        route.settings += joined(line.words, " ") + ";";
    }
  }
  return route;
}

}  // namespace

void read_nginx(const std::string& file, std::string_view text, std::uint32_t source,
                Draft& draft) {
  const Block main = read_nginx_files(file, text, source, draft);
  if (draft.problems.has(ErrorCode::too_large)) return;
  Survey survey;
  survey.walk({&main});
  draft.result.logged.formats = survey.log_formats;
  std::map<std::string, const Upstream*> targets;
  std::map<std::string, std::string> spellings;  // The case of an upstream's name does not count.
  for (const Upstream& upstream : survey.upstreams) {
    const std::string name = upstream.block->word(1);
    targets.emplace(spellings[lower(name)] = name, &upstream);
  }
  for (Pass& pass : survey.passes) {
    if (spellings.contains(lower(pass.target))) pass.target = spellings[lower(pass.target)];
  }
  // An address is a choice beside the upstreams if it gets the remaining traffic, and they do not.
  const auto is_main = [](const Pass& pass) { return route_of(pass).takes_remaining_traffic; };
  const bool has_main_upstream = std::ranges::any_of(survey.passes, [&](const Pass& pass) {
    return targets.contains(pass.target) && is_main(pass);
  });
  for (const Pass& pass : survey.passes) {
    if (pass.target.empty() || pass.has_variable_target()) continue;
    if (survey.upstreams.empty() || pass.target == draft.answers.backend ||
        (!has_main_upstream && is_main(pass)))
      targets.emplace(pass.target, nullptr);
  }
  if (!draft.choose(std::views::keys(targets) | std::ranges::to<Words>(), {source},
                    "upstream, and no proxy_pass without a variable"))
    return;

  const Upstream* upstream = targets[draft.result.backend];
  std::erase_if(survey.passes, [&](const Pass& pass) {
    return (pass.target != draft.result.backend && !pass.has_variable_target()) ||
           (upstream != nullptr && is_stream(pass.around) != is_stream(upstream->around));
  });
  const std::vector routes =
      survey.passes | std::views::transform(route_of) | std::ranges::to<std::vector>();
  const Pass* pass = routes.empty() ? nullptr : &survey.passes[draft.choose(routes)];
  bool has_zone = true;  // A single server needs none.
  if (upstream != nullptr) {
    has_zone = read_upstream(*upstream->block, pass, draft);
    list_lines(*upstream->block, draft);
    draft.result.logged.servers = logged_addresses(draft.servers);
  }
  for (const Block* block : pass != nullptr ? pass->around : upstream->around)
    list_lines(*block, draft);
  if (pass == nullptr) {
    is_stream(upstream->around) ? draft.pin_connections() : draft.spare_posts();
    return draft.result.assumed.push_back(
        {"assumed_route_defaults", "default timeouts: no proxy_pass names the upstream"});
  }
  read_pass(*pass, draft);
  find_ways_between_locations(*pass, draft);
  read_limits(*pass, draft);
  read_workers(*pass, has_zone, draft);
  if (upstream == nullptr)
    draft.servers = {{*pass->line, pass->target, 1, 0, false, is_host_name(pass->target)}};
}

}  // namespace ballast::importing
