#include "sim/scenario/settings.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>
#include <vector>

#include "sim/base/similar_names.h"
#include "sim/base/text.h"
#include "sim/scenario/embed.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

constexpr auto top_level_keys =
    Scenario::fields.all([](const auto&... key) { return std::array{key.name...}; });

constexpr std::size_t max_listed_paths = 10;

std::string_view first_step(std::string_view path) { return path.substr(0, path.find('.')); }

// The name of a child in a path: its key, or its index in a list.
std::string step_to(const Value& parent, std::size_t child) {
  return parent.is(Value::Kind::array) ? std::to_string(child) : parent.children[child].key;
}

// Null if there is no such child. `V` is Value or const Value.
template <class V>
V* child_at(V* parent, std::string_view step) {
  if (parent == nullptr) return nullptr;
  auto& children = parent->children;
  if (parent->is(Value::Kind::array)) {
    std::size_t index = children.size();
    std::from_chars(step.data(), step.data() + step.size(), index);
    return index < children.size() ? &children[index] : nullptr;
  }
  const auto member = std::ranges::find(children, step, &Value::key);
  return member == children.end() ? nullptr : &*member;
}

const Value* value_at(const Value& root, const std::vector<std::string_view>& steps) {
  const Value* place = &root;
  for (const std::string_view step : steps) place = child_at(place, step);
  return place;
}

// Replaces the lists in a resolved scenario by those of the file, whose elements may differ in
// number and in members. Faults and calls correspond one to one, so they keep their defaults.
void restore_lists(Value& resolved, const Value* file, bool is_root) {
  for (std::size_t i = 0; i < resolved.children.size(); ++i) {
    Value& child = resolved.children[i];
    const Value* written = child_at(file, step_to(resolved, i));
    const bool corresponds =
        is_root ? child.key == "faults" : child.key == "calls" && written != nullptr;
    if (!child.is(Value::Kind::array) || corresponds) {
      restore_lists(child, written, false);
    } else if (written != nullptr && written->is(Value::Kind::array)) {
      child.children = written->children;
    } else {
      child.children.clear();
    }
  }
}

// Appends the paths of all values below `value`.
void list_paths(const Value& value, const std::string& prefix, std::vector<std::string>& paths) {
  for (std::size_t i = 0; i < value.children.size(); ++i) {
    if (is_comment_key(value.children[i].key)) continue;
    const std::string path = prefix + step_to(value, i);
    paths.push_back(path);
    list_paths(value.children[i], path + ".", paths);
  }
}

// Appends the paths of the values that an assignment has given. An object leaves its other members
// open, so only those that it has count.
void list_given_values(const Value& value, const std::string& path,
                       std::vector<std::string>& paths) {
  if (!value.is(Value::Kind::object) || value.children.empty()) return paths.push_back(path);
  for (const Value& member : value.children)
    list_given_values(member, path + "." + member.key, paths);
}

std::string_view likely_meant(std::string_view name, const std::vector<std::string>& paths) {
  std::vector<std::string_view> names(top_level_keys.begin(), top_level_keys.end());
  for (const std::string_view path : paths) {
    names.push_back(path);
    for (std::size_t i = 0; i < path.size(); ++i) {
      if (path[i] == '.') names.push_back(path.substr(i + 1));
    }
  }
  return closest(name, names);
}

// Rewrites a shortened body as the object that it stands for: the name "uniform" as {"uniform":
// {}}, any other value as the first member. `shape` is the same place with all defaults.
void lengthen(Value& body, const Value& shape) {
  const Value& first = shape.children.front();
  Value member = body;
  member.key = first.key;
  member.key_at = body.at;
  const bool is_name = shape.children.size() == 1 && first.is(Value::Kind::object) &&
                       body.is(Value::Kind::string) && body.text == first.key;
  if (is_name) {
    member.kind = Value::Kind::object;
    member.text.clear();
  }
  body.kind = Value::Kind::object;
  body.children = {std::move(member)};
}

}  // namespace

ScenarioEditor::ScenarioEditor(Value tree, std::string file, std::string recordings)
    : original_(std::move(tree)),
      tree_(original_),
      file_(std::move(file)),
      recordings_(std::move(recordings)) {}

std::optional<Scenario> ScenarioEditor::read_tree(Value tree, Problems& problems) const {
  const std::vector<Note> notes = embed_recordings(tree, file_, problems, recordings_);
  programs().locate(tree, file_, problems);
  std::optional<Scenario> scenario = read_scenario(tree, problems, file_);
  if (scenario) scenario->notes.insert(scenario->notes.end(), notes.begin(), notes.end());
  return scenario;
}

std::optional<Scenario> ScenarioEditor::scenario(Problems& problems) const {
  std::optional<Scenario> scenario = read_tree(tree_, problems);
  if (scenario) scenario->pinned_paths = assigned_paths_;
  return scenario;
}

