// Reads a haproxy.cfg, by sections 2, 4 and 5 of HAProxy's configuration manual.
#include <algorithm>
#include <charconv>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/parse.h"
#include "sim/base/sentence.h"
#include "sim/base/similar_names.h"
#include "sim/extensions/proxies/import/draft.h"

namespace ballast::importing {
namespace {

constexpr Duration millisecond{1'000'000};
constexpr std::string_view section_words =
    "global defaults frontend backend listen resolvers peers userlist mailers cache program ring "
    "http-errors fcgi-app log-forward log-profile crt-store traces acme";

constexpr std::array unmodelled{
    Unmodelled{"cookie stick stick-table appsession use-server force-persist option:persist "
               "option:prefer-last-server",
               "the policy picks the server for every request"},
    Unmodelled{"fullconn rate-limit", "only the limits of servers are modelled"},
    Unmodelled{"http-reuse option:http-keep-alive",
               "each request opens a connection to its server, unless you set keepalive"},
    Unmodelled{"timeout:client option:abortonclose", "clients never go idle", Matters::never}};

constexpr std::string_view check_options =
    "httpchk tcp-check mysql-check pgsql-check redis-check external-check ldap-check smtpchk "
    "ssl-hello-chk spop-check";

// These concern the process, logs, TLS, the content of messages, or the way to the backend. They
// do not decide which server gets a request, or when it fails.
constexpr std::string_view harmless_keywords =
    "daemon master-worker user group uid gid chroot pidfile nbthread cpu-map noreuseport node "
    "description stats log log-* unique-id-* capture ssl-* tune.ssl.* ca-base crt-base "
    "bind mode acl use_backend default_backend monitor-uri errorfile* errorloc* compression "
    "option:httplog option:tcplog option:dontlog* option:log* option:forwardfor "
    "timeout:client* timeout:http-request timeout:http-keep-alive "
    "http-request:set-header http-request:add-header http-request:del-header "
    "http-response:set-header http-response:add-header http-response:del-header "
    "http-check:send http-check:expect http-check:connect tcp-check";
// The same holds for these parameters of a server. Those of the second list have a value.
constexpr std::string_view harmless_server_flags =
    "ssl no-ssl check-ssl check-send-proxy send-proxy*";
constexpr std::string_view harmless_server_settings =
    "verify verifyhost ca-file crt sni check-sni ciphers ciphersuites ssl-min-ver ssl-max-ver "
    "resolvers resolve-prefer init-addr";
// The same holds for these parameters of `bind`, beside those of a server.
constexpr std::string_view harmless_bind_flags =
    "accept-proxy v4v6 v6only transparent defer-accept tfo strict-sni no-sslv3 no-tls* force-tls* "
    "prefer-client-ciphers allow-0rtt";
constexpr std::string_view harmless_bind_settings =
    "alpn npn proto crt-list crl-file curves ecdhe name id interface mode user group uid gid";

// The reader cannot know whether an unknown parameter has a value. But a word that does not look
// like a keyword, such as a number or a path, can only be one.
bool looks_like_keyword(const std::string& word) {
  return !word.empty() && word[0] >= 'a' && word[0] <= 'z' &&
         word.find_first_of(" ./:=") == word.npos;
}

struct Section {
  Directive head;
  std::vector<Directive> lines = {};
  std::optional<std::size_t> defaults = {};  // an earlier section
};

// Reads $NAME, ${NAME} or ${NAME-default}, and leaves `i` at its last character. A variable without
// a value stays in the text, so that an error can name it.
std::string expanded(std::string_view line, std::size_t& i, Draft& draft) {
  const std::string_view rest = line.substr(i + 1, 1'000);
  const bool has_braces = rest.starts_with('{');
  const std::size_t end = has_braces ? rest.find('}')
                                     : rest.find_first_not_of(
                                           "abcdefghijklmnopqrstuvwxyz_0123456789"
                                           "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
  const std::string inner(has_braces ? rest.substr(1, end - 1) : rest.substr(0, end));
  if (inner.empty() || (has_braces && end == rest.npos)) return "$";
  i += inner.size() + (has_braces ? 2 : 0);
  const std::size_t dash = inner.find('-');
  const std::string name = inner.substr(0, dash);
  const auto given = draft.answers.variables.find(name);
  if (given != draft.answers.variables.end()) return given->second;
  const Note assumed("assumed_variable_unset",
                     formatted("the variable {} is not set (--env)", in_quotes(utf8(name))));
  if (std::ranges::count(draft.result.assumed, assumed) == 0)
    draft.result.assumed.push_back(assumed);
  return dash == inner.npos ? "${" + inner + "}" : inner.substr(dash + 1);
}

Words words_of(std::string_view line, Position at, Draft& draft) {
  Words words;
  char quote = 0;
  bool in_word = false;
  for (std::size_t i = 0; i < line.size() && (quote != 0 || line[i] != '#'); ++i) {
    const char c = line[i];
    if (quote == 0 && (c == ' ' || c == '\t' || c == '\r')) {
      in_word = false;
      continue;
    }
    if (!std::exchange(in_word, true)) words.emplace_back();
    if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else if (c == '\\' && quote != '\'' && i + 1 < line.size()) {
      words.back() += unescaped(line[++i]);
    } else if (c == '$' && quote != '\'') {
      words.back() += expanded(line, i, draft);
    } else {
      words.back() += c;
    }
  }
  if (quote != 0) draft.problems.add(ErrorCode::syntax, at, "a quote is not closed");
  return words;
}

// Follows .if, .elif, .else and .endif as if every first condition held. `open` says for each open
// .if whether its lines are skipped.
void follow_condition(const Directive& line, std::vector<bool>& open, Draft& draft) {
  if (line.words[0] == ".if") {
    open.push_back(!open.empty() && open.back());
    draft.note(line, Fate::approximated, "the condition counts as true");
  } else if (is_among(line.words[0], ".elif .else .endif")) {
    if (open.empty())
      return draft.problems.add(ErrorCode::syntax, line.at, line.words[0] + " has no .if");
    open.back() = true;
    if (line.words[0] == ".endif") open.pop_back();
  } else {
    draft.inventory.list({line.at}, line.words[0],
                         matters_unless_among(line.words[0], ".diag .notice .warning"));
  }
}

std::vector<Section> sections_of(std::string_view text, std::uint32_t source, Draft& draft) {
  std::vector<Section> sections;
  std::map<std::string, std::size_t> named_defaults;
  std::optional<std::size_t> last_defaults;
  std::vector<bool> conditions;
  for (std::uint32_t number = 1; !text.empty(); ++number) {
    const std::string_view raw = take_line(text);
    const Position at{source, number, static_cast<std::uint32_t>(raw.find_first_not_of(" \t") + 1)};
    const Directive line{at, words_of(raw, at, draft)};
    if (line.words.empty()) continue;
    const std::string& first = line.words[0];
    if (first.starts_with('.')) follow_condition(line, conditions, draft);
    if (first.starts_with('.') || (!conditions.empty() && conditions.back())) continue;
    if (first.starts_with("{{") || first.starts_with("{%") || first.starts_with("<%")) {
      draft.problems.add(ErrorCode::unsupported, at,
                         "the file is a template; import what it renders");
    } else if (is_among(first, section_words)) {
      Section section{line, {}, first == "defaults" ? std::nullopt : last_defaults};
      if (const auto from = std::ranges::find(line.words, "from"); from != line.words.end()) {
        const std::string name = from + 1 == line.words.end() ? "" : from[1];
        if (named_defaults.contains(name)) section.defaults = named_defaults[name];
        if (!named_defaults.contains(name)) draft.reject(line, name, "earlier defaults after from");
      }
      if (first == "defaults") last_defaults = named_defaults[line.word(1)] = sections.size();
      if (is_among(first, "backend listen") && line.word(1).empty())
        draft.reject(line, "", "a name");
      sections.push_back(section);
    } else if (sections.empty()) {
      draft.reject(line, first, "a section such as global or backend");
    } else {
      sections.back().lines.push_back(line);
    }
  }
  if (!conditions.empty()) draft.problems.add(ErrorCode::syntax, {source}, "an .if has no .endif");
  return sections;
}

class Backend {
 public:
  explicit Backend(Draft& draft) : draft_(draft) {}

  void add(const Directive& line) {
    const std::size_t skip = line.words[0] == "no" ? 1 : 0;
    std::string name = line.word(skip);
    if (name == "server" || name == "server-template") return add_server(line);
    if (name == "default-server") {
      read_parameters(line, 1, default_server_);
      return draft_.note(line, Fate::taken, "for the servers after it");
    }
    if (name == "option" || name == "timeout") name += ":" + line.word(skip + 1);
    if (name == "contimeout") name = "timeout:connect";
    if (name == "srvtimeout") name = "timeout:server";
    if (name == "maxconn") return read_frontend_limit(line);
    if (is_among(name, "http-check tcp-check")) return check_steps_.push_back(&line);
    if (name.starts_with("option:") && is_among(name.substr(7), check_options)) name = "check";
    if (name == "http-request" && line.word(1) == "disable-l7-retry") name = line.word(1);
    if (is_among(name, "option:http-server-close option:httpclose"))
      return draft_.note(line, Fate::taken, "a connection for each request");
    for (const auto& [names, reason, matters] : unmodelled) {
      if (is_among(name, names)) return draft_.note(line, Fate::ignored, reason, matters);
    }
    if (is_among(name,
                 "mode balance hash-type hash-balance-factor retries retry-on timeout:connect "
                 "timeout:server timeout:tunnel timeout:queue timeout:check option:redispatch "
                 "option:allbackups check disable-l7-retry")) {
      if (const Directive* earlier = std::exchange(last_[name], &line))
        draft_.note(*earlier, Fate::ignored, "line " + std::to_string(line.at.line) + " holds",
                    Matters::never);
      return;
    }
    if (line.word(skip) == "option")
      draft_.note_typo(line, line.word(skip + 1), "redispatch allbackups");
    if (line.words[0] == "timeout")
      draft_.note_typo(line, line.word(1), "connect server queue check");
    constexpr std::array<std::string_view, 7> known{
        "balance", "retries", "retry-on", "timeout", "server", "default-server", "hash-type"};
    if (const std::string_view meant = closest_spelling(name, known); !meant.empty())
      draft_.problems.add(ErrorCode::unknown_key, line.at,
                          "unknown keyword " + in_quotes(utf8(name)), std::string(meant));
  }

  // A connection of TCP is a tunnel from its start, and one of HTTP only after an upgrade.
  void read_tunnel(const Directive& tunnel, bool is_tcp) {
    if (!is_tcp || draft_.duration(tunnel, tunnel.word(2), millisecond).ns == 0)
      return draft_.note(tunnel, Fate::ignored, "applies to no request", Matters::never);
    if (const Directive* server = std::exchange(last_["timeout:server"], &tunnel))
      draft_.note(*server, Fate::ignored, "timeout tunnel replaces it", Matters::never);
  }

  void finish() {
    if (const Directive* line = last_["balance"]) read_policy(*line);
    for (const char* name : {"hash-type", "hash-balance-factor"}) {
      if (last_[name] != nullptr && !draft_.result.remarks.contains(last_[name]->at))
        draft_.note(*last_[name], Fate::ignored, "has no effect on this policy", Matters::never);
    }
    const Directive* mode = last_["mode"];
    const bool is_tcp = mode == nullptr || mode->word(1) == "tcp";
    if (is_tcp) draft_.pin_connections();
    if (const Directive* tunnel = last_["timeout:tunnel"]) read_tunnel(*tunnel, is_tcp);
    if (mode != nullptr) {
      if (!is_among(mode->word(1), "tcp http")) draft_.reject(*mode, mode->word(1), "tcp or http");
      draft_.note(*mode, Fate::taken, mode->word(1) == "tcp" ? "connections" : "single requests");
    }
    for (const auto& [name, key] : {std::pair{"timeout:connect", "connect_timeout"},
                                    {"timeout:server", "per_try_timeout"},
                                    {"timeout:queue", "queue_timeout"},
                                    {"timeout:check", "probe_timeout"}}) {
      const Directive* line = last_[name];
      if (line == nullptr) continue;
      const std::string word = line->word(line->words[0] == "timeout" ? 2 : 1);
      const Duration time = draft_.duration(*line, word, millisecond);
      if (time.ns == 0) {
        draft_.note(*line, Fate::taken, "0 leaves it unset");
      } else if (line->word(1) == "check" && longest_interval_.ns == 0) {
        draft_.note(*line, Fate::ignored, "no server is checked", Matters::never);
      } else {
        draft_.take(*line, key, json_of(time));
        if (line->word(1) == "check" && time < longest_interval_ && last_["check"] != nullptr)
          draft_.note(*line, Fate::approximated, "before 3.2.1, HAProxy may wait as long as inter",
                      Matters::under_faults);
      }
    }
    read_retries();
    if (const Directive* line = last_["check"]; line != nullptr && line->words[0] != "no")
      read_check(*line);
    else if (line != nullptr)
      draft_.note(*line, Fate::taken, "a check only connects");
    if (const Directive* line = last_["disable-l7-retry"]) {
      draft_.spare_posts();
      const bool is_post = line->word(2) == "if" && line->word(3) == "METH_POST";
      draft_.note(*line, is_post ? Fate::taken : Fate::approximated, "for POST",
                  Matters::under_faults);
    }
    if (const Directive* line = last_["option:allbackups"])
      draft_.take(*line, "all_backups", line->words[0] == "no" ? "false" : "true");
  }

 private:
  // Few requests stay open for longer than the 20 s of a fault.
  void read_frontend_limit(const Directive& line) {
    const Answers& answers = draft_.answers;
    const Rate rate = *parse_rate(answers.rate.empty() ? "100/s" : answers.rate).value;
    std::uint64_t limit = 0;
    const std::string word = line.word(1);
    std::from_chars(word.data(), word.data() + word.size(), limit);
    const bool is_ample = answers.log.empty() && Wide{limit} * static_cast<Wide>(rate.per.ns) >=
                                                     Wide{rate.count} * 20'000'000'000;
    draft_.note(line, Fate::ignored, "only the limits of servers are modelled",
                is_ample ? Matters::never : Matters::always);
  }

  // Patroni answers on port 8008, where only the primary passes "/".
  void read_check(const Directive& option) {
    if (longest_interval_.ns == 0)
      return draft_.note(option, Fate::ignored, "no server is checked", Matters::never);
    Words words = option.words;
    for (const Directive* step : check_steps_)
      words.insert(words.end(), step->words.begin(), step->words.end());
    const auto mentions = [&](std::string_view list) {
      return std::ranges::any_of(words, [&](const std::string& each) {
        return is_among(each.substr(0, each.find('?')), list);
      });
    };
    const bool has_path = std::ranges::any_of(
        words, [](const std::string& each) { return each.size() > 1 && each[0] == '/'; });
    const bool wants_primary =
        option.word(1) == "httpchk" &&
        (mentions("/primary /master /leader /read-write") || (has_patroni_port_ && !has_path));
    const Answers& answers = draft_.answers;
    draft_.is_patroni = wants_primary && !answers.is_real && answers.log.empty() &&
                        answers.fault != ServerFault::error && draft_.servers.size() > 1 &&
                        std::ranges::none_of(draft_.servers, [](const Server& each) {
                          return each.is_backup || each.is_disabled || each.weight == 0;
                        });
    const bool only_connects = option.word(1) == "tcp-check" && !mentions("expect");
    draft_.take(option, "probe_type",
                json_of(draft_.is_patroni ? "primary"
                        : only_connects   ? "connect"
                                          : "status"));
    if (!draft_.is_patroni &&
        (wants_primary || mentions("/replica /sync /async role:master role:slave")))
      draft_.note(
          option, Fate::approximated,
          "these servers have no roles, so all pass; a store and probe_type can model them");
    if (option.word(1) == "external-check")
      draft_.note(option, Fate::approximated, "as if it asked the server", Matters::under_faults);
  }

  void read_retries() {
    if (const Directive* line = last_["retries"]) {
      const std::uint64_t count = draft_.number(*line, line->word(1));
      draft_.take(*line, "retries", std::to_string(std::min<std::uint64_t>(count, 1'000)));
      if (count > 1'000)
        draft_.note(*line, Fate::approximated, "at most 1,000", Matters::under_faults);
    }
    if (const Directive* line = last_["option:redispatch"]) {
      const bool is_off = line->words[0] == "no" || line->word(2) == "0";
      draft_.take(*line, "retry_to", json_of(is_off ? "same" : "redispatch"));
      if (!is_off && !line->word(2).empty() && line->word(2) != "-1")
        draft_.note(*line, Fate::approximated, "as without an interval", Matters::under_faults);
    }
    const Directive* line = last_["retry-on"];
    if (line == nullptr) return;
    Words conditions;
    for (std::size_t i = 1; i < std::max<std::size_t>(line->words.size(), 2); ++i) {
      const std::string word = line->word(i);
      const bool all = word == "all-retryable-errors";
      const bool is_status = is_among(word, "401 403 404 408 421 425 429 500 501 502 503 504");
      if (all || word == "conn-failure") conditions.push_back("connect");
      if (all || word == "empty-response") conditions.push_back("reset");
      if (all || word == "response-timeout") conditions.push_back("timeout");
      if (all || (is_status && word[0] == '5')) conditions.push_back("status");
      if (!all && !is_status &&
          !is_among(word,
                    "none conn-failure empty-response response-timeout junk-response "
                    "0rtt-rejected"))
        draft_.reject(*line, word, "a condition such as conn-failure or 503");
    }
    draft_.take_conditions(*line, conditions);
  }

  void read_policy(const Directive& line) {
    const Words parts = split(line.word(1), "()");
    const std::string name = parts.empty() ? "roundrobin" : parts[0];
    if (is_among(name, "roundrobin static-rr leastconn first")) {
      draft_.take(line, "policy", json_of(name));
    } else if (name == "random") {
      const std::uint64_t draws = parts.size() > 1 ? draft_.number(line, parts[1], 1'000) : 2;
      draft_.take(line, "policy.random_draws.draws", std::to_string(draws));
      draft_.set("policy.random_draws.by_rate", "false");
    } else if (is_among(name, "source uri url_param hdr rdp-cookie hash")) {
      read_hash(line, name == "source");
      if (name == "source") {
        draft_.hash_by(line, "client", "address");
      } else if (name == "uri" && (line.word(2).empty() || line.word(2) == "path-only")) {
        draft_.hash_by(line, "path", "path");
      } else {
        draft_.hash_by(line, name == "uri" && line.words.back() == "whole" && line.words.size() == 3
                                 ? "uri"
                                 : "");
      }
    } else {
      draft_.reject(line, name, "an algorithm such as roundrobin, leastconn or source");
    }
  }

  void read_hash(const Directive& balance, bool by_source) {
    const Directive* given = last_["hash-type"];
    const Directive type = given != nullptr ? *given : Directive{balance.at, {"", "map-based"}};
    const bool is_ring = type.word(1) == "consistent";
    if (!is_ring && type.word(1) != "map-based")
      draft_.reject(type, type.word(1), "map-based or consistent");
    const Directive* bound = is_ring ? last_["hash-balance-factor"] : nullptr;
    const std::uint64_t factor = bound == nullptr ? 0 : draft_.number(*bound, bound->word(1));
    const std::string path = factor > 0 ? "policy.bounded_load."
                             : is_ring  ? "policy.ring_hash."
                                        : "policy.map_hash.";
    const std::string function = type.word(2).empty() ? "sdbm" : type.word(2);
    if (!is_among(function, "sdbm djb2 wt6 crc32 none"))
      draft_.reject(type, function, "sdbm, djb2, wt6, crc32 or none");
    draft_.note(balance, Fate::taken, "policy");
    draft_.note(type, Fate::taken, "policy");
    if (function == "none" && !by_source) draft_.note(type, Fate::approximated, "with sdbm");
    draft_.set(path + "function",
               json_of(by_source            ? "source"
                       : function == "none" ? "sdbm"
                                            : function),
               balance.at.line);
    const bool mixes = type.word(3) == "avalanche" || (is_ring && type.word(2).empty());
    draft_.set(path + "avalanche", mixes ? "true" : "false");
    if (is_ring) draft_.set(path + "dialect", json_of("haproxy"));
    if (factor > 0) draft_.take(*bound, path + "balance_factor", std::to_string(factor));
    if (is_ring && !std::ranges::is_sorted(draft_.servers, {}, &Server::is_backup))
      draft_.note(type, Fate::approximated, "servers change their positions on the ring");
  }

  // The parameters of a server. `shared` holds the options of its checks even if it has none.
  struct Parameters {
    Server server{{}, {}, 1, 0, false, false, 0, {{"probe_interval", "\"2s\""}}};
    Duration interval{2'000'000'000};
    bool is_checked = false;
  };

  void read_parameters(const Directive& line, std::size_t first, Parameters& into) {
    const Options keys{{"inter", "probe_interval"},
                       {"fall", "probe_failures"},
                       {"fastinter", "probe_fast_interval"},
                       {"rise", "probe_successes"},
                       {"downinter", "probe_down_interval"},
                       {"slowstart", "slow_start.window"},
                       {"maxqueue", "max_queue"},
                       {"error-limit", "observe.error_limit"}};
    Server& server = into.server;
    for (std::size_t i = first; i < line.words.size(); ++i) {
      const std::string& word = line.words[i];
      if (is_among(word, "check no-check")) {
        into.is_checked = word == "check";
      } else if (is_among(word, "backup no-backup")) {
        server.is_backup = word == "backup";
      } else if (is_among(word, "disabled enabled")) {
        server.is_disabled = word == "disabled";
      } else if (word == "weight") {
        server.weight = draft_.number(line, line.word(++i), 256);
      } else if (word == "maxconn") {
        server.max_connections = draft_.number(line, line.word(++i));
      } else if (is_among(word, "fall rise maxqueue error-limit")) {
        server.shared[keys.at(word)] = std::to_string(draft_.number(line, line.word(++i)));
      } else if (keys.contains(word)) {
        const Duration time = draft_.duration(line, line.word(++i), millisecond);
        server.shared[keys.at(word)] = json_of(time);
        if (word == "inter") into.interval = time;
        if (time.ns == 0) server.shared.erase(keys.at(word));
      } else if (word == "port") {
        has_patroni_port_ |= line.word(++i) == "8008";
      } else if (word == "observe") {
        if (!is_among(line.word(++i), "layer4 layer7 none"))
          draft_.reject(line, line.word(i), "layer4 or layer7");
        server.shared["observe.layer"] = json_of(line.word(i));
      } else if (word == "on-error") {
        std::string action = line.word(++i);
        if (!is_among(action, "fastinter fail-check sudden-death mark-down"))
          draft_.reject(line, action, "fastinter, fail-check, sudden-death or mark-down");
        std::ranges::replace(action, '-', '_');
        server.shared["observe.on_error"] =
            json_of(action == "fastinter" ? "fast_interval" : action);
      } else if (word == "on-marked-down") {
        if (line.word(++i) != "shutdown-sessions")
          draft_.reject(line, line.word(i), "shutdown-sessions");
        server.shared["on_marked_down"] = json_of("end_requests");
      } else if (is_among(word,
                          "cookie id minconn track "
                          "on-marked-up hash-key agent-check")) {
        draft_.note(line, Fate::ignored, "without " + word);
        if (word != "agent-check") ++i;
      } else if (is_among(word, harmless_server_settings)) {
        draft_.inventory.list({line.at, word}, line.words[0] + " " + word, Matters::never);
        ++i;
      } else {
        list_unknown_parameter(line, word);
      }
    }
  }

  void list_unknown_parameter(const Directive& line, const std::string& word) {
    if (!looks_like_keyword(word)) return;
    const Matters matters = matters_unless_among(word, harmless_server_flags);
    const bool is_typo =
        matters != Matters::never && word.size() > 3 &&
        draft_.note_typo(line, word,
                         "check backup disabled weight maxconn inter fastinter downinter slowstart "
                         "on-marked-down");
    if (!is_typo) draft_.inventory.list({line.at, word}, line.words[0] + " " + word, matters);
  }

  void add_server(const Directive& line) {
    const bool is_template = line.words[0] == "server-template";
    const std::size_t address = is_template ? 3 : 2;
    if (line.word(address).empty()) return draft_.reject(line, "", "a name and an address");
    Parameters parameters = default_server_;
    read_parameters(line, address + 1, parameters);
    Server& server = parameters.server;
    server.directive = line;
    server.address = line.words[address];
    if (parameters.is_checked) longest_interval_ = std::max(longest_interval_, parameters.interval);
    const bool observes = server.shared["observe.layer"].starts_with("\"layer");
    std::erase_if(server.shared, [&](const auto& each) {
      return (!parameters.is_checked && each.first != "max_queue") ||
             (!observes && each.first.starts_with("observe."));
    });
    if (is_template) {
      const std::string& range = line.words[2];
      const std::size_t dash = range.find('-');
      const std::uint64_t low = dash == range.npos ? 1 : draft_.number(line, range.substr(0, dash));
      const std::uint64_t high = draft_.number(line, range.substr(dash + 1));
      if (high < low) return draft_.reject(line, range, "a count, or a range such as 1-5");
      server.is_name = true;
      server.slots = high - low + 1;
    }
    draft_.servers.push_back(server);
  }

  Draft& draft_;
  std::map<std::string, const Directive*> last_;
  std::vector<const Directive*> check_steps_;
  bool has_patroni_port_ = false;
  Parameters default_server_;
  Duration longest_interval_;  // 0 if no server is checked
};

// The address of a listener is harmless, but a parameter such as maxconn is not.
void list_bind_parameters(const Directive& line, Draft& draft) {
  for (std::size_t i = 2; i < line.words.size(); ++i) {
    const std::string& word = line.words[i];
    if (is_among(word, harmless_server_settings) || is_among(word, harmless_bind_settings)) {
      ++i;
    } else if (looks_like_keyword(word) && word != "ssl" &&
               matters_unless_among(word, harmless_bind_flags) != Matters::never) {
      draft.inventory.list({line.at, word}, "bind " + word, Matters::always);
    }
  }
}

void list_directive(const Directive& line, Draft& draft) {
  if (line.words[0] == "bind") list_bind_parameters(line, draft);
  const std::size_t first = line.words[0] == "no" ? 1 : 0;
  Words keyword{line.word(first)};
  if (is_among(keyword[0], "option timeout http-request http-response http-check tcp-request"))
    keyword.push_back(line.word(first + 1));
  draft.inventory.list({line.at}, (first == 1 ? "no " : "") + joined(keyword, " "),
                       matters_unless_among(joined(keyword, ":"), harmless_keywords));
}

// Lists each line of the sections that the backend's requests pass, and of their defaults. Any
// other section is listed as a whole.
void list_sections(const std::vector<Section>& sections, const Section& backend, Draft& draft) {
  // A name with % is computed for each request, so it may be that of the backend.
  const auto leads_there = [&](const Directive& line) {
    return is_among(line.words[0], "use_backend default_backend") &&
           (line.word(1) == draft.result.backend || line.word(1).find('%') != std::string::npos);
  };
  // Defaults come before the sections that inherit from them, so the loop runs backwards.
  std::vector<bool> is_inherited(sections.size());
  for (std::size_t i = sections.size(); i-- > 0;) {
    const Section& section = sections[i];
    if (&section == &backend || is_inherited[i] || section.head.words[0] == "global" ||
        std::ranges::any_of(section.lines, leads_there)) {
      if (section.defaults && section.head.words[0] != "global")
        is_inherited[*section.defaults] = true;
      for (const Directive& line : section.lines) list_directive(line, draft);
    } else {
      draft.inventory.list({section.head.at}, joined(section.head.words, " "), Matters::never);
    }
  }
}

}  // namespace

void read_haproxy(std::string_view text, std::uint32_t source, Draft& draft) {
  const std::vector<Section> sections = sections_of(text, source, draft);
  Words names;
  std::vector<const Section*> backends;
  for (const Section& section : sections) {
    for (const Directive& line : section.lines) {
      if (line.words[0] == "log-format") draft.result.logged.formats.push_back(line.word(1));
    }
    const auto is_server = [](const Directive& line) {
      return is_among(line.words[0], "server server-template");
    };
    if (!is_among(section.head.words[0], "backend listen") ||
        std::ranges::none_of(section.lines, is_server))
      continue;
    names.push_back(section.head.word(1));
    backends.push_back(&section);
  }
  const std::optional<std::size_t> chosen = draft.choose(names, {source}, "backend with servers");
  if (!chosen) return;
  std::vector chain{backends[*chosen]};
  while (chain.back()->defaults) chain.push_back(&sections[*chain.back()->defaults]);
  Backend backend(draft);
  for (auto section = chain.rbegin(); section != chain.rend(); ++section) {
    for (const Directive& line : (*section)->lines) backend.add(line);
  }
  backend.finish();
  list_sections(sections, *backends[*chosen], draft);
  for (const Section& section : sections) {
    if (!is_among(section.head.words[0], "global frontend")) continue;
    for (const Directive& line : section.lines) {
      if (line.words[0] == "maxconn") backend.add(line);
      if (line.words[0] == "use_backend" && line.word(1) == names[*chosen])
        draft.note(line, Fate::ignored, "the workload is what reaches this backend",
                   Matters::never);
    }
  }
  draft.result.logged.servers = {names[*chosen]};
  if (!draft.has("connections"))
    draft.result.assumed.push_back(
        {"assumed_new_connections",
         "each request comes on a new connection, and so opens one to its server"});
  draft.result.assumed.push_back(
      {"assumed_version", "the version is 2.6; the other is \"like\": \"haproxy 3.4\""});
}

}  // namespace ballast::importing
