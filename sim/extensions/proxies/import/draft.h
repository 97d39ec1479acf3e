// The scenario in the making, which the reader of each product fills in.
#pragma once

#include <set>

#include "sim/extensions/proxies/import/import.h"
#include "sim/extensions/proxies/import/rules.h"

namespace ballast::importing {

struct Directive {
  Position at;
  Words words;  // never empty

  // Empty beyond the last word.
  std::string word(std::size_t i) const { return i < words.size() ? words[i] : ""; }
};

// Options of the balancer, and their values as JSON.
using Options = std::map<std::string, std::string>;

struct Server {
  Directive directive;
  std::string address = {};
  std::uint64_t weight = 1;  // 0 disables the server
  std::uint64_t max_connections = 0;
  bool is_backup = false;
  bool is_name = false;     // DNS or a discovery service says how many servers it stands for
  std::uint64_t slots = 0;  // the most servers of a template
  Options shared = {};      // the product has these for each server, Ballast for all
  bool is_disabled = false;
};

// An option of the balancer: a value, or further options.
struct Setting {
  std::string key;
  std::string json = {};
  std::uint32_t line = 0;
  std::vector<Setting> parts = {};
};

// Identifies something that a file says: a whole directive, or one of its parameters or keys.
struct ItemId {
  Position at;
  std::string part = {};
  friend auto operator<=>(const ItemId&, const ItemId&) = default;
};

// Tracks what a file says and what has been read of it. Each product's reader lists the items that
// it finds, whether it knows them or not. Draft::report_unread() gives the unread ones the fate of
// their rule, so a setting that the reader has never heard of cannot be dropped in silence.
struct Inventory {
  struct Item {
    // The name has no arguments or values, because those may be passwords.
    std::string name;
    Fate fate;
    std::string reason;
    bool changes_path = false;
  };
  std::map<ItemId, Item> listed;
  std::set<ItemId> read;

  // If an item is listed twice, the first listing holds.
  void list(const ItemId& id, const std::string& name, const Rule& rule) {
    const Fate fate = rule.fate == Fate::taken ? Fate::harmless : rule.fate;
    listed.try_emplace(id, Item{name, fate, std::string(rule.reason), rule.changes_path});
  }
  void mark_read(const ItemId& id) { read.insert(id); }
};

// One of the ways by which requests reach the backend.
struct RouteChoice {
  Position at;
  std::string name;  // This is its path or pattern.
  bool takes_remaining_traffic = false;
  std::string settings;  // Routes with the same text here behave alike.
};

// The scenario has so many, and with long-lived connections each has one.
constexpr std::uint64_t imported_clients = 100;

struct Draft {
  const Answers& answers;
  Problems& problems;
  Imported result = {};
  Setting config = {};
  std::vector<Server> servers = {};
  std::string logged_key = "none";  // the replay's option `key`
  bool is_patroni = false;          // the servers are a primary and its standbys
  Inventory inventory = {};
  std::string hint_of_unread_file = {};  // This ends each error that such a file may have caused.

  // Returns the index of the backend that the user means. `noun` is the product's word for one.
  std::optional<std::size_t> choose(const Words& names, Position file, const std::string& noun);

  // Returns the index of the route that the user means. REQUIRES at least one.
  std::size_t choose(const std::vector<RouteChoice>& routes) const;

  // Adds a remark for each item of the inventory that is unread. Call it after the last note().
  void report_unread();
  // Marks the directive as read. Of several fates, `approximated` holds, and then `taken`.
  void note(const Directive& from, Fate fate, const std::string& reason);
  // Says that the model lacks the directive, or a part of it. The user can accept it by `name`.
  void ignore(const Directive& from, const std::string& name, const std::string& reason);
  // The dots in `path` lead into objects.
  void set(const std::string& path, const std::string& json, std::uint32_t line = 0);
  bool has(std::string_view option) const;
  void take(const Directive& from, const std::string& path, const std::string& json);
  void take_conditions(const Directive& from, const Words& conditions);
  void pin_connections();
  // The proxy does not repeat a POST that it has sent.
  void spare_posts();
  // The policy hashes the "client", the "path" or the "uri"; with an empty `key`, something else.
  void hash_by(const Directive& from, const std::string& key, const char* form = nullptr);
  // Ignores the directive `name`, if its last word resembles one of the list. Returns whether it
  // does.
  bool note_typo(const Directive& from, const Words& name, std::string_view list);

  void reject(const Directive& from, std::string_view word, const std::string& expected);
  // After an error these return 0.
  std::uint64_t number(const Directive& from, std::string_view word, std::uint64_t most = 1 << 30);
  // Reads one or more pairs of a whole number and a unit. A bare number has the given unit.
  Duration duration(const Directive& from, std::string_view word, Duration unit);
};

void read_haproxy(std::string_view text, std::uint32_t source, Draft& draft);
void read_nginx(const std::string& file, std::string_view text, std::uint32_t source, Draft& draft);
void read_envoy(Value root, Draft& draft);
// The JSON of a group that runs the real product with this configuration. Throws UsageError.
std::string real_proxy(std::string_view text, Draft& draft);

std::string json_of(std::string_view text);
std::string json_of(Duration duration);
// The character that follows a backslash stands for this one.
constexpr char unescaped(char c) { return c == 't' ? '\t' : c; }
// Splits at any of the separators, and drops empty parts.
Words split(std::string_view text, std::string_view separators);
// `list` has words between blanks.
bool is_among(std::string_view word, std::string_view list);
// Whether "host:port" needs DNS.
bool is_host_name(std::string_view address);

}  // namespace ballast::importing
