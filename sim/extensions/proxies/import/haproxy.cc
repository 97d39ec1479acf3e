// Reads a haproxy.cfg, by sections 4 and 5 of HAProxy's configuration manual.
#include <regex.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/parse.h"
#include "sim/base/sentence.h"
#include "sim/base/similar_names.h"
#include "sim/extensions/proxies/import/haproxy_sections.h"

namespace ballast::importing {
namespace {

constexpr Duration millisecond{1'000'000};
constexpr std::string_view closing_options = "http-keep-alive http-server-close httpclose";
constexpr std::string_view check_options =
    "httpchk tcp-check mysql-check pgsql-check redis-check external-check ldap-check smtpchk "
    "ssl-hello-chk spop-check";

// These parameters of a server or a listener have a value that may look like a keyword.
constexpr std::string_view parameters_with_values =
    "verify verifyhost ca-file crt crt-list crl-file sni check-sni ciphers ciphersuites curves "
    "ecdhe alpn npn proto resolvers resolve-prefer resolve-opts init-addr addr source cookie track "
    "agent-send agent-addr ca-sign-pass on-marked-up hash-key name interface mode user group";

// Returns the words that name a directive without its "no", such as "option httplog".
Words keyword_of(const Directive& line) {
  const std::size_t first = line.words[0] == "no" ? 1 : 0;
  Words keyword{line.word(first)};
  if (is_among(keyword[0],
               "option timeout http-request http-response http-after-response "
               "http-check tcp-request tcp-response"))
    keyword.push_back(line.word(first + 1));
  return keyword;
}

// The reader cannot know whether an unknown parameter has a value. But a word that does not look
// like a keyword, such as a number or a path, can only be one.
bool looks_like_keyword(const std::string& word) {
  return !word.empty() && word[0] >= 'a' && word[0] <= 'z' &&
         word.find_first_of(" ./:=") == word.npos;
}

// Lists the parameter at `i` of a server or a listener, and moves `i` to its value if it has one.
// What follows an unknown parameter may be its value, and so a password. Such a word is not named.
void list_parameter(const Directive& line, std::size_t& i, std::size_t& last_unknown,
                    Draft& draft) {
  const std::string& word = line.words[i];
  const std::string owner = line.words[0] == "bind" ? "bind" : "server";
  const Rule& rule = rule_for(haproxy_rules(), {owner, word, line.word(i + 1)});
  constexpr std::string_view modelled =
      "check backup disabled weight maxconn inter fastinter downinter slowstart on-marked-down";
  if (rule.names.contains(owner + ":")) {
    draft.inventory.list({line.at, word}, owner + " " + word, rule);
  } else if (looks_like_keyword(word) && std::exchange(last_unknown, i) + 1 != i &&
             (word.size() <= 3 || !draft.note_typo(line, {owner, word}, modelled))) {
    draft.inventory.list({line.at, word}, owner + " " + word, rule_for({}, {}));
  }
  if (is_among(word, parameters_with_values)) ++i;
}

// The lines that hold for the backend's clients. Each may be null.
struct Frontend {
  const Directive* limit = nullptr;
  const Directive* backlog = nullptr;  // Without such a line, this is a `maxconn`.
  const Directive* client_timeout = nullptr;
  const Directive* closing = nullptr;  // This says whether connections outlast a request.
};

class Backend {
 public:
  explicit Backend(Draft& draft) : draft_(draft) {}

  // Within a section, the steps of a check replace those that it inherits, and so also the request
  // of an inherited option httpchk. Without a request of its own, HAProxy 2.6 marks every server
  // down.
  void add_section(const Section& section) {
    const auto is_step = [](const Directive& line) { return line.words[0] == "http-check"; };
    const Directive* const inherited = last_["check"];
    if (std::ranges::any_of(section.lines, is_step)) check_steps_.clear();
    for (const Directive& line : section.lines) add(line);
    const auto step = std::ranges::find_if(section.lines, is_step);
    const bool has_request = std::ranges::any_of(section.lines, [&](const Directive& line) {
      return is_step(line) && line.word(1) == "send";
    });
    if (step != section.lines.end() && !has_request && inherited != nullptr &&
        last_["check"] == inherited)
      draft_.ignore(*step, "http-check",
                    "it needs option httpchk or http-check send in its own section");
  }

