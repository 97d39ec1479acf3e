#include "algorithms/monitoring/query.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/flat_map.h"

namespace ballast::monitoring {

namespace {

using Kind = Expression::Kind;
constexpr Duration lookback{300'000'000'000};

// Neumaier's compensated sum.
struct Sum {
  Number rounded = 0;
  Number error = 0;
  void add(Number n) {
    const Number next = rounded + n;
    const bool smaller = std::max(n, -n) <= std::max(rounded, -rounded);
    if (std::max(next, -next) < infinity)
      error += smaller ? (rounded - next) + n : (n - next) + rounded;
    rounded = next;
  }
};

// Serves both an aggregation and its function over time. REQUIRES a point.
Number reduce(std::string_view word, std::span<const Point> points) {
  if (word.starts_with("count")) return static_cast<Number>(points.size());
  if (word.starts_with("last")) return points.back().value;
  Number held = points[0].value;
  if (word.starts_with("min") || word.starts_with("max")) {
    for (const Point& p : points) {
      if (is_nan(held) || (word.starts_with("min") ? p.value < held : p.value > held))
        held = p.value;
    }
    return held;
  }
  Number count = 0;
  if (word == "changes") {
    for (const Point& p : points) {
      if (p.value != held && !(is_nan(p.value) && is_nan(held))) ++count;
      held = p.value;
    }
    return count;
  }
  Sum sum;
  for (const Point& p : points) {
    ++count;
    const bool averages = word.starts_with("avg") && std::max(sum.rounded, -sum.rounded) < infinity;
    sum.add(averages ? p.value / count - sum.rounded / count : p.value);
  }
  return sum.rounded + sum.error;
}

Labels key_of(const Expression& e, const Labels& labels) {
  return e.excludes ? labels.without(e.grouping) : labels.only(e.grouping);
}

Samples aggregate(const Expression& e, const Samples& input) {
  std::map<Labels, std::vector<Point>> groups;
  for (const Sample& s : input) groups[key_of(e, s.labels)].push_back({{}, s.value});
  Samples result;
  for (const auto& [labels, points] : groups) result.push_back({labels, reduce(e.word, points)});
  return result;
}

using Buckets = FlatMap<Number, Number>;  // cumulative counts by upper bound

Number quantile_of(Number q, const Buckets& buckets) {
  if (q < 0 || q > 1) return q < 0 ? -infinity : infinity;
  Number total = 0;
  for (const auto& bucket : buckets) total = std::max(total, bucket.second);
  if (is_nan(q) || buckets.size() < 2 || !buckets.find(infinity) || total == 0) return not_a_number;
  const Number rank = q * total;
  Number start = 0;
  Number below = 0;
  for (const auto& [bound, count] : buckets) {
    if (bound == infinity) break;
    if (count >= rank) {
      if (bound <= 0 && bound == buckets.begin()->first) return bound;
      return start + (bound - start) * ((rank - below) / (count - below));
    }
    start = bound;
    below = std::max(below, count);
  }
  return start;
}

Samples histogram_quantile(Number q, const Samples& input) {
  std::map<Labels, Buckets> histograms;
  for (const Sample& s : input) {
    const std::string_view text = s.labels["le"];
    const bool negative = text.starts_with('-');
    if (const std::optional<Number> bound = parse_number(text.substr(negative ? 1 : 0))) {
      histograms[s.labels.without({"le"})][negative ? -*bound : *bound] += s.value;
    }
  }
  Samples result;
  for (const auto& [labels, buckets] : histograms)
    result.push_back({labels, quantile_of(q, buckets)});
  return result;
}

Number calculate(char op, Number a, Number b) {
  return op == '+' ? a + b : op == '-' ? a - b : op == '*' ? a * b : a / b;
}

bool compare(std::string_view op, Number a, Number b) {
  if (op == "!=") return a != b;
  return (op.back() == '=' && a == b) || (op[0] == '<' && a < b) || (op[0] == '>' && a > b);
}

std::map<Labels, std::size_t> by_key(const Expression& e, const Samples& samples) {
  std::map<Labels, std::size_t> index;
  for (std::size_t i = 0; i < samples.size(); ++i) index[key_of(e, samples[i].labels)] = i;
  return index;
}

Samples combine_sets(const Expression& e, const Samples& left, const Samples& right) {
  const bool unites = e.word == "or";
  const auto others = by_key(e, unites ? left : right);
  Samples result = unites ? left : Samples();
  for (const Sample& s : unites ? right : left) {
    if (others.contains(key_of(e, s.labels)) == (e.word == "and")) result.push_back(s);
  }
  return result;
}

Samples combine(const Expression& e, const Samples& left, const Samples& right) {
  Samples result;
  const auto emit = [&](const Sample& s, Number a, Number b) {
    if (e.kind == Kind::arithmetic) {
      result.push_back({s.labels.without(), calculate(e.word[0], a, b)});
    } else if (compare(e.word, a, b)) {
      result.push_back(s);
    }
  };
  if (e.operands[1].yields == Expression::Yields::scalar) {
    for (const Sample& s : left) emit(s, s.value, right[0].value);
  } else if (e.operands[0].yields == Expression::Yields::scalar) {
    for (const Sample& s : right) emit(s, left[0].value, s.value);
  } else if (!left.empty()) {
    const auto partners = by_key(e, right);
    for (const Sample& s : left) {
      Labels key = key_of(e, s.labels);
      const auto partner = partners.find(key);
      if (partner == partners.end()) continue;
      if (e.excludes) key = key.with(metric_label, s.labels[metric_label]);
      emit({key, s.value}, s.value, right[partner->second].value);
    }
    ensure(partners.size() == right.size() && by_key(e, result).size() == result.size(),
           "an operator in a query matches series one to one");
  }
  return result;
}

}  // namespace

std::span<const Point> Engine::window(const Series& series, Time at, Duration range) const {
  const auto after = [&](Time t) {
    return std::upper_bound(series.points.begin(), series.points.end(), t,
                            [](Time a, const Point& b) { return a < b.at; }) -
           series.points.begin();
  };
  const Point* points = series.points.data();
  return {points + after(at - range - Duration{dialect_ == Dialect::v2 ? 1 : 0}),
          points + after(at)};
}

// The order of the operations decides the last bit, which promtool compares.
Number Engine::extrapolate(std::span<const Point> points, Time at, Duration range,
                           Number per) const {
  const Point& first = points.front();
  const Point& last = points.back();
  Number increase = last.value - first.value;
  bool was_reset = false;
  for (std::size_t i = 1; i < points.size(); ++i) {
    if (!(points[i].value < points[i - 1].value)) continue;
    increase += lost_in_reset(points[i - 1].value, points[i].value);
    was_reset = true;
  }
  if (was_reset && reduce("min", points) >= 0) {
    const Number rounding = reduce("sum", points) * 1e-9;
    ensure(!(increase + rounding < last.value),
           "an increase includes all that was counted since a reset");
  }
  const Number covered = seconds(last.at - first.at);
  const Number distance = covered / static_cast<Number>(points.size() - 1);
  const auto bridged = [&](Number gap) { return gap < distance * 1.1 ? gap : distance / 2; };
  const Number to_zero =
      increase > 0 && first.value >= 0 ? covered * (first.value / increase) : infinity;
  const Number to_start = seconds(first.at - (at - range));
  const Number before = dialect_ == Dialect::v2 ? bridged(std::min(to_start, to_zero))
                                                : std::min(bridged(to_start), to_zero);
  return increase * ((covered + before + bridged(seconds(at - last.at))) / covered / per);
}

Samples Engine::over_range(const Expression& call, Time at) const {
  const Duration range = call.operands[0].range;
  const bool of_counter = call.word == "rate" || call.word == "increase";
  const Number per = call.word == "rate" ? seconds(range) : 1;
  Samples result;
  std::vector<Point> points;
  for (const Series* series : store.select(call.operands[0].matchers)) {
    points.clear();
    for (const Point& point : window(*series, at, range)) {
      if (!point.stale) points.push_back(point);
    }
    if (points.size() < (of_counter ? 2U : 1U)) continue;
    const Number value =
        of_counter ? extrapolate(points, at, range, per) : reduce(call.word, points);
    result.push_back(
        {call.word == "last_over_time" ? series->labels : series->labels.without(), value});
  }
  return result;
}

Samples Engine::call(const Expression& e, Time at) const {
  if (e.operands[0].yields == Expression::Yields::range) return over_range(e, at);
  Samples first = evaluate(e.operands[0], at);
  if (e.word == "vector") return first;
  if (e.word == "histogram_quantile")
    return histogram_quantile(first[0].value, evaluate(e.operands[1], at));
  if (!first.empty()) return {};
  Labels absent;
  for (const Matcher& m : e.operands[0].matchers) {
    if (!m.negated && !m.is_pattern) absent = absent.with(m.label, m.value);
  }
  return {Sample{absent.without(), 1}};
}

Samples Engine::evaluate(const Expression& e, Time at) const {
  if (e.kind == Kind::number) return {Sample{{}, e.number}};
  if (e.kind == Kind::function) return call(e, at);
  if (e.kind == Kind::selector) {
    Samples result;
    for (const Series* series : store.select(e.matchers)) {
      const std::span<const Point> recent = window(*series, at, lookback);
      if (!recent.empty() && !recent.back().stale)
        result.push_back({series->labels, recent.back().value});
    }
    return result;
  }
  const Samples left = evaluate(e.operands[0], at);
  if (e.kind == Kind::aggregation) return aggregate(e, left);
  const Samples right = evaluate(e.operands[1], at);
  return e.kind == Kind::set ? combine_sets(e, left, right) : combine(e, left, right);
}

}  // namespace ballast::monitoring
