#include "sim/output/record/recording.h"

#include <algorithm>
#include <initializer_list>
#include <ostream>

#include "sim/load/dialect.h"
#include "sim/measure/latency.h"

namespace ballast {
namespace {

constexpr std::size_t buffer_bytes = std::size_t{1} << 20;

// The page adds about a tenth, so a result usually stays under 25 MB.
constexpr std::uint64_t usual_trace_and_history_bytes = 20'000'000;
// A history is never cut, because `ballast check` needs all of it. A long one leaves the trace this
// much, which is some ten thousand records.
constexpr std::uint64_t min_trace_bytes = 3'000'000;

std::uint64_t room_for_trace(std::uint64_t history_bytes) {
  return usual_trace_and_history_bytes -
         std::min(history_bytes, usual_trace_and_history_bytes - min_trace_bytes);
}

TraceSelection first_records(std::uint64_t cap) { return {{{0, cap == 0 ? UINT64_MAX : cap}}}; }

}  // namespace

Recording::Recording(const RecordingOptions& options, std::ostream* history)
    : trace_cap_(options.trace_cap),
      stops_at_size_(options.trace_cap == 0 && !options.selection),
      is_repeat_(options.is_repeat),
      trace_(options.trace, options.selection.value_or(first_records(options.trace_cap))),
      history_(history),
      has_history_cap_(options.trace != TraceLevel::none && options.trace != TraceLevel::full),
      metrics_(
          "from_ns,to_ns,invoked,ok,fail,info,failed_share,p50_ns,p99_ns,max_ns,sent,received,"
          "dropped,elections,nodes_up,routed,max_routed,moved\n") {
  if (!options.page) return;
  packed_occurrences_ =
      trace_.wants() | (options.trace >= TraceLevel::messages ? PackedTrace::links : 0);
}

void Recording::begin(const Scenario& scenario, const World& world) {
  trace_.begin(scenario, world);
  packed_.begin(world);
  spread_.begin(scenario);
  world_ = &world;
  scenario_ = &scenario;
  dialect_ = scenario.dialect();
}

void Recording::see(const Occurrence& seen, const World& world) {
  const OccurrenceMask kind = mask_of(seen.what);
  const bool is_traced = (trace_.wants() & kind) != 0;
  const bool is_packed = (packed_occurrences_ & kind) != 0;
  if ((is_traced || is_packed) && trace_.keeps_next()) {
    const FieldText& fields = fields_.of(seen, world);
    if (is_packed) packed_.add_to_window(seen, world, fields);
    if (is_traced) trace_.see(seen, world, fields.json);
    if (stops_at_size_ && will_be_too_long(seen.at)) trace_.keep_no_more();
  } else {
    if (is_packed) packed_.add_to_outline(seen, world, fields_);
    if (is_traced) trace_.see(seen, world, {});
  }
  if (seen.what == OccurrenceKind::crashed) spread_.crashed(seen.node, seen.at);
  if (seen.what == OccurrenceKind::logged) keep_log_line(seen, world);
}

// A repeat of the run chooses the records if they do not all fit. So once a sample shows that they
// will be several times too many, writing more would be wasted.
bool Recording::will_be_too_long(Time now) const {
  constexpr std::uint64_t sample_share = 8, margin = 4;
  const std::uint64_t room = room_for_trace(history_bytes_), kept = trace_.bytes_kept();
  return kept >= room || (kept >= room / sample_share &&
                          (now - Time{}) * (sample_share * margin) < scenario_->length());
}

// The records that this run has kept show how long a record is. Those around faults tend to be
// longer, as when a follower catches up, so a fifth of the room is left for that.
std::uint64_t Recording::trace_cap() const {
  if (trace_cap_ > 0) return trace_cap_;
  const std::uint64_t kept = trace_.records() - trace_.left_out();
  const std::uint64_t room = room_for_trace(history_bytes_) / 5 * 4;
  return std::max<std::uint64_t>(kept * room / trace_.bytes_kept(), 1);
}

void Recording::line(const HistoryLine& line) {
  if (history_ == nullptr || history_cut_at_) return;
  if (has_history_cap_ && history_bytes_ >= max_history_bytes) {
    history_cut_at_ = line.at();
    lines_ += cut_history_line;
    lines_ += '\n';
    return;
  }
  const std::size_t begin = lines_.size();
  JsonWriter w(lines_);
  const ClientOperation& op = *line.operation;
  write_json(w, line, next_line_++, world_->name(op.client),
             dialect_ == nullptr ? ""
                                 : dialect_->history_members(*world_, op.request,
                                                             !line.invocation && op.succeeded()),
             error_json(line.failure));
  lines_ += '\n';
  history_bytes_ += lines_.size() - begin;
  if (lines_.size() >= buffer_bytes) finish();
}

// The commands of a template are no requests, and their exit codes tell why they have failed.
std::string Recording::error_json(const RequestFailure& failure) const {
  std::string json;
  if (!failure || scenario_->has_template()) return json;
  const FailureLabel label = label_of(failure, *scenario_);
  JsonWriter w(json);
  w.begin_object().member("reason", name_of(label.reason));
  w.member("place", world_->name(failure.place));
  if (failure.peer) w.member("peer", world_->name(failure.peer));
  if (!label.setting.empty()) w.member("setting", label.setting);
  w.end_object();
  return json;
}

void Recording::keep_log_line(const Occurrence& seen, const World& world) {
  constexpr std::size_t max_bytes = std::size_t{64} << 20;
  std::string& log = logs_[world.name(seen.node)];
  if (log.size() > max_bytes) return;
  log += formatted("{}  {}\n", fixed_point(seen.at.ns / 1000, 6), seen.sentence);
  if (log.size() > max_bytes) log += "ballast: the rest of this log is left out\n";
}

void Recording::finish() {
  if (history_ == nullptr) return;
  history_->write(lines_.data(), static_cast<std::streamsize>(lines_.size()));
  lines_.clear();
}

void Recording::sample(const Sample& s) {
  metrics_ += std::to_string(s.from.ns);
  metrics_ += ',' + std::to_string(s.to.ns);
  for (const std::uint64_t count : {s.invoked, s.ok, s.fail, s.info}) {
    metrics_ += ',' + std::to_string(count);
  }
  const std::uint64_t ended = s.ok + s.fail + s.info;
  metrics_ += ',' + share_decimal(s.fail + s.info, ended);
  for (const Duration latency : {s.p50, s.p99, s.max}) {
    metrics_ += ',' + (s.ok > 0 ? std::to_string(latency.ns) : "");
  }
  for (const std::uint64_t count : {s.sent, s.received, s.dropped, s.elections}) {
    metrics_ += ',' + std::to_string(count);
  }
  const EndpointLoad::Interval chosen = spread_.take_interval();
  for (const std::uint64_t count :
       {std::uint64_t{s.nodes_up}, chosen.routed, chosen.most, chosen.moved}) {
    metrics_ += ',' + std::to_string(count);
  }
  metrics_ += '\n';
  for (const FailureRow& row : failure_rows(s.failures, *scenario_))
    failures_over_time_.push_back(
        {{"to_ns", s.to - Time{}}, {"text", row.label.text()}, {"count", row.count}});
  if (!request_times_.empty()) request_times_ += ',';
  request_times_ += spread_.request_times_json(s.to);
}

// A balancer's state lists all its endpoints. Sampling keeps its cost per step constant.
// Other observers change how often the world asks for a state, and must not change the trace. So
// the sampling counts events instead of calls, and only those in a window.
void Recording::write_state(NodeId node, const Process& process, std::string& state) const {
  constexpr std::size_t large = 4096, bytes_per_event = 512;
  if (trace_.has_ended()) return;
  if (trace_.wants_every_state()) return Recorder::write_state(node, process, state);
  if (!trace_.wants_next_state()) return;
  const EventId event = world_->last_event();
  if (const auto known = large_states_.find(node); known != large_states_.end()) {
    StateSampling& sampling = known->second;
    if (std::exchange(sampling.event, event) != event)
      sampling.is_sampled = sampling.events_to_skip-- == 0;
    if (!sampling.is_sampled) return;
    large_states_.erase(known);
  }
  Recorder::write_state(node, process, state);
  if (state.size() > large) large_states_[node] = {event, true, state.size() / bytes_per_event};
}

// Each of the two gets the state in its own style. A zero byte, which no JSON has, parts the texts.
void RecorderPair::write_state(NodeId node, const Process& process, std::string& state) const {
  if (first_.wants_states()) first_.write_state(node, process, state);
  second_.write_state(node, process, state += '\0');
}

void RecorderPair::see(const Occurrence& seen, const World& world) {
  const std::size_t border = seen.state.find('\0');
  Occurrence own = seen;
  own.state = seen.state.substr(0, border);
  if ((first_.wants() & mask_of(seen.what)) != 0) first_.see(own, world);
  own.state = seen.state.substr(border + 1);
  if ((second_.wants() & mask_of(seen.what)) != 0) second_.see(own, world);
}

}  // namespace ballast
