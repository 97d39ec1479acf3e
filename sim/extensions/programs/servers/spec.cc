#include "sim/extensions/programs/servers/spec.h"

#include "sim/base/escape.h"
#include "sim/extensions/programs/item.h"
#include "sim/extensions/programs/line.h"
#include "sim/history/history.h"
#include "sim/scenario/programs.h"

namespace ballast::external {
namespace {

// No revision is negative, so etcd's inner transaction applies only if the key is expected to be
// missing. A replica of Redis refuses GETEX, so a read never returns its stale copy.
//
// The answers in "failed" are certain, because they come before the work or in its place:
//   etcd, server/etcdserver/server.go: mayAddMember, mayRemoveMember, mayPromoteMember and
//     isLearnerReady refuse before they propose; api/membership/cluster.go refuses the entry in
//     ValidateConfigurationChange; api/v3rpc refuses a transfer, and any call to a learner.
//   Redis, server.c: processCommand rejects the command.
// "Can only promote a learner member" alone is not certain. A follower that has lost the leader's
// answer forwards the promotion again, and then gets this one.
constexpr std::string_view presets[] = {
    R"j({"port": 2379, "base64": true,
      "failed": "etcdserver: (unhealthy cluster|re-configuration failed|member not found|)j"
    R"j(Peer URLs already|can only promote a learner member which is in sync|)j"
    R"j(too many learner|not leader|bad leader transferee|rpc not supported for learner)",
      "commands": {
      "list_members": {"send": "POST /v3/cluster/member/list", "body": "{}",
        "value": "\"ID\": ?\"(?P<id>\\d+)\"[^{}]*?\"peerURLs\": ?\\[\"\\w+://(?P<node>[^:\"]+)"},
      "add_learner": {"send": "POST /v3/cluster/member/add",
        "body": "{\"peerURLs\":[\"http://{address}:2380\"],\"isLearner\":true}"},
      "add_voter": {"send": "POST /v3/cluster/member/add",
        "body": "{\"peerURLs\":[\"http://{address}:2380\"]}"},
      "promote": {"send": "POST /v3/cluster/member/promote", "body": "{\"ID\":\"{member_id}\"}"},
      "remove": {"send": "POST /v3/cluster/member/remove", "body": "{\"ID\":\"{member_id}\"}"},
      "transfer_leadership": {"send": "POST /v3/maintenance/transfer-leadership",
        "body": "{\"targetID\":\"{member_id}\"}"}},
      "operations": {
      "read": {"send": "POST /v3/kv/range", "body": "{\"key\":\"{key}\"}",
               "value": "\"value\": ?\"([^\"]*)\"", "absent": "^200 "},
      "write": {"send": "POST /v3/kv/put", "body": "{\"key\":\"{key}\",\"value\":\"{value}\"}"},
      "cas": {"send": "POST /v3/kv/txn", "value": "\"succeeded\": ?true", "absent": "^200 ",
              "body": "{\"compare\":[{\"key\":\"{key}\",\"target\":\"VALUE\",)j"
    R"j(\"value\":\"{expected}\"}],\"success\":[{\"request_put\":{\"key\":\"{key}\",)j"
    R"j(\"value\":\"{value}\"}}],\"failure\":[{\"request_txn\":{\"compare\":[{\"key\":\"{key}\",)j"
    R"j(\"target\":\"CREATE\",\"create_revision\":-{raw_expected}}],\"success\":)j"
    R"j([{\"request_put\":{\"key\":\"{key}\",\"value\":\"{value}\"}}]}}]}"}}})j",
    R"j({"protocol": "resp", "port": 6379,
      "failed": "^-(READONLY|LOADING|MASTERDOWN|NOREPLICAS|MISCONF) ", "operations": {
      "read": {"send": "GETEX k{key}", "value": "^(-?\\d+)$", "absent": "^$"},
      "write": {"send": "SET k{key} {value}"},
      "cas": {"value": "^(\\d)$", "send": "EVAL \"if (redis.call('GETEX', KEYS[1]) or '0'))j"
    R"j( ~= ARGV[1] then return 0 end redis.call('SET', KEYS[1], ARGV[2]) return 1\")j"
    R"j( 1 k{key} {expected} {value}"}}})j",
    R"j({"operations": {"work": {"send": "GET /{key}"}}})j"};

constexpr std::array commands_of_servers{Administration::transfer_leadership,
                                         Administration::add_learner, Administration::add_voter,
                                         Administration::remove};

