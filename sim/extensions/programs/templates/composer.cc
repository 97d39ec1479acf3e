#include "sim/extensions/programs/templates/composer.h"

#include <algorithm>
#include <set>

#include "sim/extensions/programs/node.h"
#include "sim/extensions/programs/program.h"
#include "sim/extensions/programs/sdk/messages.h"
#include "sim/extensions/programs/templates/command_runner.h"
#include "sim/run/liveness/core.h"

namespace ballast::external {
namespace {

using enum CommandKind;
using Candidate = Composer::Candidate;

// A command that several groups have is one candidate, with the nodes of them all.
std::vector<Candidate> candidates_of(const Scenario& scenario) {
  std::vector<Candidate> all;
  const std::vector<Group> groups = scenario.node_groups();
  for (std::size_t g = 0; g < scenario.groups.size(); ++g) {
    const Settings* settings = settings_of(scenario.groups[g].config);
    if (settings == nullptr) continue;
    for (const TemplateCommand& command : *settings->commands) {
      auto known = std::ranges::find(all, command.name, &Candidate::name);
      if (known == all.end()) known = all.insert(known, Candidate{command});
      std::ranges::copy(groups[g].nodes, std::back_inserter(known->nodes));
    }
  }
  return all;
}

bool is_running(NodeId node, const World& world) {
  return world.is_up(node) && !world.is_paused(node) && !world.machine(node).is_stopping();
}

std::vector<NodeId> all_nodes(const World& world) {
  return NodeSet::first(world.node_count()).nodes();
}

std::vector<NodeId> ready_nodes(const World& world) {
  std::vector<NodeId> nodes = all_nodes(world);
  std::erase_if(nodes,
                [&](NodeId node) { return !world.is_up(node) || !world.process(node).is_ready(); });
  return nodes;
}

std::string event_line(const StatedFact& heard) {
  std::string line;
  JsonWriter w(line);
  w.begin_object().member("time", heard.at.ns).member("node", to_text(heard.node));
  w.member("event", heard.fact->name()).key("fields");
  heard.fact->kind().write(w, *heard.fact);
  w.end_object();
  return line + '\n';
}

}  // namespace

Composer::Composer(const Scenario& scenario)
    : scenario_(scenario),
      workload_(*scenario.workload),
      commands_(candidates_of(scenario)),
      random_(scenario.seed, Purpose::operation, 0),
      arrivals_(workload_, /*client=*/0) {
  arrivals_.reseed(scenario.seed);
  if (workload_.script) script_ = *workload_.script;
  std::ranges::stable_sort(script_, {}, &ScriptedOperation::at);
}

// --- What the nodes report -----------------------------------------------------------------------

void Composer::hear(const StatedFact& heard) {
  if (const auto* returned = heard.fact->get_if<Returned>()) {
    const auto ended = running_by_session_.extract(returned->request.session);
    SIM_ASSERT(!ended.empty(), "only a running command ends");
    const Candidate& command = commands_[ended.mapped().command];
    if (returned->outcome == Completion::info) killed_command_ = command.name;
    successes_ += returned->outcome == Completion::ok;
    successful_drivers_ += returned->outcome == Completion::ok && counts_as_driver(command.kind);
  } else if (heard.fact->name() == setup_event) {
    has_setup_message_ = true;
  } else if (heard.fact->name() == stop_faults_event) {
    // Requests that overlap merge. Even one for 0 seconds lasts until the faults have ended.
    for (const EventField& each : user_event_of(*heard.fact)->fields) {
      const Duration length =
          std::max(stopped_time(each.plain_value()).value_or(0_ns), FaultInjector::end_delay * 2);
      faults_stopped_until_ = std::max(faults_stopped_until_, saturating_add(heard.at, length));
    }
  } else if (!heard.fact->is<Invoked>()) {
    events_ += event_line(heard);
  }
}

void Composer::crashed(NodeId node) {
  std::erase_if(running_by_session_, [&](const auto& each) {
    const bool is_killed = each.second.request.client == node;
    if (is_killed) killed_command_ = commands_[each.second.command].name;
    return is_killed;
  });
}

void Composer::add_to(ProgramTallies& tallies) const {
  for (const Candidate& each : commands_) tallies.add(CommandTally{each.name});
  tallies.add(tallies_);
}

std::string Composer::set_hangs_aside() {
  const KnownFailures known{scenario_.known_failures};
  for (const auto& [session, each] : running_by_session_) {
    const std::string& name = commands_[each.command].name;
    if (!known.set_aside(FailureName::of_hang(name), tallies_)) return name;
  }
  return {};
}

// --- Stages and faults ---------------------------------------------------------------------------

void Composer::act(World& world, FaultInjector& injector) {
  now_ = world.now();
  if (stage_ != Stage::drivers) advance_stage(world);
  steer_faults(world, injector);
  if (stage_ != Stage::drivers) return;
  play_script(world);
  while (next_arrival_ <= now_) start_batch(world);
}

Time Composer::next_at() const {
  Time next = std::min(next_arrival_, heal_at_);
  if (faults_stopped_until_ > now_) next = std::min(next, faults_stopped_until_);
  const auto scripted = std::ranges::upper_bound(script_, now_, {}, &ScriptedOperation::at);
  return scripted == script_.end() ? next : std::min(next, scripted->at);
}

void Composer::advance_stage(World& world) {
  const Candidate* const opening = choose({first});
  if (stage_ == Stage::setup) {
    const bool is_over = workload_.test_template->awaits_setup.value_or(false)
                             ? has_setup_message_
                             : ready_nodes(world).size() == world.node_count();
    if (!is_over || (opening != nullptr && !start_alone(*opening, world))) return;
    stage_ = Stage::first;
  }
  // Drivers rely on what the first command has set up, even if its failure is a known one.
  if (opening != nullptr && successes_ == 0) return;
  stage_ = Stage::drivers;
  ready_before_faults_ = ready_nodes(world);
  if (!workload_.script) next_arrival_ = std::max(now_, Time{} + workload_.earliest_start());
}

// The injector ends the faults that are active. A node may still be down after that, as after a
// crash at a write, so the healing follows.
void Composer::steer_faults(World& world, FaultInjector& injector) {
  if (heal_at_ <= now_) {
    heal_at_ = Time::max();
    stopping_ = heal_without_killing(world);
  }
  const bool has_stop_ended =
      0 < std::erase_if(stopping_, [&](NodeId node) { return !world.machine(node).is_stopping(); });
  const bool must_suspend = stage_ != Stage::drivers || now_ < faults_stopped_until_;
  const bool was_suspended = std::exchange(are_faults_suspended_, must_suspend);
  if (was_suspended && !must_suspend) injector.resume(now_);
  if (!must_suspend || (was_suspended && !has_stop_ended)) return;
  injector.suspend(world);
  if (stage_ == Stage::drivers) heal_at_ = now_ + FaultInjector::end_delay;
}

// --- The rules -----------------------------------------------------------------------------------

bool Composer::counts_as_driver(CommandKind kind) const {
  return is_driver(kind) ||
         (kind == anytime && std::ranges::none_of(commands_, is_driver, &Candidate::kind));
}

std::size_t Composer::running_count(CommandKind kind) const {
  std::size_t count = 0;
  for (const auto& [session, each] : running_by_session_)
    count += commands_[each.command].kind == kind;
  return count;
}

bool Composer::has_running_driver() const {
  return std::ranges::any_of(running_by_session_, [&](const auto& each) {
    return counts_as_driver(commands_[each.second.command].kind);
  });
}

std::string Composer::running_command() const {
  return running_by_session_.empty() ? ""
                                     : commands_[running_by_session_.begin()->second.command].name;
}

// The limit applies to drivers and to anytime_ commands separately. Otherwise drivers that never
// end would keep every check from running.
bool Composer::may_start(CommandKind kind) const {
  if (running_count(kind) >= workload_.test_template->at_once) return false;
  if (has_started_singleton_) return kind == anytime && has_running_driver();
  if (kind == anytime) return started_drivers_ > 0 || counts_as_driver(kind);
  if (kind == parallel_driver) return running_count(serial_driver) == 0;
  if (kind == serial_driver) return !has_running_driver();
  return kind == singleton_driver && started_drivers_ == 0;
}

bool Composer::is_available(NodeId node, const World& world) const {
  return is_running(node, world) && (!std::ranges::binary_search(ready_before_faults_, node) ||
                                     world.process(node).is_ready());
}

bool Composer::are_nodes_back(const World& world) const {
  return std::ranges::all_of(all_nodes(world),
                             [&](NodeId node) { return is_available(node, world); });
}

// A server that has not recovered is for the final command to judge, so that starts anyway.
NodeId Composer::node_for(const Candidate& command, std::uint64_t random_word,
                          const World& world) const {
  std::vector<NodeId> nodes = command.nodes;
  std::erase_if(nodes, [&](NodeId node) {
    return is_idle(*world.process(node).program()) ||
           (is_final(command.kind) ? !is_running(node, world) : !is_available(node, world));
  });
  return nodes.empty() ? NodeId{} : nodes[scale(random_word, nodes.size())];
}

// --- Starting ------------------------------------------------------------------------------------

// A scripted start waits until the rules allow it. So no edit by shrinking can lead to a failure
// that the template's author need not expect, as two serial drivers at once would.
void Composer::play_script(World& world) {
  for (auto each = script_.begin(); each != script_.end() && each->at <= now_;) {
    const auto& wanted = std::get<scripted::Custom>(each->action);
    const Candidate& command = *std::ranges::find(commands_, wanted.operation, &Candidate::name);
    const NodeId node = each->server ? each->server : node_for(command, /*random_word=*/0, world);
    if (!may_start(command.kind) || !node || !is_available(node, world) ||
        is_idle(*world.process(node).program())) {
      ++each;
      continue;
    }
    start(command, node, std::max<std::uint64_t>(wanted.key, 1), world);
    each = script_.erase(each);
  }
}

// A program computes in no simulated time, so a typical command lasts milliseconds. At one start a
// second, two would hardly ever meet. So a Poisson arrival takes the next ones with it: a batch has
// at least n starts with the probability 1/n. That moves starts forward, and adds none to the run.
void Composer::start_batch(World& world) {
  const bool has_batches = std::holds_alternative<Poisson>(workload_.arrivals);
  const std::uint64_t most = has_batches ? workload_.test_template->at_once : 1;
  for (std::uint64_t size = 1;; ++size) {
    start_drawn(world);
    draw_next_arrival();
    const bool is_alone = running_count(serial_driver) > 0 && choose({anytime}) == nullptr;
    if (size == most || is_alone || next_arrival_ == Time::max() || random_.below(size + 1) == 0)
      return;
  }
}

void Composer::draw_next_arrival() {
  const Time end = Time{} + std::min(scenario_.duration, workload_.stop.value_or(Duration::max()));
  const auto gap =
      arrivals_.next_delay(next_arrival_ - (Time{} + workload_.earliest_start()), {1, 1});
  next_arrival_ = saturating_add(next_arrival_, gap.value_or(Duration::max()));
  if (next_arrival_ >= end) next_arrival_ = Time::max();
}

// An arrival is skipped if no command may start.
void Composer::start_drawn(World& world) {
  const std::uint64_t command_word = random_.next();
  const std::uint64_t node_word = random_.next();
  std::vector<const Candidate*> allowed;
  for (const Candidate& each : commands_) {
    if (may_start(each.kind) && node_for(each, node_word, world)) allowed.push_back(&each);
  }
  if (allowed.empty()) return;
  const Candidate& command = *allowed[scale(command_word, allowed.size())];
  start(command, node_for(command, node_word, world), /*key=*/starts_ + 1, world);
}

// This is rendezvous hashing: adding a command to the template changes the choice of few seeds.
const Candidate* Composer::choose(std::initializer_list<CommandKind> kinds) const {
  const auto rank = [&](const Candidate& each) {
    return stream_key(scenario_.seed, Purpose::operation, digest(each.name));
  };
  const Candidate* best = nullptr;
  for (const Candidate& each : commands_) {
    if (std::ranges::count(kinds, each.kind) > 0 && (best == nullptr || rank(each) > rank(*best)))
      best = &each;
  }
  return best;
}

bool Composer::start_alone(const Candidate& command, World& world) {
  SIM_ASSERT(running_by_session_.empty(), "nothing runs beside a first or a final command");
  const NodeId node = node_for(command, stream_key(scenario_.seed, Purpose::key, 0), world);
  if (node) start(command, node, /*key=*/0, world);
  return static_cast<bool>(node);
}

void Composer::start(const Candidate& command, NodeId node, std::uint64_t key, World& world) {
  std::uint32_t session = 0;
  while (running_by_session_.contains(session)) ++session;
  const RequestId request{node, session, ++starts_};
  running_by_session_[session] = {static_cast<std::size_t>(&command - commands_.data()), request};
  started_drivers_ += counts_as_driver(command.kind);
  has_started_singleton_ |= command.kind == singleton_driver;
  // Two starts with the same key must still not draw the same "unique" ids.
  const std::uint64_t seed =
      draw(stream_key(scenario_.seed, Purpose::work, digest(command.name) + key),
           starts_by_name_and_key_[{command.name, key}]++);
  world.post<CommandOrder>(node, StartCommand{.command = command.name,
                                              .request = request,
                                              .key = key,
                                              .path = command.path,
                                              .seed = static_cast<std::int64_t>(seed >> 1),
                                              .events = is_final(command.kind) ? events_ : ""});
}

void Composer::kill_all(World& world) const {
  std::set<NodeId> nodes;
  for (const auto& [session, each] : running_by_session_) nodes.insert(each.request.client);
  for (const NodeId node : nodes) world.post<CommandOrder>(node, KillCommands{});
}

}  // namespace ballast::external