  void add(const Directive& line) {
    const Words keyword = keyword_of(line);
    std::string name = joined(keyword, ":");
    if (name == "server" || name == "server-template") return add_server(line);
    if (name == "default-server") {
      read_parameters(line, 1, default_server_);
      return draft_.note(line, Fate::taken, "for the servers after it");
    }
    if (is_among(keyword[0], "http-check tcp-check")) return check_steps_.push_back(&line);
    const Fate fate = rule_for(haproxy_rules(), keyword).fate;
    if (name == "contimeout") name = "timeout:connect";
    if (name == "srvtimeout") name = "timeout:server";
    if (keyword[0] == "option" && is_among(keyword[1], check_options)) name = "check";
    if (keyword[0] == "option" && is_among(keyword[1], closing_options)) name = "closing";
    if (fate == Fate::taken) last_[name] = &line;
    if (fate != Fate::ignored) return;
    if (keyword[0] == "option") draft_.note_typo(line, keyword, "redispatch allbackups");
    if (keyword[0] == "timeout") draft_.note_typo(line, keyword, "connect server queue check");
    constexpr std::array<std::string_view, 7> known{
        "balance", "retries", "retry-on", "timeout", "server", "default-server", "hash-type"};
    if (const std::string_view meant = closest_spelling(name, known); !meant.empty())
      draft_.problems.add(ErrorCode::unknown_key, line.at,
                          "unknown keyword " + in_quotes(utf8(name)), std::string(meant));
  }

  Duration timeout_of(const Directive& line) {
    return draft_.duration(line, line.word(line.words[0] == "timeout" ? 2 : 1), millisecond);
  }

  // A connection of TCP is a tunnel from its start, and one of HTTP only after an upgrade. Without
  // a timeout for tunnels, both sides are idle while the server works, so the shorter one expires.
  void choose_timeout_of_tcp(const Directive* of_client) {
    const Directive*& server = last_["timeout:server"];
    const auto is_set = [&](const Directive* line) { return line && timeout_of(*line).ns > 0; };
    if (const Directive* tunnel = last_["timeout:tunnel"]; is_set(tunnel)) {
      server = tunnel;
    } else if (is_set(of_client) &&
               (!is_set(server) || timeout_of(*of_client) < timeout_of(*server))) {
      server = of_client;
    }
  }

  void finish(const Frontend& frontend) {
    if (const Directive* line = last_["balance"]) read_policy(*line);
    const Directive* mode = last_["mode"];
    const bool is_tcp = mode == nullptr || mode->word(1) == "tcp";
    if (is_tcp) {
      draft_.pin_connections();
      choose_timeout_of_tcp(frontend.client_timeout);
    } else {
      read_reuse(frontend);
      read_takeover();
    }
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
      const Duration time = timeout_of(*line);
      if (time.ns == 0) {
        draft_.note(*line, Fate::taken, "0 leaves it unset");
      } else if (line->word(1) == "check" && longest_interval_.ns == 0) {
        draft_.note(*line, Fate::harmless, "no server is checked");
      } else {
        draft_.take(*line, key, json_of(time));
        if (line->word(1) == "check" && time < longest_interval_ && last_["check"] != nullptr)
          draft_.note(*line, Fate::approximated, "before 3.2.1, HAProxy may wait as long as inter");
      }
    }
    // `timeout server` begins after the handshake, so without a timeout that lasts until TCP gives
    // up.
    if (!draft_.has("connect_timeout") && draft_.has("per_try_timeout"))
      draft_.set("connect_timeout", "\"300s\"");
    read_retries();
    if (const Directive* line = last_["check"]; line != nullptr && line->words[0] != "no")
      read_check(*line);
    else if (line != nullptr)
      draft_.note(*line, Fate::taken, "a check only connects");
    if (const Directive* line = last_["http-request:disable-l7-retry"]) {
      draft_.spare_posts();
      if (line->words.size() == 4 && line->word(2) == "if" && line->word(3) == "METH_POST") {
        draft_.note(*line, Fate::taken, "for POST");
      } else {
        draft_.ignore(*line, "http-request disable-l7-retry", "the model knows only METH_POST");
      }
    }
    if (frontend.limit != nullptr) read_frontend_limit(frontend, is_tcp);
    if (const Directive* line = last_["option:allbackups"])
      draft_.take(*line, "all_backups", line->words[0] == "no" ? "false" : "true");
  }

