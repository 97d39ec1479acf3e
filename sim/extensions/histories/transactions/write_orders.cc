#include "sim/extensions/histories/transactions/write_orders.h"

#include <algorithm>

namespace ballast::history {
namespace {

constexpr std::uint32_t nowhere = 0xFFFFFFFF;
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

  bool leads(std::size_t from, std::size_t to) const {
    return (bits_[from * words_ + to / 64] >> (to % 64) & 1) != 0;
  }
  // REQUIRES that `to` does not lead to `from`.
  void add(std::size_t from, std::size_t to) {
    for (std::size_t each = 0; each < events_; ++each) {
      if (leads(each, from) && !leads(each, to)) join(each, to);
    }
  }
  // Makes `from` reach everything that `to` reaches. Does not update the predecessors of `from`.
  void join(std::size_t from, std::size_t to) {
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
                         OrderRules rules, const std::vector<std::uint32_t>& members)
    : history_(history), dependencies_(dependencies), rules_(rules), members_(members) {
  std::vector<std::uint32_t> place_of(dependencies.graph().nodes(), nowhere);
  for (std::uint32_t i = 0; i < members_.size(); ++i) place_of[members_[i]] = i;
  add_dependencies(place_of);
  if (rules.extra != ExtraOrder::nothing) add_sessions();
  if (rules.extra == ExtraOrder::realtime) add_real_time();
  add_choices(place_of);
}

// Copies the dependencies among the members. A path through an auxiliary node is an rw edge.
void WriteOrders::add_dependencies(const std::vector<std::uint32_t>& place_of) {
  const OrderGraph& graph = dependencies_.graph();
  const std::size_t transactions = history_.transactions.size();
  std::vector<std::vector<std::uint32_t>> readers(graph.nodes() - transactions);
  for (const OrderGraph::Arc& arc : graph.arcs()) {  // those that leave transactions come first
    if (arc.from >= transactions) {
      if (arc.to >= transactions || place_of[arc.to] == nowhere) continue;
      for (const std::uint32_t reader : readers[arc.from - transactions]) {
        edges_.push_back({reader, place_of[arc.to], rw});
      }
      continue;
    }
    const std::uint32_t from = place_of[arc.from];
    const bool counts = arc.kind == ww || arc.kind == wr || arc.kind == rw || arc.kind == ww_later;
    if (from == nowhere || !counts) continue;
    if (arc.to >= transactions) {
      readers[arc.to - transactions].push_back(from);
    } else if (place_of[arc.to] != nowhere) {
      const auto kind = arc.kind == ww_later ? ww : static_cast<Dependency>(arc.kind);
      edges_.push_back({from, place_of[arc.to], kind});
    }
  }
}

void WriteOrders::add_sessions() {
  WordTable processes;
  std::vector<std::uint32_t> last;
  for (std::uint32_t i = 0; i < members_.size(); ++i) {
    const std::uint32_t process = processes.number(history_.transactions[members_[i]].process);
    if (process == last.size()) {
      last.push_back(i);
    } else {
      edges_.push_back({last[process], i, session_order});
      last[process] = i;
    }
  }
}

// Adds edges to the immediate real-time successors only. The others follow by transitivity.
void WriteOrders::add_real_time() {
  for (std::uint32_t a = 0; a < members_.size(); ++a) {
    const Transaction& first = history_.transactions[members_[a]];
    std::uint32_t until = never;
    for (std::uint32_t b = a + 1; b < members_.size(); ++b) {
      const Transaction& second = history_.transactions[members_[b]];
      if (first.returned > second.called) continue;
      if (second.called > until) break;
      edges_.push_back({a, b, real_time});
      until = std::min(until, second.returned);
    }
  }
}

void WriteOrders::add_choices(const std::vector<std::uint32_t>& place_of) {
  for (const LooseWrites& loose : dependencies_.loose_writes()) {
    LooseWrites here{loose.key, {}};
    for (const LooseWrites::Write& write : loose.writes) {
      if (place_of[write.transaction] == nowhere) continue;
      here.writes.push_back({place_of[write.transaction], {}});
      for (const std::uint32_t reader : write.readers) {
        if (place_of[reader] != nowhere) here.writes.back().readers.push_back(place_of[reader]);
      }
    }
    if (here.writes.size() < 2) continue;
    if (choices_.size() + here.writes.size() * here.writes.size() / 2 > max_choices) {
      too_many_ = true;
      return;
    }
    const auto key = static_cast<std::uint32_t>(keys_.size());
    for (std::uint32_t b = 1; b < here.writes.size(); ++b) {
      for (std::uint32_t a = 0; a < b; ++a) choices_.push_back({key, a, b});
    }
    keys_.push_back(std::move(here));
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
std::vector<std::uint32_t> WriteOrders::in_order(
    const std::vector<std::vector<std::uint32_t>>& next) const {
  std::vector<std::uint32_t> waits(next.size(), 0);
  for (const std::vector<std::uint32_t>& each : next) {
    for (const std::uint32_t event : each) ++waits[event];
  }
  std::vector<std::uint32_t> order;
  for (std::uint32_t event = 0; event < next.size(); ++event) {
    if (waits[event] == 0) order.push_back(event);
  }
  for (std::size_t i = 0; i < order.size(); ++i) {
    for (const std::uint32_t event : next[order[i]]) {
      if (--waits[event] == 0) order.push_back(event);
    }
  }
  return order;
}

Holds WriteOrders::exists(std::uint64_t& budget) const {
  const std::size_t events = members_.size() * (rules_.snapshots ? 2 : 1);
  if (too_many_ || events * events / 8 > max_bytes) return Holds::unknown;
  std::vector<std::vector<std::uint32_t>> next(events);
  for (std::uint32_t i = 0; rules_.snapshots && i < members_.size(); ++i) {
    next[begin_of(i)].push_back(end_of(i));
  }
  for (const Edge& edge : edges_) next[from_event(edge)].push_back(to_event(edge));
  const std::vector<std::uint32_t> order = in_order(next);
  if (order.size() < events) return Holds::no;
  Reach reach(events);
  const std::uint64_t cost = (edges_.size() + events) * reach.cost_to_join();
  if (budget < cost) return Holds::unknown;
  budget -= cost;
  for (auto event = order.rbegin(); event != order.rend(); ++event) {
    for (const std::uint32_t later : next[*event]) reach.join(*event, later);
  }
  return search(reach, choices_, 0, budget);
}

// Makes every forced choice. Returns false if some choice has no option left.
bool WriteOrders::propagate(Reach& reach, std::vector<Choice>& open, std::uint64_t& budget) const {
  for (bool changed = true; changed && budget > 0;) {
    changed = false;
    std::size_t left = 0;
    for (const Choice& choice : open) {
      const std::vector<LooseWrites::Write>& writes = keys_[choice.key].writes;
      const std::size_t looks =
          2 + writes[choice.first].readers.size() + writes[choice.second].readers.size();
      budget -= std::min<std::uint64_t>(budget, looks);
      const Choice other{choice.key, choice.second, choice.first};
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

// Tries to order all writes by call, as most stores do.
bool WriteOrders::can_follow_calls(Reach reach, const std::vector<Choice>& open,
                                   std::uint64_t& budget) const {
  return std::all_of(open.begin(), open.end(), [&](const Choice& choice) {
    const Choice other{choice.key, choice.second, choice.first};
    const bool can = is_possible(reach, choice);
    if (budget == 0 || (!can && !is_possible(reach, other))) return false;
    choose(reach, can ? choice : other, budget);
    return true;
  });
}

Holds WriteOrders::search(Reach& reach, std::vector<Choice> open, std::size_t held_bytes,
                          std::uint64_t& budget) const {
  if (!propagate(reach, open, budget)) return Holds::no;
  if (open.empty()) return Holds::yes;
  if (can_follow_calls(reach, open, budget)) return Holds::yes;
  held_bytes += reach.bytes() + open.size() * sizeof(open[0]);
  if (held_bytes > max_bytes) return Holds::unknown;
  const Choice choice = open.front();
  for (const Choice& each : {choice, Choice{choice.key, choice.second, choice.first}}) {
    if (budget == 0) return Holds::unknown;
    Reach next = reach;
    choose(next, each, budget);
    const Holds answer = search(next, open, held_bytes, budget);
    if (answer != Holds::no) return answer;
  }
  return Holds::no;
}

}  // namespace ballast::history
