// What the readers of Envoy's clusters and routes share.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/extensions/proxies/import/draft.h"

namespace ballast::importing::envoy {

// --- envoy_values.cc ---

// These keys only label the object that has them, and set nothing.
constexpr std::string_view label_keys =
    "@type name cluster_name stat_prefix version_info last_updated";

// Protobuf's JSON may spell lb_policy as lbPolicy, and may write null for an absent field. A
// duration may be {seconds: 1, nanos: 500}.
void normalise(Value& value);
// Follows keys between dots. Returns a null value if one is missing.
const Value& at(const Value& from, std::string_view path);
bool has(const Value& from, std::string_view path);
bool is_true(const Value& value);
bool encloses(const Value& outer, const Value* inner);
ItemId id_of(const Value& value);
Directive directive_of(const Value& value, const std::string& name);
// Works like at(), and marks the keys of the path as read. The keys below them stay unread.
const Value& read_key(const Value& from, std::string_view path, Draft& draft);
// Lists a key that is known to have no effect, such as one that another overrides.
void list_as_harmless(const Value& value, Draft& draft);
std::optional<Duration> time_of(const Directive& line, Draft& draft);

struct Resources {
  struct Route {
    // These are a route's action and its virtual host. For a TCP proxy, both are that proxy.
    const Value* action;
    const Value* host;
  };
  std::map<std::string, const Value*> clusters;
  std::map<std::string, const Value*> assignments;
  std::multimap<std::string, Route> routes;
  // A connection manager has the HTTP filters. It holds its route table, or names it for RDS.
  std::vector<const Value*> managers;
  std::vector<const Value*> tables;
  // The scenario is made from these objects.
  std::vector<const Value*> chosen;
  Words log_formats;

  // Adds all that `value` holds. `host` is the virtual host around it, or null.
  void walk(const Value& value, const Value* host);
};

// --- envoy_routes.cc ---

RouteChoice choice_of(const Resources::Route& route, const Value& root);
void read_route(const Resources::Route& route, Draft& draft);
// Reads the filters of the connection managers whose requests take the route.
void read_http_filters(const Resources::Route& route, Resources& resources, Draft& draft);

// --- envoy.cc ---

// Takes the modelled fields below `value`, whose keys from the cluster or the route on are `path`.
// Of a list only the first usual element counts.
void read_fields(const Value& value, const std::string& path, Draft& draft);

}  // namespace ballast::importing::envoy
