#include "sim/output/record/trace.h"

#include <charconv>
#include <ostream>
#include <variant>

#include "sim/base/describe.h"
#include "sim/kernel/world.h"
#include "sim/output/record/trace_record.h"
#include "sim/output/text/json_changes.h"
#include "sim/stored/formats.h"

namespace ballast {
namespace {

constexpr std::size_t chunk_bytes = std::size_t{1} << 20;

constexpr OccurrenceMask of_facts =
    traced_faults | mask_of(OccurrenceKind::booted) | mask_of(OccurrenceKind::stated) |
    mask_of(OccurrenceKind::logged) | mask_of(OccurrenceKind::assertion_failed);
constexpr OccurrenceMask of_messages =
    of_facts | mask_of(OccurrenceKind::sent) | mask_of(OccurrenceKind::received) |
    mask_of(OccurrenceKind::dropped) | mask_of(OccurrenceKind::corrupted) |
    mask_of(OccurrenceKind::retransmitted);

// All records share one prefix format. Formatting it dominates the cost, so it is done by hand.
void append(std::string& out, std::string_view key, std::uint64_t number) {
  out += key;
  char digits[20];
  const auto end = std::to_chars(digits, digits + sizeof digits, number);
  out.append(digits, static_cast<std::size_t>(end.ptr - digits));
}

// A name that needs no escaping, as those of nodes, messages and enumerators.
void append(std::string& out, std::string_view key, std::string_view name) {
  out += key;
  out += name;
  out += '"';
}

void append_records(std::string& out, const World& world, NodeId node, std::uint64_t count) {
  const Process& process = world.process(node);
  out += ",\"records\":";
  JsonWriter w(out);
  w.begin_array();
  const std::uint64_t size = world.machine(node).disk.written();
  for (std::uint64_t i = size - count; i < size; ++i) {
    w.begin_object().key(process.record_name(i)).begin_object();
    process.write_record(i, w);
    w.end_object().end_object();
  }
  w.end_array();
}

void append_links(std::string& out, const LinkSet& links, const World& world) {
  JsonWriter w(out += ",\"links\":");
  w.begin_array();
  for (const LinkBlock& block : links.blocks()) {
    write_json(w.begin_object().key("from"), node_names(block.from, world));
    write_json(w.key("to"), node_names(block.to, world));
    w.end_object();
  }
  w.end_array();
}

// A condition of links with its options, or one of a node by its name.
void append_condition(std::string& out, const Occurrence& seen, const World& world) {
  if (seen.condition == nullptr) {
    append(out, ",\"name\":\"", seen.sentence);
    return;
  }
  append_links(out, *seen.links, world);
  append(out, ",\"name\":\"", name_of(*seen.condition));
  JsonWriter w(out += ",\"fields\":");
  std::visit([&](const auto& held) { write_json(w, held); }, *seen.condition);
}

void append_message(std::string& out, const Occurrence& seen, const World& world,
                    std::string_view fields) {
  append(out, ",\"peer\":\"", world.name(seen.peer));
  append(out, ",\"message\":", seen.message);
  append(out, ",\"name\":\"", world.pools()[seen.payload].message_name(seen.payload.slot));
  if (seen.what == OccurrenceKind::dropped) {
    append(out, ",\"reason\":\"", name_of(seen.reason));
  } else {
    out.append(",\"fields\":").append(fields);
  }
}

}  // namespace

void append_trace_details(std::string& out, const Occurrence& seen, const World& world,
                          std::string_view fields) {
  switch (seen.what) {
    case OccurrenceKind::sent:
    case OccurrenceKind::received:
    case OccurrenceKind::dropped:
    case OccurrenceKind::corrupted:
      return append_message(out, seen, world, fields);
    case OccurrenceKind::stated:
      append(out, ",\"name\":\"", seen.fact->name());
      out.append(",\"fields\":").append(fields);
      return;
    case OccurrenceKind::retransmitted:
      return append(out, ",\"peer\":\"", world.name(seen.peer));
    case OccurrenceKind::fired:
      append(out, ",\"timer\":\"", world.process(seen.node).timer_name(seen.timer));
      if (seen.timer_key != 0) append(out, ",\"key\":", seen.timer_key);
      return;
    case OccurrenceKind::persisted:
      if (seen.replaces_journal) out += ",\"replaces\":true";
      return append_records(out, world, seen.node, seen.records);
    case OccurrenceKind::assertion_failed:
      JsonWriter(out += ",\"code\":").value(seen.broken_rule->rule.code);
      JsonWriter(out += ",\"assertion\":").value(seen.sentence);
      return;
    case OccurrenceKind::logged:
      JsonWriter(out += ",\"line\":").value(seen.sentence);
      return;
    case OccurrenceKind::crashed:
      append(out, ",\"lost\":", seen.records);
      if (seen.is_exit) out += ",\"exited\":true";
      if (seen.is_kill) out += ",\"killed\":true";
      if (!seen.sentence.empty()) JsonWriter(out += ",\"files\":").value(seen.sentence);
      return;
    case OccurrenceKind::cut:
    case OccurrenceKind::healed:
      return append_links(out, *seen.links, world);
    case OccurrenceKind::imposed:
    case OccurrenceKind::lifted:
      return append_condition(out, seen, world);
    case OccurrenceKind::clock_set:
      JsonWriter(out += ",\"step\":").value(seen.step.ns);
      return;
    case OccurrenceKind::damaged:
      JsonWriter(out += ",\"how\":").value(seen.sentence);
      append(out, ",\"record\":", seen.records);
      return;
    case OccurrenceKind::refused:
      append(out, ",\"record\":", seen.records);
      return;
    case OccurrenceKind::booted:
    case OccurrenceKind::finished:
    case OccurrenceKind::held_up:
    case OccurrenceKind::handled:
    case OccurrenceKind::impending:
    case OccurrenceKind::flushed:
    case OccurrenceKind::paused:
    case OccurrenceKind::resumed:
      return;
  }
}

OccurrenceMask traced_occurrences(TraceLevel level) {
  switch (level) {
    case TraceLevel::none:
      return 0;
    case TraceLevel::facts:
      return of_facts;
    case TraceLevel::messages:
      return of_messages;
    case TraceLevel::full:
      return all_occurrences | mask_of(OccurrenceKind::handled);
  }
  return 0;
}

void TraceSink::begin(const Scenario& scenario, const World& world) {
  states_.resize(world.node_count());
  JsonWriter w(about_);
  w.begin_object().member("seq", 0).member("what", "trace").member("format", present_formats.trace);
  w.member("scenario", std::string_view(scenario.name)).member("seed", scenario.seed);
  w.member("level", name_of(level_));
  w.key("nodes").begin_object();
  for (std::uint32_t i = 1; i <= world.node_count(); ++i) {
    w.member(world.name({i}), world.process({i}).algorithm());
  }
  w.end_object();
}

void TraceSink::see(const Occurrence& seen, const World& world, std::string_view fields) {
  const bool keeps = keeps_next();
  survey_.count(seen);
  if (!keeps) return;
  ++kept_;
  if (records() == selection_.windows[window_].end) ++window_;
  // The last record of a chunk ends beyond chunk_bytes.
  if (chunks_.empty() || chunks_.back().size() >= chunk_bytes)
    chunks_.emplace_back().reserve(chunk_bytes + chunk_bytes / 16);
  std::string& out = chunks_.back();
  const std::size_t begin = out.size();
  append(out, "{\"seq\":", records());
  append_origin(out, seen, world);
  append(out, ",\"what\":\"", name_of(seen.what));
  append_trace_details(out, seen, world, fields);
  if (!seen.state.empty()) append_state(out, seen);
  out += "}\n";
  bytes_kept_ += out.size() - begin;
}

void TraceSink::append_origin(std::string& out, const Occurrence& seen, const World& world) {
  const std::tuple origin(seen.at, seen.event, seen.cause, seen.node, seen.incarnation);
  if (origin != origin_) {
    origin_ = origin;
    origin_text_.clear();
    append(origin_text_, ",\"time\":", static_cast<std::uint64_t>(seen.at.ns));
    append(origin_text_, ",\"event\":", seen.event.value);
    append(origin_text_, ",\"cause\":", seen.cause.value);
    append(origin_text_, ",\"node\":\"", world.name(seen.node));
    append(origin_text_, ",\"incarnation\":", seen.incarnation.value);
  }
  out += origin_text_;
}

void TraceSink::append_state(std::string& out, const Occurrence& seen) {
  std::string& last = states_[seen.node.value - 1];
  const bool may_shorten =
      level_ != TraceLevel::full && !last.empty() && seen.what != OccurrenceKind::booted;
  if (may_shorten && seen.state == last) return;
  const std::size_t end = out.size();
  if (!may_shorten || !append_changes(out += ",\"changed\":", last, seen.state)) {
    out.resize(end);
    out.append(",\"state\":").append(seen.state);
  }
  last = seen.state;
}

void TraceSink::write(std::ostream& out) const {
  std::string line = about_;
  append(line, ",\"records\":", kept_);
  append(line, ",\"left_out\":", left_out());
  out << line << "}\n";
  for (const std::string& chunk : chunks_) {
    out.write(chunk.data(), static_cast<std::streamsize>(chunk.size()));
  }
}

}  // namespace ballast
