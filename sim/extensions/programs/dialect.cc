#include "sim/extensions/programs/dialect.h"

#include <algorithm>

namespace ballast::external {
namespace {

std::vector<const Dialect*>& all_dialects() {
  static std::vector<const Dialect*> all;
  return all;
}

}  // namespace

Dialect::Dialect() { all_dialects().push_back(this); }

std::span<const Dialect* const> dialects() { return all_dialects(); }

std::vector<std::string_view> protocol_names() {
  std::vector<std::string_view> names{"ballast"};
  for (const Dialect* dialect : dialects()) names.push_back(dialect->name());
  std::stable_sort(names.begin() + 1, names.end());
  return names;
}

const Dialect* find_dialect(std::string_view name) {
  for (const Dialect* dialect : dialects()) {
    if (dialect->name() == name) return dialect;
  }
  return nullptr;
}

}  // namespace ballast::external
