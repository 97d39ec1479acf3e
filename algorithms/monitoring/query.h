// A subset of PromQL, the query language of Prometheus. README.md lists it.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "algorithms/monitoring/series.h"

namespace ballast::monitoring {

// Prometheus 3 leaves out a sample at the very start of a range, and limits the extrapolation of a
// counter in another order than Prometheus 2.
enum class Dialect : std::uint8_t { v3, v2 };
constexpr auto enumerators(Dialect) { return std::array<std::string_view, 2>{"3.x", "2.x"}; }

struct Expression {
  enum class Kind : std::uint8_t {
    number,
    selector,
    function,
    aggregation,
    arithmetic,
    comparison,
    set
  };
  enum class Yields : std::uint8_t { scalar, vector, range };
  Kind kind = Kind::number;
  Yields yields = Yields::scalar;
  std::string word = {};  // the function or operator
  Number number = 0;
  std::vector<Matcher> matchers = {};
  Duration range = {};
  Names grouping = {};
  bool excludes = false;  // `grouping` follows "without" or "ignoring"
  std::vector<Expression> operands = {};
};

// An expression with the text that a scenario gives for it.
struct Query {
  std::string text;
  Expression root;
  // Returns the first error with its place, or an empty string.
  std::string parse(std::string_view source);
  bool is_selector() const { return root.kind == Expression::Kind::selector; }
  // REQUIRES is_selector().
  bool selects(const Labels& labels) const { return matches(root.matchers, labels); }
};
void write_json(JsonWriter& w, const Query& query);
bool read(const Value& v, Query& out, Reader& r, const Limits&);
TypeInfo make_type_info(Type<Query>, const Limits&);

// Parses a decimal without a sign, or "+Inf".
std::optional<Number> parse_number(std::string_view text);

// Evaluates expressions over its store.
class Engine {
 public:
  explicit Engine(Dialect dialect) : dialect_(dialect) {}
  virtual ~Engine() = default;

  // A scalar is returned as one sample without labels.
  Samples evaluate(const Expression& e, Time at) const;

  Store store;

 protected:
  // The amount to add to an increase where a counter falls: it has started again from zero.
  virtual Number lost_in_reset(Number before, Number /*after*/) const { return before; }

 private:
  std::span<const Point> window(const Series& series, Time at, Duration range) const;
  Number extrapolate(std::span<const Point> points, Time at, Duration range, Number per) const;
  Samples over_range(const Expression& call, Time at) const;
  Samples call(const Expression& e, Time at) const;

  Dialect dialect_;
};

}  // namespace ballast::monitoring
