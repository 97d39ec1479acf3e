// Lets a test compare the numbers, times, nodes and ballots in a message without its wording.
//
//   CHECK(figures_in(violation.sentence) == "term 7: n1 at 0.001, n4 at 0.005");
//   CHECK(figures_in(violation.sentence).include("term 7, n4"));
//
// Only words with a digit count, in any order. The other words are labels for the reader.
// Swapped values therefore pass, so pin such a sentence once in a golden file; see sentences.h.
#pragma once

#include <algorithm>
#include <cctype>
#include <ostream>
#include <set>
#include <string>

#include "sim/base/sentence.h"

namespace ballast {

class MessageFigures {
 public:
  explicit MessageFigures(const std::string& text) {
    std::string word;
    for (const char c : text + ' ') {
      if (std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '-' || c == '#') {
        word += c;
        continue;
      }
      if (word.ends_with('.')) word.pop_back();
      if (word.find_first_of("0123456789") != std::string::npos) words_.insert(word);
      word.clear();
    }
  }

  bool operator==(const std::string& all) const { return words_ == MessageFigures(all).words_; }
  // A text without figures is never included, so that it cannot pass by mistake.
  bool include(const std::string& some) const {
    const MessageFigures wanted(some);
    return !wanted.words_.empty() && std::ranges::includes(words_, wanted.words_);
  }

  friend std::ostream& operator<<(std::ostream& out, const MessageFigures& figures) {
    for (const std::string& word : figures.words_) out << word << ' ';
    return out;
  }

 private:
  std::multiset<std::string> words_;
};

inline MessageFigures figures_in(const Sentence& message) { return MessageFigures(message.text()); }

}  // namespace ballast
