#include "sim/scenario/graphml.h"

#ifndef BALLAST_HAS_GRAPHML

namespace ballast {

std::optional<std::vector<RouterLink>> read_graphml(std::string_view, const std::string& file,
                                                    Problems& problems, std::vector<Note>&) {
  problems.add(ErrorCode::not_in_build, {problems.add_source(file), 0, 0},
               "this build lacks the library boost_graph, and cannot read GraphML; list the links "
               "in network.topology.routers.links");
  return std::nullopt;
}

}  // namespace ballast

#else

#include <algorithm>
#include <boost/graph/graphml.hpp>
#include <boost/property_tree/detail/xml_parser_error.hpp>
#include <charconv>
#include <map>
#include <set>
#include <sstream>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/scenario/round_trips.h"

namespace ballast {
namespace {

// The library's parser calls itself for each level.
constexpr int max_xml_depth = 100;

// A <node> or an <edge>.
struct GraphElement {
  Position at;
  std::string id;
  std::map<std::string, std::string> attributes = {};  // by their names in lower case
  std::size_t source = 0;
  std::size_t target = 0;

  const std::string* find(std::initializer_list<std::string> names) const {
    for (const std::string& name : names) {
      const auto found = attributes.find(name);
      if (found != attributes.end() && !found->second.empty()) return &found->second;
    }
    return nullptr;
  }
};

// The end of a tag; npos if it has none, or an open quote.
std::size_t end_of_tag(std::string_view tag) {
  std::size_t at = tag.find_first_of("\"'>");
  while (at != std::string_view::npos && tag[at] != '>') {
    at = tag.find(tag[at], at + 1);
    if (at != std::string_view::npos) at = tag.find_first_of("\"'>", at + 1);
  }
  return at;
}

// The library tells neither the places nor the ids of elements, but reports them in the order of
// the file. This scan also refuses what could exhaust the library's stack.
struct Outline {
  std::vector<GraphElement> nodes;
  std::vector<GraphElement> edges;

  Outline(std::string_view text, std::uint32_t source, Problems& problems) {
    Position at{source, 1, 1};
    int depth = 0;
    while (!text.empty()) {
      const std::string_view end = text.starts_with("<!--")        ? "-->"
                                   : text.starts_with("<![CDATA[") ? "]]>"
                                   : text.starts_with("<?")        ? "?>"
                                                                   : "<";
      const std::string_view part = text.substr(0, text.find(end, end == "<" ? 1 : 2));
      if (end == "<" && part.starts_with('<')) {
        const std::string_view problem = take_tag(part, at, depth);
        if (!problem.empty()) {
          problems.add(depth > max_xml_depth ? ErrorCode::too_large : ErrorCode::syntax, at,
                       std::string(problem));
          return;
        }
      }
      for (const char c : part) {
        at.line += c == '\n';
        at.column = c == '\n' ? 1 : at.column + ((c & 0xC0) != 0x80);
      }
      text.remove_prefix(part.size());
    }
  }

  // `part` reaches up to the next "<". Returns what is wrong with its tag.
  std::string_view take_tag(std::string_view part, Position at, int& depth) {
    const std::size_t end = end_of_tag(part);
    if (end == std::string_view::npos) return "the file is not XML: this tag does not end";
    const std::string_view name = part.substr(0, part.find_first_of(" \t\r\n/>", 1));
    if (name == "<node") nodes.push_back({at, id_in(part.substr(0, end))});
    if (name == "<edge") edges.push_back({at, {}});
    if (part.starts_with("<!")) {
      const bool is_plain = depth == 0 && !part.contains('[');
      return is_plain ? "" : "declarations are not supported here";
    }
    const bool is_empty = end == part.find('>') && part[end - 1] == '/';
    depth = part.starts_with("</") ? std::max(depth - 1, 0) : depth + !is_empty;
    return depth > max_xml_depth ? "elements are nested too deeply" : "";
  }

  static std::string id_in(std::string_view tag) {
    for (std::size_t at = tag.find("id"); at != std::string_view::npos;
         at = tag.find("id", at + 1)) {
      const std::size_t quote = tag.find_first_not_of("= \t\r\n", at + 2);
      if (tag[at - 1] > ' ' || quote == std::string_view::npos) continue;
      if (tag[quote] != '"' && tag[quote] != '\'') continue;
      return utf8(tag.substr(quote + 1, tag.find(tag[quote], quote + 1) - quote - 1));
    }
    return {};
  }
};

// Collects what the library reads. An edge to an undeclared node makes it add a further node.
class GraphContent final : public boost::mutate_graph {
 public:
  GraphContent(const Outline& outline, bool is_directed)
      : nodes(outline.nodes), edges(outline.edges), is_directed_(is_directed) {}

  bool is_directed() const override { return is_directed_; }
  boost::any do_add_vertex() override { return node_count++; }
  std::pair<boost::any, bool> do_add_edge(boost::any source, boost::any target) override {
    edges.at(edge_count).source = boost::any_cast<std::size_t>(source);
    edges.at(edge_count).target = boost::any_cast<std::size_t>(target);
    return {edge_count++, true};
  }
  void set_graph_property(const std::string&, const std::string&, const std::string&) override {}
  void set_vertex_property(const std::string& name, boost::any vertex, const std::string& value,
                           const std::string&) override {
    set(nodes, vertex, name, value);
  }
  void set_edge_property(const std::string& name, boost::any edge, const std::string& value,
                         const std::string&) override {
    set(edges, edge, name, value);
  }

