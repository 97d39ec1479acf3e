// Perfetto's native format: a sequence of TracePacket messages in protobuf's wire format.
#include <charconv>

#include "sim/base/escape.h"
#include "sim/extensions/observability/exports/formats.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace perfetto {
namespace {

// The field numbers of perfetto_trace.proto.
enum TraceField : unsigned { packet = 1 };
enum PacketField : unsigned {
  timestamp = 8,
  sequence_id = 10,
  track_event = 11,
  track_descriptor = 60
};
enum TrackField : unsigned {
  uuid = 1,
  track_name = 2,
  parent_uuid = 5,
  counter = 8,
  child_ordering = 11,
  sibling_order_rank = 12
};
enum EventField : unsigned {
  annotations = 4,
  type = 9,
  track_uuid = 11,
  event_name = 23,
  counter_value = 30,
  flow_ids = 47,
  terminating_flow_ids = 48
};
enum AnnotationField : unsigned { string_value = 6, annotation_name = 10 };
enum EventType : unsigned { slice_begin = 1, slice_end = 2, instant = 3, counter_sample = 4 };
constexpr unsigned explicit_order = 3;
constexpr std::uint64_t root_track = 1;  // of perfetto_prefix

// An encoded message is the concatenation of its encoded fields.
std::string varint(std::uint64_t value) {
  std::string out;
  for (; value >= 0x80; value >>= 7) out += static_cast<char>(value | 0x80);
  return out += static_cast<char>(value);
}
std::string number(unsigned id, std::uint64_t value) { return varint(id << 3) + varint(value); }
std::string bytes(unsigned id, const std::string& value) {
  return varint(id << 3 | 2) + varint(value.size()) + value;
}
std::string fixed64(unsigned id, std::uint64_t value) {
  std::string out = varint(id << 3 | 1);
  for (int shift = 0; shift < 64; shift += 8) out += static_cast<char>(value >> shift);
  return out;
}

std::string named(const std::string& name) { return bytes(event_name, utf8(name)); }
std::string note(const std::string& name, const std::string& text) {
  return bytes(annotations, bytes(annotation_name, name) + bytes(string_value, utf8(text)));
}

class Writer {
 public:
  explicit Writer(const Excerpt& excerpt) : excerpt_(excerpt) {}

  std::string write() {
    for (const Violation& violation : excerpt_.outcome.violations) {
      if (excerpt_.later) break;
      event(track(root_track, "violation"), violation.at, instant,
            named(violation.property) + note("text", excerpt_.names.of(violation.sentence)));
    }
    for (std::uint32_t node = 1; node <= excerpt_.nodes; ++node) lane({node});
    for (const Excerpt::Period& period : excerpt_.periods) {
      const std::string name = excerpt_.names.of(period.node) + " " + period.name;
      const bool leads = period.kind == Excerpt::Period::Kind::leader;
      const std::uint64_t id = track(track(root_track, leads ? "leaders" : "faults"), name);
      event(id, period.from, slice_begin, named(period.name));
      event(id, period.to, slice_end, "");
    }
    for (std::size_t i = 0; i < excerpt_.records.size(); i = excerpt_.end_of_step(i)) step(i);
    for (std::size_t id = 0; id < words_.size(); ++id) set_word(id, excerpt_.records.back().at, "");
    return std::move(out_);
  }

 private:
  // Declares a track at its first use.
  std::size_t track(std::uint64_t parent, const std::string& name, bool counts = false) {
    std::size_t& id = tracks_[std::to_string(parent) + (counts ? "#" : " ") + name];
    if (id != 0) return id;
    id = tracks_.size() + 1;
    words_.resize(id + 1);
    numbers_.resize(id + 1);
    out_ += bytes(
        packet, bytes(track_descriptor,
                      number(uuid, id) + bytes(track_name, utf8(name)) +
                          number(parent_uuid, parent) + number(sibling_order_rank, id) +
                          (counts ? bytes(counter, "") : number(child_ordering, explicit_order))));
    return id;
  }
  std::size_t lane(NodeId node) { return track(root_track, excerpt_.names.of(node)); }
  std::size_t state_group(NodeId node) {
    return track(track(root_track, "states"), excerpt_.names.of(node) + " state");
  }

