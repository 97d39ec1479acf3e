#include "algorithms/monitoring/pattern.h"

#include <charconv>
#include <string>

namespace ballast::monitoring {

namespace {

// Reads a pattern from left to right. Each part maps the positions in the text at which it may
// begin to those at which it may end, so nothing backtracks.
class PatternReader {
 public:
  PatternReader(std::string_view pattern, std::string_view text) : rest_(pattern), text_(text) {
    Positions start = nowhere();
    start[0] = true;
    matched = alternatives(start).back() != 0;
    require(rest_.empty());
  }

  bool valid = true;
  bool matched = false;

 private:
  using Positions = std::string;  // a flag for each position, including the end
  using Ranges = std::string;     // the first and the last byte of each range
  static constexpr unsigned max_repeats = 1000;
  static constexpr unsigned unbounded = ~0U;
  static constexpr int deepest = 6;

  Positions nowhere() const { return Positions(text_.size() + 1, false); }
  static void unite(Positions& all, const Positions& more) {
    for (std::size_t i = 0; i < all.size(); ++i) all[i] = all[i] || more[i];
  }

  // A mistake ends the reading.
  void require(bool condition) {
    if (condition) return;
    valid = false;
    rest_ = {};
  }
  bool accept(std::string_view start) {
    if (!rest_.starts_with(start)) return false;
    rest_.remove_prefix(start.size());
    return true;
  }
  char take() {
    require(!rest_.empty());
    if (!valid) return 0;
    const char first = rest_[0];
    rest_.remove_prefix(1);
    return first;
  }
  unsigned count() {
    unsigned n = unbounded;
    const char* end = std::from_chars(rest_.data(), rest_.data() + rest_.size(), n).ptr;
    rest_.remove_prefix(static_cast<std::size_t>(end - rest_.data()));
    require(n <= max_repeats);
    return n;
  }

  Positions alternatives(const Positions& from) {
    require(++depth_ <= deepest);
    Positions all = nowhere();
    do {
      Positions at = from;
      while (!rest_.empty() && rest_[0] != '|' && rest_[0] != ')') at = repetition(at);
      unite(all, at);
    } while (accept("|"));
    --depth_;
    return all;
  }

  Positions repetition(const Positions& from) {
    const std::string_view repeated = rest_;
    Positions at = atom(from);
    unsigned least = 0, most = unbounded;
    if (accept("{")) {
      least = most = count();
      if (accept(",")) most = rest_.starts_with('}') ? unbounded : count();
      require(accept("}") && least <= most);
    } else if (accept("+")) {
      least = 1;
    } else if (accept("?")) {
      most = 1;
    } else if (!accept("*")) {
      return at;
    }
    accept("?");  // a lazy repetition matches the same texts
    const std::string_view after = rest_;
    Positions all = least == 0 ? from : nowhere();
    // Positions only move forward, so they settle within the length of the text.
    for (unsigned n = 1; valid && n <= most; ++n) {
      rest_ = repeated;
      const Positions next = atom(at);
      if (n >= least || next == at) unite(all, at);
      if (next == at) break;
      at = next;
    }
    rest_ = after;
    return all;
  }

  Positions atom(const Positions& from) {
    Positions to = nowhere();
    if (accept("(?:") || accept("(")) {
      to = alternatives(from);
      require(accept(")"));
    } else if (accept("^")) {
      to.front() = from.front();
    } else if (accept("$")) {
      to.back() = from.back();
    } else {
      require(rest_.find_first_of("*+?{") != 0);
      const bool negated = rest_.starts_with('.') || rest_.starts_with("[^");
      const Ranges ranges = accept(".") ? "" : accept("[^") || accept("[") ? set() : single();
      for (std::size_t i = 0; i < text_.size(); ++i)
        to[i + 1] = from[i] && covers(ranges, text_[i]) != negated;
    }
    return to;
  }

  static bool covers(std::string_view ranges, char c) {
    const auto byte = [](char each) { return static_cast<unsigned char>(each); };
    for (std::size_t i = 0; i < ranges.size(); i += 2) {
      if (byte(ranges[i]) <= byte(c) && byte(c) <= byte(ranges[i + 1])) return true;
    }
    return false;
  }

  Ranges single() {
    if (accept("\\d")) return "09";
    if (accept("\\w")) return "09AZaz__";
    if (accept("\\s")) return "\t\n\f\r  ";
    const bool escaped = accept("\\");
    const char c = take();
    require(!escaped || !covers("09AZaz", c));
    return {c, c};
  }

  Ranges set() {
    Ranges all;
    do {
      require(!rest_.starts_with("[:"));
      Ranges range = single();
      if (range[0] == range[1] && !rest_.starts_with("-]") && accept("-")) {
        const Ranges last = single();
        range[1] = last[0];
        require(last[0] == last[1] && covers(range, last[0]));
      }
      all += range;
    } while (valid && !accept("]"));
    return all;
  }

  std::string_view rest_;
  std::string_view text_;
  int depth_ = 0;
};

}  // namespace

bool is_pattern(std::string_view pattern) { return PatternReader(pattern, "").valid; }

bool matches_pattern(std::string_view pattern, std::string_view text) {
  return PatternReader(pattern, text).matched;
}

}  // namespace ballast::monitoring
