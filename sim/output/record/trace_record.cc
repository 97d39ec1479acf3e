#include "sim/output/record/trace_record.h"

#include "sim/base/escape.h"
#include "sim/kernel/world.h"
#include "sim/output/record/field_texts.h"
#include "sim/output/text/json_text.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

// The user's assertions have names. Any other rule is known only by its sentence.
std::string assertion_name(const Occurrence& failed) {
  const std::string& name = failed.broken_rule->promise;
  if (failed.broken_rule->rule == command_failed) return name + " succeeds";
  return name.empty() ? std::string(failed.sentence) : visible(name);
}

std::string message(const Occurrence& seen, const World& world, const Names& names) {
  const AnyPool& pool = world.pools()[seen.payload];
  std::string json;
  JsonWriter w(json, JsonWriter::Style::typed);
  w.begin_object();
  pool.write_members(seen.payload.slot, w);
  w.end_object();
  return message_text(pool.message_name(seen.payload.slot), json, names);
}

template <class NameOf>
std::vector<std::string> short_list(const NodeSet& nodes, const NameOf& name_of) {
  constexpr std::uint32_t longest_list = 16;
  std::vector<std::string> names;
  const auto bounds = nodes.bounds();
  for (std::size_t i = 0; i < bounds.size(); i += 2) {
    if (bounds[i + 1] - bounds[i] > longest_list) {
      names.push_back(formatted("{}..{}", name_of({bounds[i]}), name_of({bounds[i + 1] - 1})));
    } else {
      for (std::uint32_t node = bounds[i]; node < bounds[i + 1]; ++node)
        names.push_back(name_of({node}));
    }
  }
  return names;
}

std::string links_text(const LinkSet& links, const Names& names) {
  const auto side = [&](const NodeSet& nodes) {
    return joined(short_list(nodes, [&](NodeId node) { return names.of(node); }), " ");
  };
  std::vector<std::string> parts;
  for (const LinkBlock& block : links.blocks())
    parts.push_back(formatted("from {} to {}", side(block.from), side(block.to)));
  return "the links " + first_few(parts, 6);
}

std::string subject_of(const Occurrence& seen, const World& world, const Names& names) {
  if ((mask_of(seen.what) & with_message) != 0) return message(seen, world, names);
  if (seen.what == OccurrenceKind::stated) return names.words(*seen.fact);
  if (seen.what == OccurrenceKind::assertion_failed) return assertion_name(seen);
  if (seen.what != OccurrenceKind::fired) return {};
  return std::string(world.process(seen.node).timer_name(seen.timer));
}

}  // namespace

std::vector<std::string> node_names(const NodeSet& nodes, const World& world) {
  return short_list(nodes, [&](NodeId node) { return world.name(node); });
}

std::string occurrence_text(const Occurrence& seen, const World& world, const Names& names) {
  return occurrence_text(seen, subject_of(seen, world, names), names);
}

std::string occurrence_text(const Occurrence& seen, const std::string& subject,
                            const Names& names) {
  const std::string name(name_of(seen.what));
  switch (seen.what) {
    case OccurrenceKind::received:
      return "received " + subject + " from " + names.of(seen.peer);
    case OccurrenceKind::sent:
      return "sent " + subject + " to " + names.of(seen.peer);
    case OccurrenceKind::dropped:
      return subject + " to " + names.of(seen.peer) + " will not arrive (" +
             std::string(name_of(seen.reason)) + ")";
    case OccurrenceKind::retransmitted:
      return "TCP retransmitted to " + names.of(seen.peer);
    case OccurrenceKind::fired:
      return subject == sleep_timer ? "woke from a sleep"
                                    : formatted("timer \"{}\" fired", subject);
    case OccurrenceKind::logged:
      return formatted("logged: {}", seen.sentence);
    case OccurrenceKind::stated:
      return subject;
    case OccurrenceKind::persisted:
    case OccurrenceKind::crashed:
      if (seen.is_exit) return "exited";
      if (!seen.sentence.empty()) return formatted("{}, {}", name, seen.sentence);
      return name + ", " + with_commas(seen.records) +
             (seen.what == OccurrenceKind::crashed ? " records lost" : " records");
    case OccurrenceKind::assertion_failed:
      return "failed the assertion \"" + subject + "\"";
    case OccurrenceKind::cut:
    case OccurrenceKind::healed:
      return formatted("{} {}", name, links_text(*seen.links, names));
    case OccurrenceKind::imposed:
    case OccurrenceKind::lifted:
      if (seen.condition == nullptr) return name + " \"" + std::string(seen.sentence) + "\"";
      return formatted("{} \"{}\" on {}", name, name_of(*seen.condition),
                       links_text(*seen.links, names));
    case OccurrenceKind::corrupted:
      return "a message to " + names.of(seen.peer) + " is damaged on its way, to " + subject;
    case OccurrenceKind::damaged:
      return "record " + with_commas(seen.records) + " of its disk: " + std::string(seen.sentence);
    case OccurrenceKind::refused:
      return "does not start: record " + with_commas(seen.records) + " is unreadable";
    case OccurrenceKind::clock_set:
      return name + " by " + to_text(seen.step);
    case OccurrenceKind::booted:
    case OccurrenceKind::finished:
    case OccurrenceKind::held_up:
    case OccurrenceKind::handled:
    case OccurrenceKind::impending:
    case OccurrenceKind::flushed:
    case OccurrenceKind::paused:
    case OccurrenceKind::resumed:
      break;
  }
  return name;
}

TraceRecord TraceRecord::of(const Occurrence& seen) {
  TraceRecord record;
  record.what = seen.what;
  record.event = seen.event;
  record.cause = seen.cause;
  record.at = seen.at;
  record.node = seen.node;
  record.incarnation = seen.incarnation;
  record.peer = seen.peer;
  record.message = seen.message;
  record.reason = seen.reason;
  record.records = seen.records;
  record.is_kill = seen.is_kill;
  record.is_exit = seen.is_exit;
  record.replaces_journal = seen.replaces_journal;
  record.is_notable = seen.is_notable;
  if (seen.delivery != nullptr) record.arrivals = seen.delivery->arrivals;
  if (seen.fact != nullptr) record.fact = *seen.fact;
  return record;
}

TraceRecord TraceRecord::of(const Occurrence& seen, const World& world, JsonWriter::Style style) {
  TraceRecord record = of(seen);
  if (seen.fact != nullptr) {
    if (const UserEvent* event = user_event_of(*seen.fact))
      record.user_event = event->shared_from_this();
    record.name = seen.fact->name();
  } else if (seen.message != 0) {
    const AnyPool& pool = world.pools()[seen.payload];
    record.name = pool.message_name(seen.payload.slot);
    JsonWriter w(record.json, style);
    pool.write_members(seen.payload.slot, w.begin_object());
    w.end_object();
  } else if (seen.what == OccurrenceKind::fired) {
    record.name = world.process(seen.node).timer_name(seen.timer);
  } else if (seen.what == OccurrenceKind::assertion_failed) {
    record.name = assertion_name(seen);
  } else {
    record.name = seen.condition == nullptr ? seen.sentence : name_of(*seen.condition);
  }
  return record;
}

}  // namespace ballast
