#include "sim/replay/stored_line.h"

#include <vector>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"
#include "sim/scenario/json.h"
#include "sim/trials/seeds.h"

namespace ballast {
namespace {

// Returns no node unless the name is one such as "n3" or "c1".
NodeId node_named(std::string_view name, std::uint32_t servers, std::uint32_t clients) {
  const bool is_client = name.starts_with('c');
  if (!is_client && !name.starts_with('n')) return {};
  const std::uint64_t number = parse_seed(name.substr(1)).value_or(0);
  if (number == 0 || number > (is_client ? clients : servers)) return {};
  return {static_cast<std::uint32_t>(number) + (is_client ? servers : 0)};
}

}  // namespace

StoredLine::StoredLine(std::string_view text, std::string_view file, std::uint64_t number)
    : file_(file), number_(number) {
  Problems ignored;
  value_ = parse_json(text, "", ignored).value_or(Value{});
}

std::string_view StoredLine::text(std::string_view key) const {
  return has(key) ? std::string_view(value_.find(key)->text) : "";
}

Time StoredLine::instant() const {
  const Time at{required<std::int64_t>("time")};
  if (at < Time{}) refuse("time");
  return at;
}

NodeId StoredLine::node(std::string_view key, std::uint32_t servers, std::uint32_t clients) const {
  const NodeId named = node_named(text(key), servers, clients);
  if (!named) refuse(key);
  return named;
}

LinkSet StoredLine::links(std::uint32_t servers, std::uint32_t clients) const {
  // An element names one node, or a range such as "n2..n900".
  const auto side = [&](const Value* names) {
    if (names == nullptr) refuse("links");
    NodeSet nodes;
    for (const Value& each : names->children) {
      const std::string_view range = each.text;
      const NodeId first = node_named(range.substr(0, range.find('.')), servers, clients);
      const NodeId last = node_named(range.substr(range.rfind('.') + 1), servers, clients);
      if (!first || last < first) refuse("links");
      nodes = nodes | (NodeSet::first(last.value) - NodeSet::first(first.value - 1));
    }
    return nodes;
  };
  if (!has("links")) refuse("links");
  std::vector<LinkBlock> blocks;
  for (const Value& block : value_.find("links")->children)
    blocks.push_back({side(block.find("from")), side(block.find("to"))});
  return LinkSet(std::move(blocks));
}

void StoredLine::refuse(std::string_view key) const {
  throw input_error(ErrorCode::syntax,
                    formatted("{}:{}: not written by a run: {} is missing or unreadable",
                              visible(file_), number_, in_quotes(key)));
}

}  // namespace ballast
