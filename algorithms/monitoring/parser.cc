// Parses queries by precedence climbing.

#include <algorithm>
#include <charconv>
#include <utility>

#include "algorithms/monitoring/query.h"
#include "sim/base/parse.h"
#include "sim/base/similar_names.h"

namespace ballast::monitoring {

namespace {

class Parser {
 public:
  struct Error {
    std::string sentence;
    bool is_valid = false;  // in Prometheus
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
  static constexpr int max_operands = 300;  // bounds the recursion
  struct Function {
    std::string_view name;
    std::string_view takes;  // a letter for each argument: scalar, vector, range or text
  };
  static constexpr Function functions[] = {{"rate", "r"},
                                           {"irate", "r"},
                                           {"increase", "r"},
                                           {"delta", "r"},
                                           {"idelta", "r"},
                                           {"deriv", "r"},
                                           {"predict_linear", "rs"},
                                           {"changes", "r"},
                                           {"resets", "r"},
                                           {"avg_over_time", "r"},
                                           {"min_over_time", "r"},
                                           {"max_over_time", "r"},
                                           {"sum_over_time", "r"},
                                           {"count_over_time", "r"},
                                           {"last_over_time", "r"},
                                           {"present_over_time", "r"},
                                           {"absent_over_time", "r"},
                                           {"quantile_over_time", "sr"},
                                           {"histogram_quantile", "sv"},
                                           {"label_replace", "vtttt"},
                                           {"label_join", "vtt"},
                                           {"timestamp", "v"},
                                           {"sort", "v"},
                                           {"sort_desc", "v"},
                                           {"absent", "v"},
                                           {"abs", "v"},
                                           {"ceil", "v"},
                                           {"floor", "v"},
                                           {"round", "vs"},
                                           {"clamp", "vss"},
                                           {"clamp_min", "vs"},
                                           {"clamp_max", "vs"},
                                           {"vector", "s"},
                                           {"scalar", "v"},
                                           {"time", ""}};
  static constexpr Function aggregations[] = {
      {"sum", "v"},       {"avg", "v"},          {"min", "v"},   {"max", "v"},
      {"count", "v"},     {"group", "v"},        {"topk", "sv"}, {"bottomk", "sv"},
      {"quantile", "sv"}, {"count_values", "tv"}};
  // These need a calendar, native histograms, or functions whose last bit differs between machines.
  static constexpr std::string_view other_functions =
      " acos acosh asin asinh atan atanh cos cosh day_of_month day_of_week day_of_year"
      " days_in_month deg double_exponential_smoothing exp first_over_time histogram_avg"
      " histogram_count"
      " histogram_fraction histogram_stddev histogram_stdvar histogram_sum holt_winters hour info"
      " limit_ratio limitk ln log10 log2 mad_over_time minute month pi rad sgn sin sinh"
      " sort_by_label sort_by_label_desc sqrt stddev stddev_over_time stdvar stdvar_over_time tan"
      " tanh ts_of_first_over_time ts_of_last_over_time ts_of_max_over_time ts_of_min_over_time"
      " year ";

  std::string place() const { return " at character " + std::to_string(end_ - token_.size() + 1); }
  [[noreturn]] void fail(std::string_view expected) const {
    if (sees({"@", "atan2"})) refuse(in_quotes(token_));
    throw Error{"expected " + std::string(expected) + place()};
  }
  [[noreturn]] static void refuse(const std::string& part) {
    throw Error{part + " is not supported", true};
  }

  // Skips spaces and comments.
  std::size_t next_start() const {
    for (std::size_t i = end_;; i = text_.find('\n', i)) {
      i = std::min(text_.find_first_not_of(" \t\r\n", i), text_.size());
      if (i == text_.size() || text_[i] != '#') return i;
    }
  }
  static bool is_quote(char c) { return c == '"' || c == '\'' || c == '`'; }

