#include "sim/extensions/proxies/import/import.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/extensions/proxies/import/draft.h"
#include "sim/scenario/json.h"
#include "sim/scenario/yaml.h"

namespace ballast::importing {
namespace {

bool is_json(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  return first != text.npos && (text[first] == '{' || text[first] == '[');
}

constexpr std::string_view envoy_keys =
    "static_resources staticResources dynamic_resources configs resources clusters lb_policy "
    "load_assignment eds_cluster_config";

// The first line that begins with a word of one product decides.
std::string product_of(std::string_view text) {
  if (is_json(text)) return "envoy";
  for (const std::string& line : split(text, "\n")) {
    const Words words = split(line, " \t\r{");
    if (words.empty()) continue;
    if (is_among(words[0], "global defaults frontend backend listen peers resolvers userlist"))
      return "haproxy";
    if (is_among(words[0], "events http stream upstream server location")) return "nginx";
    if (words[0].ends_with(':') && is_among(words[0].substr(0, words[0].size() - 1), envoy_keys))
      return "envoy";
  }
  return "";
}

std::uint64_t servers_behind(const Server& server, Draft& draft) {
  if (!server.is_name) return 1;
  const std::string name = in_quotes(server.address);
  if (const std::optional<std::uint64_t> given = draft.answers.servers) {
    if (server.slots == 0 || *given <= server.slots) return *given;
    throw UsageError{ErrorCode::wrong_value,
                     "--servers exceeds the " + counted(server.slots, "slot") + " of " + name};
  }
  if (server.slots == 0 && draft.servers.size() == 1)
    throw UsageError{
        ErrorCode::missing_argument,
        "say with --servers how many servers are behind " + name + draft.hint_of_unread_file};
  const std::uint64_t count = std::max<std::uint64_t>(server.slots, 1);
  draft.result.assumed.push_back(
      {"assumed_server_count", name + " stands for " + counted(count, "server") + " (--servers)"});
  return count;
}

// Gives all servers the options of the first that has any.
void share_options(Draft& draft) {
  const auto model = std::ranges::find_if(
      draft.servers, [](const Server& each) { return !each.shared.empty() && !each.is_disabled; });
  if (model == draft.servers.end()) return;
  const std::uint32_t line = model->directive.at.line;
  for (const auto& [path, json] : model->shared) draft.set(path, json, line);
  for (const Server& server : draft.servers) {
    if (server.shared != model->shared && !server.is_disabled) {
      draft.ignore(
          server.directive, "server health",
          "its checks, max_fails or queue differ, but the model gives all servers those of line " +
              std::to_string(line));
    }
  }
}

void list_servers(Draft& draft) {
  const auto serves = [](const Server& each) { return each.weight > 0 && !each.is_disabled; };
  const auto serving = std::ranges::find_if(draft.servers, serves);
  if (serving == draft.servers.end()) return draft.servers.clear();
  for (Server& server : draft.servers) {
    server.is_disabled = !serves(server);
    if (server.weight == 0) server.weight = serving->weight;  // keeps the common divisor
  }
  if (draft.answers.servers && std::ranges::count(draft.servers, true, &Server::is_name) == 0)
    throw UsageError{ErrorCode::no_effect, "--servers has no effect: the file lists every server"};
  std::ranges::stable_sort(draft.servers, {}, &Server::is_backup);
  Words addresses, weights, limits, disabled;
  std::uint64_t backups = 0;
  const bool is_pinned = draft.has("connections");
  for (const Server& server : draft.servers) {
    const std::uint64_t count = servers_behind(server, draft);
    if (addresses.size() + count > max_servers) {
      return draft.problems.add(ErrorCode::too_large, server.directive.at,
                                "a backend may have up to " + counted(max_servers, "server"));
    }
    const std::string first = "n" + std::to_string(addresses.size() + 2);
    for (std::uint64_t i = 1; i <= count; ++i) {
      addresses.push_back(json_of((count > 1 ? std::to_string(i) + "." : "") + server.address));
      if (server.is_disabled) disabled.push_back(std::to_string(addresses.size() + 1));
      weights.push_back(std::to_string(server.weight));
      limits.push_back(std::to_string(server.max_connections));
    }
    backups += server.is_backup ? count : 0;
    draft.result.active_servers += server.is_backup || server.is_disabled ? 0 : count;
    draft.note(server.directive, Fate::taken,
               count == 1 ? first : first + " to n" + std::to_string(addresses.size() + 1));
    if (server.is_disabled) draft.note(server.directive, Fate::taken, "gets no requests");
    if (is_pinned && server.max_connections >= imported_clients) {
      draft.note(server.directive, Fate::taken,
                 "without its limit, which the clients cannot reach");
    } else if (is_pinned && server.max_connections > 0) {
      draft.ignore(server.directive, "server limit", "the model limits no long-lived connections");
    }
    if (count > 1 && (draft.logged_key != "none" || draft.result.product == "envoy"))
      draft.note(server.directive, Fate::approximated, "the addresses are made up");
  }
  share_options(draft);
  draft.set("addresses", "[" + joined(addresses, ", ") + "]");
  draft.set("weights", "[" + joined(weights, ", ") + "]");
  if (!is_pinned && std::ranges::count(limits, "0") < std::ssize(limits))
    draft.set("max_connections", "[" + joined(limits, ", ") + "]");
  if (backups > 0) draft.set("backups", std::to_string(backups));
  if (!disabled.empty()) draft.set("disabled", "[" + joined(disabled, ", ") + "]");
  draft.result.servers = addresses.size();
}

std::string setting_json(const Setting& setting) {
  Words parts;
  for (const Setting& part : setting.parts) parts.push_back(setting_json(part));
  return json_of(setting.key) + ": " +
         (parts.empty() ? setting.json : "{" + joined(parts, ", ") + "}");
}

// The options of the servers and of the workload, as JSON without braces.
struct Load {
  std::string server;
  std::string workload;
};

std::string replay_text(const Draft& draft) {
  const Answers& answers = draft.answers;
  std::string text =
      "\"requests\": " + json_of(answers.log) + ", \"key\": " + json_of(draft.logged_key);
  if (answers.concurrency && !answers.service)
    text += ", \"workers\": " + std::to_string(*answers.concurrency * answers.servers_in_log);
  const auto add = [&](std::string_view key, Words list) {
    for (std::string& each : list) each = json_of(each);
    if (!list.empty()) text += formatted(", {}: [{}]", json_of(key), joined(list));
  };
  const LogOptions logged = answers.logged.value_or(draft.result.logged);
  add("servers", logged.servers);
  add("formats", logged.formats);
  return "\"replay\": { " + text + " }";
}

Load load_of(Draft& draft) {
  const Answers& answers = draft.answers;
  std::vector<Note>& assumed = draft.result.assumed;
  const std::string poisson =
      "\"poisson\": " + json_of(answers.rate.empty() ? "100/s" : answers.rate);
  if (draft.is_patroni) {
    if (answers.service || answers.concurrency)
      throw UsageError{ErrorCode::no_effect,
                       "--service and --concurrency have no effect on Patroni's servers"};
    assumed.push_back({"assumed_patroni_defaults",
                       "Patroni runs the servers with its defaults, and the first is the primary; "
                       "a fault of it never ends"});
    return {"", "\"arrivals\": { " + poisson +
                    R"( }, "start": "9s", "keys": 1000, "retry_after": null)"};
  }
  const bool has_log = !answers.log.empty();
  const bool is_recorded = has_log && !answers.service;
  if (!answers.service && !has_log)
    assumed.push_back({"assumed_service_time",
                       "a request takes 50ms on average, exponentially (--service, --log)"});
  if (!answers.concurrency) {
    assumed.push_back({"assumed_concurrency",
                       is_recorded ? "servers have no queue, so logged times stay (--concurrency)"
                                   : "a server works on 8 requests at once (--concurrency)"});
  }
  if (answers.rate.empty() && !has_log)
    assumed.push_back(
        {"assumed_rate", "100 requests arrive each second, at random (--rate, --log)"});
  if (has_log && answers.logged.value_or(draft.result.logged).servers.empty())
    assumed.push_back({"assumed_single_backend", "every request of the log went to this backend"});
  assumed.push_back(
      {"assumed_environment",
       "servers are equally fast and 100us away, and their errors are 503s; clients wait 5 minutes "
       "and do not retry"});

  const std::string workers =
      std::to_string(answers.concurrency.value_or(is_recorded ? 10'000 : 8));
  const std::string log = json_of(answers.log);
  const std::string service =
      is_recorded ? "\"recorded\": " + log
                  : "\"exponential\": " + json_of(answers.service.value_or(Duration{50'000'000}));
  const std::string arrivals = has_log ? replay_text(draft) : poisson;
  return {"\"service\": { " + service + " }, \"concurrency\": " + workers,
          "\"arrivals\": { " + arrivals + " }" + (has_log ? "" : ", \"keys\": 1000")};
}

// The groups after the proxy. Patroni's ttl is 30 s, its retry_timeout 10 s, and its replication
// asynchronous. Without etcd it lasts for at most its loop_wait and that timeout, which is 20 s.
std::string servers_text(const Draft& draft, const Load& load) {
  const std::string head = R"("server": { "count": )" + std::to_string(draft.result.servers);
  if (draft.is_patroni)
    return head + R"(, "algorithm": "replica",
      "config": { "scheme": "asynchronous", "local_reads": true, "lock": "patroni",
                  "detector": { "interval": "1s", "timeout": "3s" } } },
    "monitor": { "count": 3, "algorithm": "replica_monitor" },
    "store": { "count": 3, "algorithm": "raft" },
    "cell": { "count": 2, "algorithm": "lock_service",
      "config": { "style": "zookeeper", "lease": "20s", "renewal_timeout": "10s" } },
    "patroni": { "algorithm": "lock_client", "config": { "hold_limit": "30s" } })";
  return head + R"(, "algorithm": "endpoint",
                "config": { )" +
         load.server + " } }";
}

std::string fault_text(const Draft& draft) {
  const ServerFault fault = draft.answers.fault;
  const std::string action =
      fault == ServerFault::freeze  ? R"("pause": { "nodes": 2 })"
      : fault == ServerFault::error ? R"("fail_requests": { "nodes": 2, "probes": true })"
      : fault == ServerFault::lose  ? R"("crash": { "nodes": 2 })"
                                    : R"("crash": { "nodes": 2, "refuse": true })";
  const std::string line =
      R"("faults": [{ "at": )" + json_of(draft.answers.fault_at) + ", " + action +
      (draft.is_patroni ? " }]," : ", \"for\": " + json_of(fault_length) + " }],");
  if (fault != ServerFault::none) return "  " + line + "\n";
  return "  // The next line kills the first server, n2. Without \"refuse\" its machine "
         "is "
         "lost.\n  // " +
         line + "\n";
}

std::string modelled_proxy(const Draft& draft) {
  std::string text = R"({ "algorithm": "balancer", "members": ["server"], "config": {)";
  for (const Setting& each : draft.config.parts) {
    text += "\n      " + setting_json(each) + (&each == &draft.config.parts.back() ? "" : ",") +
            (each.line == 0 ? "" : "  // line " + std::to_string(each.line));
  }
  return text + "\n    } }";
}

std::string scenario_text(const std::string& file, const std::string& proxy, Draft& draft) {
  Imported& result = draft.result;
  const Load load = load_of(draft);
  std::string text =
      "// Imported from " + in_quotes(utf8(file)) + ", whose lines the comments name.\n";
  for (const Note& each : result.assumed) text += "// Assumed: " + each.message + ".\n";
  Words caveats;
  for (const auto& [at, remark] : result.remarks) {
    if (remark.fate == Fate::taken) continue;
    const std::string what = formatted("{}: {} ({})", name_of(remark.fate), remark.directive,
                                       joined(remark.reasons, "; "));
    if (remark.can_change_answer()) {
      caveats.push_back("\n    " + json_of(what));
    } else {
      text += formatted("// On {}, {}\n", visible(result.place(at)), what);
    }
  }
  text += "{\n  \"name\": " + json_of(result.backend) + ",\n";
  if (!caveats.empty() && !draft.answers.is_real)
    text += "  \"caveats\": [" + joined(caveats, ",") + "\n  ],\n";
  if (draft.answers.log.empty())
    text += "  \"duration\": " + json_of(draft.answers.fault_at + Duration{50'000'000'000}) + ",\n";
  text += R"(  "network": { "latency": "100us" },
  "nodes": {
    "balancer": )";
  return text + proxy + ",\n    " + servers_text(draft, load) + "\n  },\n" + fault_text(draft) +
         "  \"workload\": { " + load.workload +
         (draft.answers.is_real ? R"(, "start": "0s")" : "") + R"(, "clients": )" +
         std::to_string(imported_clients) + R"(, "timeout": "300s" }
}
)";
}

}  // namespace

bool is_proxy_configuration(std::string_view text) {
  Problems ignored;
  const std::optional<Value> root = parse_limited_json(text, "", ignored);
  if (!root) return !is_json(text) && !product_of(text).empty();
  return std::ranges::any_of(root->children,
                             [](const Value& each) { return is_among(each.key, envoy_keys); });
}

std::optional<Imported> import_proxy(const std::string& file, std::string_view text,
                                     const Answers& answers, Problems& problems) {
  const std::uint32_t source = problems.add_source(file, text);
  Draft draft{answers, problems};
  draft.result.assumed = answers.assumed;
  const std::string product = draft.result.product = product_of(text);
  draft.set("like", json_of(product));
  if (product == "haproxy") {
    read_haproxy(text, source, draft);
  } else if (product == "nginx") {
    read_nginx(file, text, source, draft);
  } else if (product.empty()) {
    problems.add(ErrorCode::syntax, {source},
                 "expected a configuration of HAProxy, nginx or Envoy");
  } else if (std::size_t bytes = 0; auto root = is_json(text)
                                                    ? parse_limited_json(text, file, problems)
                                                    : parse_yaml(text, file, problems, bytes)) {
    read_envoy(std::move(*root), draft);
  }
  if (answers.posts && !draft.has("non_idempotent"))
    draft.result.assumed.push_back(
        {"assumed_methods_alike",
         "this proxy retries all methods alike, so --posts has no effect"});
  if (problems.empty()) list_servers(draft);
  if (problems.empty() && draft.servers.empty())
    problems.add(ErrorCode::no_data, {source},
                 in_quotes(draft.result.backend) + " has no server that gets requests");
  if (!problems.empty()) return {};
  draft.report_unread();
  draft.result.scenario =
      scenario_text(file, answers.is_real ? real_proxy(text, draft) : modelled_proxy(draft), draft);
  return std::move(draft.result);
}

}  // namespace ballast::importing