  std::vector<GraphElement> nodes;
  std::vector<GraphElement> edges;
  std::size_t node_count = 0;
  std::size_t edge_count = 0;

 private:
  static void set(std::vector<GraphElement>& all, const boost::any& which, const std::string& name,
                  const std::string& value) {
    const auto index = boost::any_cast<std::size_t>(which);
    if (index < all.size()) all[index].attributes[lower(name)] = utf8(value);
  }

  bool is_directed_;
};

GraphContent parse_graph(std::string_view text, const Outline& outline) {
  const auto parse = [&](bool is_directed) {
    GraphContent content(outline, is_directed);
    std::istringstream in{std::string(text)};
    boost::read_graphml(in, content, 0);
    return content;
  };
  try {
    return parse(false);
  } catch (const boost::directed_graph_error&) {
    return parse(true);
  }
}

struct Location {
  double latitude = 0;  // in radians
  double longitude = 0;
};
constexpr double pi = 3.141592653589793;

// The standard library's sine differs between machines. REQUIRES |x| <= 2 pi.
double sine(double x) {
  double sum = 0;
  double term = x;
  for (int n = 2; n < 50; n += 2) {
    sum += term;
    term *= -x * x / (n * (n + 1));
  }
  return sum;
}

// The haversine formula, solved by bisection. Rounds to whole microseconds.
Duration time_in_fibre(Location a, Location b) {
  const auto haversine = [](double angle) { return sine(angle / 2) * sine(angle / 2); };
  const double wanted =
      haversine(a.latitude - b.latitude) +
      sine(pi / 2 - a.latitude) * sine(pi / 2 - b.latitude) * haversine(a.longitude - b.longitude);
  double angle = 0;
  for (double step = pi / 2; step > 1e-9; step /= 2) {
    if (haversine(angle + step) <= wanted) angle += step;
  }
  constexpr double earth_radius_km = 6371;
  return {static_cast<std::int64_t>(angle * earth_radius_km * 5 + 0.5) * 1000};
}

std::optional<Location> location_of(const GraphElement& node, Problems& problems) {
  const auto angle = [&](const std::string& name, int most) -> std::optional<double> {
    const std::string* text = node.find({name});
    if (text == nullptr) return std::nullopt;
    double degrees = 0;
    const char* end = text->data() + text->size();
    const auto result = std::from_chars(text->data(), end, degrees);
    if (result.ec == std::errc{} && result.ptr == end && degrees >= -most && degrees <= most)
      return degrees * pi / 180;
    problems.add(ErrorCode::wrong_value, node.at,
                 "the " + name + " is " + in_quotes(*text) + "; expected degrees from " +
                     std::to_string(-most) + " to " + std::to_string(most));
    return std::nullopt;
  };
  const std::optional<double> latitude = angle("latitude", 90);
  const std::optional<double> longitude = angle("longitude", 180);
  if (!latitude || !longitude) return std::nullopt;
  return Location{*latitude, *longitude};
}

std::vector<std::string> router_names(const std::vector<GraphElement>& nodes) {
  std::vector<std::string> names;
  std::map<std::string, int> uses;
  for (const GraphElement& node : nodes) {
    const std::string* label = node.find({"label", "name"});
    ++uses[names.emplace_back(label == nullptr ? node.id : *label)];
  }
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (uses[names[i]] > 1) names[i] += " (" + nodes[i].id + ")";
  }
  return names;
}

std::optional<Duration> time_of(const GraphElement& edge, std::initializer_list<std::string> names,
                                Problems& problems) {
  const std::string* text = edge.find(names);
  if (text == nullptr) return {};
  const std::optional<Duration> time = parse_delay(*text);
  if (!time)
    problems.add(ErrorCode::wrong_value, edge.at,
                 "the " + *std::rbegin(names) + " is " + in_quotes(*text) +
                     "; expected milliseconds, as in 2.5, or a time with a unit");
  return time;
}

Ratio loss_of(const GraphElement& edge, Problems& problems) {
  const std::string* text = edge.find({"packetloss", "packet_loss", "loss"});
  if (text == nullptr) return {};
  std::optional<Ratio> loss = parse_ratio(*text).value;
  // Floating-point numbers such as 1e-05 are read like milliseconds: in millionths.
  if (const auto millionths = parse_delay(*text); millionths && !text->ends_with('s'))
    loss = parse_ratio(fixed_point(millionths->ns, 6)).value;
  if (loss && !(Ratio{1, 1} < *loss)) return *loss;
  problems.add(ErrorCode::wrong_value, edge.at,
               "the loss is " + in_quotes(*text) + "; expected a share, as in 0.01 or 1%");
  return {};
}

// "asn and ip of nodes", or nothing if all are among the `used`.
std::string unused_attributes(const std::vector<GraphElement>& all, std::string_view kind,
                              std::initializer_list<std::string> used) {
  std::set<std::string> names;
  for (const GraphElement& each : all) {
    for (const auto& [name, value] : each.attributes) names.insert(name);
  }
  for (const std::string& name : used) names.erase(name);
  return names.empty() ? ""
                       : visible(utf8(first_few({names.begin(), names.end()}, 12)))
                             .append(" of ")
                             .append(kind);
}

std::vector<RouterLink> links_in(const GraphContent& graph, std::size_t& guessed,
                                 Problems& problems) {
  std::vector<std::optional<Location>> locations;
  for (const GraphElement& node : graph.nodes) locations.push_back(location_of(node, problems));
  std::map<std::pair<std::size_t, std::size_t>, std::pair<Duration, RouterLink>> fastest;
  for (const GraphElement& edge : graph.edges) {
    if (std::max(edge.source, edge.target) >= graph.nodes.size()) {
      problems.add(ErrorCode::unknown_name, edge.at,
                   "the source or the target of this edge is the id of no node");
      continue;
    }
    std::optional<Duration> delay = time_of(edge, {"latency", "delay"}, problems);
    if (!delay && locations[edge.source] && locations[edge.target])
      delay = time_in_fibre(*locations[edge.source], *locations[edge.target]);
    guessed += !delay;
    const Duration mean = delay.value_or(Duration{1'000'000});
    const Duration jitter =
        std::min(time_of(edge, {"jitter"}, problems).value_or(Duration{}), mean);
    const RouterLink link{{},
                          jitter.ns == 0 ? Distribution::constant(mean)
                                         : Distribution::uniform(mean - jitter, mean + jitter),
                          loss_of(edge, problems)};
    if (edge.source == edge.target) continue;
    auto& known =
        fastest.try_emplace(std::minmax(edge.source, edge.target), mean, link).first->second;
    if (mean < known.first) known = {mean, link};
  }
  const std::vector<std::string> names = router_names(graph.nodes);
  std::vector<RouterLink> links;
  for (const auto& [ends, best] : fastest)
    links.emplace_back(best.second).between = {names[ends.first], names[ends.second]};
  return links;
}

void check_ids(const Outline& outline, Problems& problems) {
  std::map<std::string, std::uint32_t> lines;
  for (const GraphElement& node : outline.nodes) {
    const auto [first, is_new] = lines.emplace(node.id, node.at.line);
    if (node.id.empty()) {
      problems.add(ErrorCode::missing_key, node.at, "this node has no id");
    } else if (!is_new) {
      problems.add(ErrorCode::duplicate, node.at,
                   "the node in line " + std::to_string(first->second) + " has the id " +
                       in_quotes(node.id) + " too");
    }
  }
}

}  // namespace

