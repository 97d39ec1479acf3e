#include "sim/extensions/histories/transactions/write_orders.h"

#include <algorithm>

#include "sim/base/assert.h"

namespace ballast::history {
namespace {

constexpr std::size_t max_choices = 4'000'000;
constexpr std::size_t max_bytes = std::size_t{256} << 20;  // of all attempts that are open

}  // namespace

// The reflexive transitive closure of the order of events, as a bit matrix.
class WriteOrders::Reach {
 public:
  explicit Reach(std::size_t events)
      : events_(events), words_((events + 63) / 64), bits_(events * words_, 0) {
    for (std::size_t i = 0; i < events; ++i) row(i)[i / 64] |= std::uint64_t{1} << (i % 64);
  }

  bool leads(Event from, Event to) const {
    return (bits_[from * words_ + to / 64] >> (to % 64) & 1) != 0;
  }
  void add(Event from, Event to) {
    SIM_ASSERT(!leads(to, from), "the order of the events has no cycle");
    for (const Event each : indexes<Event>(events_)) {
      if (leads(each, from) && !leads(each, to)) join(each, to);
    }
  }
  // Makes `from` reach everything that `to` reaches. Does not update the predecessors of `from`.
  void join(Event from, Event to) {
    for (std::size_t i = 0; i < words_; ++i) row(from)[i] |= row(to)[i];
  }
  std::size_t bytes() const { return bits_.size() * sizeof(bits_[0]); }
  std::uint64_t cost_to_add() const { return events_ + bits_.size() / 8; }
  std::uint64_t cost_to_join() const { return 1 + words_; }

 private:
  std::uint64_t* row(std::size_t event) { return bits_.data() + event * words_; }

