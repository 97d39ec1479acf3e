// Parses queries by precedence climbing.

#include <algorithm>
#include <utility>

#include "algorithms/monitoring/query.h"
#include "sim/base/parse.h"

namespace ballast::monitoring {

namespace {

class Parser {
 public:
  struct Error {
    std::string sentence;
  };
  explicit Parser(std::string_view text) : text_(text) { advance(); }

  Expression whole() {
    Expression e = binary(1);
    if (!token_.empty()) fail("an operator or the end");
    if (e.yields == Yields::range) fail("a function around the range, such as rate");
    return e;
  }

 private:
  using Kind = Expression::Kind;
  using Yields = Expression::Yields;
  static constexpr int most_operands = 100;  // bounds the recursion
  static constexpr std::string_view functions[] = {
      "rate",           "increase",           "changes",       "avg_over_time",
      "min_over_time",  "max_over_time",      "sum_over_time", "count_over_time",
      "last_over_time", "histogram_quantile", "absent",        "vector"};

  [[noreturn]] void fail(std::string_view expected) const {
    throw Error{"expected " + std::string(expected) + " at character " +
                std::to_string(end_ - token_.size() + 1)};
  }

  void advance() {
    const std::size_t start = std::min(text_.find_first_not_of(" \t\n", end_), text_.size());
    const auto at = [&](std::size_t i) { return i < text_.size() ? text_[i] : '\0'; };
    const auto is_digit = [&](std::size_t i) {
      return at(i) == '.' || (at(i) >= '0' && at(i) <= '9');
    };
    const auto in_word = [&](std::size_t i) { return is_digit(i) || is_name(text_.substr(i, 1)); };
    const char first = at(start);
    end_ = start + 1;
    if (first == '"' || first == '\'') {
      end_ = std::min(text_.find(first, end_), text_.size()) + 1;
    } else if (in_word(start)) {
      while (in_word(end_) || (is_digit(start) && at(end_ - 1) == 'e' && at(end_) == '-')) ++end_;
    } else if (first == '=' || first == '!' || first == '<' || first == '>') {
      if (at(end_) == '=' || at(end_) == '~') ++end_;
    }
    end_ = std::min(end_, text_.size());
    token_ = text_.substr(start, end_ - start);
  }
  bool sees(std::initializer_list<std::string_view> words) const {
    return std::count(words.begin(), words.end(), token_) > 0;
  }
  std::string take() {
    std::string word(token_);
    advance();
    return word;
  }
  bool accept(std::string_view word) {
    if (token_ != word) return false;
    advance();
    return true;
  }
  void expect(std::string_view word) {
    if (!accept(word)) fail(in_quotes(word));
  }
  std::string label() {
    if (!is_name(token_)) fail("the name of a label");
    return take();
  }

  int precedence() const {
    if (sees({"*", "/"})) return 5;
    if (sees({"+", "-"})) return 4;
    if (sees({"==", "!=", "<", "<=", ">", ">="})) return 3;
    if (sees({"and", "unless"})) return 2;
    return sees({"or"}) ? 1 : 0;
  }

  Expression binary(int least) {
    Expression left = operand();
    for (int level = precedence(); level >= least; level = precedence()) {
      Expression e{level > 3 ? Kind::arithmetic : level == 3 ? Kind::comparison : Kind::set};
      e.word = take();
      e.excludes = true;
      const bool joins = grouping(e, "on", "ignoring") || e.kind == Kind::set;
      e.operands.push_back(std::move(left));
      e.operands.push_back(binary(level + 1));
      for (const Expression& side : e.operands) {
        if (side.yields == Yields::range) fail("a function around the range that ends");
        if (side.yields == Yields::vector) e.yields = Yields::vector;
        if (joins && side.yields != Yields::vector) fail("two vectors in the operation that ends");
      }
      if (level == 3 && e.yields == Yields::scalar) fail("a vector in the comparison that ends");
      left = std::move(e);
    }
    return left;
  }

  bool grouping(Expression& e, std::string_view including, std::string_view excluding) {
    if (!sees({including, excluding})) return false;
    e.excludes = take() == excluding;
    expect("(");
    while (!accept(")")) {
      e.grouping.push_back(label());
      if (token_ != ")") expect(",");
    }
    return true;
  }

  void argument(Expression& e, Yields yields, std::string_view closing) {
    static constexpr std::string_view words[] = {"a number as the argument that ends",
                                                 "an instant vector as the argument that ends",
                                                 "a range such as [5m]"};
    e.operands.push_back(binary(1));
    if (e.operands.back().yields != yields) fail(words[static_cast<std::size_t>(yields)]);
    expect(closing);
  }

