// Reads an nginx.conf, or the output of `nginx -T`, in which a comment announces each file.
#include <fnmatch.h>

#include <algorithm>
#include <utility>

#include "sim/extensions/proxies/import/draft.h"

namespace ballast::importing {
namespace {

constexpr Duration second{1'000'000'000};
constexpr std::size_t max_depth = 40;
constexpr std::size_t max_steps = 5'000'000;  // includes can multiply a small file

// These concern the process, logs, TLS, the content of messages, or the way to the upstream. They
// do not decide which server gets a request, or when it fails.
constexpr std::string_view harmless_directives =
    "user pid daemon master_process load_module worker_processes worker_cpu_affinity use "
    "multi_accept error_log access_log log_* ssl_* proxy_ssl_* listen server_name* server_tokens "
    "root index types* default_type charset sendfile tcp_nopush tcp_nodelay gzip* map set expires "
    "add_header proxy_set_header proxy_hide_header proxy_redirect proxy_http_version fastcgi_param "
    "uwsgi_param scgi_param fastcgi_keep_conn keepalive* limit_req_zone limit_conn_zone";

struct Block : Directive {
  std::vector<Block> inside = {};
};

// Makes a block for each file, whose one word is the file's path.
class Parser {
 public:
  Parser(std::string_view text, std::uint32_t source, Problems& problems)
      : rest_(text), at_{source, 1, 1}, problems_(problems) {}

  std::vector<Block> files() && {
    constexpr std::string_view announcement = "# configuration file ";
    while (!rest_.empty() && open_.size() <= max_depth) {
      const char c = rest_[0];
      if (c == '#' || (at_.column == 1 && rest_.starts_with("nginx: "))) {
        const std::string_view line = rest_.substr(0, rest_.find_first_of("\r\n"));
        if (at_.column == 1 && line.starts_with(announcement) && line.ends_with(':'))
          begin_file(line.substr(announcement.size(), line.size() - announcement.size() - 1));
        for (std::size_t i = 0; i < line.size(); ++i) next();
      } else if (c == ';' || c == '{' || c == '}') {
        punctuate(c);
      } else if (is_blank(c)) {
        next();
      } else {
        read_word();
      }
    }
    if (open_.size() > max_depth)
      problems_.add(ErrorCode::too_large, at_, "the blocks nest too deeply");
    begin_file("");
    return std::move(files_);
  }

 private:
  static bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

  char next() {
    const char c = rest_[0];
    rest_.remove_prefix(1);
    if ((c & 0xC0) != 0x80) ++at_.column;
    if (c == '\n') at_ = {at_.source, at_.line + 1, 1};
    return c;
  }

  void read_word() {
    const Position start = at_;
    if (current_.words.empty()) current_.at = start;
    std::string& word = current_.words.emplace_back();
    const char quote = rest_[0] == '"' || rest_[0] == '\'' ? next() : '\0';
    while (!rest_.empty()) {
      const char c = rest_[0];
      if (quote == 0 && (is_blank(c) || c == ';' || (c == '{' && !word.ends_with('$')))) return;
      next();
      if (quote != 0 && c == quote) return;
      word += c == '\\' && !rest_.empty() ? unescaped(next()) : c;
    }
    if (quote != 0) problems_.add(ErrorCode::syntax, start, "a quote is not closed");
  }

  void punctuate(char c) {
    const Position at = at_;
    next();
    if (c == '}') {
      drop_unfinished();
      return open_.size() > 1 ? close()
                              : problems_.add(ErrorCode::syntax, at, "this } closes no block");
    }
    if (current_.words.empty()) {
      problems_.add(ErrorCode::syntax, at, std::string("expected a directive before ") + c);
      current_ = {{at, {""}}};
    }
    const bool is_lua = current_.words[0].ends_with("_by_lua_block");
    (c == ';' ? open_.back().inside : open_).push_back(std::exchange(current_, {}));
    for (int depth = 1; is_lua && c == '{' && !rest_.empty(); next()) {
      depth += (rest_[0] == '{') - (rest_[0] == '}');
      if (depth == 0) break;
    }
  }

  void drop_unfinished() {
    if (!current_.words.empty())
      problems_.add(ErrorCode::syntax, current_.at, "the directive does not end with ;");
    current_ = {};
  }

  void close() {
    open_[open_.size() - 2].inside.push_back(std::move(open_.back()));
    open_.pop_back();
  }

  void begin_file(std::string_view path) {
    drop_unfinished();
    for (; open_.size() > 1; close())
      problems_.add(ErrorCode::syntax, open_.back().at, "the block is not closed");
    Block file = std::exchange(open_[0], {{at_, {std::string(path)}}});
    if (!file.inside.empty()) files_.push_back(std::move(file));
  }

  std::string_view rest_;
  Position at_;
  Problems& problems_;
  Block current_;
  std::vector<Block> open_{Block{{{}, {""}}}};
  std::vector<Block> files_;
};

// nginx calls glob(3), which matches in this way. The files here are those that `nginx -T` lists.
bool fits(const std::string& path, const std::string& pattern) {
  return fnmatch(pattern.c_str(), path.c_str(), FNM_PATHNAME | FNM_PERIOD) == 0;
}

// The directives that hold in a block, by name.
using Inherited = std::map<std::string, const Block*>;

// A block that the survey has entered, with the lines of its includes.
struct Scope {
  const Block* block;
  std::vector<const Block*> lines;
  // Scopes are known by their index in Survey::scopes. The main file has 0, and is its own parent.
  std::size_t parent = 0;
};

// A proxy_pass, or its like in another module.
struct Pass {
  const Block* line;
  std::string target;
  Inherited settings;
  bool is_stream = false;
  bool is_root = false;  // in "location /"
  std::size_t scope = 0;
};

struct Upstream {
  std::string name;
  std::vector<const Block*> lines;
  bool is_stream = false;
  std::size_t scope = 0;
};

// Finds the upstreams and the passes, through all includes.
struct Survey {
  const std::vector<Block>& files;
  Draft& draft;
  std::vector<Upstream> upstreams = {};
  std::vector<Pass> passes = {};
  std::vector<Scope> scopes = {};
  std::size_t steps = 0;

  void gather(const Block& block, std::size_t depth, std::vector<const Block*>& lines) {
    if (depth > max_depth) steps = max_steps;
    for (const Block& line : block.inside) {
      if (++steps > max_steps) return;
      if (line.words[0] != "include") {
        lines.push_back(&line);
        continue;
      }
      const std::string& main = files[0].words[0];
      const std::string name = line.word(1);
      if (main.empty() && !name.ends_with("mime.types"))
        draft.note(line, Fate::ignored, "not read; import the output of nginx -T");
      const std::string pattern =
          name.starts_with('/') ? name : main.substr(0, main.rfind('/') + 1) + name;
      for (std::size_t i = 0; !main.empty() && i < files.size(); ++i, ++steps) {
        if (fits(files[i].words[0], pattern)) gather(files[i], depth + 1, lines);
      }
    }
  }

  void walk(const Block& block, std::size_t depth, Inherited settings, bool is_stream,
            std::size_t parent) {
    std::vector<const Block*> lines;
    gather(block, depth, lines);
    const std::size_t scope = scopes.size();
    scopes.push_back({&block, lines, parent});
    if (block.words[0] == "upstream")
      return upstreams.push_back({block.word(1), lines, is_stream, scope});
    // A block that sets any header inherits none.
    if (std::ranges::contains(lines, "proxy_set_header", [](auto* each) { return each->word(0); }))
      settings.erase("connection");
    for (const Block* line : lines) {
      const std::string& name = line->words[0];
      if (is_among(name,
                   "worker_processes limit_req limit_conn health_check proxy_http_version "
                   "fastcgi_keep_conn") ||
          is_setting_of_pass(name))
        settings[name] = line;
      if (name == "proxy_set_header" && lower(line->word(1)) == "connection")
        settings["connection"] = line;
    }
    for (const Block* line : lines) {
      const std::string& name = line->words[0];
      if (is_among(name, "events http stream server location if upstream"))
        walk(*line, depth + 1, settings, is_stream || name == "stream", scope);
      if (!name.ends_with("_pass") || !is_module(name.substr(0, name.size() - 5))) continue;
      std::string target = line->word(1);
      if (const std::size_t at = target.find("://"); at != target.npos) target.erase(0, at + 3);
      if (!target.starts_with("unix:")) target = target.substr(0, target.find_first_of("/$", 1));
      passes.push_back({line, target, settings, is_stream, block.word(1) == "/", scope});
      steps += 50;  // a pass costs memory
    }
  }

  static bool is_setting_of_pass(const std::string& name) {
    const std::size_t bar = name.find('_');
    return is_module(name.substr(0, bar)) &&
           is_among(name.substr(bar + 1),
                    "connect_timeout read_timeout timeout next_upstream "
                    "next_upstream_tries next_upstream_timeout");
  }

  static bool is_module(std::string_view name) {
    return is_among(name, "proxy grpc fastcgi uwsgi scgi");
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
    } else if (is_among(name, "slow_start route service")) {
      draft.note(line, Fate::ignored, "without " + name);
    } else if (word != "resolve") {
      draft.reject(line, word, "a parameter such as weight=2, or ;");
    }
  }
  if (server.shared["fail_timeout"] == json_of(Duration{})) {
    server.shared = {{"max_fails", "0"}};
    draft.note(line, Fate::approximated, "never skipped", Matters::under_faults);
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

// Whether the location lets nginx keep its connections to the servers.
bool reuses_connections(const Pass& pass) {
  const auto value = [&](const char* name) {
    return pass.settings.contains(name) ? pass.settings.at(name)->words.back() : "close";
  };
  const std::string& directive = pass.line->words[0];
  if (directive == "fastcgi_pass") return value("fastcgi_keep_conn") == "on";
  if (directive != "proxy_pass") return directive == "grpc_pass";
  // The usual map for WebSocket gives "close" to any other request.
  return lower(value("connection")) == "keep-alive" ||
         (value("proxy_http_version") == "1.1" && value("connection").empty());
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
    draft.note(line, Fate::ignored,
               "before nginx 1.29.7, it needs proxy_http_version 1.1 and an empty header "
               "Connection, or fastcgi_keep_conn, and must follow the method of balancing");
  } else if (name == "keepalive") {
    draft.take(
        line, name,
        std::to_string(std::min<std::uint64_t>(draft.number(line, line.word(1)), 1'000'000)));
    draft.note(line, Fate::approximated, "for each server", Matters::under_faults);
  } else if (name == "keepalive_timeout") {
    draft.take(line, name, json_of(draft.duration(line, line.word(1), second)));
  } else if (name == "zone") {
    draft.note(line, Fate::taken, "the workers share their counts");
  } else {
    draft.note_typo(line, name, "server least_conn random hash ip_hash");
  }
}

void read_conditions(const Directive& line, Draft& draft) {
  Words conditions;
  for (std::size_t i = 1; i < std::max<std::size_t>(line.words.size(), 2); ++i) {
    const std::string word = line.word(i);
    if (word == "error") conditions.insert(conditions.end(), {"refused", "reset"});
    if (word == "timeout") conditions.insert(conditions.end(), {"connect_timeout", "timeout"});
    if (word == "on") conditions.push_back("connect");
    if (word.starts_with("http_5")) conditions.push_back("status");
    if (!word.starts_with("http_") &&
        !is_among(word, "error timeout invalid_header non_idempotent denied on off"))
      draft.reject(line, word, "a condition such as error or http_503");
  }
  if (std::ranges::count(line.words, "off") > 0) return draft.take(line, "retries", "0");
  draft.take_conditions(line, conditions);
}

void read_pass(const Pass& pass, bool has_zone, Draft& draft) {
  const std::string module = pass.line->words[0].substr(0, pass.line->words[0].size() - 4);
  draft.note(*pass.line, Fate::taken, "the settings that hold here");
  if (pass.is_stream) {
    draft.pin_connections();
    draft.set("retry_on", "[\"connect\"]");
    draft.set("per_try_timeout", "\"600s\"");
  } else if (const auto found = pass.settings.find(module + "next_upstream");
             found == pass.settings.end() ||
             std::ranges::count(found->second->words, "non_idempotent") == 0) {
    draft.spare_posts();
  }
  // Backwards, so that "next_upstream off" comes after next_upstream_tries.
  for (auto each = pass.settings.rbegin(); each != pass.settings.rend(); ++each) {
    const auto& [full_name, line] = *each;
    const std::string name = full_name.substr(full_name.starts_with(module) ? module.size() : 0);
    if (name == "next_upstream") {
      read_conditions(*line, draft);
    } else if (is_among(name, "connect_timeout read_timeout timeout")) {
      if (line->words.size() > 2) draft.reject(*line, line->words[2], ";");
      draft.take(*line, name == "connect_timeout" ? name : "per_try_timeout",
                 json_of(draft.duration(*line, line->word(1), second)));
    } else if (name == "next_upstream_tries") {
      const std::uint64_t tries = draft.number(*line, line->word(1), 1'000);
      draft.take(*line, "retries", std::to_string(tries == 0 ? 1'000 : tries - 1));
    } else if (name == "worker_processes") {
      if (!has_zone && line->word(1) != "1")
        draft.note(*line, Fate::approximated, "one worker; without a zone each counts for itself");
    } else if (name == "next_upstream_timeout") {
      const Duration time = draft.duration(*line, line->word(1), second);
      draft.take(*line, "retry_timeout", time.ns == 0 ? "null" : json_of(time));
    }
  }
}

Matters matters_if_unread(const std::string& name) {
  // Such a block does not lead to the upstream. Such a setting is overridden, or belongs to another
  // pass, which has a remark of its own.
  if (is_among(name, "http stream server location upstream") || Survey::is_setting_of_pass(name))
    return Matters::never;
  // Connections run out when requests pile up at a server that does not answer.
  if (is_among(name, "worker_connections worker_rlimit_nofile")) return Matters::under_faults;
  return matters_unless_among(name, harmless_directives);
}

// Lists the lines of the upstream, of the blocks that pass requests to it, and of all blocks around
// those. Any other block is listed as a whole.
void list_blocks(const Survey& survey, const Upstream* upstream, Draft& draft) {
  std::vector<bool> applies(survey.scopes.size());
  if (upstream != nullptr) applies[upstream->scope] = true;
  for (const Pass& pass : survey.passes) {
    applies[pass.scope] = true;
    draft.inventory.mark_read({pass.line->at});
  }
  // A scope comes after its parent, so the loop runs backwards.
  for (std::size_t i = applies.size(); i-- > 0;) {
    const Scope& scope = survey.scopes[i];
    if (!applies[i] && scope.block->words[0] != "events") continue;
    applies[scope.parent] = true;
    draft.inventory.mark_read({scope.block->at});
    for (const Block* line : scope.lines)
      draft.inventory.list({line->at}, line->words[0], matters_if_unread(line->words[0]));
  }
}

// log_format NAME [escape=json] TEXT...
void add_log_formats(const std::vector<Block>& blocks, Words& formats) {
  for (const Block& block : blocks) {
    add_log_formats(block.inside, formats);
    if (block.word(0) != "log_format" || block.words.size() < 3) continue;
    const auto texts = block.words.begin() + (block.words[2].starts_with("escape=") ? 3 : 2);
    formats.push_back(joined({texts, block.words.end()}, ""));
  }
}

}  // namespace

void read_nginx(std::string_view text, std::uint32_t source, Draft& draft) {
  const std::vector<Block> files = Parser(text, source, draft.problems).files();
  add_log_formats(files, draft.result.logged.formats);
  Survey survey{files, draft};
  if (!files.empty()) survey.walk(files[0], 0, {}, false, 0);
  if (survey.steps > max_steps)
    return draft.problems.add(ErrorCode::too_large, {source},
                              "the includes go in a circle, or are too many");
  std::map<std::string, const Upstream*> targets;
  for (const Upstream& upstream : survey.upstreams) targets.emplace(upstream.name, &upstream);
  std::map<std::string, std::string> spellings;  // The case of an upstream's name does not count.
  for (const Upstream& upstream : survey.upstreams) spellings[lower(upstream.name)] = upstream.name;
  for (Pass& pass : survey.passes) {
    if (spellings.contains(lower(pass.target))) pass.target = spellings[lower(pass.target)];
    if ((survey.upstreams.empty() || pass.target == draft.answers.backend) &&
        !pass.target.empty() && !pass.target.starts_with('$'))
      targets.emplace(pass.target, nullptr);
  }
  Words names;
  for (const auto& target : targets) names.push_back(target.first);
  if (!draft.choose(names, {source}, "upstream or proxy_pass")) return;

  const Upstream* upstream = targets[draft.result.backend];
  bool has_zone = false;
  const auto leads_there = [&](const Pass& pass) { return pass.target == draft.result.backend; };
  const bool reuses = std::ranges::none_of(survey.passes, leads_there) ||
                      std::ranges::any_of(survey.passes, [&](const Pass& pass) {
                        return leads_there(pass) && reuses_connections(pass);
                      });
  const std::vector<const Block*> lines =
      upstream != nullptr ? upstream->lines : std::vector<const Block*>{};
  for (auto line = lines.begin(); line != lines.end(); ++line) {
    // A method of balancing replaces the hook that an earlier keepalive has installed.
    const bool is_replaced =
        (*line)->words[0] == "keepalive" && std::any_of(line, lines.end(), [](const Block* later) {
          return is_among(later->words[0], "least_conn least_time random hash ip_hash");
        });
    read_upstream_line(**line, reuses && !is_replaced, draft);
    has_zone = has_zone || (*line)->words[0] == "zone";
  }
  draft.result.logged.servers = logged_addresses(draft.servers);
  std::erase_if(survey.passes, [&](const Pass& pass) {
    return pass.target != draft.result.backend ||
           (upstream != nullptr && pass.is_stream != upstream->is_stream);
  });
  list_blocks(survey, upstream, draft);
  if (survey.passes.empty()) {
    upstream->is_stream ? draft.pin_connections() : draft.spare_posts();
    return draft.result.assumed.push_back(
        {"assumed_route_defaults", "default timeouts: no proxy_pass names the upstream"});
  }
  const auto root = std::ranges::find(survey.passes, true, &Pass::is_root);
  const Pass& chosen = root != survey.passes.end() ? *root : survey.passes[0];
  read_pass(chosen, has_zone, draft);
  for (const Pass& other : survey.passes) {
    if (other.settings == chosen.settings) continue;
    draft.note(*other.line, Fate::ignored,
               "all requests have the settings of line " + std::to_string(chosen.line->at.line));
  }
  if (upstream == nullptr)
    draft.servers = {{*chosen.line, chosen.target, 1, 0, false, is_host_name(chosen.target)}};
}

}  // namespace ballast::importing
