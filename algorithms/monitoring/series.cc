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

// Matches a pattern without alternatives against the whole text, without backtracking.
bool matches_branch(std::string_view pattern, std::string_view text) {
  std::string reached(text.size() + 1, false);  // by the length of the matched prefix
  reached[0] = true;
  for (std::size_t p = 0; p < pattern.size(); ++p) {
    const char atom = pattern[p];
    const char count = pattern.find_first_of("*+?", p + 1) == p + 1 ? pattern[++p] : '1';
    const std::string before = reached;
    for (std::size_t i = 0; i <= text.size(); ++i) {
      const bool fits = i > 0 && (atom == '.' || atom == text[i - 1]);
      reached[i] = ((count == '*' || count == '?') && before[i]) || (fits && before[i - 1]) ||
                   (fits && (count == '*' || count == '+') && reached[i - 1]);
    }
  }
  return reached.back() != 0;
}

}  // namespace

bool is_name(std::string_view text) {
  for (const char c : text) {
    const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    if (!letter && c != '_' && !(c >= '0' && c <= '9') && c != ':') return false;
  }
  return !text.empty() && text[0] > '9';
}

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
    if (!is_name(name)) {
      good = r.error(value.key_at,
                     in_quotes(name) + " is no label name; expected letters, digits and _");
    } else if (!value.is(Value::Kind::string) || value.text.find("{{") != std::string::npos) {
      good = r.wrong(value, "a text without templates");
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
  f.fold(is_nan(sample.value) ? ~std::uint64_t{0} : std::bit_cast<std::uint64_t>(sample.value));
}

void write_json(JsonWriter& w, const Sample& sample) {
  char digits[32] = {};
  std::to_chars(digits, digits + 31, sample.value);
  write_json(w.begin_array(), sample.labels);
  w.value(is_nan(sample.value) ? "nan" : digits).end_array();
}

bool Matcher::accepts(std::string_view text) const {
  if (!is_pattern) return (text == value) != negated;
  for (std::size_t from = 0; from <= value.size();) {
    const std::size_t to = std::min(value.find('|', from), value.size());
    if (matches_branch(value.substr(from, to - from), text)) return !negated;
    from = to + 1;
  }
  return negated;
}

bool matches(std::span<const Matcher> matchers, const Labels& labels) {
  for (const Matcher& matcher : matchers) {
    if (!matcher.accepts(labels[matcher.label])) return false;
  }
  return true;
}

void Store::append(const Sample& sample, Time at, std::size_t source) {
  const auto [entry, is_new] = ids_.try_emplace(sample.labels, series_.size());
  if (is_new) {
    series_.push_back({sample.labels, {}});
    sources_.push_back(source);
    for (const Labels::Label& label : sample.labels.all()) {
      postings_[Labels().with(label.name, label.value)].push_back(entry->second);
    }
  }
  std::vector<Point>& points = series_[entry->second].points;
  if (points.empty() || points.back().at < at) points.push_back({at, sample.value});
}

void Store::replace(const Samples& samples, Time at, std::size_t source) {
  for (const Sample& sample : samples) append(sample, at, source);
  for (std::size_t id = 0; id < series_.size(); ++id) {
    const Point last = series_[id].points.back();
    if (sources_[id] == source && last.at < at && !last.stale)
      series_[id].points.push_back({at, 0, true});
  }
}

// Filters the shortest posting list. Only a selector without any equality needs a scan.
std::vector<const Series*> Store::select(std::span<const Matcher> matchers) const {
  const std::vector<std::size_t>* shortest = nullptr;
  for (const Matcher& matcher : matchers) {
    if (matcher.negated || matcher.is_pattern || matcher.value.empty()) continue;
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
