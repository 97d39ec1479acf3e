// The result of `ballast compare`, as text and as JSON.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "sim/curve/compare.h"
#include "sim/trials/grid.h"

namespace ballast {

// Refers to its arguments, which must outlive it.
class ComparisonPrinter {
 public:
  ComparisonPrinter(const GridAxis& axis, const SeedList& seeds, const PairedComparison& result,
                    const std::vector<std::string>& warnings,
                    const std::vector<std::string>& measures)
      : axis_(axis), seeds_(seeds), result_(result), warnings_(warnings), measures_(measures) {}

  std::string as_text() const;
  std::string as_json(std::string_view scenario) const;

 private:
  bool shows(std::string_view measure) const {
    return measures_.empty() || std::count(measures_.begin(), measures_.end(), measure) > 0;
  }
  std::string fewest_failures() const;
  std::string answer() const;
  std::string open_as_text() const;
  void write_failures(JsonWriter& w, const std::vector<Difference>& shares) const;
  std::string failures_as_text(const std::vector<Difference>& shares) const;
  std::string figures_as_text() const;
  std::string requests_as_text() const;
  void write_figures(JsonWriter& w) const;
  // These functions format the first column of a row.
  std::string of_value(std::size_t value) const;
  std::string of_pair(const Difference& pair) const;
  std::size_t width() const {
    std::size_t longest = 8;
    for (const std::string& value : axis_.values) longest = std::max(longest, value.size());
    return longest;
  }

  const GridAxis& axis_;
  const SeedList& seeds_;
  const PairedComparison& result_;
  const std::vector<std::string>& warnings_;
  const std::vector<std::string>& measures_;  // empty for all
};

}  // namespace ballast
