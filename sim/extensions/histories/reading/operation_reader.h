// Pairs the invocations and completions of a history, independently of the file format.
#pragma once

#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/extensions/histories/reading/datum.h"
#include "sim/extensions/histories/reading/nemesis.h"
#include "sim/extensions/histories/reading/read.h"

namespace ballast::history {

// Interns a value. Keywords become texts, a map becomes a list of pairs, and a set is sorted.
Word word_of(const Datum& datum, Values& values);

// The value of an operation: a word or a list of words. Nested values are interned as words.
struct ParsedValue {
  bool is_list = false;
  Word word = nil;
  std::vector<Word> list;
};

// A read or a write within a transaction. Knossos spells them out.
inline bool is_read(std::string_view f) { return f == "r" || f == "read"; }
inline bool is_write(std::string_view f) { return f == "w" || f == "write"; }
struct ParsedMicro {
  std::string_view f;
  Word key = nil;
  Word value = nil;
};

// Orders dates, and numbers of an unknown unit. The second member tells their fractions apart.
using Stamp = std::pair<Duration, std::optional<Duration>>;
using Stamps = std::map<std::string, Stamp, std::less<>>;  // The key is the name of a member.

struct ParsedLine {
  std::uint32_t number = 0;
  std::uint32_t column = 1;
  bool has_process = false;  // false for "nemesis", which is not a client
  bool has_time = false;
  bool by_nemesis = false;  // its process is "nemesis"
  bool has_key = false;
  bool has_client = false;
  bool has_session = false;
  bool has_applied = false;
  bool has_sum = false;
  bool applied = true;
  bool is_custom = false;  // A run has written the line, and has not judged its operation either.
  bool is_final = false;   // see PlainOperation
  Word process = 0;
  std::int64_t time = 0;
  std::vector<std::pair<std::string_view, Stamp>> stamps;  // These stand in for a missing time.
  Word key = nil;
  Word client = nil;
  Word session = nil;  // of the client
  Word sum = 0;
  std::string_view wrong;  // an error in one of these members, or empty
  std::string_view type;   // empty if missing
  std::string_view f;
  ParsedValue value;
  bool has_micros = false;  // the value is a list of micro-operations, and those are here
  std::vector<ParsedMicro> micro_ops;

  void clear();
};

// Pairs invocations with completions; subclasses build the operations. If a history has only
// completions, each operation begins when the previous one of its process ended. If it has no
// processes, a completion belongs to the first open invocation that matches it.
class OperationReader {
 public:
  OperationReader(Problems& problems, std::uint32_t source)
      : problems_(problems), source_(source) {}
  virtual ~OperationReader() = default;

  virtual Values& values() = 0;
  // Whether values are lists of micro-operations.
  virtual bool transactional() const { return false; }

  void add(const ParsedLine& line);
  // Fills `line` from a parsed map.
  void fill(ParsedLine& line, const Datum& map);
  // Without times, the first operation shows which members of the lines are stamps.
  bool may_be_stamp(std::string_view member) const {
    return !last_stamps_ || last_stamps_->contains(member);
  }
  Word word(const Datum& datum) { return word_of(datum, values()); }
  void complain(ErrorCode code, const ParsedLine& line, std::string sentence,
                std::string_view meant = {});
  // See FaultCoverage::finish().
  std::string untested_faults() { return coverage_.finish(); }

 protected:
  // Whether the line may be an operation rather than a remark.
  virtual bool is_operation(const ParsedLine& line) const = 0;
  // Starts an operation and returns its index. Without an invocation, `line` is the completion.
  virtual std::uint32_t begin(const ParsedLine& line, Time invoked) = 0;
  // Completes an operation with ok, fail or info. `began` is the line number of its invocation.
  virtual void end(const ParsedLine& line, std::uint32_t operation, std::uint32_t began) = 0;
  // Records a line that is not an operation, such as a fault.
  virtual void remark(const ParsedLine& line) = 0;

