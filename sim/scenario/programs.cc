#include "sim/scenario/programs.h"

#include <algorithm>
#include <utility>

#include "sim/base/parts.h"
#include "sim/fault/workload_driver.h"

namespace ballast {
namespace {

const Programs*& registered_programs() {
  static const Programs none;
  static const Programs* programs = &none;
  return programs;
}

bool has_program(const Value& group) { return command_of(group) != nullptr; }

}  // namespace

void Programs::read(const Value& value, const Value&, ObjectReader& object, NodeGroup&,
                    Reader& r) const {
  r.error(ErrorCode::not_in_build, command_of(value)->at,
          std::string(r.path()) + " has a program" + needs_absent_part("programs"));
  for (const Value& member : value.children) object.take(member.key);  // some belong to the program
  object.fail();
}

std::string Programs::adopt(Value& recorded, const std::string&,
                            const std::vector<Scenario>&) const {
  return names_program(recorded) ? "the entry has a program" + needs_absent_part("programs") : "";
}

bool Programs::fit_to_template(Scenario&, Position at, Reader& r) const {
  return r.error(ErrorCode::not_in_build, at,
                 "workload has a template" + needs_absent_part("programs"));
}

std::unique_ptr<WorkloadDriver> Programs::make_driver(const Scenario&) const { return nullptr; }

std::unique_ptr<ProgramLog> Programs::listen(Scenario&) const {
  return std::make_unique<ProgramLog>();
}

const Programs& programs() { return *registered_programs(); }
RegisterPrograms::RegisterPrograms(const Programs& programs) { registered_programs() = &programs; }

const Value* command_of(const Value& group) {
  for (const char* key : {"server", "program", "image"}) {
    if (const Value* found = group.find(key)) return found;
  }
  return nullptr;
}

std::vector<Value*> groups_in(Value& scenario) {
  std::vector<Value*> groups;
  for (Value& nodes : scenario.children) {
    if (nodes.key != "nodes") continue;
    for (Value& group : nodes.children) {
      if (group.is(Value::Kind::object) && !is_comment_key(group.key)) groups.push_back(&group);
    }
  }
  return groups;
}

bool names_program(const Value& scenario) {
  const Value* nodes = scenario.find("nodes");
  return nodes != nullptr && std::ranges::any_of(nodes->children, has_program);
}

void replace_program(Value& scenario, const std::string& command, Problems& problems) {
  const std::vector<Value*> groups = groups_in(scenario);
  if (command.empty() || groups.empty()) return;
  const auto first = std::ranges::find_if(groups, [](Value* g) { return has_program(*g); });
  Value& group = first == groups.end() ? *groups.front() : **first;
  if (first == groups.end()) {
    std::erase_if(group.children, [](const Value& member) {
      return member.key == "algorithm" || member.key == "config" || member.key == "variants";
    });
  }
  const Position at{problems.add_source("--program")};
  const bool is_server = group.find("server") != nullptr || group.find("image") != nullptr;
  set_member(group, is_server ? "server" : "program", command, at);
  set_member(group, "directory", std::string(start_directory), at);
}

void set_member(Value& object, const std::string& key, const std::string& text, Position at) {
  std::erase_if(object.children, [&](const Value& member) { return member.key == key; });
  object.children.push_back({Value::Kind::string, false, text, {}, at, key, at});
}

bool is_unstarted(const NodeGroup& group) { return group.program && !group.program->has_answered; }

void take_server(Value& recorded, const Value& present) {
  const Value before = std::exchange(recorded, present);
  recorded.key = before.key;
  // These keys describe the machines of the recorded run, and not the server.
  for (const std::string_view key : {"count", "members", "cpu", "nic", "disk", "clock"}) {
    std::erase_if(recorded.children, [&](const Value& member) { return member.key == key; });
    if (const Value* member = before.find(key)) recorded.children.push_back(*member);
  }
  const Value *vary = present.find("vary"), *drawn_values = before.find("config");
  if (vary == nullptr || drawn_values == nullptr) return;
  Value& config = *recorded.find("config");
  for (const Value& drawn : drawn_values->children) {
    const Value* offered = vary->find(drawn.key);
    if (offered != nullptr && config.find(drawn.key) == nullptr &&
        std::ranges::count(offered->children, drawn.text, &Value::text) > 0)
      config.children.push_back(drawn);
  }
}

std::string programs_digest(const Scenario& scenario) {
  Fingerprint all;
  for (const NodeGroup& group : scenario.groups) {
    if (group.program) all.fold(group.program->digest);
  }
  return all.words() == 0 ? "" : to_hex(all.value());
}

std::string identity_of(const Scenario& scenario) {
  std::string text = resolved_json(scenario);
  for (const NodeGroup& group : scenario.groups) {
    if (!group.program) continue;
    const std::string member = "\"directory\": " + to_json(group.program->directory);
    text.erase(text.find(member), member.size());
  }
  return text + programs_digest(scenario);
}

}  // namespace ballast