 private:
  // A request is the first of its client's connection, and only `always` lets that reuse another.
  void read_reuse(const Frontend& frontend) {
    const Directive *reuse = last_["http-reuse"], *closing = last_["closing"];
    const auto closes = [](const Directive* line) {
      return line != nullptr && line->words[0] != "no" && line->word(1) != "http-keep-alive";
    };
    if (closes(frontend.closing)) closing = frontend.closing;
    if (reuse != nullptr && reuse->word(1) == "always" && !closes(closing))
      return draft_.take(*reuse, "keepalive", "1000000");
    for (const Directive* line : {reuse, closing}) {
      if (line != nullptr) draft_.note(*line, Fate::taken, "a connection for each request");
    }
  }

  // Only a server that finishes a request or comes up takes from the backend's queue. These
  // policies send no new request past that queue, so an idle backup gets none.
  void read_takeover() {
    const Directive* balance = last_["balance"];
    const bool waits_in_turn = balance == nullptr || balance->word(1).empty() ||
                               is_among(balance->word(1), "roundrobin static-rr first");
    const auto backup = std::ranges::find_if(draft_.servers, &Server::is_backup);
    if (waits_in_turn && backup != draft_.servers.end() &&
        std::ranges::any_of(draft_.servers, &Server::max_connections))
      draft_.take(backup->directive, "takeover_stalls_queue", "true");
  }

  // Further clients wait until they are accepted, and no timeout of HAProxy runs for them.
  void read_frontend_limit(const Frontend& frontend, bool is_tcp) {
    const Directive& line = *frontend.limit;
    const std::uint64_t limit = draft_.number(line, line.word(1));
    if (is_tcp && limit < imported_clients)
      return draft_.ignore(line, "maxconn", "the model limits no long-lived connections");
    if (is_tcp) return draft_.note(line, Fate::harmless, "the scenario has no more clients");
    draft_.take(line, "max_accepted", std::to_string(limit));
    constexpr std::uint64_t somaxconn = 4096;  // Linux cuts a longer backlog to this.
    const std::uint64_t backlog = draft_.number(*frontend.backlog, frontend.backlog->word(1));
    draft_.take(*frontend.backlog, "backlog", std::to_string(std::min(backlog, somaxconn)));
  }

  // Whether a 503 without a body meets this term of `http-check expect`.
  static bool matches_503(const std::string& match, const std::string& value) {
    if (match == "status") {
      return std::ranges::any_of(split(value, ","), [](std::string_view range) {
        const std::string_view low = take_until(range, '-');
        return low <= "503" && "503" <= (range.empty() ? low : range);
      });
    }
    regex_t pattern;
    if (match == "string" || regcomp(&pattern, value.c_str(), REG_EXTENDED) != 0) return false;
    const bool is_found = regexec(&pattern, match == "rstatus" ? "503" : "", 0, nullptr, 0) == 0;
    regfree(&pattern);
    return is_found;
  }

  // The model's servers answer a check with 200, or else with 503 and no body.
  void read_expectation(const Directive& line) {
    const bool is_negated = line.word(2) == "!";
    const std::string match = line.word(is_negated ? 3 : 2), value = line.word(is_negated ? 4 : 3);
    const bool is_known = is_among(match, "status rstatus string rstring");
    if (is_known && matches_503(match, value) == is_negated) {
      draft_.note(line, Fate::taken, "a 503 fails the check");
    } else {
      draft_.ignore(line, "http-check expect", "in the model, a check fails if it gets a 503");
    }
  }

  void note_port_of_check(const Directive& line) {
    draft_.note(line, Fate::approximated, "the port of the check fails whenever the server does");
  }

  // Patroni answers on port 8008, where only the primary passes "/".
  void read_check(const Directive& option) {
    if (longest_interval_.ns == 0)
      return draft_.note(option, Fate::harmless, "no server is checked");
    Words words = option.words;
    for (const Directive* step : check_steps_) {
      if (step->words[0] == "http-check" && option.word(1) != "httpchk") {
        draft_.note(*step, Fate::harmless, "it has no effect without option httpchk");
        continue;
      }
      words.append_range(step->words);
      if (step->word(1) == "connect" && std::ranges::contains(step->words, "addr")) {
        draft_.ignore(*step, step->words[0] + " connect addr",
                      "in the model, a check goes to its server");
      } else if (step->word(1) == "connect" && std::ranges::contains(step->words, "port")) {
        note_port_of_check(*step);
      }
      if (step->words[0] == "http-check" && step->word(1) == "expect") read_expectation(*step);
    }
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
        (wants_primary ||
         mentions("/replica /sync /synchronous /async /asynchronous /standby-leader "
                  "/read-only-sync /quorum /read-only-quorum") ||
         std::ranges::any_of(words,
                             [](const std::string& each) { return each.contains("role:"); })))
      draft_.ignore(
          option, "option " + option.word(1),
          "these servers have no roles, so all pass; a store and probe_type can model them");
    if (option.word(1) == "external-check")
      draft_.note(option, Fate::approximated, "as if it asked the server");
  }