  // Without times, returns twice the event number, which leaves room between events. final_time()
  // converts that to a line or event number.
  Time time_of(const ParsedLine& line) const {
    return Time{line.has_time ? line.time : static_cast<std::int64_t>(lines_.size()) * 2};
  }
  std::string who(const ParsedLine& line) { return say_process(line.process, values()); }
  // Call after the last line. Checks that either all operations or none have times, and likewise
  // for processes and invocations.
  void finish_reading();
  bool one_instant() const { return timed_ > 1 && first_time_ == last_time_; }
  // REQUIRES finish_reading().
  TimeUnit unit() const { return unit_; }
  Time final_time(Time at) const;

  Problems& problems_;
  std::uint32_t source_;
  FaultCoverage coverage_;

 private:
  // The members that a completion may repeat, but not change. Those that a line lacks are nil.
  struct Labels {
    Word key = nil;
    Word client = nil;
    Word session = nil;
    static Labels of(const ParsedLine& line) { return {line.key, line.client, line.session}; }
    // The first member in which both have different values, or an empty string.
    std::string_view clash_with(const Labels& other) const;
  };
  struct Open {
    std::uint32_t operation = never;  // the one that is open
    bool retired = false;
    std::uint32_t line = 0;  // where it began or was retired
    Time invoked;
    Time free = long_ago;  // when the last one had ended
    Labels labels = {};
  };
  struct Place {
    std::uint32_t line = 0;
    std::uint32_t column = 0;
    Word process = 0;
  };
  // An invocation without a process.
  struct Invocation {
    Word process = 0;
    std::string f;
    ParsedValue value;
    std::vector<ParsedMicro> micro_ops;
    Labels labels;
  };
  static constexpr Time long_ago{std::numeric_limits<std::int64_t>::min()};

  void fill_micros(ParsedLine& line, const Datum& value);
  void fill_stamps(ParsedLine& line, const Datum& map) const;
  void note_time(const ParsedLine& line);
  void note_stamps(const ParsedLine& line);
  void add_nameless(const ParsedLine& line);
  Word find_invocation(const ParsedLine& line);
  void take(const ParsedLine& line);
  void invoke(const ParsedLine& line, Open& open);
  void complete(const ParsedLine& line, Open& open);

  WordTable processes_;
  std::vector<Open> open_;         // by process
  std::uint64_t events_ = 0;       // invocations and completions
  std::uint64_t invocations_ = 0;  // invocations only
  std::vector<Place> uninvoked_;   // completions without an invocation
  std::uint64_t nameless_ = 0;     // events without a process
  Place first_nameless_;
  Word next_process_ = 0;                   // for the next such event
  std::vector<Invocation> anonymous_open_;  // still without a completion
  TimeUnit unit_ = TimeUnit::nanosecond;
  std::uint64_t timed_ = 0;
  std::vector<std::uint32_t> lines_;  // of the events without times, in their order
  std::int64_t first_time_ = 0;
  std::int64_t last_time_ = 0;
  std::optional<Stamps> last_stamps_;
};

// The limit on the nesting of values.
constexpr int deepest_value = 100;

// Each function passes the lines of one format to the reader, and reports errors to it.
void read_json_lines(std::string_view text, OperationReader& reader);
void read_json_array(std::string_view text, OperationReader& reader);  // an array of operations
void read_edn(std::string_view text, OperationReader& reader);
// Reads Jepsen's history.txt: process, type, f, value and an optional error, separated by tabs.
// Jepsen's log has the same columns after "jepsen.util", among other lines.
void read_columns(std::string_view text, OperationReader& reader);
bool has_columns(std::string_view text);
// Detects the format: EDN begins with `{:`, `[`, `#`, `^` or `;`, and a JSON array with `[{"`.
void read_lines(std::string_view text, OperationReader& reader);

// Parses JSON into a tree. Sets `error` on failure.
Datum parse_json(std::string_view text, std::string& error);

}  // namespace ballast::history
