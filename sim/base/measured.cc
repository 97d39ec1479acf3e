#include "sim/base/measured.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>

#include "sim/base/parse.h"

namespace ballast {
namespace {

constexpr std::string_view decimal_digits = "0123456789";

struct MeasuredUnit {
  std::string_view name;
  int power;  // The unit has ten to this power of nanoseconds.
  std::string_view spellings;
};
constexpr MeasuredUnit measured_units[] = {
    {"s", 9, " s sec secs second seconds "},
    {"ms", 6, " ms msec msecs millis millisec millisecond milliseconds "},
    {"us", 3, " us \u00b5s \u03bcs usec usecs micros microsec microsecond microseconds "},
    {"ns", 0, " ns nsec nsecs nanos nanosec nanosecond nanoseconds "}};

class Scanner {
 public:
  explicit Scanner(std::string_view text) : rest_(text) {}

  bool skip(std::string_view any) {
    const bool found = !rest_.empty() && any.contains(rest_[0]);
    if (found) rest_.remove_prefix(1);
    return found;
  }
  std::string_view take(std::size_t size) {
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  std::string_view digits() { return take(rest_.find_first_not_of(decimal_digits)); }
  // Takes exactly so many digits, and then one of the characters `then`, if there are any.
  int number(std::size_t size, int most, std::string_view then = {}) {
    const std::string_view text = take(size);
    unsigned value = 0;
    is_good &= text.size() == size &&
               std::from_chars(text.begin(), text.end(), value).ptr == text.end() &&
               std::cmp_less_equal(value, most) && (then.empty() || skip(then));
    return static_cast<int>(value);
  }
  std::string_view rest() const { return rest_; }

  bool is_good = true;

 private:
  std::string_view rest_;
};

struct Date {
  int year = 0;
  int month = 0;
  int day = 0;

  // Years begin in March here, so that a leap day is the last day of its year.
  std::int64_t days_since_1970() const {
    const int years = month <= 2 ? year - 1 : year;
    return years * 365 + years / 4 - years / 100 + years / 400 +
           (153 * ((month + 9) % 12) + 2) / 5 + day - 719'469;
  }
  bool exists() const {
    const Date next_month{year + month / 12, month % 12 + 1, 1};
    return month >= 1 && day >= 1 && days_since_1970() < next_month.days_since_1970();
  }
};

Date take_date(Scanner& text) {
  constexpr std::string_view months = "Jan/Feb/Mar/Apr/May/Jun/Jul/Aug/Sep/Oct/Nov/Dec/";
  constexpr int last_year = 2200;
  if (text.rest().size() > 2 && text.rest()[2] == '/') {
    const int day = text.number(2, 31, "/");
    const std::size_t place = months.find(text.take(4));
    return {text.number(4, last_year, ": "), place % 4 == 0 ? static_cast<int>(place / 4) + 1 : 0,
            day};
  }
  return {text.number(4, last_year, "-/"), text.number(2, 12, "-/"), text.number(2, 31, "Tt ")};
}

std::optional<TimeStamp> parse_calendar_date(std::string_view whole) {
  constexpr int first_year = 1974;  // An earlier time would pass for a relative one.
  Scanner text(whole);
  const Date date = take_date(text);
  if (!text.is_good || date.year < first_year || !date.exists()) return std::nullopt;
  std::int64_t minutes = date.days_since_1970() * 24 * 60;
  minutes += std::int64_t{60} * text.number(text.rest().find(':') == 1 ? 1 : 2, 23, ":");
  minutes += text.number(2, 59, ":");
  const std::int64_t seconds = text.number(2, 60);
  const bool has_fraction = text.skip(".,");
  const std::string fraction = "0." + std::string(has_fraction ? text.digits() : "");
  text.skip(" ");
  if (const int sign = text.rest().starts_with('-') ? -1 : 1; text.skip("+-")) {
    minutes -= std::int64_t{60} * sign * text.number(2, 23);
    text.skip(":");
    if (!text.rest().empty()) minutes -= std::int64_t{sign} * text.number(2, 59);
    text.skip(" ");
  }
  constexpr std::string_view names_of_utc[] = {"", "Z", "z", "UTC", "GMT"};
  if (!text.is_good || !std::ranges::contains(names_of_utc, text.rest())) return std::nullopt;
  return TimeStamp{Duration{(minutes * 60 + seconds) * 1'000'000'000} +
                       parse_measured(fraction, "s").value_or(Duration{}),
                   has_fraction};
}

// Takes only a time between 2001 and 2065.
std::optional<TimeStamp> parse_since_1970(std::string_view text, std::string_view unit) {
  constexpr Duration earliest{1'000'000'000'000'000'000}, latest{3'000'000'000'000'000'000};
  const std::optional<Duration> time = parse_measured(text, unit);
  return time >= earliest && time <= latest ? parse_time_stamp(text, unit) : std::nullopt;
}

}  // namespace

std::string_view unit_named(std::string_view name) {
  for (const MeasuredUnit& each : measured_units) {
    if (name == each.name) return each.name;
  }
  const std::string word = " " + std::string(name) + " ";
  for (const MeasuredUnit& each : measured_units) {
    if (!name.contains(' ') && each.spellings.contains(word)) return each.name;
  }
  return {};
}

std::optional<Duration> parse_measured(std::string_view whole, std::string_view unit) {
  Scanner text(whole);
  text.skip("+");
  std::string digits(text.digits());
  auto point = std::ssize(digits);
  if (text.skip(".")) digits += text.digits();
  if (digits.empty()) return std::nullopt;
  if (text.skip("eE")) {
    const int sign = text.rest().starts_with('-') ? -1 : 1;
    text.skip("+-");
    const std::string_view exponent = text.digits();
    std::uint8_t power = 0;
    if (std::from_chars(exponent.begin(), exponent.end(), power).ec != std::errc{}) return {};
    point += std::ptrdiff_t{sign} * power;
  }
  text.skip(" ");
  const auto* const found = std::ranges::find(
      measured_units, text.rest().empty() ? unit : unit_named(text.rest()), &MeasuredUnit::name);
  if (found == std::end(measured_units)) return parse_duration(whole).value;  // minutes or more
  digits.resize(static_cast<std::size_t>(std::max<std::ptrdiff_t>(point + found->power, 0)), '0');
  Duration time;
  const char* const first = digits.data();
  const bool fits =
      std::from_chars(first, first + digits.size(), time.ns).ec != std::errc::result_out_of_range;
  return fits ? std::optional(time) : std::nullopt;
}

std::optional<TimeStamp> parse_time_stamp(std::string_view text, std::string_view unit) {
  if (text.contains(':')) return parse_calendar_date(text);
  if (const std::optional<Duration> time = parse_measured(text, unit)) {
    if (*time <= latest_relative_time) return TimeStamp{*time};
    // A spreadsheet rounds a long number to a form such as 1.73832E+12.
    constexpr std::size_t digits_of_seconds = 10;
    if (text.find_first_of("eE") <= digits_of_seconds) return std::nullopt;
    if (text.ends_with(".0")) text.remove_suffix(2);  // Programs print a whole number so.
    return TimeStamp{*time, unit != "s" || text.find_first_not_of(decimal_digits) != text.npos};
  }
  return unit.empty() ? parse_since_1970(text, "s") : std::nullopt;
}

std::optional<TimeStamp> parse_date(std::string_view text) {
  if (text.contains(':')) return parse_calendar_date(text);
  for (const MeasuredUnit& each : measured_units) {
    if (const std::optional<TimeStamp> stamp = parse_since_1970(text, each.name)) return stamp;
  }
  return std::nullopt;
}

}  // namespace ballast
