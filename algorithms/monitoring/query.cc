#include "algorithms/monitoring/query.h"

#include <algorithm>
#include <charconv>
#include <tuple>

#include "sim/base/assert.h"
#include "sim/base/flat_map.h"

namespace ballast::monitoring {

namespace {

using Kind = Expression::Kind;
constexpr Duration lookback{300'000'000'000};
constexpr Duration longest_reach = Duration::max() / 8;  // keeps sums of times from overflowing

bool is_finite(Number n) { return -infinity < n && n < infinity; }

// Neumaier's compensated sum.
struct Sum {
  Number rounded = 0;
  Number error = 0;
  void add(Number n) {
    const Number next = rounded + n;
    const bool smaller = std::max(n, -n) <= std::max(rounded, -rounded);
    if (is_finite(next)) error += smaller ? (rounded - next) + n : (n - next) + rounded;
    rounded = next;
  }
  Number total() const { return rounded + error; }
};

// Numbers from 2^52 on are whole.
Number floor_of(Number n) {
  if (n == 0 || !(std::max(n, -n) < 0x1p52)) return n;
  const auto whole = static_cast<Number>(static_cast<std::int64_t>(n));
  return whole > n ? whole - 1 : whole;
}

// Applies a function of single values. `a` and `b` are its further arguments.
Number transform(std::string_view word, Number n, Number a, Number b) {
  if (word == "abs") return n <= 0 ? 0 - n : n;
  if (word == "floor") return floor_of(n);
  if (word == "ceil") return -floor_of(-n);
  if (word == "round") return floor_of(n * (1 / a) + 0.5) / (1 / a);
  if (is_nan(a) || is_nan(b)) return not_a_number;
  if (word == "clamp_max") return std::min(n, a);
  return std::max(word == "clamp" ? std::min(n, b) : n, a);
}

// Cannot overflow, unlike a sum, but rounds at each point.
Number running_mean(std::span<const Point> points) {
  Sum mean;
  Number count = 0;
  for (const Point& p : points) {
    ++count;
    mean.add(is_finite(mean.rounded) ? p.value / count - mean.rounded / count : p.value);
  }
  return mean.total();
}

// Serves both an aggregation and its function over time. REQUIRES a point.
Number reduce(std::string_view word, std::span<const Point> points) {
  if (word.starts_with("count")) return static_cast<Number>(points.size());
  if (word == "group" || word == "present_over_time" || word == "absent_over_time") return 1;
  if (word.starts_with("last")) return points.back().value;
  Number held = points[0].value;
  if (word.starts_with("min") || word.starts_with("max")) {
    for (const Point& p : points) {
      if (is_nan(held) || (word.starts_with("min") ? p.value < held : p.value > held))
        held = p.value;
    }
    return held;
  }
  if (word == "changes" || word == "resets") {
    Number count = 0;
    for (const Point& p : points) {
      const bool changed = p.value != held && !(is_nan(p.value) && is_nan(held));
      if (word == "changes" ? changed : p.value < held) ++count;
      held = p.value;
    }
    return count;
  }
  Sum sum;
  for (const Point& p : points) sum.add(p.value);
  if (word.starts_with("sum")) return sum.total();
  return is_finite(sum.total()) ? sum.total() / static_cast<Number>(points.size())
                                : running_mean(points);
}

// Interpolates between the two nearest values. NaN counts as the least. REQUIRES a point.
Number quantile_among(Number q, std::span<const Point> points) {
  if (!(q >= 0 && q <= 1)) return q < 0 ? -infinity : q > 1 ? infinity : not_a_number;
  std::vector<Number> values;
  for (const Point& p : points) values.push_back(p.value);
  std::stable_sort(values.begin(), values.end(),
                   [](Number a, Number b) { return a < b || (is_nan(a) && !is_nan(b)); });
  const Number rank = q * static_cast<Number>(values.size() - 1);
  const auto lower = static_cast<std::size_t>(rank);
  const Number weight = rank - floor_of(rank);
  return values[lower] * (1 - weight) + values[std::min(lower + 1, values.size() - 1)] * weight;
}

// irate and idelta look only at the last two points.
Number last_change(std::string_view word, const Point& before, const Point& last) {
  const Number change = last.value - before.value;
  if (word == "idelta") return change;
  return (change < 0 ? last.value : change) / seconds(last.at - before.at);
}

struct Line {
  Number slope;  // per second
  Number at_origin;
};

// Fits a line by least squares.
Line regression(std::span<const Point> points, Time origin) {
  const Number first = points[0].value;
  if (reduce("changes", points) == 0 && is_finite(first)) return {0, first};
  Sum x, y, xy, xx;
  for (const Point& p : points) {
    const Number t = seconds(p.at - origin);
    x.add(t);
    y.add(p.value);
    xy.add(t * p.value);
    xx.add(t * t);
  }
  const auto n = static_cast<Number>(points.size());
  const Number slope =
      (xy.total() - x.total() * y.total() / n) / (xx.total() - x.total() * x.total() / n);
  return {slope, y.total() / n - slope * x.total() / n};
}

// The result takes the labels that the selector fixes by a single equality.
Samples absent(const Expression& operand, const Samples& found) {
  if (!found.empty()) return {};
  Labels labels, fixed;
  for (const Matcher& m : operand.matchers) {
    const bool fixes = m.is_equality() && fixed[m.label].empty();
    labels = labels.with(m.label, fixes ? m.value : "");
    if (fixes) fixed = fixed.with(m.label, "yes");
  }
  return {Sample{labels.without(), 1}};
}

using Index = std::map<Labels, std::size_t>;

void add_once(Index& index, const Labels& key, std::string_view problem) {
  if (!index.try_emplace(key, index.size()).second) throw QueryError{problem, key};
}

// Series that differ only in their names clash when an operation drops the name.
Samples distinct(Samples samples) {
  Index seen;
  for (const Sample& s : samples) add_once(seen, s.labels, "several results have the labels");
  return samples;
}

Labels key_of(const Expression& e, const Labels& labels) {
  return e.excludes ? labels.without(e.grouping) : labels.only(e.grouping);
}

// A number as Go writes it without an exponent.
std::string label_text(Number n) {
  if (!is_finite(n)) return is_nan(n) ? "NaN" : n > 0 ? "+Inf" : "-Inf";
  char digits[400];
  return {digits, std::to_chars(digits, std::end(digits), n, std::chars_format::fixed).ptr};
}

Samples aggregate(const Expression& e, Number parameter, const Samples& input) {
  std::map<Labels, std::vector<Point>> groups;
  for (const Sample& s : input) {
    Labels key = key_of(e, s.labels);
    if (e.word == "count_values") key = key.with(e.operands[0].word, label_text(s.value));
    groups[key].push_back({{}, s.value});
  }
  Samples result;
  for (const auto& [labels, points] : groups) {
    result.push_back({labels, e.word == "quantile" ? quantile_among(parameter, points)
                                                   : reduce(e.word, points)});
  }
  return result;
}

// Serves topk and bottomk. Prometheus breaks ties in no documented order; here the labels do.
Samples extremes(const Expression& e, Number k, Samples input) {
  if (is_nan(k)) throw QueryError{"topk and bottomk need a number, but got NaN for", {}};
  const auto rank = [&](const Sample& s) {
    const Number value = is_nan(s.value) ? 0 : s.value;
    return std::tuple(is_nan(s.value), e.word == "topk" ? -value : value, s.labels.packed());
  };
  std::stable_sort(input.begin(), input.end(),
                   [&](const Sample& a, const Sample& b) { return rank(a) < rank(b); });
  std::map<Labels, Number> taken;
  Samples result;
  for (const Sample& s : input) {
    if (++taken[key_of(e, s.labels)] <= k) result.push_back(s);
  }
  return result;
}

// Serves label_replace and label_join.
Labels relabel(const Expression& e, const Labels& labels) {
  const auto text = [&](std::size_t i) -> const std::string& { return e.operands[i].word; };
  std::optional<std::string> value = e.pattern ? e.pattern->replace(labels[text(3)], text(2)) : "";
  for (std::size_t i = 3; !e.pattern && i < e.operands.size(); ++i)
    value->append(i > 3 ? text(2) : "").append(labels[text(i)]);
  // A rule that reads its own results could double a label at each evaluation.
  if (value && value->size() > 10'000)
    throw QueryError{"a label grows beyond 10,000 bytes in",
                     labels.only({std::string(metric_label)})};
  return value ? labels.with(text(1), *value) : labels;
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
      histograms[s.labels.with("le", "")][negative ? -*bound : *bound] += s.value;
    }
  }
  Samples result;
  for (const auto& [labels, buckets] : histograms)
    result.push_back({labels.without(), quantile_of(q, buckets)});
  return result;
}

// Long division, in which each subtraction is exact. The result has the sign of `a`.
Number remainder_of(Number a, Number b) {
  if (!is_finite(a) || is_nan(b) || b == 0) return not_a_number;
  const Number divisor = std::max(b, -b);
  Number rest = std::max(a, -a);
  if (rest < divisor) return a;
  Number multiple = divisor;
  while (2 * multiple <= rest) multiple *= 2;
  for (; multiple >= divisor; multiple /= 2) {
    if (rest >= multiple) rest -= multiple;
  }
  return a < 0 ? -rest : rest;
}

// Squares repeatedly, as Go does. REQUIRES a whole exponent below 2^31 in size.
Number power_of(Number base, Number exponent) {
  Number result = 1;
  for (auto bits = static_cast<unsigned>(std::max(exponent, -exponent)); bits > 0; bits /= 2) {
    if (bits % 2 == 1) result *= base;
    base *= base;
  }
  return exponent < 0 ? 1 / result : result;
}

Number calculate(char op, Number a, Number b) {
  if (op == '%') return remainder_of(a, b);
  if (op == '^') return power_of(a, b);
  return op == '+' ? a + b : op == '-' ? a - b : op == '*' ? a * b : a / b;
}

bool compare(std::string_view op, Number a, Number b) {
  if (op == "!=") return a != b;
  return (op.back() == '=' && a == b) || (op[0] == '<' && a < b) || (op[0] == '>' && a > b);
}

Samples combine_sets(const Expression& e, const Samples& left, const Samples& right) {
  const bool unites = e.word == "or";
  Index others;
  for (const Sample& s : unites ? left : right) others[key_of(e, s.labels)] = 0;
  Samples result = unites ? left : Samples();
  for (const Sample& s : unites ? right : left) {
    if (others.contains(key_of(e, s.labels)) == (e.word == "and")) result.push_back(s);
  }
  return result;
}

// Appends the result of an operator for one pair of values. A comparison may leave it out.
bool operate(const Expression& e, const Sample& s, Number a, Number b, Samples& result) {
  if (e.kind == Kind::arithmetic) {
    result.push_back({s.labels.without(), calculate(e.word[0], a, b)});
  } else if (e.as_bool) {
    result.push_back({s.labels.without(), compare(e.word, a, b) ? 1.0 : 0.0});
  } else if (compare(e.word, a, b)) {
    result.push_back(s);
  } else {
    return false;
  }
  return true;
}

Samples join(const Expression& e, const Samples& left, const Samples& right) {
  if (left.empty() || right.empty()) return {};
  const bool swapped = e.many == Expression::Many::right;
  const bool one_to_one = e.many == Expression::Many::neither;
  const Samples& ones = swapped ? left : right;
  Index partners, matched;
  for (const Sample& s : ones)
    add_once(partners, key_of(e, s.labels), "an operator finds several partners for");
  Samples result;
  for (const Sample& s : swapped ? right : left) {
    const Labels key = key_of(e, s.labels);
    const auto found = partners.find(key);
    if (found == partners.end()) continue;
    const Sample& partner = ones[found->second];
    Labels labels = one_to_one && !e.excludes ? key : s.labels;
    if (one_to_one && e.excludes) {
      for (const std::string& name : e.grouping) labels = labels.with(name, "");
    }
    for (const std::string& name : e.included) labels = labels.with(name, partner.labels[name]);
    const Number a = swapped ? partner.value : s.value;
    if (operate(e, {labels, a}, a, swapped ? s.value : partner.value, result) && one_to_one)
      add_once(matched, key, "an operator needs group_left, because several series match");
  }
  return result;
}

Samples combine(const Expression& e, const Samples& left, const Samples& right) {
  Samples result;
  if (e.operands[1].yields == Expression::Yields::scalar) {
    for (const Sample& s : left) operate(e, s, s.value, right[0].value, result);
  } else if (e.operands[0].yields == Expression::Yields::scalar) {
    for (const Sample& s : right) operate(e, s, left[0].value, s.value, result);
  } else {
    result = join(e, left, right);
  }
  return result;
}

}  // namespace

Duration Expression::reach() const {
  Duration inner;
  for (const Expression& operand : operands) inner = std::max(inner, operand.reach());
  if (kind == Kind::subquery) return std::min(offset + range + inner, longest_reach);
  return std::max(inner, offset + std::max(range, lookback));
}

Number Expression::subquery_steps(Duration interval) const {
  Number inner = 1;
  for (const Expression& operand : operands)
    inner = std::max(inner, operand.subquery_steps(interval));
  if (kind != Kind::subquery) return inner;
  return inner * (1 + seconds(range) / seconds(step.ns > 0 ? step : interval));
}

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
Number Engine::extrapolate(const Expression& call, std::span<const Point> points, Time end) const {
  const Duration range = call.operands[0].range;
  const bool is_counter = call.word != "delta";
  const Number per = call.word == "rate" ? seconds(range) : 1;
  const Point& first = points.front();
  const Point& last = points.back();
  Number increase = last.value - first.value;
  bool was_reset = false;
  for (std::size_t i = 1; is_counter && i < points.size(); ++i) {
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
  const Number to_zero = is_counter && increase > 0 && first.value >= 0
                             ? covered * (first.value / increase)
                             : infinity;
  const Number to_start = seconds(first.at - (end - range));
  const Number before = dialect_ == Dialect::v2 ? bridged(std::min(to_start, to_zero))
                                                : std::min(bridged(to_start), to_zero);
  return increase * ((covered + before + bridged(seconds(end - last.at))) / covered / per);
}

// The points of a range selector or a subquery, without stale ones. A subquery evaluates its
// operand at the multiples of its step.
std::vector<Series> Engine::evaluate_range(const Expression& e, Time at) const {
  const Time end = at - e.offset;
  std::vector<Series> result;
  if (e.kind == Kind::selector) {
    for (const Series* series : store.select(e.matchers)) {
      result.push_back({series->labels, {}});
      for (const Point& point : window(*series, end, e.range)) {
        if (!point.stale) result.back().points.push_back(point);
      }
    }
    return result;
  }
  const Duration step = e.step.ns > 0 ? e.step : interval_;
  const Time start = end - e.range + Duration{dialect_ == Dialect::v2 ? 0 : 1};
  Index places;
  for (Time t = start + Duration{(step.ns - start.ns % step.ns) % step.ns}; t <= end; t += step) {
    for (const Sample& s : evaluate(e.operands[0], t)) {
      const auto [place, is_new] = places.try_emplace(s.labels, result.size());
      if (is_new) result.push_back({s.labels, {}});
      result[place->second].points.push_back({t, s.value});
    }
  }
  return result;
}

// With `as_times`, the value of each sample is the time at which it was taken.
Samples Engine::evaluate_selector(const Expression& e, Time at, bool as_times) const {
  Samples result;
  for (const Series* series : store.select(e.matchers)) {
    const std::span<const Point> recent = window(*series, at - e.offset, lookback);
    if (recent.empty() || recent.back().stale) continue;
    result.push_back(
        {series->labels, as_times ? seconds(recent.back().at - Time{}) : recent.back().value});
  }
  return result;
}

Samples Engine::over_range(const Expression& call, Time at) const {
  const std::string_view word = call.word;
  const bool is_quantile = word == "quantile_over_time";
  const Expression& selector = call.operands[is_quantile ? 1 : 0];
  const Time end = at - selector.offset;
  const bool reduces = word.ends_with("_over_time") || word == "changes" || word == "resets";
  const auto value_of = [&](std::span<const Point> points) {
    if (word == "avg_over_time" && dialect_ == Dialect::v2) return running_mean(points);
    if (is_quantile) return quantile_among(evaluate(call.operands[0], at)[0].value, points);
    if (reduces) return reduce(word, points);
    if (word == "irate" || word == "idelta")
      return last_change(word, points[points.size() - 2], points.back());
    if (word == "deriv") return regression(points, points[0].at).slope;
    if (word != "predict_linear") return extrapolate(call, points, end);
    const Line line = regression(points, at);
    return line.slope * evaluate(call.operands[1], at)[0].value + line.at_origin;
  };
  Samples result;
  for (const Series& series : evaluate_range(selector, at)) {
    if (series.points.size() < (reduces ? 1U : 2U)) continue;
    result.push_back({word == "last_over_time" ? series.labels : series.labels.without(),
                      value_of(series.points)});
  }
  return word == "absent_over_time" ? absent(selector, result) : result;
}

Samples Engine::call(const Expression& e, Time at) const {
  if (e.word == "time") return {Sample{{}, seconds(at - Time{})}};
  const Expression& operand = e.operands[0];
  if (operand.yields == Expression::Yields::range || e.word == "quantile_over_time")
    return over_range(e, at);
  const bool has_own_times = e.word == "timestamp" && operand.kind == Kind::selector;
  Samples first = has_own_times ? evaluate_selector(operand, at, true) : evaluate(operand, at);
  if (e.word == "vector" || e.word.starts_with("sort")) return first;  // rules ignore the order
  if (e.word == "timestamp") {
    for (Sample& s : first)
      s = {s.labels.without(), has_own_times ? s.value : seconds(at - Time{})};
    return first;
  }
  if (e.word.starts_with("label_")) {
    for (Sample& s : first) s.labels = relabel(e, s.labels);
    return first;
  }
  if (e.word == "scalar") return {Sample{{}, first.size() == 1 ? first[0].value : not_a_number}};
  if (e.word == "absent") return absent(operand, first);
  if (e.word == "histogram_quantile")
    return histogram_quantile(first[0].value, evaluate(e.operands[1], at));
  const Number a = e.operands.size() > 1 ? evaluate(e.operands[1], at)[0].value : 1;
  const Number b = e.operands.size() > 2 ? evaluate(e.operands[2], at)[0].value : infinity;
  if (b < a) return {};  // the bounds of clamp leave no value
  for (Sample& s : first) s = {s.labels.without(), transform(e.word, s.value, a, b)};
  return first;
}

Samples Engine::evaluate(const Expression& e, Time at) const {
  if (e.kind == Kind::number || e.kind == Kind::text) return {Sample{{}, e.number}};
  if (e.kind == Kind::function) return distinct(call(e, at));
  if (e.kind == Kind::selector) return evaluate_selector(e, at, false);
  const Samples left = evaluate(e.operands[0], at);
  if (e.operands.size() == 1) return aggregate(e, 0, left);
  const Samples right = evaluate(e.operands[1], at);
  if (e.word == "topk" || e.word == "bottomk") return extremes(e, left[0].value, right);
  if (e.kind == Kind::aggregation) return aggregate(e, left[0].value, right);
  return e.kind == Kind::set ? combine_sets(e, left, right) : distinct(combine(e, left, right));
}

Labels as_ingested(const Labels& scraped, Dialect dialect) {
  const std::string_view bound = scraped["le"];
  const bool is_whole = !bound.empty() && bound.find_first_not_of("0123456789") == bound.npos;
  return is_whole && dialect == Dialect::v3 ? scraped.with("le", std::string(bound) + ".0")
                                            : scraped;
}

}  // namespace ballast::monitoring
