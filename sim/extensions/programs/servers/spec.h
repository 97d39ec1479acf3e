// The keys of a group that runs an unmodified server; see scenarios/guide/how-to/servers.md.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/type_info.h"
#include "sim/extensions/programs/host/setup.h"
#include "sim/extensions/programs/program.h"
#include "sim/extensions/programs/regex.h"

namespace ballast::external {

// A list of lines. Reading the scenario's file puts one in the place of a file's name.
struct FileLines {
  std::string text;
};
bool read(const Value& v, FileLines& out, Reader& r, const Limits& = {});
TypeInfo make_type_info(Type<FileLines>, const Limits&);

// An object whose keys the user chooses. Reading changes the members that exist already.
template <class T>
struct Named {
  struct Member {
    std::string key;
    T value;
    Position at;
  };
  std::vector<Member> members;

  const T* find(std::string_view key) const {
    const auto found = std::ranges::find(members, key, &Member::key);
    return found == members.end() ? nullptr : &found->value;
  }
  friend bool read(const Value& v, Named& out, Reader& r, const Limits& = {}) {
    bool good = true;
    const auto read_one = [&](std::string_view key, const Value& value) {
      auto found = std::ranges::find(out.members, key, &Member::key);
      if (found == out.members.end()) found = out.members.insert(found, {std::string(key), {}, {}});
      found->at = value.key_at;
      good = read(value, found->value, r) && good;
    };
    return for_each_member(v, r, read_one) && good;
  }
  // Only the default is ever written, for the help. A result keeps the JSON that the user wrote.
  friend void write_json(JsonWriter& w, const Named&) { w.begin_object().end_object(); }
  friend TypeInfo make_type_info(Type<Named>, const Limits&) {
    return TypeInfo::map_of(type_info<T>());
  }
};

// A scenario gives a list of paths, or an object with the source of each path on the node.
struct RealFileList {
  std::vector<RealFile> files;
};
bool read(const Value& v, RealFileList& out, Reader& r, const Limits& = {});
// Only the default is ever written, as for Named.
inline void write_json(JsonWriter& w, const RealFileList&) { w.begin_array().end_array(); }
TypeInfo make_type_info(Type<RealFileList>, const Limits&);

struct OperationSpec {
  std::string send;
  std::string body;
  Regex value;
  Regex absent;
  bool needs_member_id() const { return (send + body).find("{member_id}") != std::string::npos; }
  static constexpr std::string_view name = "operation";
  static constexpr auto fields = Fields{
      field("send", &OperationSpec::send,
            "The method and path of HTTP, or the command of RESP, with {key}, {value} and "
            "{expected}, or for a custom operation {other_key}."),
      field("body", &OperationSpec::body,
            "The body of an HTTP request, with the same placeholders."),
      field("value", &OperationSpec::value,
            "Finds the result in a successful answer: the number in its first group, or 1 if it "
            "has no group."),
      field(
          "absent", &OperationSpec::absent,
          "Matches the other answers that mean success with the result 0, as for a missing key.")};
};

struct SentinelSpec {
  std::string group;
  std::string master;
  Port port = 26379;
  static constexpr std::string_view name = "sentinel";
  static constexpr auto fields =
      Fields{field("group", &SentinelSpec::group, "The group of the Sentinels.").needed(),
             field("master", &SentinelSpec::master, "The name under which they monitor the master.")
                 .needed(),
             field("port", &SentinelSpec::port, "Their port.").at_least(1)};
};

// The entries of ClientSpec::commands, beside the names of Administration.
inline constexpr std::string_view list_members_command = "list_members";
inline constexpr std::string_view promote_command = "promote";

BALLAST_ENUM(WireProtocol, http, resp);
BALLAST_ENUM(ClientPreset, etcd, redis, http);

struct ClientSpec {
  std::optional<ClientPreset> like;
  WireProtocol protocol = WireProtocol::http;
  Port port = 80;
  Named<OperationSpec> operations;
  Named<OperationSpec> commands;
  Regex failed;
  bool base64 = false;
  std::uint64_t max_value_size = 0;
  std::vector<std::string> headers;
  std::vector<std::string> on_connect;
  std::optional<Duration> max_age;
  std::string source;
  std::optional<SentinelSpec> sentinel;
  std::string program;
  static constexpr std::string_view name = "client";
  static constexpr auto fields = Fields{
      field("like", &ClientSpec::like,
            "A preset, which the other keys change. http sends jobs to a proxy."),
      field("protocol", &ClientSpec::protocol, "HTTP/1.1, or the protocol of Redis."),
      field("port", &ClientSpec::port, "The server's port.").at_least(1),
      field("operations", &ClientSpec::operations,
            "The operations that the server serves, by name. A name that is not built in, "
            "such as \"transfer\", is a custom operation."),
      field("commands", &ClientSpec::commands,
            "The requests for the commands of the fault `administer`, by name. {name}, {address} "
            "and {number} stand for the command's node. So does {member_id}, for which the client "
            "first sends list_members; its `value` has the groups `id` and `node`. If there is a "
            "promote, it replaces add_voter for a node in that list."),
      field("failed", &ClientSpec::failed,
            "Matches the answers, of any status, after which an update has certainly not "
            "happened. After any other error, its outcome is unknown."),
      field("base64", &ClientSpec::base64,
            "Whether keys and values travel in base64. {raw_expected} is never encoded."),
      field("max_value_size", &ClientSpec::max_value_size,
            "Gives the values very different sizes, up to this many bytes, by leading zeros. "
            "A value has the same size in {value} and {expected}.")
          .at_most(1 << 24),
      field("headers", &ClientSpec::headers, "Further lines of each HTTP request."),
      field("on_connect", &ClientSpec::on_connect,
            "Commands of RESP for each new connection, such as AUTH."),
      field("max_age", &ClientSpec::max_age,
            "The age up to which a connection takes a further request; 0s for a connection "
            "of its own each time."),
      field("source", &ClientSpec::source,
            "The address from which a request seems to come, such as \"10.9.0.{key}\"."),
      field("sentinel", &ClientSpec::sentinel,
            "Asks a Sentinel for the master before each new connection."),
      field("program", &ClientSpec::program,
            "In place of all other keys: the command of your own client. Each client's node "
            "runs it, with threads and sockets.")};
};
// The name of a preset stands for {"like": NAME}.
bool read(const Value& v, ClientSpec& out, Reader& r, const Limits& = {});
TypeInfo make_type_info(Type<ClientSpec>, const Limits&);

struct ReadySpec {
  Regex log;
  Port port = 0;
  std::string command;
  Duration within{60'000'000'000};
  bool is_at_once = false;  // The JSON is `true` in place of an object.
  static constexpr std::string_view name = "ready";
  static constexpr auto fields =
      Fields{field("log", &ReadySpec::log, "A line of the log must match this."),
             field("port", &ReadySpec::port,
                   "This port must be open. With 0: that of the built-in client, or else any."),
             field("command", &ReadySpec::command,
                   "This command must succeed on the node. It is repeated until it does."),
             field("within", &ReadySpec::within,
                   "The simulated time after which a server that is not ready is an error.")
                 .at_least(1)};
};
bool read(const Value& v, ReadySpec& out, Reader& r, const Limits& = {});
TypeInfo make_type_info(Type<ReadySpec>, const Limits&);

// The JSON is "all", a number, or an object with `log`.
struct VotersSpec {
  static constexpr std::uint32_t all = ~std::uint32_t{0};
  std::uint32_t first = 0;
  Regex log;
  static constexpr std::string_view name = "voters";
  static constexpr auto fields = Fields{
      field("log", &VotersSpec::log,
            "Matches once for each voter in a line that lists them all. Its first group is the "
            "voter's name or address.")
          .needed()};
};
bool read(const Value& v, VotersSpec& out, Reader& r, const Limits& = {});
TypeInfo make_type_info(Type<VotersSpec>, const Limits&);

// The key `join` becomes a version of this name.
inline constexpr std::string_view join_version = "(join)";

// The value of a placeholder. As in a group's `config`, a number or a truth value stands for its
// JSON.
struct PlaceholderValue {
  std::string text;
};
std::string placeholder_text(const Value& value);
bool read(const Value& v, PlaceholderValue& out, Reader& r, const Limits& = {});
TypeInfo make_type_info(Type<PlaceholderValue>, const Limits&);

struct VersionSpec {
  std::string server;
  Named<PlaceholderValue> config;
  static constexpr std::string_view name = "version";
  static constexpr auto fields = Fields{
      field("server", &VersionSpec::server,
            "The command of this version; by default that of the group."),
      field("config", &VersionSpec::config,
            "Other values for placeholders. Each file whose text changes with them is replaced.")};
};

// The context of the conditions of ServerSpec; see sim/protocol/notes.h.
struct ServerFacts {
  bool is_asked = false;
  bool has_minority = false;
};

struct ServerSpec {
  Named<FileLines> files;
  RealFileList real_files;
  std::vector<std::string> volumes;
  Named<std::string> hosts;
  ReadySpec ready;
  std::vector<std::string> after;
  bool runs_once = false;
  Named<Regex> roles;
  std::optional<VotersSpec> voters;
  std::string join;
  Named<Regex> facts;
  Named<Regex> never_logs;
  Regex highlight;
  Named<Regex> coverage;
  std::optional<ClientSpec> client;
  Duration max_timeout{2'000'000'000};
  std::string consistency = "linearizable";
  Named<std::vector<std::string>> vary;
  Named<VersionSpec> versions;
  std::optional<Duration> restart;
  bool handles_write_errors = false;
  bool handles_corruption = false;
  FileSystem file_system = FileSystem::ext4;
  // Whether a pattern of `roles` or `facts` shows who leads.
  bool states_leader() const;
  // Whether the node with this place in its group, from 0, begins outside the cluster.
  bool is_spare(std::size_t index) const {
    return voters && voters->first > 0 && index >= voters->first;
  }
  // 0 for any port.
  Port awaited_port() const {
    return ready.port == 0 && client && client->program.empty() ? client->port : ready.port;
  }
  static constexpr std::string_view name = "server";
  static constexpr auto fields = Fields{
      field("files", &ServerSpec::files,
            "For a server: its files by path, each as a list of lines or as the name of a "
            "template. A path that ends with / is a folder."),
      field(
          "real_files", &ServerSpec::real_files,
          "For a server: files and folders of this machine of which each node gets a copy, at the "
          "same path or, with {\"/opt/app\": \"build\"}, at another. Otherwise it sees only "
          "software, and the files that its command names."),
      field(
          "volumes", &ServerSpec::volumes,
          "For a server: folders that are file systems of their own, beside those that its image "
          "declares. Each begins with what the image has there. A file of the scenario may be one "
          "too; it then cannot be renamed, removed or replaced. A path that ends in :ro is "
          "read-only."),
      field("hosts", &ServerSpec::hosts,
            "For a server: further names and addresses, each with the node or the group that has "
            "it: {\"db1\": \"n1\", \"127.0.0.1:8001\": \"n2\"}. All nodes know them."),
      field("ready", &ServerSpec::ready,
            "For a server: the sign that it is ready, or true if it is ready at once."),
      field(
          "after", &ServerSpec::after,
          "For a server: the groups whose nodes must all have been ready before it first starts."),
      field("runs_once", &ServerSpec::runs_once,
            "For a server: whether it is meant to end with exit code 0, as a migration is. It is "
            "not started again, and is ready only then, unless `ready` is true."),
      field("roles", &ServerSpec::roles,
            "For a server: the pattern of the log line with which it takes each role. A group "
            "named term gives the term."),
      field("voters", &ServerSpec::voters,
            "For a server: which nodes vote. With \"all\" or a number, so many vote at first, and "
            "only the operator's commands change that. With `log`, the server's log tells. "
            "Without it, only a stall of all nodes violates `liveness`."),
      field("join", &ServerSpec::join,
            "For a server: the command that replaces `server` on a node beyond the first `voters`, "
            "and on one that has ended after its removal. It should wait until the node is added."),
      field("facts", &ServerSpec::facts,
            "For a server: the pattern of the log line that states each fact, with a named group "
            "for each field. Any name and fields of your own make a user event."),
      field("never_logs", &ServerSpec::never_logs,
            "For a server: patterns by name that no line of its log may match, as in {\"data "
            "race\": \"DATA RACE\"}. A match violates `assertion`."),
      field("highlight", &ServerSpec::highlight,
            "For a server: the pattern of further log lines that a story should quote."),
      field("coverage", &ServerSpec::coverage,
            "For a server: up to 64 coverage goals by name, each with the pattern of the log line "
            "that reaches it. A sweep lists the goals that no run has reached."),
      field("client", &ServerSpec::client, "For a server: how the workload's requests reach it.")
          .only_if(&ServerFacts::is_asked, "no workload asks this group"),
      field("max_timeout", &ServerSpec::max_timeout,
            "For a server: its longest timeout for a silent peer. Random faults scale with it.")
          .at_least(1'000'000)
          .at_most(86'400'000'000'000),
      field("consistency", &ServerSpec::consistency, "For a server: the model that it promises."),
      field("vary", &ServerSpec::vary,
            "For a server: the values that a sweep may give to placeholders. Other runs get the "
            "first."),
      field(
          "versions", &ServerSpec::versions,
          "For a server: other commands or configurations by name. The `version` of a `stop` or a "
          "`rolling_restart` brings a node back as one of them, with its data."),
      field("restart", &ServerSpec::restart,
            "For a server: the time after which it is started again if it ends by itself. With "
            "null, that is a violation.")
          .at_least(1'000'000),
      field("handles_write_errors", &ServerSpec::handles_write_errors,
            "For a server: whether a disk error makes its fsync fail, after which it may end. "
            "Otherwise the node crashes."),
      field("handles_corruption", &ServerSpec::handles_corruption,
            "For a server: whether the group promises right answers although files of a minority "
            "are damaged. Sweeps then flip bits and truncate files, and a damaged server may end.")
          .only_if(&ServerFacts::has_minority,
                   "sweeps damage only a minority, which needs three nodes"),
      field("file_system", &ServerSpec::file_system,
            "For a server: the guarantees in a power loss. posix promises only what was synced.")};
};

// Reads these keys of a group, and returns them as JSON for Launch::server. Nothing after an error.
std::optional<std::string> read_server(const Value& group, ObjectReader& object, Reader& r);
// Returns the names of the groups, each once. Two alternatives of a pattern may use the same name.
std::vector<std::string> fields_of(const Regex& pattern);
// Both REQUIRE the launch of a server. The name is that of its executable.
ServerSpec server_of(const Launch& launch);
std::string server_name(const Launch& launch);
// The words for a file of `files` that no node has opened, and for a pattern such as
// "facts.elected" that no line has matched; see ProgramReport.
std::string unopened(std::string_view file);
std::string unmatched(std::string_view pattern);
std::string unstarted(std::string_view version);
// The words for all files, patterns and versions of a server.
std::vector<std::string> usable_settings(const ServerSpec& spec);
// The launch of the user's own client.
Launch client_launch(const Launch& server, const ClientSpec& client);
// Whether Ballast is tested with this server. Its `files` are then configuration, and no code.
bool is_known_server(std::string_view name);
// Stands for the answer that a server cannot give. Throws ProgramError.
Hello hello_of_server(const Launch& launch, const ServerSpec& spec);

}  // namespace ballast::external