template <class Spec>
void read_members(ObjectReader& object, Spec& spec) {
  Spec::fields.each([&]<class T, class C>(const Field<Spec, T, C>& field) {
    object.read_member(field, &(spec.*field.member), &read_erased<T>);
  });
}

bool has_words(const std::string& command) try {
  return !words_of(command).empty();
} catch (const ProgramError&) {
  return false;
}

// These three return what is wrong, or an empty text.
std::string_view problem_of_request(const ClientSpec& client, const OperationSpec& operation) {
  const bool is_http = client.protocol == WireProtocol::http;
  if (is_http && !operation.send.contains(' '))
    return R"(needs "send" with a method and a path, as in "GET /kv/{key}")";
  if (!is_http && (!has_words(operation.send) || !operation.body.empty()))
    return R"(needs "send" with a command, as in "GET k{key}", and no "body")";
  return {};
}

std::string problem_of_command(const ClientSpec& client, std::string_view name,
                               const OperationSpec& command) {
  std::vector<std::string_view> known{list_members_command, promote_command};
  for (const Administration each : commands_of_servers) known.push_back(name_of(each));
  if (std::ranges::count(known, name) == 0) return "is no command; expected " + one_of(known);
  if (const auto problem = problem_of_request(client, command); !problem.empty())
    return std::string(problem);
  if (name == list_members_command) {
    return std::ranges::is_permutation(fields_of(command.value), std::array{"id", "node"})
               ? ""
               : R"j(needs "value", a pattern with the groups (?P<id>...) and (?P<node>...))j";
  }
  if (!command.value.empty()) return R"(has no result; remove "value")";
  if ((name == promote_command || command.needs_member_id()) &&
      client.commands.find(list_members_command) == nullptr)
    return "needs the members' ids; add the command list_members";
  return {};
}

std::string_view problem_of(const ClientSpec& client, std::string_view name,
                            const OperationSpec& operation) {
  if (const auto problem = problem_of_request(client, operation); !problem.empty()) return problem;
  if (is_custom(operation_named(name))) {
    return operation.value.empty()
               ? ""
               : R"(is a custom operation, whose result no check reads; remove "value", )"
                 R"(or give it a built-in name such as "read")";
  }
  const bool has_result =
      name != "write" && name != "work" && name != "append" && name != "enqueue";
  if (has_result == operation.value.empty())
    return has_result ? R"j(needs "value", the pattern of its result, as in "(\\d+)$")j"
                      : R"(has no result; remove "value")";
  return {};
}

bool check_client(const Value& v, const ClientSpec& client, Reader& r) {
  bool good = true;
  const auto wrong = [&](Position at, std::string_view rest) {
    good = r.error(ErrorCode::invalid_config, at.line == 0 ? v.at : at,
                   formatted("{} {}", r.path(), rest));
  };
  const auto is_other = [](const Value& each) {
    return each.key != "program" && !is_comment_key(each.key);
  };
  if (!client.program.empty()) {
    if (std::ranges::any_of(v.children, is_other))
      wrong(v.at, "has a program, which takes the place of all other keys");
    return good;
  }
  if (client.operations.members.empty()) wrong(v.at, R"(needs "like", "operations" or "program")");
  if (client.protocol == WireProtocol::http ? client.sentinel || !client.on_connect.empty()
                                            : !client.headers.empty())
    wrong(
        v.at,
        R"(mixes protocols: "headers" is for http, and "sentinel" and "on_connect" are for resp)");
  if (!std::ranges::all_of(client.on_connect, has_words))
    wrong(v.at, "has an empty command, or one without its closing quote");
  for (const auto& [name, command, at] : client.commands.members) {
    const Reader::Level commands = r.enter("commands");
    const Reader::Level level = r.enter(name);
    if (const std::string problem = problem_of_command(client, name, command); !problem.empty())
      wrong(at, problem);
  }
  const Reader::Level operations = r.enter("operations");
  for (const auto& [name, operation, at] : client.operations.members) {
    const Reader::Level level = r.enter(name);
    if (Operation named{}; !read({.kind = Value::Kind::string, .text = name, .at = at}, named, r)) {
      good = false;
    } else if (named == Operation::administer) {
      wrong(at, R"(is reserved; an operator's commands go under "commands")");
    } else if (const std::string_view problem = problem_of(client, name, operation);
               !problem.empty()) {
      wrong(at, problem);
    }
  }
  return good;
}

