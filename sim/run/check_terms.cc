// Checks that each term has at most one leader, and that no running node's term decreases. It reads
// the fields `role` and `term` of the nodes' state, so the nodes need not report their elections.
#include <algorithm>
#include <map>

#include "sim/base/text.h"
#include "sim/run/run_check.h"

namespace ballast {
namespace {

constexpr const char* one_leader = "election_safety";
constexpr const char* rising_terms = "term_monotonic";

class TermsCheck final : public RunCheck {
 public:
  explicit TermsCheck(const RunContext& run) : RunCheck("terms", run) {
    NodeId first{1};
    for (const NodeGroup& group : run.scenario.groups) {
      const std::string_view field = group.traits().term_field;
      if (!group.abilities.has(Ability::declared_types) ||
          shows_terms(run.world.process(first), field)) {
        nodes_.resize(first.value);
        nodes_.insert(nodes_.end(), group.count, {first, field});
      }
      first.value += group.count;
    }
  }

  Watch watches() const override { return nodes_.empty() ? Watch::nothing : Watch::all_phases; }

  void after_event() override {
    const World& world = run_.world;
    const NodeId id = world.last_node();
    if (id.value >= nodes_.size() || !nodes_[id.value].group || !world.is_up(id)) return;
    if (!run_.observer.violations().empty()) return;
    const StatedFact here{nullptr, world.last_event(), {}, world.now(), id, world.incarnation(id)};
    run_.observer.checks().guarded(here, [&] { check_state(nodes_[id.value], here); }, "state");
  }

  void report() override {
    for (CheckTally& tally : run_.outcome.checks) {
      if (tally.decided > 0) continue;
      if (tally.property == one_leader) tally.decided = leaders_.size();
      if (tally.property == rising_terms) tally.decided = term_changes_;
    }
  }

 private:
  // A term that a node's state has shown, and the event after which it did.
  struct Sighting {
    Ballot term;
    StatedFact place;
    std::uint64_t written = 0;  // The node had written this many records by then.
  };
  struct Node {
    NodeId group;  // A group's first node identifies it. This is unset if it is not watched.
    std::string_view field;
    Sighting latest = {};  // The node's current term was first seen here.
    bool leads = false;
    std::optional<Sighting> unflushed_election = {};
  };

  // Whether this check should read the term from the node's state. It should not if the state has
  // no term, or if the algorithm implements Process::account(). Such an algorithm reports its terms
  // to other checks, which verify them.
  static bool shows_terms(const Process& process, std::string_view field) try {
    return !process.account() && process.standing(field).term;
  } catch (...) {
    return true;  // A node may have no state before its start.
  }

  void check_state(Node& node, const StatedFact& here) {
    const auto [leads, term] = run_.world.process(here.node).standing(node.field);
    if (!leads || !term) return;
    if (node.latest.place.incarnation != here.incarnation)
      node = {node.group, node.field, {{}, here}};
    const Sighting now{*term, here, run_.world.machine(here.node).disk.written()};
    if (now.term < node.latest.term) {
      accuse(rising_terms,
             Sentence("the state of {} went back from {} to {} at {}, without a restart", here.node,
                      words(node, node.latest), words(node, now), here.at),
             node.latest, now);
    }
    const bool is_new = now.term != node.latest.term;
    term_changes_ += is_new;
    if (is_new) node.latest = now;
    if (*leads && (is_new || !node.leads) && now.term != Ballot{}) node.unflushed_election = now;
    node.leads = *leads;
    // Until the flush, a crash would undo the election before anybody has heard of it.
    if (node.unflushed_election &&
        run_.world.machine(here.node).disk.durable() >= node.unflushed_election->written)
      check_election(node, *std::exchange(node.unflushed_election, {}));
  }

  void check_election(const Node& node, const Sighting& now) {
    const Sighting& first = leaders_.try_emplace({node.group, now.term}, now).first->second;
    if (first.place.node == now.place.node) return;
    accuse(
        one_leader,
        Sentence("two leaders in {}, by their own state: {} (from {}) and {} (from {})",
                 words(node, now), first.place.node, first.place.at, now.place.node, now.place.at),
        first, now);
  }

  static std::string words(const Node& node, const Sighting& seen) {
    return seen.term.proposer
               ? formatted("{} [{}, {}]", node.field, seen.term.round, seen.term.proposer.value)
               : formatted("{} {}", node.field, seen.term.round);
  }

  void accuse(const char* property, const Sentence& sentence, const Sighting& a,
              const Sighting& b) {
    if (!run_.scenario.check.has(property)) return;
    run_.observer.violations().raise({property,
                                      sentence,
                                      run_.world.last_event(),
                                      run_.world.now(),
                                      b.place.node,
                                      {a.place.event, b.place.event}});
  }

  std::vector<Node> nodes_;  // The index is the node's number.
  // Holds the first leader that was seen for each group and term.
  std::map<std::pair<NodeId, Ballot>, Sighting> leaders_;
  std::uint64_t term_changes_ = 0;
};

const RegisterRunCheck terms_check({"terms", {}, 1, [](const RunContext& run) {
                                      return std::unique_ptr<RunCheck>(new TermsCheck(run));
                                    }});

}  // namespace
}  // namespace ballast
