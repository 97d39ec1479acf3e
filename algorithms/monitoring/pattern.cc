#include "algorithms/monitoring/pattern.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace ballast::monitoring {

namespace {

using ByteSet = std::bitset<256>;

// `ranges` holds the first and the last byte of each range.
ByteSet bytes_in(std::string_view ranges) {
  ByteSet all;
  for (std::size_t i = 0; i < ranges.size(); i += 2) {
    const std::size_t last = static_cast<unsigned char>(ranges[i + 1]);
    for (std::size_t c = static_cast<unsigned char>(ranges[i]); c <= last; ++c) all.set(c);
  }
  return all;
}

// Takes the letters, digits and underscores at the start of the text.
std::string_view take_word(std::string_view& text) {
  static const ByteSet letters = bytes_in("09AZaz__");
  std::size_t size = 0;
  while (size < text.size() && letters[static_cast<unsigned char>(text[size])]) ++size;
  const std::string_view word = text.substr(0, size);
  text.remove_prefix(size);
  return word;
}

}  // namespace

// Jumps are relative, so a repetition copies the code of its operand.
class PatternCompiler {
 public:
  explicit PatternCompiler(std::string_view source) : rest_(source) {
    ignores_case_ = accept("(?i)");
    pattern.code_ = captured(0, alternatives());
    require(rest_.empty());
  }

  Pattern pattern;
  bool valid = true;

 private:
  using Instruction = Pattern::Instruction;
  using Code = Pattern::Code;
  static constexpr unsigned max_repeats = 1000;
  static constexpr unsigned unbounded = ~0U;
  static constexpr int deepest = 20;
  static constexpr std::size_t max_code = 20'000;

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
  // Any other brace is a literal.
  bool sees_counts() const {
    const std::size_t end = rest_.find_first_not_of("0123456789,", 1);
    return rest_.starts_with('{') && end > 1 && end < rest_.size() && rest_[end] == '}' &&
           rest_[1] != ',';
  }
  unsigned count() {
    unsigned n = unbounded;
    const char* end = std::from_chars(rest_.data(), rest_.data() + rest_.size(), n).ptr;
    rest_.remove_prefix(static_cast<std::size_t>(end - rest_.data()));
    require(n <= max_repeats);
    return n;
  }

  static int length(const Code& code) { return static_cast<int>(code.size()); }
  static Code fork(int preferred, int other) { return {{Instruction::fork, preferred, other}}; }
  Code joined(Code first, const Code& second) {
    require(first.size() + second.size() <= max_code);
    if (valid) first.insert(first.end(), second.begin(), second.end());
    return first;
  }
  Code captured(int group, const Code& inner) {
    return joined(joined({{Instruction::save, 2 * group}}, inner),
                  {{Instruction::save, 2 * group + 1}});
  }

  Code alternatives() {
    require(++depth_ <= deepest);
    Code all = sequence();
    while (accept("|")) {
      const Code next = sequence();
      all = joined(std::move(all), fork(length(next) + 1, length(next) + 1));
      all = joined(joined(fork(1, length(all) + 1), all), next);
    }
    --depth_;
    return all;
  }

  Code sequence() {
    Code all;
    while (!rest_.empty() && rest_[0] != '|' && rest_[0] != ')')
      all = joined(std::move(all), repetition());
    return all;
  }

  Code repetition() {
    const Code once = atom();
    unsigned least = 0, most = unbounded;
    if (sees_counts() && accept("{")) {
      least = most = count();
      if (accept(",")) most = rest_.starts_with('}') ? unbounded : count();
      require(accept("}") && least <= most);
    } else if (accept("+")) {
      least = 1;
    } else if (accept("?")) {
      most = 1;
    } else if (!accept("*")) {
      return once;
    }
    const bool is_lazy = accept("?");
    const auto more_or = [&](int more, int less) {
      return is_lazy ? fork(less, more) : fork(more, less);
    };
    // x{2,} is xx+, x* is (x+)?, and x{1,3} is x(xx?)?.
    const unsigned copies = most == unbounded ? std::max(least, 1U) : most;
    const int loop = most == unbounded ? 1 : 0;
    Code all;
    for (unsigned n = 0; valid && n < copies; ++n) {
      const int left = static_cast<int>(copies - n) * (length(once) + 1) + loop;
      if (n >= least) all = joined(std::move(all), more_or(1, left));
      all = joined(std::move(all), once);
    }
    return loop == 0 ? all : joined(std::move(all), more_or(-length(once), 1));
  }

  Code atom() {
    if (accept("^")) return {{Instruction::at_start}};
    if (accept("$")) return {{Instruction::at_end}};
    if (rest_.starts_with('(')) return group();
    require(rest_.find_first_of("*+?") != 0 && !sees_counts());
    const ByteSet bytes = accept(".")    ? ByteSet().set()
                          : accept("[^") ? ~in_any_case(set())
                          : accept("[")  ? in_any_case(set())
                                         : in_any_case(single());
    return {{Instruction::byte, 0, 0, bytes}};
  }

  Code group() {
    const int number = static_cast<int>(pattern.group_names_.size());
    const bool ignored_case = ignores_case_;
    const bool has_flag = accept("(?i:");
    ignores_case_ = ignores_case_ || has_flag;
    const bool captures = !has_flag && !accept("(?:");
    if (captures && (accept("(?P<") || accept("(?<"))) {
      pattern.group_names_.emplace_back(take_word(rest_));
      require(accept(">"));
    } else if (captures && accept("(")) {
      pattern.group_names_.emplace_back();
    }
    const Code inner = alternatives();
    require(accept(")"));
    ignores_case_ = ignored_case;
    return captures ? captured(number, inner) : inner;
  }