// Each of the patterns under `key` needs a name that traces can show, such as `example`.
bool check_named_patterns(std::string_view key, const Named<Regex>& patterns, const Value& given,
                          std::string_view example, Reader& r) {
  const Reader::Level level = r.enter(key);
  bool good = true;
  for (const auto& [name, regex, at] : patterns.members) {
    const Value& source = get(get(given, key), name);
    if (!is_plain_name(name)) {
      good = r.error(ErrorCode::wrong_value, at,
                     formatted("{} has {}; expected a name of up to 64 letters, digits, spaces and "
                               "_-.:/, such as {}",
                               r.path(), in_quotes(name), in_quotes(example)));
    } else if (source.is(Value::Kind::string) && source.text.empty()) {
      good = r.error(ErrorCode::wrong_value, at,
                     formatted("{}.{} needs the pattern of a log line", r.path(), name));
    }
  }
  return good;
}

bool check_fields_of_facts(const ServerSpec& spec, Reader& r) {
  const Reader::Level level = r.enter("facts");
  bool good = true;
  for (const auto& [name, regex, at] : spec.facts.members) {
    const std::vector<std::string> groups = fields_of(regex);
    const FactKind* kind = find_fact_kind(name, groups);
    if (kind == nullptr || std::ranges::is_permutation(groups, kind->field_names())) continue;
    std::vector<std::string> wanted;
    for (const std::string_view field : kind->field_names())
      wanted.push_back(formatted("(?P<{}>...)", field));
    good = r.error(ErrorCode::wrong_value, at,
                   formatted("{}.{} is a built-in fact, and needs exactly these named groups: {}; "
                             "for an event of your own, choose another name",
                             r.path(), name, joined(wanted)));
  }
  return good;
}

bool check_number_of_goals(const ServerSpec& spec, Reader& r) {
  if (spec.coverage.members.size() <= max_goals) return true;
  return r.error(ErrorCode::too_large, spec.coverage.members[max_goals].at,
                 formatted("{}.coverage has {} goals; a group can have {}", r.path(),
                           spec.coverage.members.size(), max_goals));
}

bool is_path_on_node(const std::string& path) {
  return !path.empty() && visible(path) == path &&
         ("/" + path + "/").find("/../") == std::string::npos;
}

bool check_versions(const ServerSpec& spec, Reader& r) {
  const Reader::Level level = r.enter("versions");
  bool good = true;
  for (const auto& [name, version, at] : spec.versions.members) {
    if (name.empty()) {
      good = r.error(ErrorCode::wrong_value, at,
                     formatted("{} has an empty name; expected one such as \"3.5\"", r.path()));
    } else if (!version.server.empty() && !has_words(version.server)) {
      good = r.error(ErrorCode::wrong_value, at,
                     formatted("{}.{}.server is blank, or lacks a closing quote", r.path(), name));
    }
  }
  return good;
}

}  // namespace

bool read(const Value& v, FileLines& out, Reader& r, const Limits&) {
  std::vector<std::string> lines;
  if (!read(v, lines, r)) return false;
  for (const std::string& line : lines) out.text += line + '\n';
  return true;
}

TypeInfo make_type_info(Type<FileLines>, const Limits&) {
  return TypeInfo::one_of({type_info<std::string>(), type_info<std::vector<std::string>>()});
}

bool read(const Value& v, RealFileList& out, Reader& r, const Limits&) {
  std::vector<std::string> in_place;
  Named<std::string> moved;
  bool good = v.is(Value::Kind::object) ? read(v, moved, r) : read(v, in_place, r);
  for (const std::string& path : in_place) out.files.push_back({path, path});
  for (const auto& [target, source, at] : moved.members) {
    out.files.push_back({source, target});
    if (!is_path_on_node(target))
      good = r.error(
          ErrorCode::wrong_value, at,
          formatted("{} has {}; expected a path without \"..\"", r.path(), in_quotes(target)));
  }
  return good;
}

TypeInfo make_type_info(Type<RealFileList>, const Limits&) {
  return TypeInfo::one_of({type_info<std::vector<std::string>>(), type_info<Named<std::string>>()});
}

bool read(const Value& v, ReadySpec& out, Reader& r, const Limits&) {
  out.is_at_once = v.is(Value::Kind::boolean) && v.truth;
  if (out.is_at_once) return true;
  ObjectReader object(v, r);
  read_members(object, out);
  return object.finish();
}

TypeInfo make_type_info(Type<ReadySpec>, const Limits&) {
  return TypeInfo::one_of({type_info<bool>(), object_info(ReadySpec{}, ReadySpec::fields)});
}

