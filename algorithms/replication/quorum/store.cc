#include "algorithms/replication/quorum/store.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "algorithms/replication/facts.h"

namespace ballast::replication {

QuorumStore::QuorumStore(const Config& config) : config_(config) {}
QuorumStore::QuorumStore(const QuorumStore&) = default;

void QuorumStore::on_recover(const Record& record) {
  if (const auto* object = std::get_if<Object>(&record)) objects_[object->key] = *object;
  if (const auto* membership = std::get_if<Membership>(&record)) membership_ = *membership;
  if (const auto* hint = std::get_if<Hint>(&record)) {
    hints_[{hint->replica, hint->object.key}] = *hint;
    if (hint->object.siblings.empty()) hints_.erase({hint->replica, hint->object.key});
  }
}

void QuorumStore::on_start(Step<QuorumStore>& step) {
  self_ = step.self();
  ring_ = MemberRing(config_, step.members(), membership_);
  for (const auto& [key, object] : objects_) homes_[key] = ring_.replicas_of(key);
  rebuild_hashes();
  step.set_timer(Timer::timeout, config_.timeout);
  if (config_.anti_entropy) step.set_timer(Timer::anti_entropy, Duration{}, *config_.anti_entropy);
}

void QuorumStore::on_message(NodeId from, const Message& message, Step<QuorumStore>& step) {
  if (const auto* get = std::get_if<Get>(&message))
    step.send(from, Held{get->tag, local(get->key)});
  if (const auto* put = std::get_if<Put>(&message)) {
    store(put->object, step);
    if (put->tag != 0) step.send(from, Held{put->tag, local(put->object.key)});
  }
  if (const auto* held = std::get_if<Held>(&message)) receive(from, *held, step);
  if (const auto* compare = std::get_if<Compare>(&message)) receive(from, *compare, step);
  if (const auto* repair = std::get_if<Repair>(&message)) receive(from, *repair, step);
  if (const auto* news = std::get_if<Membership>(&message)) adopt(*news, step);
}

// --- The replica --------------------------------------------------------------------------------

Object QuorumStore::local(std::uint64_t key) const {
  const Object* found = objects_.find(key);
  return found ? *found : Object{key};
}

void QuorumStore::merge(Object& into, const Object& other) const {
  if (has_clocks()) return into.join(other);
  if (other.newest() > into.newest()) into = other;
}

bool QuorumStore::store(const Object& incoming, Step<QuorumStore>& step) {
  const Object before = local(incoming.key);
  Object after = before;
  merge(after, incoming);
  if (after == before) return false;
  std::vector<NodeId>& replicas = homes_[after.key];
  if (replicas.empty()) replicas = ring_.replicas_of(after.key);
  // A coordinator with another ring may have sent the object.
  if (!is_replica(step.self(), after.key)) hand_over(after, {}, step);
  step.persist(after);
  for (const Version& version : after.siblings) {
    if (before.has(version)) continue;
    step.observe(VersionStored{{after.key}, version, digest(after.siblings)});
  }
  for (const Version& version : before.siblings) {
    if (!after.has(version)) step.observe(VersionDropped{{after.key}, version, has_clocks()});
  }
  set_object(std::move(after));
  return true;
}

// --- The coordinator ----------------------------------------------------------------------------

std::vector<NodeId> QuorumStore::replicas_of(std::uint64_t key) const {
  const std::vector<NodeId>* known = homes_.find(key);
  return known != nullptr ? *known : ring_.replicas_of(key);
}

void QuorumStore::on_request(const Request& request, Step<QuorumStore>& step) {
  const Operation operation = request.command.operation;
  if (operation == Operation::administer) return administer(request, step);
  const Object empty{request.command.key};
  if (operation == Operation::write && !has_clocks()) return write(request, empty, step);
  // A clock entry covers all earlier versions of its coordinator, which must therefore store them.
  const std::vector<NodeId> replicas = replicas_of(empty.key);
  if (operation != Operation::read && has_clocks() &&
      std::ranges::count(replicas, step.self()) == 0) {
    const NodeId coordinator = replicas[step.choose(config_.n)];
    // Nodes with different rings would otherwise pass the request back and forth.
    if (membership_.changes.size() > 0) step.send(coordinator, membership_);
    return step.forward(coordinator, request);
  }
  begin({request, empty}, step);
}

void QuorumStore::begin(Round round, Step<QuorumStore>& step) {
  const Tag tag = new_tag(step);
  round.silent = replicas_of(round.object.key);
  while (!config_.ask_all && round.silent.size() > quorum_of(round)) {
    std::swap(round.silent[step.choose(round.silent.size())], round.silent.back());
    round.silent.pop_back();
  }
  for (const NodeId replica : round.silent) {
    if (round.written) {
      step.send(replica, Put{tag, round.object});
    } else {
      step.send(replica, Get{tag, round.object.key});
    }
  }
  ++unfinished_;
  rounds_.emplace(tag, std::move(round));
}

// Replaces the versions in `seen`.
void QuorumStore::write(const Request& request, const Object& seen, Step<QuorumStore>& step) {
  const bool deletes = request.command.operation == Operation::delete_;
  Version version{std::max<std::int64_t>(step.now().ns, 1), step.self(),
                  deletes ? 0 : request.command.value};
  Object object{seen.key, {version}};
  if (has_clocks()) {
    for (const Version& old : seen.siblings) step.observe_ahead(VersionReplaced{{seen.key}, old});
    object = local(seen.key);
    object.join(seen);
    version.stamp = std::max(version.stamp, object.newest().stamp + 1);
    std::erase_if(object.siblings, [&](const Version& old) { return seen.has(old); });
    object.siblings.push_back(version);
    object.advance_clock({step.self(), version.stamp});
    store(object, step);
  }
  begin({request, object, version, deletes && seen.newest().value != 0}, step);
}

void QuorumStore::receive(NodeId from, const Held& held, Step<QuorumStore>& step) {
  const auto hint = hints_.find({from, held.object.key});
  if (hint != hints_.end() && hint->second.tag == held.tag) {
    hints_.erase(hint);
    step.persist(Hint{from, held.tag, {held.object.key}});
    step.reach(StoreGoal::hint_delivered);
  }
  const auto found = rounds_.find(held.tag);
  if (found == rounds_.end() || !is_new_reply(found->second, from)) return;
  Round& round = found->second;
  if (!round.written) collect(round, from, held.object, step);
  round.answered.push_back(from);
  if (round.answered.size() == quorum_of(round)) finish(round, step);
  if (round.silent.empty()) rounds_.erase(found);
}

// Merges a reply into a read, and repairs the replicas that turn out to be behind.
void QuorumStore::collect(Round& round, NodeId from, const Object& held,
                          Step<QuorumStore>& step) const {
  const Object before = round.object;
  merge(round.object, held);
  if (!config_.read_repair || round.request.command.operation != Operation::read) return;
  std::vector<NodeId> behind;
  if (round.object != before) behind = round.answered;
  if (round.object != held) behind.push_back(from);
  for (const NodeId replica : behind) {
    step.send(replica, Put{0, round.object});
    step.reach(StoreGoal::read_repaired);
  }
}

void QuorumStore::finish(const Round& round, Step<QuorumStore>& step) {
  --unfinished_;
  const Request& request = round.request;
  if (round.written) {
    step.observe(QuorumWritten{{round.object.key}, request.id, *round.written});
    return step.reply(request.id, {Outcome::ok, round.deletes_value, {}});
  }
  if (request.command.operation != Operation::read) return write(request, round.object, step);
  // A response holds one value, so the client gets the newest sibling.
  const Version newest = round.object.newest();
  if (round.object.siblings.size() > 1) step.reach(StoreGoal::siblings_read);
  if (config_.r + config_.w > config_.n)
    step.observe(QuorumRead{{round.object.key}, request.id, newest});
  step.reply(request.id, {Outcome::ok, newest.value, {}});
}

void QuorumStore::on_timer(Timer timer, Step<QuorumStore>& step) {
  if (timer == Timer::anti_entropy) return compare_with_peers(step);
  step.set_timer(Timer::timeout, config_.timeout);
  for (const auto& [tag, round] : rounds_) {
    if (!round.aged || !round.written || !config_.hinted_handoff) continue;
    for (const NodeId replica : round.silent) add_hint(replica, round.object, step);
  }
  std::erase_if(rounds_, [](const auto& entry) { return entry.second.aged; });
  unfinished_ = 0;
  for (auto& [tag, round] : rounds_) {
    round.aged = true;
    unfinished_ += round.answered.size() < quorum_of(round);
  }
  for (const auto& [place, hint] : hints_) step.send(hint.replica, Put{hint.tag, hint.object});
  gossip(step);
}

void QuorumStore::add_hint(NodeId replica, Object missed, Step<QuorumStore>& step) {
  Hint& hint = hints_[{replica, missed.key}];
  merge(missed, hint.object);
  hint = {replica, new_tag(step), std::move(missed)};
  step.persist(hint);
}

}  // namespace ballast::replication
