#include "algorithms/monitoring/series.h"

#include <algorithm>
#include <bit>
#include <charconv>

namespace ballast::monitoring {

namespace {

Labels::Label take_label(std::string_view& rest) {
  const std::string_view name = rest.data();
  const std::string_view value = rest.data() + name.size() + 1;
  rest.remove_prefix(name.size() + value.size() + 2);
  return {name, value};
}

std::uint64_t bits_of(Number n) {
  return is_nan(n) ? ~std::uint64_t{0} : std::bit_cast<std::uint64_t>(n);
}

}  // namespace

bool is_name(std::string_view text) {
  for (const char c : text) {
    const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    if (!letter && c != '_' && !(c >= '0' && c <= '9') && c != ':') return false;
  }
  return !text.empty() && text[0] > '9';
}

bool is_label_name(std::string_view text) { return is_name(text) && !text.contains(':'); }

std::string_view Labels::operator[](std::string_view name) const {
  for (std::string_view rest = text_; !rest.empty();) {
    if (const Label label = take_label(rest); label.name == name) return label.value;
  }
  return {};
}

std::vector<Labels::Label> Labels::all() const {
  std::vector<Label> labels;
  for (std::string_view rest = text_; !rest.empty();) labels.push_back(take_label(rest));
  return labels;
}

Labels Labels::with(std::string_view name, std::string_view value) const {
  value = value.substr(0, value.find('\0'));
  std::string_view rest = text_;
  while (!rest.empty() && rest.data() < name) take_label(rest);
  Labels result;
  result.text_.reserve(text_.size() + name.size() + value.size() + 2);
  result.text_.append(text_, 0, text_.size() - rest.size());
  if (!value.empty()) result.text_.append(name).append(1, '\0').append(value).append(1, '\0');
  if (!rest.empty() && rest.data() == name) take_label(rest);
  result.text_ += rest;
  return result;
}

Labels Labels::with(const Labels& overrides) const {
  Labels result = *this;
  for (std::string_view rest = overrides.text_; !rest.empty();) {
    const Label label = take_label(rest);
    result = result.with(label.name, label.value);
  }
  return result;
}

Labels Labels::only(const Names& names) const {
  Labels result;
  for (const std::string& name : names) result = result.with(name, (*this)[name]);
  return result;
}

Labels Labels::without(const Names& names) const {
  Labels result = with(metric_label, "");
  for (const std::string& name : names) result = result.with(name, "");
  return result;
}

void write_json(JsonWriter& w, const Labels& labels) {
  w.begin_object();
  for (const Labels::Label& label : labels.all()) w.member(label.name, label.value);
  w.end_object();
}

bool read(const Value& v, Labels& out, Reader& r, const Limits&) {
  bool good = true;
  out = {};
  const auto read_label = [&](std::string_view name, const Value& value) {
    if (name.empty() || name.contains('\0')) {
      good = r.error(ErrorCode::wrong_value, value.key_at,
                     in_quotes(name) + " is not a label name; expected a text");
    } else if (!value.is(Value::Kind::string)) {
      good = r.wrong(value, "a text in quotes");
    } else {
      out = out.with(name, value.text);
    }
  };
  return for_each_member(v, r, read_label) && good;
}

TypeInfo make_type_info(Type<Labels>, const Limits&) {
  return TypeInfo::map_of(TypeInfo::of(TypeInfo::Kind::text));
}

void fold(Fingerprint& f, const Sample& sample) {
  fold(f, sample.labels);
  f.fold(bits_of(sample.value));
}

void fold(Fingerprint& f, const Series& series) {
  fold(f, series.labels);
  for (const Point& point : series.points) {
    fold(f, point.at);
    f.fold(point.stale ? 1 : bits_of(point.value));
  }
}

// A trace holds the points already, in the rounds that scraped them.
void write_json(JsonWriter& w, const Series& series) {
  write_json(w.begin_object().key("labels"), series.labels);
  w.member("points", std::uint64_t{series.points.size()}).end_object();
}

void write_json(JsonWriter& w, const Sample& sample) {
  char digits[32] = {};
  std::to_chars(digits, digits + 31, sample.value);
  write_json(w.begin_array(), sample.labels);
  w.value(is_nan(sample.value) ? "nan" : digits).end_array();
}

bool Matcher::accepts(std::string_view text) const {
  return (pattern ? pattern->matches(text) : text == value) != negated;
}

bool matches(std::span<const Matcher> matchers, const Labels& labels) {
  for (const Matcher& matcher : matchers) {
    if (!matcher.accepts(labels[matcher.label])) return false;
  }
  return true;
}

Store::Store(const std::vector<Series>& series, Time from) {
  for (const Series& each : series) {
    if (each.points.back().at < from) continue;
    std::vector<Point>& kept = find_or_add(each.labels, each.source).points;
    for (const Point& point : each.points) {
      if (point.at >= from) kept.push_back(point);
    }
  }
}

Series& Store::find_or_add(const Labels& labels, std::size_t source) {
  const auto [entry, is_new] = ids_.try_emplace(labels, series_.size());
  if (is_new) {
    series_.push_back({labels, {}, source});
    for (const Labels::Label& label : labels.all()) {
      postings_[Labels().with(label.name, label.value)].push_back(entry->second);
    }
  }
  return series_[entry->second];
}

void Store::append(const Sample& sample, Time at, std::size_t source) {
  std::vector<Point>& points = find_or_add(sample.labels, source).points;
  if (points.empty() || points.back().at < at) points.push_back({at, sample.value});
}

void Store::replace(const Samples& samples, Time at, std::size_t source) {
  for (const Sample& sample : samples) append(sample, at, source);
  for (Series& series : series_) {
    const Point last = series.points.back();
    if (series.source == source && last.at < at && !last.stale)
      series.points.push_back({at, 0, true});
  }
}

std::uint64_t Store::bytes_held() const {
  std::uint64_t bytes = 0;
  for (const Series& each : series_) bytes += 512 + each.points.size() * 24;
  return bytes;
}

// Filters the shortest posting list. Only a selector without any equality needs a scan.
std::vector<const Series*> Store::select(std::span<const Matcher> matchers) const {
  const std::vector<std::size_t>* shortest = nullptr;
  for (const Matcher& matcher : matchers) {
    if (!matcher.is_equality() || matcher.value.empty()) continue;
    const auto list = postings_.find(Labels().with(matcher.label, matcher.value));
    if (list == postings_.end()) return {};
    if (shortest == nullptr || list->second.size() < shortest->size()) shortest = &list->second;
  }
  std::vector<const Series*> found;
  for (std::size_t i = 0; i < (shortest ? shortest->size() : series_.size()); ++i) {
    const Series& series = series_[shortest ? (*shortest)[i] : i];
    if (matches(matchers, series.labels)) found.push_back(&series);
  }
  return found;
}

}  // namespace ballast::monitoring
