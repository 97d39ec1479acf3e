// What each product's directives mean for the model. A directive without a row is ignored, and so
// needs the user's consent.
#pragma once

#include <span>
#include <string_view>

#include "sim/extensions/proxies/import/import.h"

namespace ballast::importing {

struct Rule {
  // If the fate is `taken`, the product's reader looks at the directive. The reason then says why
  // one that it has not used is harmless.
  Fate fate;
  // These patterns of the shell have blanks between them. A colon joins the words of a directive,
  // as in "option:httplog" or "proxy_cache:off".
  std::string_view names;
  std::string_view reason;
  bool changes_path = false;  // It is then not harmless under a policy that hashes the path.
};

std::span<const Rule> haproxy_rules();
std::span<const Rule> nginx_rules();
std::span<const Rule> envoy_rules();

// Returns the first row that names the first three words, or else two, or else one. A pattern
// matches only as many words as it has. If no row fits, the result is a row for unknown directives.
const Rule& rule_for(std::span<const Rule> rules, const Words& words);

}  // namespace ballast::importing