std::optional<std::vector<RouterLink>> read_graphml(std::string_view text, const std::string& file,
                                                    Problems& problems, std::vector<Note>& notes) {
  const std::size_t problems_before = problems.count();
  const std::uint32_t source = problems.add_source(file, text);
  const Outline outline(text, source, problems);
  check_ids(outline, problems);
  if (problems.count() > problems_before) return std::nullopt;
  std::vector<RouterLink> links;
  std::size_t guessed = 0;
  try {
    const GraphContent graph = parse_graph(text, outline);
    if (graph.edge_count != graph.edges.size() || graph.node_count < graph.nodes.size()) {
      problems.add(ErrorCode::unsupported, {source, 0, 0},
                   "expected one <graph> in the file, without nested graphs");
    } else {
      links = links_in(graph, guessed, problems);
      const std::string unused = joined(
          {unused_attributes(graph.edges, "edges",
                             {"latency", "delay", "jitter", "packetloss", "packet_loss", "loss"}),
           unused_attributes(graph.nodes, "nodes", {"label", "name", "latitude", "longitude"})},
          "; ");
      if (!unused.empty())
        notes.push_back(
            {"attributes_ignored", file + ": these attributes have no effect: " + unused});
    }
  } catch (const boost::property_tree::xml_parser::xml_parser_error& error) {
    problems.add(ErrorCode::syntax, {source, static_cast<std::uint32_t>(error.line()), 1},
                 "the file is not XML: " + error.message());
  } catch (const boost::undirected_graph_error&) {
    problems.add(ErrorCode::conflict, {source, 0, 0},
                 "some edges are directed and others are not; expected one kind");
  } catch (const std::exception& error) {
    problems.add(ErrorCode::syntax, {source, 0, 0},
                 "expected <graphml> with a <graph edgedefault=\"undirected\">, "
                 "and a source and a target for each edge (" +
                     std::string(error.what()) + ")");
  }
  if (links.empty() && problems.count() == problems_before)
    problems.add(ErrorCode::no_data, {source, 0, 0}, "the graph has no edge between two nodes");
  if (problems.count() > problems_before) return std::nullopt;
  if (guessed > 0) {
    notes.push_back({"link_latency_guessed",
                     file + ": 1 ms is assumed for " + counted(guessed, "link") +
                         " with neither a latency nor the coordinates of both routers"});
  }
  return links;
}

}  // namespace ballast

#endif
