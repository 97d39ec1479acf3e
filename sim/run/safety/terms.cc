// Checks that each term has at most one leader, and that no running node's term decreases. It reads
// the fields `role` and `term` of the nodes' state, so the nodes need not report their elections.
#include <algorithm>
#include <map>

#include "sim/base/text.h"
#include "sim/run/run_check.h"

namespace ballast {
namespace {

constexpr const char* election_safety_property = "election_safety";
constexpr const char* term_monotonic_property = "term_monotonic";

class TermsCheck final : public RunCheck {
 public:
  explicit TermsCheck(const RunView& run) : RunCheck("terms", run) {
    for (const NodeGroup& group : run.scenario.groups) {
      const NodeId first = run.nodes_in(group).front();
      const std::string_view term_field = group.traits().term_field;
      if (!group.abilities.has(Ability::declared_types) ||
          should_read_term_from_state(run.world.process(first), term_field)) {
        nodes_.resize(first.value);
        nodes_.insert(nodes_.end(), group.count, {first, term_field});
      }
    }
  }

  Watch watches() const override { return nodes_.empty() ? Watch::nothing : Watch::all_phases; }

  void after_event() override {
    const World& world = run_.world;
    const NodeId id = world.last_node();
    if (id.value >= nodes_.size() || !nodes_[id.value].group || !world.is_up(id)) return;
    if (!run_.observer.violations().empty()) return;
    const StatedFact here{nullptr, world.last_event(), {}, world.now(), id, world.incarnation(id)};
    try {
      check_state(nodes_[id.value], here);
    } catch (...) {
      report_.violations.push_back(violation_from_exception(here, "state"));
    }
  }

  void sum_up() override {
    if (run_.scenario.check.has(election_safety_property))
      report_.checks.push_back({election_safety_property, first_leader_by_term_.size()});
    if (run_.scenario.check.has(term_monotonic_property))
      report_.checks.push_back({term_monotonic_property, term_changes_});
  }

 private:
  // A term that a node's state has shown, and the event after which it did.
  struct TermObservation {
    Ballot term;
    StatedFact origin;
    std::uint64_t records_written = 0;  // The node had written this many records by then.
  };
  struct WatchedNode {
    NodeId group;  // A group's first node identifies it. This is unset if it is not watched.
    std::string_view term_field;
    TermObservation current_term = {};  // The node's current term was first seen here.
    bool leads = false;
    // The node has become leader, but what it had written by then is not durable yet.
    std::optional<TermObservation> unflushed_election = {};
  };

  // Whether this check should read the term from the node's state. It should not if the state has
  // no term, or if the algorithm implements Process::account(). Such an algorithm reports its terms
  // to other checks, which verify them.
  static bool should_read_term_from_state(const Process& process, std::string_view term_field) try {
    return !process.account() && process.standing(term_field).term;
  } catch (...) {
    return true;  // A node may have no state before its start.
  }

  void check_state(WatchedNode& node, const StatedFact& here) {
    const auto [leads, term] = run_.world.process(here.node).standing(node.term_field);
    if (!leads || !term) return;
    if (node.current_term.origin.incarnation != here.incarnation)
      node = {node.group, node.term_field, {{}, here}};
    const TermObservation observed{*term, here, run_.world.machine(here.node).disk.written()};
    if (observed.term < node.current_term.term) {
      report_violation(
          term_monotonic_property,
          Sentence("the state of {} went back from {} to {} at {}, without a restart", here.node,
                   term_text(node, node.current_term), term_text(node, observed), here.at),
          node.current_term, observed);
    }
    const bool is_new = observed.term != node.current_term.term;
    term_changes_ += is_new;
    if (is_new) node.current_term = observed;
    if (*leads && (is_new || !node.leads) && observed.term != Ballot{})
      node.unflushed_election = observed;
    node.leads = *leads;
    // Until the flush, a crash would undo the election before anybody has heard of it.
    if (node.unflushed_election &&
        run_.world.machine(here.node).disk.durable() >= node.unflushed_election->records_written)
      check_election(node, *std::exchange(node.unflushed_election, {}));
  }

  void check_election(const WatchedNode& node, const TermObservation& observed) {
    const TermObservation& first =
        first_leader_by_term_.try_emplace({node.group, observed.term}, observed).first->second;
    if (first.origin.node == observed.origin.node) return;
    report_violation(
        election_safety_property,
        Sentence("two leaders in {}, by their own state: {} (from {}) and {} (from {})",
                 term_text(node, observed), first.origin.node, first.origin.at,
                 observed.origin.node, observed.origin.at),
        first, observed);
  }

  static std::string term_text(const WatchedNode& node, const TermObservation& seen) {
    return seen.term.proposer ? formatted("{} [{}, {}]", node.term_field, seen.term.round,
                                          seen.term.proposer.value)
                              : formatted("{} {}", node.term_field, seen.term.round);
  }

  void report_violation(const char* property, const Sentence& sentence, const TermObservation& a,
                        const TermObservation& b) {
    if (!run_.scenario.check.has(property)) return;
    report_.violations.push_back({property,
                                  sentence,
                                  run_.world.last_event(),
                                  run_.world.now(),
                                  b.origin.node,
                                  {a.origin.event, b.origin.event}});
    report_.violations.back().step = run_.world.last_event();
  }

  std::vector<WatchedNode> nodes_;  // The index is the node's number.
  // Holds the first leader that was seen for each group and term.
  std::map<std::pair<NodeId, Ballot>, TermObservation> first_leader_by_term_;
  std::uint64_t term_changes_ = 0;
};

const RegisterRunCheck terms_check({"terms", {}, 1, [](const RunView& run) {
                                      return std::unique_ptr<RunCheck>(new TermsCheck(run));
                                    }});

}  // namespace
}  // namespace ballast