  void advance() {
    const std::size_t start = next_start();
    const auto at = [&](std::size_t i) { return i < text_.size() ? text_[i] : '\0'; };
    const auto is_digit = [&](std::size_t i) {
      return at(i) == '.' || (at(i) >= '0' && at(i) <= '9');
    };
    const auto in_word = [&](std::size_t i) {
      return at(i) == ':' ? !in_brackets_ : is_digit(i) || is_name(text_.substr(i, 1));
    };
    const char first = at(start);
    end_ = start + 1;
    if (is_quote(first)) {
      while (end_ < text_.size() && at(end_) != first)
        end_ += at(end_) == '\\' && first != '`' ? 2U : 1U;
      ++end_;
    } else if (in_word(start)) {
      const auto signs_exponent = [&](std::size_t i) {
        return (at(i - 1) == 'e' || at(i - 1) == 'E') && (at(i) == '-' || at(i) == '+');
      };
      while (in_word(end_) || (is_digit(start) && signs_exponent(end_))) ++end_;
    } else if (first == '=' || first == '!' || first == '<' || first == '>') {
      if (at(end_) == '=' || at(end_) == '~') ++end_;
    }
    end_ = std::min(end_, text_.size());
    token_ = text_.substr(start, end_ - start);
    keyword_ = token_;
    for (char& c : keyword_) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  }
  bool sees(std::initializer_list<std::string_view> words) const {
    return std::count(words.begin(), words.end(), std::string_view(keyword_)) > 0;
  }
  std::string take() {
    std::string word(token_);
    advance();
    return word;
  }
  std::string take_keyword() {
    token_ = keyword_;
    return take();
  }
  bool accept(std::string_view word) {
    if (keyword_ != word) return false;
    advance();
    return true;
  }
  void expect(std::string_view word) {
    if (!accept(word)) fail(in_quotes(word));
  }
  std::string label() {
    if (!token_.empty() && is_quote(token_[0])) return text().word;
    if (!is_label_name(token_)) fail("the name of a label");
    return take();
  }

  static constexpr int power = 6;  // binds more than a sign, and from the right
  int precedence() const {
    if (sees({"^"})) return power;
    if (sees({"*", "/", "%"})) return 5;
    if (sees({"+", "-"})) return 4;
    if (sees({"==", "!=", "<", "<=", ">", ">="})) return 3;
    if (sees({"and", "unless"})) return 2;
    return sees({"or"}) ? 1 : 0;
  }

  static bool is_whole(const Expression& e) {
    return e.kind == Kind::number && std::max(e.number, -e.number) < 0x1p31 &&
           e.number == static_cast<int>(e.number);
  }

  Expression binary(int least) {
    Expression left = operand();
    for (int level = precedence(); level >= least; level = precedence()) {
      Expression e{level > 3 ? Kind::arithmetic : level == 3 ? Kind::comparison : Kind::set};
      e.word = take_keyword();
      e.as_bool = e.kind == Kind::comparison && accept("bool");
      e.excludes = true;
      const bool joins = grouping(e, "on", "ignoring") || e.kind == Kind::set;
      if (joins && e.kind != Kind::set) cardinality(e);
      e.operands.push_back(std::move(left));
      e.operands.push_back(binary(level == power ? level : level + 1));
      if (level == power && !is_whole(e.operands[1])) refuse("an exponent that is no whole number");
      for (const Expression& side : e.operands) {
        if (side.yields == Yields::range) fail("a function around the range that ends");
        if (side.yields == Yields::vector) e.yields = Yields::vector;
        if (joins && side.yields != Yields::vector) fail("two vectors in the operation that ends");
      }
      if (e.kind == Kind::comparison && e.yields == Yields::scalar && !e.as_bool)
        fail("\"bool\" or a vector in the comparison that ends");
      left = std::move(e);
    }
    return left;
  }

  Names labels() {
    Names names;
    expect("(");
    while (!accept(")")) {
      names.push_back(label());
      if (token_ != ")") expect(",");
    }
    return names;
  }

  bool grouping(Expression& e, std::string_view including, std::string_view excluding) {
    if (!sees({including, excluding})) return false;
    e.excludes = take_keyword() == excluding;
    e.grouping = labels();
    return true;
  }

