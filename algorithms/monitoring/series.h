// Time series with labels, and a store that finds them through an inverted index.
#pragma once

#include <limits>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "algorithms/monitoring/pattern.h"
#include "sim/base/type_info.h"

namespace ballast::monitoring {

// Queries round as Prometheus does. Use only + - * / and comparisons, which give the same bits on
// every machine. The sign of a NaN does not, so hashes and texts leave it out.
using Number = double;
constexpr Number infinity = std::numeric_limits<Number>::infinity();
constexpr Number not_a_number = std::numeric_limits<Number>::quiet_NaN();
constexpr bool is_nan(Number n) { return n != n; }
constexpr Number seconds(Duration d) { return static_cast<Number>(d.ns) / 1e9; }

using Names = std::vector<std::string>;
constexpr std::string_view metric_label = "__name__";

// Whether the text can name a metric. The name of a label has no colon.
bool is_name(std::string_view text);
bool is_label_name(std::string_view text);

// A set of labels. An empty value is the same as an absent label.
//
// Invariants:
//   - The names are distinct and sorted, and no value is empty. So equal sets have equal texts.
class Labels {
 public:
  struct Label {
    std::string_view name;
    std::string_view value;
  };
  static Labels metric(std::string_view name) { return Labels().with(metric_label, name); }

  std::string_view operator[](std::string_view name) const;
  std::vector<Label> all() const;  // sorted by name
  Labels with(std::string_view name, std::string_view value) const;
  Labels with(const Labels& overrides) const;
  Labels only(const Names& names) const;
  // Also drops the name of the metric.
  Labels without(const Names& names = {}) const;
  // The labels as bytes, for a fact.
  std::string_view packed() const { return text_; }
  static Labels unpack(std::string_view packed) {
    Labels labels;
    labels.text_ = packed;
    return labels;
  }

  bool operator==(const Labels&) const = default;
  bool operator<(const Labels& other) const { return text_ < other.text_; }
  friend void fold(Fingerprint& f, const Labels& labels) { ballast::fold(f, labels.text_); }

 private:
  std::string text_;  // names and values in turn, each ended by a zero byte
};
void write_json(JsonWriter& w, const Labels& labels);
bool read(const Value& v, Labels& out, Reader& r, const Limits&);
TypeInfo make_type_info(Type<Labels>, const Limits&);

// The value of one series at one instant.
struct Sample {
  Labels labels;
  Number value = 0;
};
using Samples = std::vector<Sample>;
void fold(Fingerprint& f, const Sample& sample);
void write_json(JsonWriter& w, const Sample& sample);

// A condition on one label: =, !=, =~ or !~.
struct Matcher {
  std::string label;
  std::string value;
  bool negated = false;
  std::shared_ptr<const Pattern> pattern = {};  // of `value`, for =~ and !~
  bool is_equality() const { return !negated && !pattern; }
  bool accepts(std::string_view text) const;
};
bool matches(std::span<const Matcher> matchers, const Labels& labels);

struct Point {
  Time at;
  Number value = 0;
  bool stale = false;  // marks the end of the series
};

struct Series {
  Labels labels;
  std::vector<Point> points;  // in rising order of time
  std::size_t source = 0;     // see Store::replace()
};
void fold(Fingerprint& f, const Series& series);
void write_json(JsonWriter& w, const Series& series);

// Invariants:
//   - Each series has at least one point, and the times of its points rise strictly.
//   - No two series have the same labels, and ids_ maps the labels of each to its index.
//   - A posting list holds exactly the series that have its label, oldest first.
class Store {
 public:
  Store() = default;
  // Takes over the points from a time on, and the series that have any.
  Store(const std::vector<Series>& series, Time from);

  // Ignores a sample that is not newer than the last one of its series.
  void append(const Sample& sample, Time at, std::size_t source = 0);
  // Appends all samples of one source, and marks the source's other series as stale.
  void replace(const Samples& samples, Time at, std::size_t source = 0);
  // The series that satisfy all matchers, oldest first. Valid until the next change.
  std::vector<const Series*> select(std::span<const Matcher> matchers) const;
  const std::vector<Series>& all() const { return series_; }
  std::uint64_t bytes_held() const;

 private:
  Series& find_or_add(const Labels& labels, std::size_t source);

  std::vector<Series> series_;
  std::map<Labels, std::size_t> ids_;
  std::map<Labels, std::vector<std::size_t>> postings_;  // for each label, the series that have it
};

}  // namespace ballast::monitoring
