// Makes a kind of fact known to checks, traces, triggers, stories and `ballast list facts`. A fact
// is a described struct of at most 48 bytes, without strings or containers:
//
//   struct Voted {
//     TransactionId transaction;  // an Id<struct TransactionTag>
//     bool yes = false;
//     static constexpr std::string_view name = "voted";
//     static constexpr auto fields =
//         Fields{field("transaction", &Voted::transaction), field("yes", &Voted::yes)};
//   };
//   const RegisterFact<Voted> voted_fact({.summary = "A participant has voted."});
//
// A program can state any fact, with any values that the fields allow. If a check relies on a
// bound, give it with at_least() or at_most(); never size a table by a value.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/base/sentence.h"
#include "sim/protocol/any_fact.h"
#include "sim/protocol/field_source.h"

namespace ballast {

using Topics = std::vector<Subject>;

// Most facts need only a summary.
template <class F>
struct FactOptions {
  // The meaning of the fact, as a sentence.
  std::string_view summary;
  // Identifies the kind in fingerprints. The default is a hash of the name; a fixed code lets a
  // fact be renamed without moving any fingerprint.
  std::optional<std::uint64_t> code = {};

  // The action in words, for stories: "voted for n3 in term 7". The default lists the fields.
  Sentence (*words)(const F&) = nullptr;
  // A story shows the fact if the violation is about one of these subjects. The default is the
  // first field that is a subject but not a node; failing that, the nodes. A fact without any topic
  // belongs to every story.
  Topics (*topics)(const F&) = nullptr;
  // If the fact is a witness of a violation, the story also covers these subjects.
  Topics (*related)(const F&) = nullptr;
  InStories in_stories = InStories::on_topic;
  // A vote must be durable before it is given, so a story shows what the node wrote with it.
  bool is_vote = false;
  // A milestone is a rare change that a reader wants to hear of, such as an election. The page of a
  // run that held tells it as a step, and keeps it even where other records are left out.
  bool is_milestone = false;

  FactActivity activity = FactActivity::none;
  // For a fact that changes the node's term, log or commit index: applies the change and returns
  // the part that changed. The check state_matches_facts and selectors such as "shortest_log" use
  // it.
  ReportedPart (*account)(const F&, StatedAccount&) = nullptr;
  // For algorithms without a common log: the digest of the request that the node has executed. The
  // order of execution speeds up the linearizability check.
  ValueDigest (*executed)(const F&) = nullptr;
  // For a fact that may tell the operator of a new alert. `ballast diagnose` starts from alerts.
  std::optional<RaisedAlert> (*alert)(const F&) = nullptr;
};

namespace detail {
// "stated voted (transaction 7, yes true)"
Sentence default_words(const FactKind& kind, std::initializer_list<SentenceArgument> values);
Topics default_topics(const Sentence& fields);
}  // namespace detail

// Define one at namespace scope for each kind of fact.
template <Described F>
class RegisterFact final : FactKind {
 public:
  explicit RegisterFact(const FactOptions<F>& options, const char* its_file = __builtin_FILE())
      : options_(options) {
    file = its_file;
    name = F::name;
    summary = options.summary;
    code = options.code ? *options.code : digest(name);
    in_stories = options.in_stories;
    activity = options.activity;
    is_vote = options.is_vote;
    is_milestone = options.is_milestone;
    changes_account = options.account != nullptr;
    executes_command = options.executed != nullptr;
    enlist();
    registered<F> = this;
  }
  RegisterFact(const RegisterFact&) = delete;

 private:
  void fold_into(Fingerprint& fingerprint, const Fact& fact) const override {
    Fingerprint local = fingerprint;  // stays in registers
    local.fold(code);
    fold(local, fact.unchecked<F>());
    fingerprint = local;
  }
  void write(JsonWriter& w, const Fact& fact) const override { write_json(w, fact.unchecked<F>()); }
  Fact read(FieldSource& source) const override {
    F fact{};
    source.fill(fact, F::fields);
    return fact;
  }
  std::span<const std::string_view> field_names() const override {
    static constexpr auto names = F::fields.all(
        [](const auto&... f) { return std::array<std::string_view, sizeof...(f)>{f.name...}; });
    return names;
  }
  Sentence words(const Fact& fact) const override {
    return options_.words ? options_.words(fact.unchecked<F>()) : list_fields(fact);
  }
  Topics topics(const Fact& fact) const override {
    return options_.topics ? options_.topics(fact.unchecked<F>())
                           : detail::default_topics(list_fields(fact));
  }
  Topics related(const Fact& fact) const override {
    return options_.related ? options_.related(fact.unchecked<F>()) : Topics();
  }
  ReportedPart update(StatedAccount& account, const Fact& fact) const override {
    return options_.account(fact.unchecked<F>(), account);
  }
  ValueDigest executed(const Fact& fact) const override {
    return options_.executed(fact.unchecked<F>());
  }
  std::optional<RaisedAlert> alert(const Fact& fact) const override {
    return options_.alert ? options_.alert(fact.unchecked<F>()) : std::nullopt;
  }

  Sentence list_fields(const Fact& fact) const {
    return F::fields.all([&](const auto&... f) {
      return detail::default_words(*this, {fact.unchecked<F>().*(f.member)...});
    });
  }

  FactOptions<F> options_;
};

}  // namespace ballast