  void read_retries() {
    if (const Directive* line = last_["retries"]) {
      const std::uint64_t count = draft_.number(*line, line->word(1));
      draft_.take(*line, "retries", std::to_string(std::min<std::uint64_t>(count, 1'000)));
      if (count > 1'000) draft_.note(*line, Fate::approximated, "at most 1,000");
    }
    if (const Directive* line = last_["option:redispatch"]) {
      const bool is_off = line->words[0] == "no";
      draft_.take(*line, "retry_to", json_of(is_off ? "same" : "redispatch"));
      // Without a hash, every retry is redispatched, whatever the interval.
      const Directive* balance = last_["balance"];
      const bool hashes = balance != nullptr && !balance->word(1).starts_with("random") &&
                          !is_among(balance->word(1), "roundrobin static-rr leastconn first");
      if (!is_off && hashes && !line->word(2).empty() && line->word(2) != "-1") {
        draft_.ignore(*line, "option redispatch", "the model has only the default interval");
      } else if (!is_off && line->word(2) == "0") {
        draft_.note(*line, Fate::approximated,
                    "HAProxy 2.6 still redispatches, although its manual says that 0 turns it off");
      }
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
      if (all || word == "503") conditions.push_back("status");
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
    if (function == "none" && !by_source)
      draft_.ignore(type, "hash-type", "the model hashes with sdbm in place of none");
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
    for (std::size_t i = first, last_unknown = SIZE_MAX; i < line.words.size(); ++i) {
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
        note_port_of_check(line);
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
      } else {
        list_parameter(line, i, last_unknown, draft_);
      }
    }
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
    const Options defaults{{"probe_failures", "3"},
                           {"probe_successes", "2"},
                           {"max_queue", "0"},
                           {"observe.error_limit", "10"},
                           {"observe.on_error", json_of("fail_check")}};
    std::erase_if(server.shared, [&](const auto& each) {
      return std::ranges::contains(defaults, each) ||
             (!parameters.is_checked && each.first != "max_queue") ||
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

void list_directive(const Directive& line, Draft& draft) {
  for (std::size_t i = 2, last_unknown = SIZE_MAX; line.words[0] == "bind" && i < line.words.size();
       ++i)
    list_parameter(line, i, last_unknown, draft);
  const Words keyword = keyword_of(line);
  draft.inventory.list({line.at}, (line.words[0] == "no" ? "no " : "") + joined(keyword, " "),
                       rule_for(haproxy_rules(), line.words));
}

// Returns a section, after those from which it inherits.
std::vector<const Section*> chain_of(const Section& own, const std::vector<Section>& sections) {
  std::vector chain{&own};
  while (chain.back()->defaults) chain.push_back(&sections[*chain.back()->defaults]);
  std::ranges::reverse(chain);
  return chain;
}

std::vector<const Directive*> lines_of(const Section& own, const std::vector<Section>& sections) {
  std::vector<const Directive*> lines;
  for (const Section* section : chain_of(own, sections)) {
    for (const Directive& line : section->lines) lines.push_back(&line);
  }
  return lines;
}

// A limit of 0 is none, and that of `global` also bounds each frontend.
Frontend frontend_of(const Section& section, const std::vector<Section>& sections, Draft& draft) {
  Frontend frontend;
  const auto limit_of = [&](const Directive* line) {
    const std::uint64_t limit = line == nullptr ? 0 : draft.number(*line, line->word(1));
    return limit == 0 ? UINT64_MAX : limit;
  };
  for (const Directive* line : lines_of(section, sections)) {
    const std::string name = joined(keyword_of(*line), ":");
    if (is_among(name, "timeout:client clitimeout")) frontend.client_timeout = line;
    if (name == "maxconn") frontend.limit = line;
    if (name == "backlog") frontend.backlog = line;
    if (is_among(keyword_of(*line).back(), closing_options)) frontend.closing = line;
  }
  if (limit_of(frontend.backlog) == UINT64_MAX) frontend.backlog = frontend.limit;
  for (const Section& global : sections) {
    for (const Directive& line : global.lines) {
      if (global.head.words[0] == "global" && line.words[0] == "maxconn" &&
          limit_of(&line) < limit_of(frontend.limit))
        frontend.limit = &line;
    }
  }
  if (limit_of(frontend.limit) == UINT64_MAX) frontend.limit = nullptr;
  if (limit_of(frontend.backlog) == UINT64_MAX) frontend.backlog = frontend.limit;
  return frontend;
}

// Returns all that a frontend says and that is not harmless.
std::string settings_of(const Frontend& frontend, const std::vector<const Directive*>& lines) {
  std::string settings;
  for (const Directive* line : lines) {
    const auto is_limit = [&](const std::string& word) {
      return line->words[0] == "bind" && is_among(word, "maxconn backlog");
    };
    if (line == frontend.limit || line == frontend.backlog || line == frontend.client_timeout ||
        line == frontend.closing || rule_for(haproxy_rules(), line->words).fate == Fate::ignored ||
        std::ranges::any_of(line->words, is_limit))
      settings += joined(line->words, " ") + ";";
  }
  return settings;
}

// Returns the section that takes the clients of the backend: a frontend, or else the backend.
const Section& entrance_of(const Section& backend, const std::vector<Section>& sections,
                           Draft& draft) {
  std::vector<const Section*> entrances;
  std::vector<RouteChoice> routes;
  for (const Section& section : sections) {
    if (!is_among(section.head.words[0], "frontend listen")) continue;
    bool is_default = &section == &backend, leads_there = is_default;
    const std::vector<const Directive*> lines = lines_of(section, sections);
    for (const Directive* line : lines) {
      // A name with % is computed for each request, so it may be that of the backend.
      if (!is_among(line->words[0], "use_backend default_backend") ||
          (line->word(1) != draft.result.backend && !line->word(1).contains('%')))
        continue;
      leads_there = true;
      is_default |= line->words.size() == 2;
    }
    if (!leads_there) continue;
    entrances.push_back(&section);
    routes.push_back({section.head.at, section.head.word(1), is_default,
                      settings_of(frontend_of(section, sections, draft), lines)});
  }
  return entrances.empty() ? backend : *entrances[draft.choose(routes)];
}

// The workload is what reaches the backend, unless the state of servers decides that.
void find_failover_rules(const std::vector<const Directive*>& lines, Draft& draft) {
  Words names = split(
      "nbsrv srv_is_up connslots queue avg_queue be_conn be_conn_free be_sess_rate "
      "srv_conn srv_conn_free srv_queue",
      " ");
  for (const Directive* line : lines) {
    const bool looks_at_servers =
        std::ranges::any_of(line->words | std::views::drop(2), [&](const std::string& word) {
          return std::ranges::contains(names, split(word + "(.", "!(").front());
        });
    if (looks_at_servers && line->words[0] == "acl") names.push_back(line->word(1));
    const std::string& action = line->words[line->words[0] == "http-request" && looks_at_servers];
    if (looks_at_servers && is_among(action, "use_backend redirect"))
      draft.ignore(*line, action, "the model sends no request to another backend");
  }
}

// Lists each line that the backend's requests pass. Any other section is listed as a whole.
void list_sections(const std::vector<Section>& sections, const Section& backend,
                   const Section& entrance, Draft& draft) {
  std::vector<const Section*> on_path = chain_of(backend, sections);
  on_path.append_range(chain_of(entrance, sections));
  for (const Section& section : sections) {
    if (section.head.words[0] == "global" ||
        (!section.lines.empty() && std::ranges::contains(on_path, &section))) {
      for (const Directive& line : section.lines) list_directive(line, draft);
    } else {
      draft.inventory.list({section.head.at}, section.head.words[0] + " " + section.head.word(1),
                           {Fate::harmless, {}, "belongs to another route"});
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
  const Section& section = *backends[*chosen];
  const Section& entrance = entrance_of(section, sections, draft);
  Backend backend(draft);
  for (const Section* each : chain_of(section, sections)) backend.add_section(*each);
  for (const Section* each : {&entrance, &section})
    find_failover_rules(lines_of(*each, sections), draft);
  backend.finish(frontend_of(entrance, sections, draft));
  list_sections(sections, section, entrance, draft);
  draft.result.logged.servers = {names[*chosen]};
  if (!draft.has("connections") && !draft.has("keepalive"))
    draft.result.assumed.push_back(
        {"assumed_new_connections",
         "each request comes on a new connection, and so opens one to its server"});
  draft.result.assumed.push_back(
      {"assumed_version",
       std::string("the version is 2.6; the other is \"like\": \"haproxy 3.4\"") +
           (draft.has("takeover_stalls_queue") ? ", without takeover_stalls_queue" : "")});
}

}  // namespace ballast::importing
