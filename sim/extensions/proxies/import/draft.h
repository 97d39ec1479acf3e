// The scenario in the making, which the reader of each product fills in.
#pragma once

#include <set>

#include "sim/extensions/proxies/import/import.h"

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
// it finds, whether it knows them or not. Draft::report_unread() reports those that no rule has
// read, so a setting that the reader has never heard of cannot be dropped in silence.
struct Inventory {
  struct Item {
    // The name has no arguments or values, because those may be passwords.
    std::string name;
    Matters matters = Matters::always;
  };
  std::map<ItemId, Item> listed;
  std::set<ItemId> read;

  // If an item is listed twice, the first listing holds.
  void list(const ItemId& id, const std::string& name, Matters matters) {
    listed.try_emplace(id, Item{name, matters});
  }
  void mark_read(const ItemId& id) { read.insert(id); }
};

struct Draft {
  const Answers& answers;
  Problems& problems;
  Imported result = {};
  Setting config = {};
  std::vector<Server> servers = {};
  std::string logged_key = "none";  // the replay's option `key`
  bool is_patroni = false;          // the servers are a primary and its standbys
  Inventory inventory = {};

  // Returns the index of the backend that the user means. `noun` is the product's word for one.
  std::optional<std::size_t> choose(const Words& names, Position file, const std::string& noun);

  // Adds a remark for each item of the inventory that is unread. Call it after the last note().
  void report_unread();
  bool can_change_answer(Matters matters) const;
  // Marks the directive as read. One that gets different fates for its parts counts as
  // approximated.
  void note(const Directive& from, Fate fate, const std::string& reason,
            Matters matters = Matters::always);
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
  // Notes an unknown word, if it resembles one of the list. Returns whether it does.
  bool note_typo(const Directive& from, const std::string& word, std::string_view list);

  void reject(const Directive& from, std::string_view word, const std::string& expected);
  // After an error these return 0.
  std::uint64_t number(const Directive& from, std::string_view word, std::uint64_t most = 1 << 30);
  // Reads one or more pairs of a whole number and a unit. A bare number has the given unit.
  Duration duration(const Directive& from, std::string_view word, Duration unit);
};

void read_haproxy(std::string_view text, std::uint32_t source, Draft& draft);
void read_nginx(std::string_view text, std::uint32_t source, Draft& draft);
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
// An unread item may change the answer, unless `harmless` has its name. A word of that list that
// ends in * stands for every name that begins so.
Matters matters_unless_among(std::string_view name, std::string_view harmless);
// Whether "host:port" needs DNS.
bool is_host_name(std::string_view address);

// Directives that bear on balancing and have no counterpart in the model.
struct Unmodelled {
  std::string_view names;
  const char* reason;
  Matters matters = Matters::always;
};

}  // namespace ballast::importing