  std::size_t events_;
  std::size_t words_;
  std::vector<std::uint64_t> bits_;
};

WriteOrders::WriteOrders(const TransactionHistory& history, const Dependencies& dependencies,
                         OrderRules rules, const TransactionList& members)
    : history_(history), dependencies_(dependencies), rules_(rules) {
  SIM_ASSERT(std::ranges::is_sorted(members), "the members are in the order of their calls");
  MemberOf member_of(history.transactions.size());
  for (const TransactionIndex each : members) member_of[each] = members_.add(each);
  add_dependencies(member_of);
  if (rules.extra != ExtraOrder::nothing) add_sessions();
  if (rules.extra == ExtraOrder::realtime) add_real_time();
  add_choices(member_of);
}

// Copies the dependencies among the members. A path through an auxiliary node is an rw edge.
void WriteOrders::add_dependencies(const MemberOf& member_of) {
  const OrderGraph& graph = dependencies_.graph();
  const std::size_t transactions = history_.transactions.size();
  const auto member_at = [&](std::uint32_t node) {
    return node < transactions ? member_of[TransactionIndex(node)] : Member{};
  };
  std::vector<std::vector<Member>> readers(graph.nodes() - transactions);
  for (const OrderGraph::Arc& arc : graph.arcs()) {  // those that leave transactions come first
    const Member from = member_at(arc.from);
    const Member to = member_at(arc.to);
    if (arc.from >= transactions) {
      if (!to.exists()) continue;
      for (const Member reader : readers[arc.from - transactions])
        edges_.push_back({reader, to, rw});
      continue;
    }
    const bool counts = arc.kind == ww || arc.kind == wr || arc.kind == rw || arc.kind == ww_later;
    if (!from.exists() || !counts) continue;
    if (arc.to >= transactions) {
      readers[arc.to - transactions].push_back(from);
    } else if (to.exists()) {
      edges_.push_back({from, to, arc.kind == ww_later ? ww : static_cast<Dependency>(arc.kind)});
    }
  }
}

void WriteOrders::add_sessions() {
  WordTable processes;
  std::vector<Member> last;
  for (const Member member : members_.indexes()) {
    const std::uint32_t process = processes.number(history_.transactions[members_[member]].process);
    if (process == last.size()) {
      last.push_back(member);
    } else {
      edges_.push_back({last[process], member, session_order});
      last[process] = member;
    }
  }
}

// Adds edges to the immediate real-time successors only. The others follow by transitivity.
void WriteOrders::add_real_time() {
  for (const Member a : members_.indexes()) {
    const Transaction& first = history_.transactions[members_[a]];
    std::uint32_t until = never;
    for (const Member b : IndexRange{a.next(), members_.fresh()}) {
      const Transaction& second = history_.transactions[members_[b]];
      if (first.returned > second.called) continue;
      if (second.called > until) break;
      edges_.push_back({a, b, real_time});
      until = std::min(until, second.returned);
    }
  }
}

void WriteOrders::add_choices(const MemberOf& member_of) {
  for (const LooseWrites& loose : dependencies_.loose_writes()) {
    OpenKey here{loose.key, {}};
    for (const LooseWrites::Write& write : loose.writes) {
      if (!member_of[write.transaction].exists()) continue;
      std::vector<Member> readers;
      for (const TransactionIndex reader : write.readers) {
        if (member_of[reader].exists()) readers.push_back(member_of[reader]);
      }
      here.writes.add({member_of[write.transaction], std::move(readers)});
    }
    if (here.writes.size() < 2) continue;
    if (choices_.size() + here.writes.size() * here.writes.size() / 2 > max_choices) {
      too_many_ = true;
      return;
    }
    for (const auto second : here.writes.indexes()) {
      for (const auto first : indexes<OpenKey::WriteIndex>(second))
        choices_.push_back({keys_.fresh(), first, second});
    }
    keys_.add(std::move(here));
  }
}

bool WriteOrders::is_possible(const Reach& reach, const Choice& choice) const {
  return each_edge(
      choice, [&](const Edge& edge) { return !reach.leads(to_event(edge), from_event(edge)); });
}

bool WriteOrders::is_given(const Reach& reach, const Choice& choice) const {
  return each_edge(choice,
                   [&](const Edge& edge) { return reach.leads(from_event(edge), to_event(edge)); });
}

void WriteOrders::choose(Reach& reach, const Choice& choice, std::uint64_t& budget) const {
  each_edge(choice, [&](const Edge& edge) {
    if (reach.leads(from_event(edge), to_event(edge))) return true;
    budget -= std::min(budget, reach.cost_to_add());
    reach.add(from_event(edge), to_event(edge));
    return true;
  });
}

// Sorts the events topologically. The result is incomplete if there is a cycle.
std::vector<WriteOrders::Event> WriteOrders::in_order(
    const ByIndex<Event, std::vector<Event>>& next) {
  ByIndex<Event, std::uint32_t> waits(next.size());
  for (const std::vector<Event>& each : next) {
    for (const Event event : each) ++waits[event];
  }
  std::vector<Event> order;
  for (const Event event : next.indexes()) {
    if (waits[event] == 0) order.push_back(event);
  }
  for (std::size_t i = 0; i < order.size(); ++i) {
    for (const Event event : next[order[i]]) {
      if (--waits[event] == 0) order.push_back(event);
    }
  }
  return order;
}

Holds WriteOrders::exists(std::uint64_t& budget) const {
  const std::size_t events = members_.size() * (rules_.snapshots ? 2 : 1);
  if (too_many_ || events * events / 8 > max_bytes) return Holds::unknown;
  ByIndex<Event, std::vector<Event>> next(events);
  for (const Member member : members_.indexes()) {
    if (rules_.snapshots) next[begin_of(member)].push_back(end_of(member));
  }
  for (const Edge& edge : edges_) next[from_event(edge)].push_back(to_event(edge));
  const std::vector<Event> order = in_order(next);
  if (order.size() < events) return Holds::no;
  Reach reach(events);
  const std::uint64_t cost = (edges_.size() + events) * reach.cost_to_join();
  if (budget < cost) return Holds::unknown;
  budget -= cost;
  for (auto event = order.rbegin(); event != order.rend(); ++event) {
    for (const Event later : next[*event]) reach.join(*event, later);
  }
  return search(reach, choices_, 0, budget);
}

// See OrderRules::makes_forced_choices. Returns false if some choice has no option left.
bool WriteOrders::propagate(Reach& reach, std::vector<Choice>& open, std::uint64_t& budget) const {
  for (bool changed = true; changed && budget > 0;) {
    changed = false;
    std::size_t left = 0;
    for (const Choice& choice : open) {
      const auto& writes = keys_[choice.key].writes;
      const std::size_t looks =
          2 + writes[choice.first].readers.size() + writes[choice.second].readers.size();
      budget -= std::min<std::uint64_t>(budget, looks);
      const Choice other = choice.reversed();
      const bool can = is_possible(reach, choice);
      const bool can_other = is_possible(reach, other);
      if (!can && !can_other) return false;
      if (can && can_other) {
        open[left++] = choice;
        continue;
      }
      const Choice& only = can ? choice : other;
      if (is_given(reach, only)) continue;
      choose(reach, only, budget);
      changed = true;
    }
    open.resize(left);
  }
  return true;
}

bool WriteOrders::can_follow_calls(Reach reach, const std::vector<Choice>& open,
                                   std::uint64_t& budget) const {
  return std::all_of(open.begin(), open.end(), [&](const Choice& choice) {
    const Choice other = choice.reversed();
    const bool can = is_possible(reach, choice);
    if (budget == 0 || (!can && !is_possible(reach, other))) return false;
    choose(reach, can ? choice : other, budget);
    return true;
  });
}

Holds WriteOrders::search(Reach& reach, std::vector<Choice> open, std::size_t held_bytes,
                          std::uint64_t& budget) const {
  if (rules_.makes_forced_choices && !propagate(reach, open, budget)) return Holds::no;
  if (open.empty()) return Holds::yes;
  if (rules_.tries_order_of_calls && can_follow_calls(reach, open, budget)) return Holds::yes;
  held_bytes += reach.bytes() + open.size() * sizeof(open[0]);
  if (held_bytes > max_bytes) return Holds::unknown;
  const Choice choice = open.front();
  open.erase(open.begin());
  for (const Choice& each : {choice, choice.reversed()}) {
    if (budget == 0) return Holds::unknown;
    if (!is_possible(reach, each)) continue;
    Reach next = reach;
    choose(next, each, budget);
    const Holds answer = search(next, open, held_bytes, budget);
    if (answer != Holds::no) return answer;
  }
  return Holds::no;
}

}  // namespace ballast::history