bool read(const Value& v, VotersSpec& out, Reader& r, const Limits&) {
  if (v.is(Value::Kind::number)) return read(v, out.first, r, {1, 63});
  if (v.is(Value::Kind::object)) {
    ObjectReader object(v, r);
    read_members(object, out);
    return object.finish() &&
           (out.log.group_names().size() > 1 ||
            r.wrong(get(v, "log"), R"j(a pattern with a group, as in "Voter (\\S+)")j"));
  }
  out.first = VotersSpec::all;
  return v.text == "all" || r.wrong(v, R"("all", a number, or {"log": PATTERN})");
}

TypeInfo make_type_info(Type<VotersSpec>, const Limits&) {
  return TypeInfo::one_of({type_info<std::string>(), type_info<std::uint32_t>(),
                           object_info(VotersSpec{}, VotersSpec::fields)});
}

std::string placeholder_text(const Value& value) {
  return value.is(Value::Kind::string) ? value.text : to_json(value);
}

bool read(const Value& v, PlaceholderValue& out, Reader& r, const Limits&) {
  out.text = placeholder_text(v);
  return v.is(Value::Kind::string) || v.is(Value::Kind::boolean) || integer_of(v) ||
         r.wrong(v, "a string, a whole number, true or false");
}

TypeInfo make_type_info(Type<PlaceholderValue>, const Limits&) {
  return TypeInfo::one_of({type_info<std::string>(), type_info<std::int64_t>(), type_info<bool>()});
}

bool read(const Value& v, ClientSpec& out, Reader& r, const Limits&) {
  const bool is_name = v.is(Value::Kind::string);
  if (const Value* like = is_name ? &v : v.find("like");
      like != nullptr && !read(*like, out.like, r))
    return false;
  if (out.like) {
    const Value preset = parsed(presets[static_cast<std::size_t>(*out.like)]);
    ObjectReader object(preset, r);
    read_members(object, out);
  }
  if (is_name) return true;
  ObjectReader object(v, r);
  read_members(object, out);
  return object.finish() && check_client(v, out, r);
}

TypeInfo make_type_info(Type<ClientSpec>, const Limits&) {
  return TypeInfo::one_of(
      {type_info<ClientPreset>(), object_info(ClientSpec{}, ClientSpec::fields)});
}

std::optional<std::string> read_server(const Value& group, ObjectReader& object, Reader& r) {
  Value given{.kind = Value::Kind::object, .at = group.at};
  ServerSpec::fields.each([&](const FieldSpec& field) {
    if (const Value* member = object.take(field.name)) given.children.push_back(*member);
  });
  ServerSpec spec;
  bool good = read(given, spec, r);
  good = check_named_patterns("facts", spec.facts, given, "job_ran", r) && good;
  good = check_fields_of_facts(spec, r) && good;
  good = check_named_patterns("never_logs", spec.never_logs, given, "data race", r) && good;
  good = check_named_patterns("coverage", spec.coverage, given, "snapshot_sent", r) && good;
  good = check_number_of_goals(spec, r) && good;
  good = check_versions(spec, r) && good;
  if (!spec.join.empty() && !has_words(spec.join))
    good = r.error(ErrorCode::wrong_value, get(given, "join").at,
                   formatted("{}.join is blank, or lacks a closing quote", r.path()));
  if (!spec.ready.command.empty() && !has_words(spec.ready.command))
    good = r.error(ErrorCode::wrong_value, get(given, "ready").at,
                   formatted("{}.ready.command is blank, or lacks a closing quote", r.path()));
  if (!history::parse_consistency(spec.consistency)) {
    const Reader::Level level = r.enter("consistency");
    good = r.wrong(get(given, "consistency"), "a model of `ballast list consistency`");
  }
  for (const auto& [name, values, at] : spec.vary.members) {
    if (values.empty())
      good = r.error(ErrorCode::wrong_value, at,
                     formatted("{}.vary.{} needs at least one value", r.path(), name));
  }
  for (const auto& [path, lines, at] : spec.files.members) {
    if (!is_path_on_node(path) || (path.ends_with('/') && !lines.text.empty()))
      good =
          r.error(ErrorCode::wrong_value, at,
                  formatted("{}.files has {}; expected a path without \"..\", and [] for a folder",
                            r.path(), in_quotes(path)));
  }
  return good ? std::optional(to_json(given)) : std::nullopt;
}

