#include "sim/extensions/programs/needs.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <vector>

#include "sim/base/text.h"
#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/line.h"
#include "sim/scenario/read_file.h"

namespace ballast::external {
namespace {

// A name ends at any other character, so a path gives one name for each of its parts.
constexpr std::string_view name_characters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";

// Leaves out what follows a # in a line.
std::vector<std::string_view> tokens_of(std::string_view text, std::string_view characters) {
  std::vector<std::string_view> tokens;
  while (!text.empty()) {
    std::string_view line = take_line(text);
    for (line = line.substr(0, line.find('#')); !line.empty();) {
      const std::string_view token = line.substr(0, line.find_first_not_of(characters));
      if (!token.empty()) tokens.push_back(token);
      line.remove_prefix(std::min(token.size() + 1, line.size()));
    }
  }
  return tokens;
}

void add_packages(std::string_view text, SoftwareNeeds& needs) {
  for (const std::string_view name : tokens_of(text, name_characters)) {
    if (const std::string_view package = package_of(name); !package.empty())
      needs.packages.emplace(package);
  }
}

void add_packages_of_scripts(std::string_view text, const std::filesystem::path& directory,
                             SoftwareNeeds& needs) {
  constexpr std::size_t longest_script = 1 << 20;
  for (const std::string_view path : tokens_of(text, std::string(name_characters) + '/')) {
    if (std::error_code ignored;
        path.starts_with('/') || !std::filesystem::is_regular_file(directory / path, ignored))
      continue;
    const FileText script = read_file(directory / path, longest_script);
    if (!script.text.contains('\0')) add_packages(script.text, needs);
  }
}

void add_packages_within(const Value& value, const std::string& directory, SoftwareNeeds& needs) {
  for (const Value& member : value.children) {
    if (member.key != "directory") add_packages_within(member, directory, needs);
  }
  add_packages(value.text, needs);
  add_packages_of_scripts(value.text, directory, needs);
}

// The image of a job has these programs.
bool is_usual(std::string_view program) {
  constexpr std::string_view usual[] = {"bash", "perl", "python3", "sh", "sleep"};
  return std::ranges::contains(usual, program);
}

void add_program(const Value& command, SoftwareNeeds& needs) {
  if (command.text.empty()) return;
  for (const std::string& word : words_of(command.text)) {
    const std::string name = std::filesystem::path(word).filename();
    if (name == "env" || word.contains('=')) continue;
    if (!is_usual(name) && package_of(name).empty()) needs.other_programs.insert(word);
    return;
  }
}

}  // namespace

std::string_view package_of(std::string_view name) {
  static const std::map<std::string_view, std::string_view> packages{
      {"etcd", "etcd-server"},
      {"etcdctl", "etcd-client"},
      {"haproxy", "haproxy"},
      {"initdb", "postgresql"},
      {"java", "default-jre-headless"},
      {"kazoo.client", "python3-kazoo"},
      {"nats-server", "nats-server"},
      {"nginx", "nginx"},
      {"psycopg2", "python3-psycopg2"},
      {"redis-cli", "redis-tools"},
      {"redis-sentinel", "redis-sentinel"},
      {"redis-server", "redis-server"},
      {"zookeeper.jar", "libzookeeper-java"}};
  const auto found = packages.find(name);
  return found == packages.end() ? "" : found->second;
}

void add_needs(const Value& group, const std::string& directory, SoftwareNeeds& needs) {
  if (group.find("image") != nullptr) {
    needs.packages.insert("libarchive-dev");
    return add_program(get(get(group, "client"), "program"), needs);
  }
  add_packages_within(group, directory, needs);
  for (const Value* command : {&get(group, "program"), &get(group, "server"), &get(group, "join"),
                               &get(get(group, "client"), "program")})
    add_program(*command, needs);
  for (const Value& version : get(group, "versions").children)
    add_program(get(version, "server"), needs);
}

}  // namespace ballast::external
