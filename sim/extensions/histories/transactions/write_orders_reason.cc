// Explains why no order of the writes fits the reads.
#include <algorithm>
#include <set>

#include "sim/extensions/histories/transactions/write_orders.h"

namespace ballast::history {
namespace {

constexpr std::size_t max_told = 12;       // transactions
constexpr std::size_t max_sentences = 12;  // ways to choose
constexpr std::uint64_t max_attempts = std::uint64_t{1} << 27;

std::string name_of_member(std::size_t member) { return "T" + std::to_string(member + 1); }

}  // namespace

// Builds a proof by cases over the choices. A case ends at a cycle. The proof omits choices on
// which no cycle depends.
class WriteOrders::Proof {
 public:
  explicit Proof(const WriteOrders& orders) : orders_(orders) {}

  std::vector<std::string> tell() {
    const std::vector<Way> ways = refute();
    std::vector<std::string> sentences;
    for (const Way& way : ways) sentences.push_back(to_text(way));
    if (complete_) return sentences;
    return {};
  }

 private:
  static constexpr std::size_t given = ~std::size_t{0};

  struct ProofStep {
    Edge edge;
    std::size_t from = given;  // the choice that it follows from
  };
  struct Way {
    std::vector<Choice> chosen;
    std::vector<ProofStep> cycle;
    std::set<std::size_t> rests_on;  // choices, by place
  };

  // Refutes all cases that extend the current choices.
  std::vector<Way> refute() {
    Way way{chosen_, cycle(), {}};
    if (!way.cycle.empty()) {
      for (const ProofStep& step : way.cycle) {
        if (step.from != given) way.rests_on.insert(step.from);
      }
      return {way};
    }
    const std::optional<Choice> next = best_choice();
    if (!next || ++ways_ > max_sentences) {
      complete_ = false;
      return {};
    }
    std::vector<Way> all;
    const std::size_t at = chosen_.size();
    for (const Choice& each : {*next, next->reversed()}) {
      chosen_.push_back(each);
      const std::vector<Way> ways = refute();
      chosen_.pop_back();
      const bool matters = std::any_of(ways.begin(), ways.end(),
                                       [&](const Way& one) { return one.rests_on.contains(at); });
      if (!matters) return ways;
      all.insert(all.end(), ways.begin(), ways.end());
    }
    return all;
  }

  // Picks the choice with the most options that close a cycle immediately.
  std::optional<Choice> best_choice() {
    std::optional<Choice> best;
    int most = -1;
    for (const Choice& choice : orders_.choices_) {
      int ends = 0;
      bool made = false;
      for (const Choice& each : chosen_) {
        made = made || (each.key == choice.key && std::minmax(each.first, each.second) ==
                                                      std::minmax(choice.first, choice.second));
      }
      if (made) continue;
      for (const Choice& each : {choice, choice.reversed()}) {
        chosen_.push_back(each);
        ends += cycle().empty() ? 0 : 1;
        chosen_.pop_back();
      }
      if (ends > most) {
        most = ends;
        best = choice;
      }
    }
    return best;
  }

  // Returns the shortest cycle, or an empty list.
  std::vector<ProofStep> cycle() const {
    std::vector<ProofStep> steps;
    for (const Edge& edge : orders_.edges_) steps.push_back({edge, given});
    for (std::size_t i = 0; i < chosen_.size(); ++i) {
      orders_.each_edge(chosen_[i], [&](const Edge& edge) {
        steps.push_back({edge, i});
        return true;
      });
    }
    std::vector<ProofStep> best;
    for (const ProofStep& first : steps) {
      std::vector<ProofStep> around = way_back(steps, first);
      if (!around.empty() && (best.empty() || around.size() < best.size())) best = around;
    }
    return best;
  }

  // Returns the shortest cycle through `first`. A path that reaches a transaction's begin may
  // continue from its begin or its commit.
  std::vector<ProofStep> way_back(const std::vector<ProofStep>& steps,
                                  const ProofStep& first) const {
    const auto leads_on = [&](const Edge& edge, const Edge& next) {
      const Event to = orders_.to_event(edge);
      const Event from = orders_.from_event(next);
      return edge.to == next.from && to <= from;
    };
    std::vector<std::size_t> came_by(steps.size(), given);
    std::vector<std::size_t> queue;
    for (std::size_t i = 0; i < steps.size(); ++i) {
      if (!leads_on(first.edge, steps[i].edge)) continue;
      came_by[i] = i;
      queue.push_back(i);
    }
    if (leads_on(first.edge, first.edge)) return {first};
    for (std::size_t at = 0; at < queue.size(); ++at) {
      if (leads_on(steps[queue[at]].edge, first.edge)) {
        std::vector<ProofStep> way;
        for (std::size_t i = queue[at];; i = came_by[i]) {
          way.push_back(steps[i]);
          if (came_by[i] == i) break;
        }
        way.push_back(first);
        std::reverse(way.begin(), way.end());
        return way;
      }
      for (std::size_t i = 0; i < steps.size(); ++i) {
        if (came_by[i] != given || !leads_on(steps[queue[at]].edge, steps[i].edge)) continue;
        came_by[i] = queue[at];
        queue.push_back(i);
      }
    }
    return {};
  }

