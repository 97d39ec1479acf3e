// Collects all errors in the input, so that the user can fix them at once. A reader that finds an
// error adds it here and continues.
//
//   raft-5.json:5:3: error: unknown key "sede" in scenario
//       5 |   "sede": 7,
//         |   ^~~~~~ did you mean "seed"?
//     valid keys: name, description, seed, duration, nodes, ...
//   1 error; nothing was run.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/errors.h"
#include "sim/base/value.h"

namespace ballast {

struct Problem {
  ErrorCode code;
  Position at = {};
  std::string sentence = {};    // without a full stop, as it follows "error: "
  std::string suggestion = {};  // the word that was probably meant, or empty
  KeyHelp help = {};
  friend bool operator==(const Problem&, const Problem&) = default;
};

class Problems {
 public:
  // Further problems are only counted: a file with a million errors repeats the same one.
  static constexpr std::size_t max_kept = 100;

  // Registers an input text under the name that errors show ("raft-5.json", "--set network.loss"),
  // and returns its number for Position::source. The text is copied for snippets. The same name and
  // text get the same number, so input that is read twice is reported once.
  std::uint32_t add_source(std::string name, std::string_view text = {});

  void add(ErrorCode code, Position at, std::string sentence, std::string suggestion = {});
  void add(Problem problem);

  bool empty() const { return count_ == 0; }
  // The number of calls of add.
  std::size_t count() const { return count_; }
  // Whether one of the problems that were kept has this code.
  bool has(ErrorCode code) const;

  // The problems that were kept, each once, in the order of their positions.
  std::vector<Problem> sorted() const;

  // All problems in the format above, ending in a newline; empty if there are none.
  std::string to_text() const;

  // The same text with a report for each problem that was kept, ready to be thrown.
  InputError to_error() const;

 private:
  struct Source {
    std::string name;
    std::string text;
  };
  void append(std::string& out, const Problem& problem) const;

  std::vector<Source> sources_;
  std::vector<Problem> problems_;
  std::size_t count_ = 0;
  std::size_t dropped_ = 0;
};

}  // namespace ballast
