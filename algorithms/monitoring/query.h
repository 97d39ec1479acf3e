// A subset of PromQL, the query language of Prometheus. The guide lists it.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "algorithms/monitoring/series.h"

namespace ballast::monitoring {

// Prometheus 3 leaves out a sample at the very start of a range, limits the extrapolation of a
// counter in another order than Prometheus 2, and averages more exactly.
enum class Dialect : std::uint8_t { v3, v2 };
constexpr auto enumerators(Dialect) { return std::array<std::string_view, 2>{"3.x", "2.x"}; }

// Prometheus 3 stores a scraped le="1" as le="1.0"; see its guide to migration.
Labels as_ingested(const Labels& scraped, Dialect dialect);

struct Expression {
  enum class Kind : std::uint8_t {
    number,
    text,
    selector,
    subquery,
    function,
    aggregation,
    arithmetic,
    comparison,
    set
  };
  enum class Yields : std::uint8_t { scalar, vector, range, text };
  // The side of an operator on which several series may share a partner.
  enum class Many : std::uint8_t { neither, left, right };
  Kind kind = Kind::number;
  Yields yields = Yields::scalar;
  std::string word = {};  // the function, the operator or the text
  Number number = 0;
  std::vector<Matcher> matchers = {};
  Duration range = {};
  Duration step = {};  // of a subquery; 0 for the interval of evaluations
  Duration offset = {};
  Names grouping = {};
  bool excludes = false;  // `grouping` follows "without" or "ignoring"
  bool as_bool = false;   // a comparison yields 0 or 1 instead of filtering
  Many many = Many::neither;
  Names included = {};  // the labels that follow group_left or group_right
  std::vector<Expression> operands = {};
  std::shared_ptr<const Pattern> pattern = {};  // of label_replace

  // The age of the oldest sample that an evaluation may read.
  Duration reach() const;
  // How often one evaluation evaluates the operand of its costliest subquery.
  Number subquery_steps(Duration interval) const;
};

// An expression with the text that a scenario gives for it.
struct Query {
  std::string text;
  Expression root;
  // Names the part of a valid query that is outside the subset. `root` is then meaningless.
  std::string unsupported = {};
  // Returns the first error with its place, or an empty string.
  std::string parse(std::string_view source);
  bool is_selector() const {
    return root.kind == Expression::Kind::selector && root.offset.ns == 0;
  }
  // REQUIRES is_selector().
  bool selects(const Labels& labels) const { return matches(root.matchers, labels); }
};
void write_json(JsonWriter& w, const Query& query);
bool read(const Value& v, Query& out, Reader& r, const Limits&);
TypeInfo make_type_info(Type<Query>, const Limits&);

// Parses a decimal without a sign, or "+Inf".
std::optional<Number> parse_number(std::string_view text);

// Parses a duration as Prometheus writes it: whole numbers with falling units, as in "1d12h".
std::optional<Duration> parse_period(std::string_view text);

// Ends a sentence about an unknown word with the word that was probably meant, or with all words.
std::string suggestion(std::string_view word, std::span<const std::string_view> known);

// An evaluation whose result would be ambiguous, which Prometheus refuses too, or too large.
struct QueryError {
  std::string_view problem;
  Labels labels;
};

// Evaluates expressions over its store.
class Engine {
 public:
  // `interval` is the step of a subquery that names none.
  Engine(Dialect dialect, Duration interval) : dialect_(dialect), interval_(interval) {}
  virtual ~Engine() = default;

  // A scalar is returned as one sample without labels. Throws QueryError.
  Samples evaluate(const Expression& e, Time at) const;

  Store store;

 protected:
  // The amount to add to an increase where a counter falls: it has started again from zero.
  virtual Number lost_in_reset(Number before, Number /*after*/) const { return before; }

 private:
  std::span<const Point> window(const Series& series, Time at, Duration range) const;
  Number extrapolate(const Expression& call, std::span<const Point> points, Time end) const;
  std::vector<Series> evaluate_range(const Expression& e, Time at) const;
  Samples evaluate_selector(const Expression& e, Time at, bool as_times) const;
  Samples over_range(const Expression& call, Time at) const;
  Samples call(const Expression& e, Time at) const;

  Dialect dialect_;
  Duration interval_;
};

}  // namespace ballast::monitoring
