#include "sim/replay/node_report.h"

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/output/text/json_text.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

// One subject of a report, such as the timers.
struct Section {
  std::string label;
  std::vector<std::string> lines = {};
  std::vector<ResultRow> rows = {};
};

template <class Write>
std::string object_json(JsonWriter::Style style, const Write& write_members) {
  std::string json;
  JsonWriter w(json, style);
  write_members(w.begin_object());
  w.end_object();
  return json;
}

std::string status_of(NodeId node, const World& world) {
  const Machine& machine = world.machine(node);
  if (machine.is_up())
    return machine.is_paused() ? "paused" : machine.is_stopping() ? "stopping" : "up";
  return machine.incarnation() ? "down" : "not started";
}

Section timers_of(NodeId node, const World& world) {
  Section section{"timers"};
  for (const Timers::Timer& timer : world.timers().armed(node)) {
    const std::string_view name = world.process(node).timer_name(timer.kind);
    const std::string what = name == sleep_timer ? "the first of its threads wakes" : visible(name);
    section.lines.push_back(formatted("{}{} at {}", what,
                                      timer.key == 0 ? "" : formatted(" {}", timer.key),
                                      to_microsecond_text(timer.deadline)));
    section.rows.push_back({{"timer", name}, {"key", timer.key}, {"due", timer.deadline - Time{}}});
  }
  return section;
}

Section sockets_section(const std::vector<OpenSocket>& sockets) {
  Section section{"connections"};
  for (const OpenSocket& each : sockets) {
    const std::string unread = each.state == "listening"
                                   ? counted(each.unread, "connection") + " not accepted"
                                   : counted(each.unread, "byte") + " unread";
    const std::string ends =
        joined({each.protocol, each.local, each.peer.empty() ? "" : "to", each.peer}, " ");
    section.lines.push_back(joined({ends, each.state, each.unread == 0 ? "" : unread}));
    section.rows.push_back({{"protocol", each.protocol},
                            {"state", each.state},
                            {"local", each.local},
                            {"peer", each.peer},
                            {"unread", each.unread}});
  }
  return section;
}

Section connections_of(NodeId node, const World& world) {
  if (const ProgramView* program = world.process(node).program()) {
    if (const auto sockets = program->sockets()) return sockets_section(*sockets);
  }
  Section section{"connections"};
  for (const Tcp::End& end : world.tcp().ends_at(node)) {
    section.lines.push_back(
        joined({"tcp to " + world.name(end.peer), std::string(end.state),
                end.undelivered == 0 ? "" : counted(end.undelivered, "byte") + " not delivered"}));
    section.rows.push_back({{"protocol", "tcp"},
                            {"state", end.state},
                            {"peer", world.name(end.peer)},
                            {"undelivered", end.undelivered}});
  }
  return section;
}

Section unsynced_of(NodeId node, const World& world, Time at) {
  Section section{"unsynced"};
  const Process& process = world.process(node);
  const DiskMoment disk = disk_moment_of(node, world, at);
  for (std::uint64_t index = disk.durable; index < process.journal_size(); ++index) {
    const std::string_view name = process.record_name(index);
    if (process.program() != nullptr && process.program()->is_file_change(name)) continue;
    const std::string json = object_json(JsonWriter::Style::compact,
                                         [&](JsonWriter& w) { process.write_record(index, w); });
    section.lines.push_back(visible(formatted("{} {}", name, json)));
    section.rows.push_back({{"record", name}, {"fields", json_cell(json)}});
  }
  if (process.program() == nullptr) return section;
  for (const UnsyncedFile& file : process.program()->unsynced_files(disk)) {
    section.lines.push_back(
        formatted("{}: {}", file.path,
                  joined({file.naming, file.is_resized ? "resized" : "",
                          file.bytes == 0 ? "" : counted(file.bytes, "byte") + " written"})));
    section.rows.push_back({{"file", file.path},
                            {"naming", file.naming},
                            {"resized", file.is_resized},
                            {"bytes", file.bytes}});
  }
  return section;
}

}  // namespace

DiskMoment disk_moment_of(NodeId node, const World& world, Time at) {
  const Machine& machine = world.machine(node);
  return {machine.disk.durable(), machine.clock.monotonic(machine.clock.local(at))};
}

NodeReport report_on(NodeId node, const World& world, Time at, const Names& names) {
  const auto state_json = [&](JsonWriter::Style style) {
    return object_json(style, [&](JsonWriter& w) {
      if (world.is_up(node)) world.process(node).write_state(w);
    });
  };
  std::vector<std::string> conditions;
  for (const ActiveCondition& each : world.conditions(node)) conditions.emplace_back(each.name);
  const std::string status = status_of(node, world);
  const std::string state = state_json(JsonWriter::Style::compact);
  NodeReport report{joined({joined({status, joined(conditions)}),
                            state_text(state_json(JsonWriter::Style::typed), names)},
                           ": "),
                    {{"status", joined({status, joined(conditions)})}},
                    {{"node", names.of(node)},
                     {"status", status},
                     {"conditions", json_cell(to_json(conditions))},
                     {"state", json_cell(state)}}};
  Problems ignored;
  const Value members = parse_json(state, "", ignored).value_or(Value{});
  for (const Value& member : members.children)
    report.details.push_back({"state", visible(formatted("{} {}", member.key, to_json(member)))});
  for (const Section& each :
       {timers_of(node, world), connections_of(node, world), unsynced_of(node, world, at)}) {
    for (const std::string& line : each.lines) report.details.push_back({each.label, line});
    if (each.lines.empty()) report.details.push_back({each.label, "none"});
    report.data.emplace_back(each.label, list_cell(each.rows));
  }
  return report;
}

}  // namespace ballast
