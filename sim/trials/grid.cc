#include "sim/trials/grid.h"

#include <algorithm>
#include <optional>
#include <span>

#include "sim/base/assert.h"
#include "sim/base/errors.h"
#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/base/value.h"
#include "sim/base/wide.h"

namespace ballast {
namespace {

// Splits at the separators outside brackets and quotes.
std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  std::size_t start = 0;
  int depth = 0;
  bool quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (quoted) {
      if (c == '\\') ++i;
      quoted = c != '"';
    } else if (c == '"') {
      quoted = true;
    } else if (c == '[' || c == '{') {
      ++depth;
    } else if (c == ']' || c == '}') {
      --depth;
    } else if (c == separator && depth == 0) {
      parts.push_back(text.substr(start, i - start));
      start = i + 1;
    }
  }
  parts.push_back(text.substr(start));
  return parts;
}

// A decimal number, digits / 10^decimals, with a unit such as "%".
struct Quantity {
  WideSigned digits = 0;
  int decimals = 0;
  std::string_view unit;
};

std::optional<Quantity> parse_quantity(std::string_view text) {
  // Numbers of this length fit the 64 bits in which they are formatted.
  constexpr std::size_t max_digits = 17;
  const std::size_t sign = text.starts_with('-') ? 1 : 0;
  const std::string_view number = text.substr(0, text.find_first_not_of("0123456789.", sign));
  std::string digits(number);
  const bool has_point = std::erase(digits, '.') > 0;
  if (digits.size() > sign + max_digits || !parse_ratio(number.substr(sign)).value)
    return std::nullopt;
  const std::size_t decimals = has_point ? digits.size() - number.find('.') : 0;
  return Quantity{std::stoll(digits), static_cast<int>(decimals), text.substr(number.size())};
}

// Holds a range as integers, so that stepping is exact. For example, "0:0.3:0.05" goes from 0 to 30
// by 5, with two decimals. Durations of mixed units are held in nanoseconds.
struct SteppedRange {
  WideSigned from = 0;
  WideSigned to = 0;
  WideSigned step = 0;
  bool is_duration = false;
  int decimals = 0;
  std::string_view unit = {};

  std::string text(WideSigned at) const {
    if (is_duration) return to_text(Duration{static_cast<std::int64_t>(at)});
    return short_fixed_point(static_cast<std::int64_t>(at), decimals).append(unit);
  }
};

std::optional<SteppedRange> parse_stepped_range(const std::vector<std::string_view>& parts) {
  SIM_ASSERT(parts.size() == 3, "a range is FROM:TO:STEP");
  // A number must still fit 64 bits after it is scaled to the common decimals.
  constexpr WideSigned max_scaled = 1'000'000'000'000'000'000;
  std::vector<Quantity> numbers;
  for (const std::string_view part : parts) {
    const std::optional<Quantity> each = parse_quantity(part);
    if (!each) return std::nullopt;
    numbers.push_back(*each);
  }
  const std::string_view unit = numbers[0].unit;
  if (numbers[1].unit != unit || numbers[2].unit != unit) {
    const auto duration = [&](std::size_t part) { return parse_duration(parts[part]).value; };
    if (!duration(0) || !duration(1) || !duration(2)) return std::nullopt;
    return SteppedRange{duration(0)->ns, duration(1)->ns, duration(2)->ns, /*is_duration=*/true};
  }
  const int decimals = std::ranges::max(numbers, {}, &Quantity::decimals).decimals;
  for (Quantity& each : numbers) {
    for (; each.decimals < decimals; ++each.decimals) each.digits *= 10;
    if (each.digits > max_scaled || each.digits < -max_scaled) return std::nullopt;
  }
  return SteppedRange{numbers[0].digits,     numbers[1].digits, numbers[2].digits,
                      /*is_duration=*/false, decimals,          unit};
}

[[noreturn]] void reject_grid(std::string_view option, std::string_view text,
                              const std::string& why, ErrorCode code = ErrorCode::wrong_value) {
  throw UsageError{code, std::string(option) + ": " + in_quotes(text) + " " + why};
}