std::vector<std::string> fields_of(const Regex& pattern) {
  std::vector<std::string> fields;
  for (const std::string& name : pattern.group_names()) {
    if (!name.empty() && std::ranges::count(fields, name) == 0) fields.push_back(name);
  }
  return fields;
}

bool ServerSpec::states_leader() const {
  const Regex* elected = facts.find(Elected::name);
  return (elected != nullptr && find_fact_kind(Elected::name, fields_of(*elected)) != nullptr) ||
         std::ranges::any_of(roles.members, is_leading_role, &Named<Regex>::Member::key);
}

ServerSpec server_of(const Launch& launch) {
  auto spec = member_as<ServerSpec>(parsed("{\"server\":" + launch.server + "}"), "server");
  if (!spec.join.empty())
    spec.versions.members.push_back({std::string(join_version), {spec.join, {}}, {}});
  return spec;
}

std::string server_name(const Launch& launch) {
  for (const std::string& word : words_of(launch.command)) {
    const std::string name = word.substr(word.rfind('/') + 1);
    if (name != "env" && !word.contains('=') && is_plain_name(name)) return name;
  }
  return "server";
}

std::string unopened(std::string_view file) { return "no node opened " + visible(file); }
std::string unmatched(std::string_view pattern) { return "no line matched " + visible(pattern); }
std::string unstarted(std::string_view version) {
  return "no node started versions." + visible(version);
}

std::vector<std::string> usable_settings(const ServerSpec& spec) {
  std::vector<std::string> all;
  for (const auto& file : spec.files.members) {
    if (!file.key.ends_with('/')) all.push_back(unopened(file.key));
  }
  for (const auto& role : spec.roles.members) all.push_back(unmatched("roles." + role.key));
  for (const auto& fact : spec.facts.members) all.push_back(unmatched("facts." + fact.key));
  for (const auto& version : spec.versions.members) {
    if (version.key != join_version) all.push_back(unstarted(version.key));
  }
  if (spec.voters && !spec.voters->log.empty()) all.push_back(unmatched("voters.log"));
  if (!spec.highlight.empty()) all.push_back(unmatched("highlight"));
  return all;
}

Launch client_launch(const Launch& server, const ClientSpec& client) {
  // A value with a placeholder describes one of the servers.
  static const Regex placeholder(R"((^|[^$])\{[A-Za-z_])");
  std::map<std::string, std::string> variables = server.variables;
  std::erase_if(variables,
                [](const auto& each) { return placeholder.search(each.second).has_value(); });
  return {.command = client.program,
          .directory = server.directory,
          .timeout = server.timeout,
          .environment = server.environment,
          .variables = variables,
          .threads = true,
          .client_of = server.server,
          .search_path = server.search_path};
}

bool is_known_server(std::string_view name) {
  constexpr std::string_view known[] = {"etcd",  "haproxy",        "nats-server",
                                        "nginx", "redis-sentinel", "redis-server"};
  return std::ranges::contains(known, name);
}

Hello hello_of_server(const Launch& launch, const ServerSpec& spec) {
  Hello hello;
  hello.name = server_name(launch);
  hello.timers = {std::string(sleep_timer)};
  hello.max_timeout = spec.max_timeout;
  hello.handles_stop = true;
  hello.non_voters_stand = true;  // A log may not show that its node has become a voter.
  hello.handles_write_errors = spec.handles_write_errors;
  hello.linearizable = spec.consistency == ServerSpec{}.consistency;
  if (!hello.linearizable) hello.consistency = spec.consistency;
  for (const auto& [name, values, at] : spec.vary.members)
    hello.vary.push_back({name, parsed(to_json(values)).children});
  for (const auto& goal : spec.coverage.members)
    hello.goals.push_back({Blob(goal.key).bytes(), ""});
  for (const auto& [name, pattern, at] : spec.facts.members) {
    if (find_fact_kind(name, fields_of(pattern)) == nullptr)
      hello.events.push_back(Blob(name).bytes());
  }
  if (!spec.client) return hello;
  if (!spec.client->program.empty())
    hello.operations = Program::of(client_launch(launch, *spec.client)).hello().operations;
  for (const auto& each : spec.client->operations.members)
    hello.operations.push_back(operation_named(each.key));
  for (const Administration each : commands_of_servers) {
    if (spec.client->commands.find(name_of(each)) != nullptr) hello.commands.push_back(each);
  }
  if (!hello.commands.empty()) hello.operations.push_back(Operation::administer);
  return hello;
}

}  // namespace ballast::external