  void cardinality(Expression& e) {
    if (!sees({"group_left", "group_right"})) return;
    e.many = take_keyword() == "group_left" ? Expression::Many::left : Expression::Many::right;
    if (token_ == "(") e.included = labels();
    for (const std::string& name : e.included) {
      if (!e.excludes && std::count(e.grouping.begin(), e.grouping.end(), name) > 0)
        fail("no label of \"on\" in the list that ends");
    }
  }

  void arguments(Expression& e, std::string_view takes) {
    expect("(");
    for (const char letter : takes) {
      if (!e.operands.empty()) {
        if (e.word == "round" && token_ == ")") break;  // to whole numbers
        expect(",");
      }
      e.operands.push_back(letter == 't' ? text() : binary(1));
      const Yields given = e.operands.back().yields;
      if (letter == 's' && given != Yields::scalar) fail("a number as the argument that ends");
      if (letter == 'v' && given != Yields::vector)
        fail("an instant vector as the argument that ends");
      if (letter == 'r' && given != Yields::range) fail("a range such as [5m]");
    }
    while (e.word == "label_join" && accept(",")) e.operands.push_back(text());
    if (e.word == "label_replace") e.pattern = pattern(e.operands[4].word);
    // Any text may name a label since Prometheus 3, but a zero byte parts those of a set.
    const std::string& name = takes.contains('t') ? e.operands[takes.find('t')].word : e.word;
    if (name.empty() || name.contains('\0')) fail("the name of a label in the call that ends");
    expect(")");
  }

  Expression text() {
    Expression e{Kind::text, Yields::text, unquoted()};
    advance();
    return e;
  }

  std::shared_ptr<const Pattern> pattern(const std::string& source) const {
    if (auto compiled = Pattern::compile(source)) return compiled;
    if (const std::string_view lacking = Pattern::unsupported_part(source); !lacking.empty())
      refuse(in_quotes(lacking) + " in a regular expression");
    fail("a regular expression, such as 'n[1-3]|c.*',");
  }

  Expression operand() {
    if (++operands_ > max_operands) fail("at most 300 operands");
    Expression e = sees({"-", "+"}) ? signed_operand() : primary();
    if (token_ == "[") e = over_time(std::move(e));
    if (token_ == "[") fail("a function around the range that ends");
    const bool takes_offset = e.kind == Kind::selector || e.kind == Kind::subquery;
    if (takes_offset && e.offset.ns == 0) offset(e);
    return e;
  }

  void offset(Expression& e) {
    if (!accept("offset")) return;
    if (token_ == "-") refuse("a negative offset");
    e.offset = duration();
  }

  // Reads [5m] after a selector, or [5m:1m] or [5m:] after any instant vector.
  Expression over_time(Expression e) {
    if (e.yields != Yields::vector) fail("an instant vector before the range");
    in_brackets_ = true;
    advance();
    const Duration range = duration();
    if (accept(":")) {
      Expression subquery{Kind::subquery};
      subquery.operands.push_back(std::move(e));
      if (token_ != "]") subquery.step = duration();
      e = std::move(subquery);
    } else if (e.kind != Kind::selector || e.offset.ns != 0) {
      fail("a colon, as in the subquery [5m:1m],");
    }
    in_brackets_ = false;
    expect("]");
    e.yields = Yields::range;
    e.range = range;
    return e;
  }

  Expression signed_operand() {
    const bool negative = take() == "-";
    Expression inner = binary(power);
    if (inner.yields == Yields::range) fail("a function around the range that ends");
    if (!negative) return inner;
    if (inner.kind == Kind::number) return {Kind::number, Yields::scalar, "", -inner.number};
    Expression product{Kind::arithmetic, inner.yields, "*"};
    product.operands.push_back(std::move(inner));
    product.operands.push_back({Kind::number, Yields::scalar, "", -1});
    return product;
  }

