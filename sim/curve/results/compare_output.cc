#include "sim/curve/results/compare_output.h"

#include "sim/base/rounded.h"
#include "sim/command/present.h"
#include "sim/measure/latency.h"
#include "sim/output/files/statistics.h"
#include "sim/run/figures.h"
#include "sim/run/measures.h"

namespace ballast {
namespace {

std::string amount_text(Measure measure, const Estimate& e, bool sign) {
  const std::string plus = sign && e.mean > 0 ? "+" : "";
  if (measure != Measure::throughput) return plus + to_text(e);
  return plus + fixed_point(e.mean, 3) + " +- " +
         fixed_point(static_cast<std::int64_t>(e.half_width), 3) + " ok/s";
}

std::string padded(std::string text, std::size_t width) {
  if (text.size() < width) text.resize(width, ' ');
  return text;
}

std::string percent_of_millionths(std::int64_t millionths) {
  return fixed_point((millionths + (millionths < 0 ? -50 : 50)) / 100, 2) + " %";
}

// Whether the two values gave the same result with every seed.
bool is_tie(const Difference& pair) {
  return pair.estimate.values > 1 && pair.estimate.mean == 0 && pair.estimate.half_width == 0;
}

// Sums up all tied pairs in a single line.
std::string ties_as_text(const std::vector<Difference>& pairs) {
  if (std::none_of(pairs.begin(), pairs.end(), is_tie)) return {};
  const bool all = std::all_of(pairs.begin(), pairs.end(), is_tie);
  return all ? "  no difference with any seed\n"
             : "  the other pairs: no difference with any seed\n";
}

void write_amount(JsonWriter& w, Measure measure, const std::optional<Estimate>& e) {
  const auto number = [&](std::int64_t value) {
    return measure == Measure::throughput ? fixed_point(value, 3) : fine_json(value);
  };
  w.key("value");
  e ? w.raw(number(e->mean)) : w.null();
  w.key("half_width");
  e ? w.raw(number(static_cast<std::int64_t>(e->half_width))) : w.null();
}

}  // namespace

std::string ComparisonPrinter::of_value(std::size_t value) const {
  return "  " + padded(axis_.values[value], 2 * width() + 3) + "  ";
}

std::string ComparisonPrinter::of_pair(const Difference& pair) const {
  const std::string both = padded(axis_.values[pair.a], width()) + " - " + axis_.values[pair.b];
  return "  " + padded(both, 2 * width() + 3) + "  ";
}

std::string ComparisonPrinter::failures_as_text(const std::vector<Difference>& shares) const {
  bool all_answered = true;
  for (std::size_t i = 0; i < result_.variants.size(); ++i) {
    all_answered = all_answered && result_.variants[i].requests() > 0 &&
                   result_.variants[i].failed.count() == 0;
  }
  if (all_answered) return "\nno request failed\n";
  std::string text = "\nrequests that failed\n";
  for (std::size_t i = 0; i < result_.variants.size(); ++i) {
    text += of_value(i) +
            (result_.variants[i].requests() == 0
                 ? "no requests"
                 : share_text(result_.variants[i].failed.count(), result_.variants[i].requests())) +
            "\n";
  }
  for (const Difference& pair : shares) {
    if (is_tie(pair)) continue;
    std::string amount = pair.estimate.mean > 0 ? "+" : "";
    amount += percent_of_millionths(pair.estimate.mean);
    if (pair.estimate.values > 1) {
      const auto half = static_cast<std::int64_t>(pair.estimate.half_width);
      amount += " +- " + percent_of_millionths(half);
    }
    text += of_pair(pair) + padded(amount, 28) + (pair.is_real() ? "  real\n" : "  unclear\n");
  }
  return text + ties_as_text(shares);
}

// Every run ends with a few open requests. More than 1 % may be a backlog, which latencies miss.
std::string ComparisonPrinter::open_as_text() const {
  std::string text = "\nrequests still open at the end\n";
  bool many = false;
  for (std::size_t i = 0; i < result_.variants.size(); ++i) {
    const VariantTotals& each = result_.variants[i];
    many |= is_backlog(each.open, each.invoked);
    text += of_value(i) + (each.invoked == 0 ? "-" : share_text(each.open, each.invoked)) + "\n";
  }
  return many ? text : "";
}

std::string ComparisonPrinter::figures_as_text() const {
  std::string text;
  for (const auto& [info, values, pairs] : result_.figures) {
    if (!shows(info.name)) continue;
    text += "\n" + wrap(std::string(info.name) + ": ", info.summary, 4);
    for (std::size_t i = 0; i < values.size(); ++i) {
      text += of_value(i) + figure_words(info.unit, values[i], result_.confidence) + "\n";
    }
    for (const Difference& pair : pairs) {
      if (is_tie(pair)) continue;
      std::string amount = pair.estimate.mean > 0 ? "+" : "";
      amount += figure_words(info.unit, pair.estimate.mean, 1 << fine_bits) + " +- " +
                figure_words(info.unit, pair.estimate.half_width, 1 << fine_bits);
      text += of_pair(pair) + padded(amount, 28) + (pair.is_real() ? "  real\n" : "  unclear\n");
    }
    text += ties_as_text(pairs);
  }
  return text;
}

// Names the value under which fewer requests failed than under each other one; empty if none does.
std::string ComparisonPrinter::fewest_failures() const {
  std::vector<std::size_t> wins(result_.variants.size());
  for (const Difference& pair : result_.failed_shares) {
    if (pair.is_real()) ++wins[pair.estimate.mean < 0 ? pair.a : pair.b];
  }
  const auto best =
      static_cast<std::size_t>(std::ranges::find(wins, wins.size() - 1) - wins.begin());
  if (best == wins.size()) return {};
  const VariantTotals& totals = result_.variants[best];
  return wrap("",
              axis_.values[best] + " has the fewest failed requests, " +
                  share_text(totals.failed.count(), totals.requests()) + ", and its lead is real.",
              0) +
         "\n";
}

// Says which value fails least, or else which has the lowest of the first latency that is shown,
// from p99 down.
std::string ComparisonPrinter::answer() const {
  if (const std::string failures = fewest_failures(); !failures.empty()) return failures;
  for (const Measure what : {Measure::p99, Measure::p50, Measure::mean}) {
    const MeasureComparison& compared = result_.measures[static_cast<std::size_t>(what)];
    const auto& values = compared.values;
    if (!shows(name_of(what)) ||
        !std::all_of(values.begin(), values.end(), [](const auto& v) { return v.has_value(); }))
      continue;
    if (std::ranges::all_of(compared.differences, is_tie))
      return "The " + std::string(name_of(what)) + " is the same under all values.\n\n";
    const auto lower = [](const auto& a, const auto& b) { return a->mean < b->mean; };
    const auto best = static_cast<std::size_t>(
        std::min_element(values.begin(), values.end(), lower) - values.begin());
    std::vector<bool> is_beaten(values.size());
    for (std::size_t i = 0; i < compared.differences.size(); ++i) {
      const Difference& pair = compared.differences[i];
      if (pair.a != best && pair.b != best) continue;
      is_beaten[pair.a + pair.b - best] =
          pair.is_real() && !result_.failures_differ(result_.failed_shares[i]);
    }
    std::string unclear;
    for (std::size_t i = 0; i < values.size(); ++i) {
      if (i != best && !is_beaten[i]) unclear += (unclear.empty() ? "" : ", ") + axis_.values[i];
    }
    const VariantTotals& totals = result_.variants[best];
    const std::string failed =
        totals.failed.count() == 0
            ? ""
            : ", with " + share_text(totals.failed.count(), totals.requests()) + " failed";
    return wrap("",
                axis_.values[best] + " has the lowest " + std::string(name_of(what)) + ", " +
                    to_text(*values[best]) + failed +
                    (unclear.empty() ? ", and its lead is real."
                                     : "; no lead is shown over " + unclear + "."),
                0) +
           "\n";
  }
  return {};
}

std::string ComparisonPrinter::as_text() const {
  std::string text = answer() + axis_.path + ", " + std::to_string(axis_.values.size()) +
                     " values, seeds " + seeds_.text() + ", " + percent_text(result_.confidence) +
                     " intervals" + (result_.without_warmup ? ", without the warm-up" : "") + "\n";
  bool any_requests = false;
  for (const VariantTotals& each : result_.variants) any_requests |= each.requests() > 0;
  const bool with_requests = any_requests || result_.figures.empty();
  if (with_requests) text += failures_as_text(result_.failed_shares);
  text += open_as_text() + figures_as_text();
  if (with_requests) text += requests_as_text();
  for (const std::string& warning : warnings_) text += wrap("WARNING  ", warning, 9);
  return text;
}

std::string ComparisonPrinter::requests_as_text() const {
  const std::vector<Difference>& shares = result_.failed_shares;
  std::string text;
  bool any_differ = false;
  for (std::size_t k = 0; k < measure_count; ++k) {
    const auto what = static_cast<Measure>(k);
    if (!shows(name_of(what))) continue;
    const MeasureComparison& compared = result_.measures[k];
    text += "\n" + std::string(name_of(what)) + "\n";
    for (std::size_t i = 0; i < compared.values.size(); ++i) {
      const std::optional<Estimate>& value = compared.values[i];
      const VariantTotals& totals = result_.variants[i];
      const std::string rest =
          what == Measure::p99 ? p99_of_successes(totals.answered, totals.failed) : "";
      const std::string amount = value ? amount_text(what, *value, false) : "-";
      text += of_value(i) + (rest.empty() ? amount : padded(amount, 28) + "  " + rest) + "\n";
    }
    for (std::size_t i = 0; i < shares.size(); ++i) {
      const Difference& pair = compared.differences[i];
      if (is_tie(pair)) continue;
      const bool differ = what != Measure::throughput && result_.failures_differ(shares[i]);
      any_differ = any_differ || differ;
      text += of_pair(pair) + padded(amount_text(what, pair.estimate, true), 28);
      text += differ ? "  no comparison: more failed" : pair.is_real() ? "  real" : "  unclear";
      text += "\n";
    }
    text += ties_as_text(compared.differences);
  }
  text += result_.same_jobs ? "\nEvery value got the same requests at the same times. "
          : axis_.path == "file"
              ? "\nThe files have different workloads, or their clients react to answers. "
              : "\nThe requests differ between values, because clients react to answers. ";
  text +=
      "The intervals are\ncorrected for multiple comparisons. A difference is real if "
      "its interval excludes 0.\n";
  const bool any_failed =
      std::any_of(result_.variants.begin(), result_.variants.end(),
                  [](const VariantTotals& each) { return each.failed.count() > 0; });
  if (any_failed) text += "A" + std::string(failures_count.substr(1)) + ".\n";
  if (any_differ) {
    text +=
        "If more requests failed under one value than under the other, no difference in latency "
        "is\ncalled real: a failed request takes load away, so the others are faster.\n";
  }
  return text;
}

void ComparisonPrinter::write_failures(JsonWriter& w, const std::vector<Difference>& shares) const {
  w.key("failed").begin_object().key("values").begin_array();
  for (std::size_t i = 0; i < result_.variants.size(); ++i) {
    const std::uint64_t requests = result_.variants[i].requests();
    w.begin_object().member("of", std::string_view(axis_.values[i]));
    w.member("invoked", result_.variants[i].invoked).member("open", result_.variants[i].open);
    w.member("requests", requests)
        .member("failed", result_.variants[i].failed.count())
        .key("share");
    requests == 0 ? w.null() : w.raw(share_decimal(result_.variants[i].failed.count(), requests));
    w.end_object();
  }
  w.end_array().key("differences").begin_array();
  for (const Difference& pair : shares) {
    w.begin_object().member("of", std::string_view(axis_.values[pair.a]));
    w.member("minus", std::string_view(axis_.values[pair.b]));
    w.key("value").raw(fixed_point(pair.estimate.mean, 6)).key("half_width");
    pair.estimate.values < 2
        ? w.null()
        : w.raw(fixed_point(static_cast<std::int64_t>(pair.estimate.half_width), 6));
    w.member("real", pair.is_real()).end_object();
  }
  w.end_array().end_object();
}

void ComparisonPrinter::write_figures(JsonWriter& w) const {
  if (result_.figures.empty()) return;
  w.key("metrics").begin_object();
  for (const auto& [info, values, pairs] : result_.figures) {
    if (!shows(info.name)) continue;
    w.key(figure_key(info.name, info.unit)).begin_object().member("unit", name_of(info.unit));
    w.key("values").begin_array();
    for (std::size_t i = 0; i < values.size(); ++i) {
      w.begin_object().member("of", std::string_view(axis_.values[i]));
      write_figure(w, info.unit, values[i], result_.confidence);
      w.end_object();
    }
    w.end_array().key("differences").begin_array();
    for (const Difference& pair : pairs) {
      w.begin_object().member("of", std::string_view(axis_.values[pair.a]));
      w.member("minus", std::string_view(axis_.values[pair.b]));
      w.key("value").raw(figure_decimal(info.unit, pair.estimate.mean, 1 << fine_bits));
      w.key("half_width").raw(figure_decimal(info.unit, pair.estimate.half_width, 1 << fine_bits));
      w.member("real", pair.is_real()).end_object();
    }
    w.end_array().end_object();
  }
  w.end_object();
}

std::string ComparisonPrinter::as_json(std::string_view scenario) const {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object().member("scenario", scenario).member("path", std::string_view(axis_.path));
  w.member("seeds", std::string_view(seeds_.text()));
  w.key("confidence");
  write_json(w, result_.confidence);
  w.member("same_jobs", result_.same_jobs).member("without_warmup", result_.without_warmup);
  w.key("warning");
  const std::vector<std::string> why = warnings_;
  why.empty() ? w.null() : w.value(std::string_view(why.front()));
  const std::vector<Difference>& shares = result_.failed_shares;
  write_failures(w, shares);
  write_figures(w);
  w.key("measures").begin_array();
  for (std::size_t k = 0; k < measure_count; ++k) {
    const auto what = static_cast<Measure>(k);
    if (!shows(name_of(what))) continue;
    const MeasureComparison& compared = result_.measures[k];
    w.begin_object().member("name", name_of(what));
    w.member("unit", what == Measure::throughput ? "1/s" : "ns").key("values").begin_array();
    for (std::size_t i = 0; i < compared.values.size(); ++i) {
      w.begin_object().member("of", std::string_view(axis_.values[i]));
      write_amount(w, what, compared.values[i]);
      w.end_object();
    }
    w.end_array().key("differences").begin_array();
    for (std::size_t i = 0; i < shares.size(); ++i) {
      const Difference& pair = compared.differences[i];
      const bool differ = what != Measure::throughput && result_.failures_differ(shares[i]);
      w.begin_object().member("of", std::string_view(axis_.values[pair.a]));
      w.member("minus", std::string_view(axis_.values[pair.b]));
      write_amount(w, what, pair.estimate);
      w.member("real", pair.is_real() && !differ).member("failures_differ", differ);
      w.key("variance_ratio").raw(fixed_point(static_cast<std::int64_t>(pair.gain_milli), 3));
      w.end_object();
    }
    w.end_array().end_object();
  }
  w.end_array().end_object();
  return text + "\n";
}

}  // namespace ballast
