#include "sim/replay/stored_trace.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "sim/base/blob.h"
#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/command/arguments.h"
#include "sim/output/record/field_texts.h"
#include "sim/output/text/json_text.h"
#include "sim/protocol/field_source.h"
#include "sim/replay/stored_line.h"
#include "sim/scenario/cross_validation.h"
#include "sim/trials/seeds.h"

namespace ballast {
namespace {

// Takes what it can use from the fields of a stored fact, and zero for the rest.
class StoredFactFields final : public FieldSource {
 public:
  explicit StoredFactFields(const Value& fields) : objects_{&fields} {}

  std::uint64_t next(const FieldSpec& field, const FieldType& type) override {
    const Value& value = member(field.name);
    Problems ignored;
    Reader reader(ignored, field.name);
    if (type.kind == FieldType::Kind::boolean) return value.truth ? 1 : 0;
    if (std::size_t index = 0; type.kind == FieldType::Kind::word)
      return read_word(value, index, reader, type.words) ? index : 0;
    if (Duration time; value.is(Value::Kind::string))
      return read(value, time, reader) ? static_cast<std::uint64_t>(time.ns) : 0;
    WideSigned number = 0;
    const bool is_valid = read_integer(value, number, reader, {type.min, type.max});
    return is_valid ? static_cast<std::uint64_t>(number) : 0;
  }
  void enter(std::string_view name, std::size_t) override { objects_.push_back(&member(name)); }
  void leave() override { objects_.pop_back(); }

 private:
  const Value& member(std::string_view name) const {
    static const Value absent;
    const Value* const found = objects_.back()->find(name);
    return found != nullptr ? *found : absent;
  }