void require_few_values(std::string_view option, std::string_view text, WideSigned count) {
  if (count <= WideSigned{GridAxis::max_values}) return;
  reject_grid(option, text, "is more than " + with_commas(GridAxis::max_values) + " values",
              ErrorCode::too_large);
}

std::vector<std::string> values_of_range(std::string_view text,
                                         const std::vector<std::string_view>& parts,
                                         std::string_view option) {
  const std::optional<SteppedRange> range = parse_stepped_range(parts);
  if (!range) {
    reject_grid(
        option, text,
        "is not a range; expected FROM:TO:STEP, three numbers of one unit or three durations");
  }
  if (range->step <= 0) reject_grid(option, text, "has an invalid step; expected a step above 0");
  if (range->from > range->to) reject_grid(option, text, "counts down; expected the smaller first");
  require_few_values(option, text, (range->to - range->from) / range->step + 1);
  std::vector<std::string> values;
  for (WideSigned at = range->from; at <= range->to; at += range->step)
    values.push_back(range->text(at));
  return values;
}

}  // namespace

GridAxis parse_grid(std::string_view text, std::string_view option) {
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos || equals == 0) {
    reject_grid(option, text, "is not a grid; expected PATH=FROM:TO:STEP or PATH=A,B,C");
  }
  GridAxis axis{std::string(text.substr(0, equals)), {}};
  const std::string_view values = text.substr(equals + 1);
  const std::vector<std::string_view> list = split(values, ',');
  const std::vector<std::string_view> range = split(values, ':');
  if (list.size() == 1 && range.size() == 3)
    return {axis.path, values_of_range(values, range, option)};
  require_few_values(option, text, std::ssize(list));
  for (const std::string_view value : list) {
    if (value.empty()) reject_grid(option, text, "has an empty value");
    if (std::ranges::count(axis.values, value) > 0)
      reject_grid(option, text, "has the value " + in_quotes(value) + " twice",
                  ErrorCode::duplicate);
    axis.values.emplace_back(value);
  }
  return axis;
}

std::vector<std::string> short_names(const std::vector<std::string>& paths) {
  std::vector<std::string> names;
  for (const std::string& path : paths) {
    std::size_t dot = path.rfind('.');
    const auto ends_alike = [&](const std::string& other) {
      return ("." + other).ends_with(std::string_view(path).substr(dot));
    };
    // The index of a list says nothing without the name of the list.
    const auto is_index = [&] {
      return path.find_first_not_of("0123456789", dot + 1) == path.npos;
    };
    while (dot != path.npos && (is_index() || std::ranges::count_if(paths, ends_alike) > 1))
      dot = dot == 0 ? path.npos : path.rfind('.', dot - 1);
    names.push_back(dot == path.npos ? path : path.substr(dot + 1));
  }
  return names;
}

std::vector<std::string> axis_names(const std::vector<GridAxis>& typed,
                                    const std::vector<std::string>& full_paths) {
  std::vector<std::string> names = short_names(full_paths);
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (typed[i].path != full_paths[i]) names[i] = typed[i].path;
  }
  return names;
}

void require_independent_axes(const std::vector<std::string>& full_paths) {
  for (std::size_t later = 0; later < full_paths.size(); ++later) {
    const std::string& path = full_paths[later];
    for (const std::string& earlier : std::span(full_paths).first(later)) {
      if (earlier == path)
        throw UsageError{ErrorCode::duplicate, "--vary names " + path + " twice"};
      if (!earlier.starts_with(path + ".")) continue;
      throw UsageError{ErrorCode::duplicate, "--vary " + path + " overwrites " + earlier +
                                                 "; give the two in the other order"};
    }
  }
}

std::vector<std::vector<std::string>> grid_points(const std::vector<GridAxis>& axes) {
  std::vector<std::vector<std::string>> points(1);
  for (const GridAxis& axis : axes) {
    std::vector<std::vector<std::string>> extended_points;
    for (const std::vector<std::string>& point : points) {
      for (const std::string& value : axis.values)
        extended_points.emplace_back(point).push_back(value);
    }
    points = std::move(extended_points);
  }
  return points;
}

}  // namespace ballast