  void event(std::uint64_t id, Time at, EventType kind, const std::string& more) {
    out_ += bytes(packet,
                  number(timestamp, static_cast<std::uint64_t>(at.ns)) + number(sequence_id, 1) +
                      bytes(track_event, number(type, kind) + number(track_uuid, id) + more));
  }

  // A step is one instant, because instants of the same time would hide each other.
  void step(std::size_t first) {
    const TraceRecord& head = excerpt_.records[first];
    std::string more =
        named(std::string(name_of(head.what)) + (head.name.empty() ? "" : " ") + head.name) +
        note("event", std::to_string(head.event.value)) +
        note("cause", std::to_string(head.cause.value));
    for (std::size_t i = first, end = excerpt_.end_of_step(first); i < end; ++i) {
      const TraceRecord& record = excerpt_.records[i];
      more += note(std::to_string(i - first + 1), record.text) + flows(record);
      if (!record.state.empty()) state(record);
      if (record.what == OccurrenceKind::crashed) end_words(record);
    }
    event(lane(head.node), head.at, instant, more);
  }

  // A flow ends only once, so each copy of a message gets its own.
  std::string flows(const TraceRecord& record) {
    if (record.what != OccurrenceKind::sent && record.what != OccurrenceKind::received) return {};
    std::uint64_t& open = open_flows_[record.message];
    const std::uint64_t base = record.message * Delivery::most;
    if (record.what == OccurrenceKind::received)
      return open == 0 ? "" : fixed64(terminating_flow_ids, base + --open);
    std::string ids;
    while (open < std::max<std::uint64_t>(record.arrivals, 1))
      ids += fixed64(flow_ids, base + open++);
    return ids;
  }

  // The whole numbers of a state become counters, and its words become slices.
  void state(const TraceRecord& record) {
    Problems ignored;
    const Value members = parse_json(record.state, "state", ignored).value_or(Value{});
    const std::string node = excerpt_.names.of(record.node);
    const std::size_t parent = state_group(record.node);
    for (const Value& member : members.children) {
      const std::string name = node + " " + member.key;
      if (member.is(Value::Kind::string)) set_word(track(parent, name), record.at, member.text);
      if (!member.is(Value::Kind::number)) continue;
      std::int64_t value = 0;
      const char* end = member.text.data() + member.text.size();
      const auto parsed = std::from_chars(member.text.data(), end, value);
      if (parsed.ec != std::errc{} || parsed.ptr != end) continue;
      const std::size_t id = track(parent, name, true);
      if (numbers_[id] == member.text) continue;
      numbers_[id] = member.text;
      event(id, record.at, counter_sample,
            number(counter_value, static_cast<std::uint64_t>(value)));
    }
  }

  // A node that is down has no role.
  void end_words(const TraceRecord& crash) {
    const std::string key = std::to_string(state_group(crash.node)) + " ";
    for (auto at = tracks_.lower_bound(key); at != tracks_.end() && at->first.starts_with(key);
         ++at) {
      set_word(at->second, crash.at, "");
    }
  }

  void set_word(std::size_t id, Time at, const std::string& word) {
    if (words_[id] == word) return;
    if (!words_[id].empty()) event(id, at, slice_end, "");
    if (!word.empty()) event(id, at, slice_begin, named(word));
    words_[id] = word;
  }

  const Excerpt& excerpt_;
  std::string out_{perfetto_prefix};
  std::map<std::string, std::size_t> tracks_;          // by parent and name
  std::vector<std::string> words_;                     // the open slice, by track
  std::vector<std::string> numbers_;                   // the last value, by track
  std::map<std::uint64_t, std::uint64_t> open_flows_;  // by message
};

}  // namespace
}  // namespace perfetto

std::string to_perfetto(const Excerpt& excerpt) { return perfetto::Writer(excerpt).write(); }

}  // namespace ballast