  // Underscores may group the digits of a number.
  std::string digits_of_token() const {
    std::string digits = keyword_;
    std::erase(digits, '_');
    return digits;
  }

  std::optional<Number> number() const {
    if (sees({"inf", "nan"})) return sees({"inf"}) ? infinity : not_a_number;
    // Prometheus would read an octal number.
    if (token_.starts_with('0') && token_.find_first_of("0123456789", 1) == 1)
      fail("a number without a leading zero");
    if (const std::optional<Duration> length = parse_period(token_)) return seconds(*length);
    if (token_.find_first_of(".0123456789") != 0) return std::nullopt;
    const std::string digits = digits_of_token();
    const bool is_hexadecimal = digits.starts_with("0x");
    const char* const end = digits.data() + digits.size();
    Number value = 0;
    const auto read =
        std::from_chars(digits.data() + (is_hexadecimal ? 2 : 0), end, value,
                        is_hexadecimal ? std::chars_format::hex : std::chars_format::general);
    return read.ec == std::errc{} && read.ptr == end ? std::optional(value) : std::nullopt;
  }

  Expression primary() {
    if (accept("(")) {
      Expression inner = binary(1);
      expect(")");
      return inner;
    }
    if (const std::optional<Number> value = number())
      return {Kind::number, Yields::scalar, take(), *value};
    for (const Function& each : aggregations) {
      if (each.name != keyword_) continue;
      Expression e{Kind::aggregation, Yields::vector, take_keyword()};
      const bool grouped = grouping(e, "by", "without");
      arguments(e, each.takes);
      if (!grouped) grouping(e, "by", "without");
      return e;
    }
    if (token_ == "{") return selector("");
    if (!is_name(token_) || sees({"bool", "on", "ignoring", "group_left", "group_right"}))
      fail("a metric, a function or a number");
    const std::string word = take();
    return sees({"(", "by", "without"}) ? function(word) : selector(word);
  }

  Expression function(const std::string& word) {
    std::vector<std::string_view> known;
    for (const Function& each : functions) {
      known.push_back(each.name);
      if (each.name != word) continue;
      const bool is_scalar = word == "time" || word == "scalar";
      Expression e{Kind::function, is_scalar ? Yields::scalar : Yields::vector, word};
      arguments(e, each.takes);
      return e;
    }
    if (other_functions.contains(" " + word + " ")) refuse(in_quotes(word));
    for (const Function& each : aggregations) known.push_back(each.name);
    throw Error{in_quotes(word) + " is not a function" + suggestion(word, known)};
  }

  // Returns the text in the current token, without taking the token.
  std::string unquoted() const {
    if (token_.empty() || !is_quote(token_[0])) fail("a value in quotes");
    std::string text;
    for (std::size_t i = 1; i < token_.size(); ++i) {
      if (token_[i] == token_[0]) return text;
      if (token_[i] == '\\' && token_[0] != '`') {
        if (i + 1 < token_.size() &&
            std::string_view("abfnrtuvxU01234567").find(token_[i + 1]) != std::string_view::npos)
          refuse("the escape " + in_quotes(token_.substr(i, 2)));
        if (++i == token_.size() || (token_[i] != '\\' && token_[i] != token_[0]))
          fail("a quote or a second backslash after each backslash in the value");
      }
      text += token_[i];
    }
    fail("a closing quote for the value");
  }

  Matcher matcher() {
    const bool is_quoted = !token_.empty() && is_quote(token_[0]);
    Matcher m{label(), ""};
    if (is_quoted && sees({",", "}"})) return {std::string(metric_label), m.label};
    if (!sees({"=", "!=", "=~", "!~"})) fail("=, !=, =~ or !~");
    m.negated = token_.front() == '!';
    const bool is_pattern = take().back() == '~';
    m.value = unquoted();
    if (is_pattern) m.pattern = pattern(m.value);
    advance();
    return m;
  }

