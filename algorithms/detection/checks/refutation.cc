// Each packet of SWIM carries its sender's incarnation, so any packet that a member sends after a
// refutation ends the older accusations at its receiver. And a receiver that holds the sender
// failed tells it so, and the sender must refute that.
#include <algorithm>

#include "algorithms/detection/checks/truth.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast::detection {
namespace {

class RefutationHeeded final : public Checker {
 public:
  // Beside another algorithm, the messages of a node are not all packets of SWIM.
  explicit RefutationHeeded(std::span<const Group> groups)
      : applies_(std::all_of(groups.begin(), groups.end(), [](const Group& group) {
          return group.algorithm == "swim" && group.detector.empty();
        })) {}

  void subscribe(Subscriptions& to) override {
    truth_ = to.tracker<GroundTruth>();
    to.subscribe<Believes, Watching>(this);
    if (applies_) to.messages(this);
  }
  void crashed(NodeId node, Time) override { members_[node] = {}; }

  void sent(NodeId from, NodeId to, Time at, std::optional<Time> arrives) override {
    Member& member = members_[from];
    if (arrives && is_held_failed(from, to) && !is_unrefuted(from)) {
      member.accuser = to;
      member.to_accuser = {member.incarnation, at, *arrives};
    }
    if (member.incarnation <= Belief{}.incarnation) return;
    // A packet from before the refutation may still have waited for the CPU.
    const GroundTruth::Node& sender = truth_->node(from);
    if (std::max(member.since, sender.healthy_since) >= at - sender.guarantees.max_delay) return;
    Packet& first = member.packets[to];
    if (!arrives || (first.incarnation == member.incarnation && is_delivered(first, from, to)))
      return;
    first = {member.incarnation, at, *arrives};
  }

  // The way there and back, and each of the three steps, may take the longest delay.
  void on(const Watching&, const StatedFact& heard) {
    if (!applies_ || !is_unrefuted(heard.node)) return;
    const Member& member = members_[heard.node];
    const Duration delay = std::max(truth_->node(heard.node).guarantees.max_delay,
                                    truth_->node(member.accuser).guarantees.max_delay);
    if (heard.at - member.to_accuser.arrives <= delay * 5) return;
    raise(
        heard, "not_refuted",
        Sentence("{} has not refuted its failure, although its packet reached its accuser {} at {}",
                 heard.node, member.accuser, member.to_accuser.arrives)
            .about(beliefs_about(heard.node)),
        {truth_->view(member.accuser, heard.node).stated});
  }

  void on(const Believes& fact, const StatedFact& heard) {
    if (!applies_) return;
    Member& member = members_[fact.member];
    if (fact.member == heard.node) {
      member.incarnation = fact.belief.incarnation;
      member.since = heard.at;
      member.refuted = heard.event;
      return;
    }
    const Packet packet = member.packets[heard.node];
    if (packet.incarnation <= Belief{}.incarnation ||
        !is_delivered(packet, fact.member, heard.node) ||
        heard.at - packet.arrives <= truth_->node(heard.node).guarantees.max_delay) {
      return;
    }
    decided();
    if (fact.belief.incarnation >= packet.incarnation) return;
    raise(
        heard, "refutation_ignored",
        Sentence("{} marks {} as {}, although the refutation with incarnation {} reached it at {}",
                 heard.node, fact.member, fact.belief, packet.incarnation, packet.arrives)
            .about(beliefs_about(fact.member)),
        {member.refuted});
  }

 private:
  struct Packet {
    std::uint32_t incarnation = 0;
    Time sent;
    Time arrives;
  };
  struct Member {
    std::uint32_t incarnation = 0;
    Time since;
    EventId refuted;
    PerNode<Packet> packets;  // by receiver: the first with the latest incarnation
    NodeId accuser;
    Packet to_accuser;  // sent while the accuser held this member failed
  };

  // Two cases are left to detector_recovery: the member has restarted with a lower incarnation, or
  // it holds its accuser failed too.
  bool is_held_failed(NodeId member, NodeId by) {
    const std::optional<Belief> held = truth_->view(by, member).belief;
    const std::optional<Belief> back = truth_->view(member, by).belief;
    return held && held->status == Status::failed && (!back || back->status != Status::failed) &&
           held->incarnation == members_[member].incarnation;
  }
  bool is_unrefuted(NodeId id) {
    const Member& member = members_[id];
    return member.accuser && member.since <= member.to_accuser.sent &&
           is_held_failed(id, member.accuser) &&
           is_delivered(member.to_accuser, id, member.accuser) &&
           is_delivered(member.to_accuser, member.accuser, id);
  }

  // Whether no fault can have kept the packet from its receiver.
  bool is_delivered(const Packet& packet, NodeId from, NodeId to) const {
    return std::max(truth_->connected_since(from, to), truth_->node(to).healthy_since) <
           packet.sent;
  }

  bool applies_;
  const GroundTruth* truth_ = nullptr;
  PerNode<Member> members_;
};

const RegisterCheck<RefutationHeeded> refutation_check({
    .name = "detector_refutation",
    .summary = "A member of SWIM refutes its failure, and a node that has received a refutation "
               "upholds no older accusation.",
    .source = "Das, Gupta and Motivala 2002, section 4.2",
    .scope = CheckScope::all_groups,
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast::detection