  std::vector<const Value*> objects_;
};

// Returns the fact that this version would write with this name and these fields, if there is one.
std::optional<Fact> fact_of(std::string_view name, const Value* fields) {
  const FactKind* const kind = find_fact_kind(name);
  if (kind == nullptr || fields == nullptr) return std::nullopt;
  StoredFactFields source(*fields);
  const Fact fact = kind->read(source);
  std::string written;
  JsonWriter w(written);
  kind->write(w, fact);
  return written == to_json(*fields) ? std::optional(fact) : std::nullopt;
}

// The condition has its default options, because its readers ask only for its kind.
template <class... Kinds>
bool choose_condition(std::string_view name, std::variant<Kinds...>& condition) {
  return ((name == Kinds::name && (condition = Kinds{}, true)) || ...);
}

// Returns the value at a JSON Pointer (RFC 6901), or null.
Value* at_pointer(Value& root, std::string_view pointer) {
  Value* place = &root;
  take_until(pointer, '/');
  do {
    const std::string step =
        replaced(replaced(std::string(take_until(pointer, '/')), "~1", "/"), "~0", "~");
    const std::uint64_t index = parse_seed(step).value_or(place->children.size());
    const bool is_element = place->is(Value::Kind::array) && index < place->children.size();
    place = is_element ? &place->children[index] : place->find(step);
  } while (place != nullptr && !pointer.empty());
  return place;
}

// Applies the line's `state` or `changed`, and returns whether it has one.
bool update_state(const StoredLine& line, Value& state) {
  if (line.has("state")) state = *line.value().find("state");
  if (!line.has("changed")) return line.has("state");
  for (Value change : line.value().find("changed")->children) {
    Value* const place = at_pointer(state, change.key);
    if (place == nullptr) line.refuse("changed");
    change.key = place->key;
    *place = std::move(change);
  }
  return true;
}

// Reads all but the nodes, and what an Occurrence only points to.
StoredRecord record_of(const StoredLine& line) {
  StoredRecord record{.seq = line.required<std::uint64_t>("seq"),
                      .seen = {},
                      .name = {},
                      .fields = line.value().find("fields")};
  for (const std::string_view key : {"name", "timer", "assertion"}) {
    if (line.has(key)) record.name = line.text(key);
  }
  Occurrence& seen = record.seen;
  seen.what = line.required<OccurrenceKind>("what");
  seen.at = line.instant();
  seen.event = line.required<EventId>("event");
  seen.cause = line.required<EventId>("cause");
  seen.incarnation = line.required<Incarnation>("incarnation");
  seen.message = line.optional<std::uint64_t>("message");
  seen.reason = line.optional<DropReason>("reason");
  seen.is_kill = line.optional<bool>("killed");
  seen.is_exit = line.optional<bool>("exited");
  seen.step = {line.optional<std::int64_t>("step")};
  seen.records = line.optional<std::uint64_t>(line.has("lost") ? "lost" : "record");
  if (line.has("records")) seen.records = line.value().find("records")->children.size();
  for (const std::string_view key : {"line", "files", "how"}) {
    if (line.has(key)) seen.sentence = line.text(key);
  }
  // A timeline of faults keeps the name of a condition for longer than the line lasts.
  if (seen.what == OccurrenceKind::imposed || seen.what == OccurrenceKind::lifted)
    seen.sentence = Blob(record.name).bytes();
  return record;
}

}  // namespace

TraceRecord StoredRecord::worded(const Names& names) const {
  TraceRecord record = TraceRecord::of(seen);
  record.name = name;
  if (fields != nullptr) record.json = to_json(*fields);
  if (state != nullptr) record.state = to_json(*state);
  std::string subject = fields != nullptr ? message_text(name, record.json, names) : record.name;
  if (seen.what == OccurrenceKind::stated)
    subject = seen.fact != nullptr ? names.words(*seen.fact) : "stated " + subject;
  record.text = occurrence_text(seen, subject, names);
  return record;
}

StoredTrace::StoredTrace(std::string file, std::string text)
    : file_(std::move(file)), text_(std::move(text)) {
  std::string_view rest = text_;
  const StoredLine header(take_line(rest), file_, 1);
  level_ = header.required<TraceLevel>("level");
  records_ = header.required<std::uint64_t>("records");
  left_out_ = header.required<std::uint64_t>("left_out");
  const Value* const nodes = header.value().find("nodes");
  if (nodes == nullptr || nodes->children.size() > 2 * std::size_t{max_nodes})
    header.refuse("nodes");
  for (const Value& node : nodes->children) ++(node.key.starts_with('c') ? clients_ : servers_);
  if (static_cast<std::uint64_t>(std::ranges::count(rest, '\n')) != records_) {
    throw input_error(ErrorCode::syntax,
                      formatted("{}: the trace does not have the {} that its first line announces",
                                visible(file_), counted(records_, "record")));
  }
}

void StoredTrace::read_records(void* visitor, void (*visit)(void*, const StoredRecord&)) const {
  using enum OccurrenceKind;
  std::vector<Value> states(node_count() + std::size_t{1});
  Time now;
  std::string_view rest = text_;
  take_line(rest);
  for (std::uint64_t number = 2; !rest.empty(); ++number) {
    const StoredLine line(take_line(rest), file_, number);
    StoredRecord record = record_of(line);
    Occurrence& seen = record.seen;
    if (seen.at < std::exchange(now, seen.at)) line.refuse("time");
    seen.node = line.node("node", servers_, clients_);
    if ((mask_of(seen.what) & (with_message | mask_of(retransmitted))) != 0)
      seen.peer = line.node("peer", servers_, clients_);
    if (Value& state = states[seen.node.value]; update_state(line, state)) record.state = &state;

    const std::optional<Fact> fact =
        seen.what == stated ? fact_of(record.name, record.fields) : std::nullopt;
    if (fact) seen.fact = &*fact;
    LinkSet links;
    LinkCondition condition;
    const bool is_cut = seen.what == cut || seen.what == healed;
    if (is_cut || line.has("links")) seen.links = &(links = line.links(servers_, clients_));
    if (!is_cut && line.has("links")) {
      if (!choose_condition(record.name, condition)) line.refuse("name");
      seen.condition = &condition;
    }
    visit(visitor, record);
  }
}

}  // namespace ballast