  Duration duration() {
    if (sees({"(", "step", "range", "min", "max"})) refuse("arithmetic in a duration");
    // A bare number counts seconds.
    const std::optional<Duration> period = parse_period(token_);
    const Duration length =
        period ? *period : parse_duration(digits_of_token() + "s").value.value_or(Duration{});
    const bool is_bare = token_.find_first_not_of("0123456789._") == token_.npos;
    if (length.ns <= 0 || !(period || is_bare) || length > *parse_period("10y"))
      fail("a duration in whole units up to 10y, such as 5m or 1m30s,");
    advance();
    if (in_brackets_ && sees({"+", "-", "*", "/", "%", "^"})) refuse("arithmetic in a duration");
    return length;
  }

  Expression selector(const std::string& metric) {
    Expression e{Kind::selector, Yields::vector};
    if (!metric.empty()) e.matchers.push_back({std::string(metric_label), metric});
    if (accept("{")) {
      while (!accept("}")) {
        if (!metric.empty() && token_ == metric_label) fail("no second name of the metric");
        e.matchers.push_back(matcher());
        if (token_ != "}" && !accept(",")) fail("a comma or }");
      }
    }
    if (matches(e.matchers, {})) fail("a metric or a label that is not empty");
    offset(e);
    return e;
  }

  std::string_view text_;
  std::string_view token_;
  std::string keyword_;  // the token in lower case
  std::size_t end_ = 0;
  int operands_ = 0;
  bool in_brackets_ = false;  // where a colon is no part of a name
};

}  // namespace

std::optional<Number> parse_number(std::string_view text) {
  if (text == "+Inf") return infinity;
  const std::optional<Ratio> exact =
      parse_ratio(std::string(text.starts_with('.') ? "0" : "").append(text)).value;
  if (!exact) return std::nullopt;
  return static_cast<Number>(exact->numerator) / static_cast<Number>(exact->denominator);
}

std::optional<Duration> parse_period(std::string_view text) {
  constexpr std::int64_t day = 86'400'000;
  constexpr std::pair<std::string_view, std::int64_t> units[] = {
      {"y", 365 * day}, {"w", 7 * day}, {"d", day}, {"h", 3'600'000},
      {"m", 60'000},    {"s", 1000},    {"ms", 1}};
  if (text.empty()) return std::nullopt;
  std::int64_t total = 0;
  for (const auto& [unit, milliseconds] : units) {
    std::uint32_t count = 0;
    const auto read = std::from_chars(text.data(), text.data() + text.size(), count);
    const std::string_view rest = text.substr(static_cast<std::size_t>(read.ptr - text.data()));
    if (read.ec != std::errc{} || rest.substr(0, rest.find_first_of("0123456789")) != unit)
      continue;
    if (count > (3650 * day - total) / milliseconds) return std::nullopt;
    total += count * milliseconds;
    text = rest.substr(unit.size());
  }
  if (!text.empty()) return std::nullopt;
  return Duration{total * 1'000'000};
}

std::string suggestion(std::string_view word, std::span<const std::string_view> known) {
  const std::string_view meant = closest_spelling(word, known);
  return meant.empty() ? "; expected " + one_of(known) : "; did you mean " + in_quotes(meant) + "?";
}

std::string Query::parse(std::string_view source) {
  try {
    *this = {std::string(source), {}};
    root = Parser(text).whole();
    return {};
  } catch (const Parser::Error& error) {
    if (!error.is_valid) return error.sentence;
    unsupported = error.sentence;
    return {};
  }
}

void write_json(JsonWriter& w, const Query& query) { w.value(std::string_view(query.text)); }

bool read(const Value& v, Query& out, Reader& r, const Limits&) {
  if (!v.is(Value::Kind::string))
    return r.wrong(v, "a query, such as \"up == 0\"", ExampleFrom::caller);
  const std::string error = out.parse(v.text);
  return error.empty() || r.error(ErrorCode::syntax, v.at, std::string(r.path()) + ": " + error);
}

TypeInfo make_type_info(Type<Query>, const Limits&) { return TypeInfo::of(TypeInfo::Kind::text); }

}  // namespace ballast::monitoring