// Returns nothing if the tree has errors.
std::optional<Value> ScenarioEditor::with_defaults(const Value& tree) const {
  Problems ignored;
  const std::optional<Scenario> read = read_tree(tree, ignored);
  if (!read) return std::nullopt;
  std::optional<Value> resolved = parse_json(resolved_json(*read), "", ignored);
  if (resolved) restore_lists(*resolved, &tree_, true);
  return resolved;
}

// Returns the only path that ends in `name`.
std::optional<std::string> ScenarioEditor::full_path(const std::string& name, Position at,
                                                     Problems& problems) const {
  // An assignment may leave the scenario invalid until a later one.
  std::optional<Value> resolved = with_defaults(tree_);
  if (!resolved) resolved = with_defaults(original_);
  std::vector<std::string> all;
  list_paths(resolved ? *resolved : tree_, "", all);
  std::vector<std::string> found = all;
  std::erase_if(found, [&](const std::string& path) { return !path.ends_with("." + name); });
  if (found.size() == 1) return found.front();
  if (found.size() > 1) {
    const std::string_view more = found.size() > max_listed_paths ? ", ..." : "";
    found.resize(std::min(found.size(), max_listed_paths));
    problems.add(
        ErrorCode::ambiguous, at,
        formatted("several settings have this name; expected one of {}{}", joined(found), more));
  } else if (resolved) {
    problems.add(ErrorCode::unknown_key, at,
                 "the scenario has no such setting; a new one needs its full path, such as "
                 "network.loss",
                 std::string(likely_meant(name, all)));
  } else {
    problems.add(ErrorCode::ambiguous, at,
                 "this name cannot be looked up while the file has errors; correct them, or give "
                 "the full path");
  }
  return std::nullopt;
}

// Lengthens each shortened body that the path leads into.
void ScenarioEditor::lengthen_bodies(std::string_view path) {
  std::vector<std::string_view> steps;
  Value* place = &tree_;
  while (path.contains('.')) {
    steps.push_back(first_step(path));
    path.remove_prefix(steps.back().size() + 1);
    place = child_at(place, steps.back());
    if (place == nullptr) return;
    const std::string_view next = first_step(path);
    if (place->is(Value::Kind::object) || child_at(place, next) != nullptr) continue;
    std::optional<Value> resolved = with_defaults(tree_);
    // While the tree is invalid, the original file can give the shape, but only of an unchanged
    // body. A replaced body may name another alternative, which lengthening would overwrite.
    const Value* written = value_at(original_, steps);
    if (!resolved && written != nullptr && to_json(*written) == to_json(*place)) {
      resolved = with_defaults(original_);
    }
    const Value* shape = resolved ? value_at(*resolved, steps) : nullptr;
    if (child_at(shape, next) == nullptr || !shape->is(Value::Kind::object)) return;
    lengthen(*place, *shape);
  }
}

std::optional<std::string> ScenarioEditor::set(std::string_view assignment, std::string_view option,
                                               Problems& problems) {
  const std::string name(assignment.substr(0, assignment.find('=')));
  const std::string_view rest = assignment.substr(name.size());
  const bool is_full =
      std::ranges::contains(top_level_keys, first_step(name)) || is_comment_key(name);
  std::optional<std::string> path = name;
  // set_value() reports an assignment without a name or without "=".
  if (!is_full && !name.empty() && !rest.empty()) {
    const Position at{problems.add_source(std::string(option) + " " + name)};
    path = full_path(name, at, problems);
    if (!path) return std::nullopt;
  }
  // A setting changes one parameter of a preset's distribution, and keeps the others.
  if (path->starts_with("disk.flush.") && tree_.find("hardware") != nullptr &&
      value_at(tree_, {"disk", "flush"}) == nullptr) {
    const Value resolved = with_defaults(tree_).value_or(Value{});
    const Value* flush = value_at(resolved, {"disk", "flush"});
    const std::string_view kind = first_step(std::string_view(*path).substr(sizeof "disk.flush"));
    if (child_at(flush, kind) != nullptr)
      set_value(tree_, "disk.flush=" + to_json(*flush), problems, option);
  }
  lengthen_bodies(*path);
  if (!set_value(tree_, *path + std::string(rest), problems, option)) return std::nullopt;
  const Value* assigned = &tree_;
  std::vector<std::string> steps;
  for (std::string_view left = *path; !left.empty();) {
    std::string& step = steps.emplace_back(take_until(left, '.'));
    if (step == "+") step = step_to(*assigned, assigned->children.size() - 1);
    assigned = child_at(assigned, step);
  }
  path = joined(steps, ".");
  list_given_values(*assigned, *path, assigned_paths_);
  return path;
}

}  // namespace ballast