  // "if T1 wrote key x before T2: T3 read key x as 1, which T2 replaced, but ..."
  std::string to_text(const Way& way) const {
    std::string text;
    for (const std::size_t i : way.rests_on) {
      const OpenKey& key = orders_.keys_[way.chosen[i].key];
      text += text.empty() ? "if " : " and ";
      text += name_of_member(key.writes[way.chosen[i].first].writer) + " wrote key " +
              orders_.history_.keys[key.key] + " before " +
              name_of_member(key.writes[way.chosen[i].second].writer);
    }
    if (!text.empty()) text += ": ";
    std::vector<std::string> facts;
    for (const ProofStep& step : way.cycle) {
      if (step.from == given || step.edge.kind != ww) facts.push_back(say(way, step));
    }
    if (facts.empty()) return text + "each would come before the other";
    for (std::size_t i = 0; i < facts.size(); ++i) {
      text += (i == 0 ? "" : i + 1 == facts.size() ? ", but " : ", ") + facts[i];
    }
    return text;
  }

  std::string say(const Way& way, const ProofStep& step) const {
    const std::string from = name_of_member(step.edge.from);
    const std::string to = name_of_member(step.edge.to);
    if (step.from == given) {
      return orders_.dependencies_.reason(orders_.members_[step.edge.from],
                                          orders_.members_[step.edge.to], step.edge.kind,
                                          {from, to});
    }
    const TransactionHistory& history = orders_.history_;
    const KeyIndex key = orders_.keys_[way.chosen[step.from].key].key;
    const Transaction& reader = history.transactions[orders_.members_[step.edge.from]];
    const MicroOp* const read =
        std::find_if(history.begin_of(reader), history.end_of(reader),
                     [&](const MicroOp& micro) { return micro.key == key; });
    return from + " read key " + history.keys[key] + " as " + history.values.say(read->value) +
           ", which " + to + " replaced";
  }

  const WriteOrders& orders_;
  std::vector<Choice> chosen_;
  std::size_t ways_ = 0;
  bool complete_ = true;
};

std::vector<std::string> WriteOrders::contradictions() const { return Proof(*this).tell(); }

Anomaly explain_no_order(const TransactionHistory& history, const Dependencies& dependencies,
                         OrderRules rules, TransactionList members) {
  std::uint64_t budget = max_attempts;
  const auto still_fails = [&](const TransactionList& some) {
    budget -= std::min<std::uint64_t>(budget, dependencies.graph().arcs().size());
    return WriteOrders(history, dependencies, rules, some).exists(budget) == Holds::no;
  };
  // Find the shortest failing prefix, then its shortest failing suffix.
  for (const bool from_end : {false, true}) {
    const auto some = [&](std::size_t count) {
      const auto n = static_cast<std::ptrdiff_t>(count);
      return from_end ? std::vector(members.end() - n, members.end())
                      : std::vector(members.begin(), members.begin() + n);
    };
    std::size_t holds = 0;
    std::size_t fails = members.size();
    while (holds + 1 < fails) {
      const std::size_t middle = holds + (fails - holds) / 2;
      (still_fails(some(middle)) ? fails : holds) = middle;
    }
    members = some(fails);
  }
  // Try to remove half of the members, then a quarter, and so on down to one.
  for (std::size_t part = members.size(); part > 1;) {
    part = (part + 1) / 2;
    for (std::size_t at = 0; at < members.size() && budget > 0;) {
      TransactionList fewer = members;
      const auto begin = fewer.begin() + static_cast<std::ptrdiff_t>(at);
      fewer.erase(begin, begin + static_cast<std::ptrdiff_t>(std::min(part, members.size() - at)));
      if (still_fails(fewer)) {
        members = std::move(fewer);
      } else {
        at += part;
      }
    }
  }
  Anomaly anomaly;
  anomaly.kind = rules.snapshots ? AnomalyKind::no_snapshot_order : AnomalyKind::no_serial_order;
  anomaly.extra = rules.extra;
  anomaly.transactions = members;
  if (members.size() <= max_told) {
    anomaly.reasons = WriteOrders(history, dependencies, rules, members).contradictions();
  }
  if (anomaly.reasons.empty()) {
    anomaly.reasons.push_back("no order of these " + std::to_string(members.size()) +
                              " transactions explains what they read");
  }
  for (const std::string& reason : anomaly.reasons) {
    anomaly.sentence += (anomaly.sentence.empty() ? "" : "; ") + reason;
  }
  return anomaly;
}

}  // namespace ballast::history