  ByteSet in_any_case(ByteSet bytes) const {
    if (!ignores_case_) return bytes;
    return bytes | (bytes & bytes_in("AZ")) << 32 | (bytes & bytes_in("az")) >> 32;
  }

  ByteSet single() {
    constexpr std::string_view classes[][3] = {
        {"\\d", "\\D", "09"}, {"\\w", "\\W", "09AZaz__"}, {"\\s", "\\S", "\t\n\f\r  "}};
    for (const auto& [name, opposite, ranges] : classes) {
      if (accept(name)) return bytes_in(ranges);
      if (accept(opposite)) return ~bytes_in(ranges);
    }
    const bool escaped = accept("\\");
    require(!rest_.empty());
    if (!valid) return {};
    last_byte_ = rest_[0];
    rest_.remove_prefix(1);
    const ByteSet one = bytes_in(std::string(2, last_byte_));
    require(!escaped || (one & bytes_in("09AZaz")).none());
    return one;
  }

  ByteSet set() {
    ByteSet all;
    do {
      require(!rest_.starts_with("[:"));
      const ByteSet first = single();
      all |= first;
      if (first.count() != 1 || rest_.starts_with("-]") || !accept("-")) continue;
      const char from = last_byte_;
      require(single().count() == 1);
      const ByteSet range = bytes_in(std::string{from, last_byte_});
      require(range.any());
      all |= range;
    } while (valid && !accept("]"));
    return all;
  }

  std::string_view rest_;
  bool ignores_case_ = false;
  char last_byte_ = 0;  // that single() has read
  int depth_ = 0;
};

std::shared_ptr<const Pattern> Pattern::compile(std::string_view source) {
  PatternCompiler compiler(source);
  return compiler.valid ? std::make_shared<const Pattern>(std::move(compiler.pattern)) : nullptr;
}

std::string_view Pattern::unsupported_part(std::string_view source) {
  constexpr std::size_t none = std::string_view::npos;
  for (std::size_t at = source.starts_with("(?i)") ? 4 : 0; at + 1 < source.size(); ++at) {
    const std::string_view rest = source.substr(at);
    if (rest[0] == '\\') {
      if (!compile(rest.substr(0, 2))) return rest.substr(0, 2);
      ++at;
    } else if (rest.starts_with("[:") && rest.find(":]") != none) {
      return rest.substr(0, rest.find(":]") + 2);
    } else if (const std::size_t end = rest.find_first_of(":>)");
               rest.starts_with("(?") && end != none) {
      const std::string_view opening = rest.substr(0, end + 1);
      if (!compile(std::string(opening) + ")")) return opening;
    }
  }
  return {};
}

std::optional<Pattern::Captures> Pattern::captures(std::string_view text) const {
  // A choice that remains, or a capture to restore on the way back.
  struct Task {
    int index;  // of an instruction, or of a capture
    std::size_t at;
    bool restores = false;
  };
  Captures found(2 * group_names_.size(), 0);
  std::vector<bool> tried(code_.size() * (text.size() + 1));
  std::vector<Task> tasks{{0, 0}};
  while (!tasks.empty()) {
    const auto [next, at, restores] = tasks.back();
    tasks.pop_back();
    const auto index = static_cast<std::size_t>(next);
    if (restores) {
      found[index] = at;
      continue;
    }
    if (index == code_.size() && at == text.size()) return found;
    if (index == code_.size() || tried[at * code_.size() + index]) continue;
    tried[at * code_.size() + index] = true;
    const Instruction& step = code_[index];
    if (step.kind == Instruction::byte) {
      if (at < text.size() && step.bytes[static_cast<unsigned char>(text[at])])
        tasks.push_back({next + 1, at + 1});
    } else if (step.kind == Instruction::fork) {
      tasks.push_back({next + step.second, at});
      tasks.push_back({next + step.first, at});
    } else if (step.kind == Instruction::save) {
      tasks.push_back(
          {step.first, std::exchange(found[static_cast<std::size_t>(step.first)], at), true});
      tasks.push_back({next + 1, at});
    } else if (at == (step.kind == Instruction::at_start ? 0 : text.size())) {
      tasks.push_back({next + 1, at});
    }
  }
  return std::nullopt;
}

std::optional<std::string> Pattern::replace(std::string_view text,
                                            std::string_view replacement) const {
  const std::optional<Captures> found = captures(text);
  if (!found) return std::nullopt;
  std::string out;
  while (!replacement.empty()) {
    const bool has_braces = replacement.starts_with("${");
    std::string_view rest = replacement.substr(has_braces ? 2 : 1);
    const std::string_view name = replacement[0] == '$' ? take_word(rest) : "";
    if (name.empty() || (has_braces && !rest.starts_with('}'))) {
      out += replacement[0];
      replacement.remove_prefix(replacement.starts_with("$$") ? 2 : 1);
      continue;
    }
    replacement = rest.substr(has_braces ? 1 : 0);
    for (std::size_t i = 0; i < group_names_.size(); ++i) {
      if (name != std::to_string(i) && name != group_names_[i]) continue;
      out += text.substr((*found)[2 * i], (*found)[2 * i + 1] - (*found)[2 * i]);
      break;
    }
  }
  return out;
}

}  // namespace ballast::monitoring