  Expression operand() {
    if (++operands_ > most_operands) fail("at most 100 operands");
    if (accept("(")) {
      Expression inner = binary(1);
      expect(")");
      return inner;
    }
    const Number sign = accept("-") ? -1 : 1;
    if (const std::optional<Number> number = parse_number(token_)) {
      return {Kind::number, Yields::scalar, take(), sign * *number};
    }
    if (sign < 0) fail("a number");
    if (sees({"sum", "avg", "min", "max", "count"})) {
      Expression e{Kind::aggregation, Yields::vector, take()};
      const bool grouped = grouping(e, "by", "without");
      expect("(");
      argument(e, Yields::vector, ")");
      if (!grouped) grouping(e, "by", "without");
      return e;
    }
    if (token_ == "{") return selector("");
    if (!is_name(token_) || sees({"bool", "group_left", "group_right", "Inf", "NaN"}))
      fail("a metric, a function or a number");
    const std::string word = take();
    return token_ == "(" ? function(word) : selector(word);
  }

  Expression function(const std::string& word) {
    if (std::count(std::begin(functions), std::end(functions), word) == 0) {
      const std::string_view meant = closest(word, functions);
      throw Error{"there is no function " + in_quotes(word) +
                  (meant.empty() ? "; expected " + one_of(functions)
                                 : "; did you mean " + in_quotes(meant) + "?")};
    }
    Expression e{Kind::function, Yields::vector, word};
    expect("(");
    if (word == "histogram_quantile") argument(e, Yields::scalar, ",");
    const bool instant = word == "histogram_quantile" || word == "absent";
    argument(e, word == "vector" ? Yields::scalar : instant ? Yields::vector : Yields::range, ")");
    return e;
  }

  Matcher matcher() {
    Matcher m{label(), ""};
    if (!sees({"=", "!=", "=~", "!~"})) fail("=, !=, =~ or !~");
    m.negated = token_.front() == '!';
    m.is_pattern = take().back() == '~';
    if (token_.size() < 2 || (token_[0] != '"' && token_[0] != '\'') || token_.back() != token_[0])
      fail("a value in quotes");
    m.value = token_.substr(1, token_.size() - 2);
    if (m.value.find('\\') != std::string::npos) fail("a value without escapes");
    bool after_atom = false;
    for (const char c : m.value) {
      const bool repeats = c == '*' || c == '+' || c == '?';
      const bool unknown = std::string_view("()[]{}^$").find(c) != std::string_view::npos;
      if (m.is_pattern && (unknown || (repeats && !after_atom)))
        fail("a pattern of literals and . * + ? |, such as 'n1|n2.*',");
      after_atom = !repeats && c != '|';
    }
    advance();
    return m;
  }

  Expression selector(const std::string& metric) {
    Expression e{Kind::selector, Yields::vector};
    if (!metric.empty()) e.matchers.push_back({std::string(metric_label), metric});
    if (accept("{")) {
      while (!accept("}")) {
        e.matchers.push_back(matcher());
        if (token_ != "}" && !accept(",")) fail("a comma or }");
      }
    }
    if (matches(e.matchers, {})) fail("a metric or a label that is not empty");
    if (!accept("[")) return e;
    e.yields = Yields::range;
    e.range = parse_duration(token_).value.value_or(Duration{});
    if (e.range.ns <= 0 || seconds(e.range) > 3'600'000)
      fail("a duration up to 1000h, such as 5m,");
    advance();
    expect("]");
    return e;
  }

  std::string_view text_;
  std::string_view token_;
  std::size_t end_ = 0;
  int operands_ = 0;
};

}  // namespace

std::optional<Number> parse_number(std::string_view text) {
  if (text == "+Inf") return infinity;
  const std::optional<Ratio> exact =
      parse_ratio(std::string(text.starts_with('.') ? "0" : "").append(text)).value;
  if (!exact) return std::nullopt;
  return static_cast<Number>(exact->numerator) / static_cast<Number>(exact->denominator);
}

std::string Query::parse(std::string_view source) {
  try {
    text = source;
    root = Parser(text).whole();
    return {};
  } catch (const Parser::Error& error) {
    return error.sentence;
  }
}

void write_json(JsonWriter& w, const Query& query) { w.value(std::string_view(query.text)); }

bool read(const Value& v, Query& out, Reader& r, const Limits&) {
  if (!v.is(Value::Kind::string)) return r.wrong(v, "a query, such as \"up == 0\"");
  const std::string error = out.parse(v.text);
  return error.empty() || r.error(v.at, std::string(r.path()) + ": " + error);
}

TypeInfo make_type_info(Type<Query>, const Limits&) { return TypeInfo::of(TypeInfo::Kind::text); }

}  // namespace ballast::monitoring
