// Builds text from a pattern and typed arguments. The compiler checks that the two fit.
//
//   Sentence("two leaders in term {}: {} and {}", term, first, second)
//   formatted("{} of {} runs", violated, all)
//
// A sentence keeps its terms, slots, ballots, requests and nodes as values: its subjects. A story
// selects the events that share a subject with the violation, so the wording never matters to it.
// Only text() and brief() turn a sentence into a string.
#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/ids.h"
#include "sim/base/node_names.h"
#include "sim/base/time.h"

namespace ballast {

template <class T>
concept HasOwnSubject = requires(const T& value) { subject_of(value); };

// A thing that a fact or a violation is about: term 7, slot 3, node n2. Every Id is a subject,
// including those that an algorithm declares. A type can instead say which subject it is, with an
// overload `Subject subject_of(const T&)`.
class Subject {
 public:
  Subject() = default;
  template <class Tag, class Rep>
    requires(!HasOwnSubject<Id<Tag, Rep>>)
  Subject(Id<Tag, Rep> id) : type_(&tag<Id<Tag, Rep>>), number_(id.value) {}
  template <HasOwnSubject T>
  Subject(const T& value) : Subject(subject_of(value)) {}
  // A subject of any other type T, identified by two numbers.
  template <class T>
  static Subject of(std::uint64_t number, std::uint64_t owner) {
    return {&tag<T>, number, owner};
  }

  template <class T>
  bool is() const {
    return type_ == &tag<T>;
  }
  std::uint64_t number() const { return number_; }
  friend bool operator==(const Subject&, const Subject&) = default;

 private:
  template <class T>
  static inline char tag = 0;  // its address identifies T

  Subject(const char* type, std::uint64_t number, std::uint64_t owner)
      : type_(type), number_(number), owner_(owner) {}

  const char* type_ = nullptr;
  std::uint64_t number_ = 0;
  std::uint64_t owner_ = 0;
};

// This function is never defined. The compiler's error names it if a pattern is wrong.
void a_pattern_needs_one_pair_of_braces_for_each_argument();

// A string literal with so many placeholders "{}". To choose between two patterns at run time,
// choose between two sentences, or pass the words that differ as an argument.
template <std::size_t Placeholders>
struct TextPattern {
  consteval TextPattern(const char* literal) : text(literal) {
    std::size_t found = 0;
    for (const char* at = literal; *at != '\0'; ++at) found += at[0] == '{' && at[1] == '}';
    if (found != Placeholders) a_pattern_needs_one_pair_of_braces_for_each_argument();
  }

  const char* text;
};

class Sentence;

// An argument of a Sentence: text, a number, an Id, an enumerator, another sentence, or any type
// with an overload `Sentence to_sentence(const T&)`. Refers to the caller's value, like a
// string_view.
class SentenceArgument {
 public:
  SentenceArgument(const char* text);
  template <class T>
  SentenceArgument(const T& value) : value_(&value), append_(&append<T>) {}

 private:
  friend class Sentence;
  template <class T>
  static void append(Sentence& sentence, const void* value);

  const void* value_;
  void (*append_)(Sentence&, const void*);
};

class Sentence {
 public:
  Sentence();
  // Plain text, without subjects.
  Sentence(const char* text);
  Sentence(const std::string& text);
  // Each "{}" in the pattern stands for the next argument.
  template <class First, class... Rest>
  [[gnu::always_inline]] Sentence(TextPattern<1 + sizeof...(Rest)> pattern, const First& first,
                                  const Rest&... rest)
      : Sentence(CheckedPattern{pattern.text}, {first, rest...}) {}

  // For overloads of to_sentence(): a text with a shorter form for brief(), and the name of a node
  // that does not become a subject.
  static Sentence abbreviated(std::string text, std::string brief);
  static Sentence name_only(NodeId node);

  // Out of line, because sentences are built in many places and rarely.
  Sentence(const Sentence&);
  Sentence(Sentence&&) noexcept;
  Sentence& operator=(const Sentence&);
  Sentence& operator=(Sentence&&) noexcept;
  ~Sentence();

  Sentence& operator+=(const Sentence& more);
  // Adds a subject that the text does not show.
  Sentence& about(Subject subject);

  bool empty() const { return parts_.empty(); }
  // In the order of their first mention.
  const std::vector<Subject>& subjects() const { return subjects_; }
  bool mentions(Subject subject) const;

  // Nodes 1 to `servers` are written n1, n2; the nodes above them are the clients c1, c2.
  std::string text(std::uint32_t servers = ~std::uint32_t{0}) const;
  // The same for people: times are rounded to milliseconds, and hashes have six digits. Two values
  // that would then look alike get more digits. Nodes are named with their groups.
  std::string brief(const NodeNames& names) const;

 private:
  friend class SentenceArgument;
  struct CheckedPattern {
    const char* text;
  };
  // A piece of text or, if that is empty, a node.
  struct Part {
    std::string text;
    NodeId node;
    // A time or a hash has shorter forms, of which the shortest comes first.
    std::vector<std::string> short_forms = {};
  };

  [[gnu::cold]] Sentence(CheckedPattern pattern, std::initializer_list<SentenceArgument> arguments);

  void add(std::string_view text);
  void add(std::int64_t number);
  void add(std::uint64_t number);
  void add(Time time);
  void add(Duration duration);
  void add(NodeId node);
  void add(const std::vector<NodeId>& nodes);  // "n1, n2 and n3"
  template <class Tag, class Rep>
  void add(Id<Tag, Rep> id) {
    about(id).add(std::uint64_t{id.value});
  }

  std::vector<Part> parts_;
  std::vector<Subject> subjects_;
};

// Formats plain text by the rules of a Sentence: formatted("{} of {}", part, whole).
template <class... Arguments>
  requires(sizeof...(Arguments) > 0)
[[gnu::always_inline]] inline std::string formatted(TextPattern<sizeof...(Arguments)> pattern,
                                                    const Arguments&... arguments) {
  return Sentence(pattern, arguments...).text();
}

template <class T>
void SentenceArgument::append(Sentence& sentence, const void* value) {
  const T& typed = *static_cast<const T*>(value);
  if constexpr (std::same_as<T, Sentence>) {
    sentence += typed;
  } else if constexpr (std::same_as<T, bool>) {
    sentence.add(typed ? "true" : "false");
  } else if constexpr (std::signed_integral<T>) {
    sentence.add(std::int64_t{typed});
  } else if constexpr (std::integral<T>) {
    sentence.add(std::uint64_t{typed});
  } else if constexpr (NamedEnum<T>) {
    sentence.add(name_of(typed));
  } else if constexpr (requires { sentence += to_sentence(typed); }) {
    sentence += to_sentence(typed);
  } else if constexpr (requires { sentence.add(typed); }) {
    sentence.add(typed);
  } else {
    sentence.add(to_json(typed));
  }
}

}  // namespace ballast
