// A fact of any kind, as a small value that hosts, checks and traces pass around.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <new>
#include <optional>
#include <span>
#include <string_view>
#include <type_traits>
#include <vector>

#include "sim/base/assert.h"
#include "sim/base/blob.h"
#include "sim/base/describe.h"
#include "sim/protocol/reported_state.h"

namespace ballast {

class Fact;
class FieldSource;
class Sentence;
class Subject;

// When the story of a violation shows a fact.
enum class InStories : std::uint8_t { on_topic, always, never };

// How the liveness check counts a fact.
//   work     the node has worked off a part of its backlog
//   contest  the node competes for leadership; many contests without work are a livelock
enum class FactActivity : std::uint8_t { none, work, contest };

// An alert that has reached the operator.
struct RaisedAlert {
  Blob name;
  NodeId instance;  // none if it is about no single node
};

// The description of one kind of fact. RegisterFact implements it, and FactOptions documents the
// members (sim/protocol/register_fact.h).
class FactKind {
 public:
  // The kind of F. Throws std::logic_error if F is not registered.
  template <class F>
  [[gnu::always_inline]] static const FactKind& of() {
    if (registered<F> == nullptr) throw_unregistered(F::name);
    return *registered<F>;
  }

  // This differs from `name` only for a user event; see user_event.h.
  virtual std::string_view name_of(const Fact& /*fact*/) const { return name; }
  virtual void fold_into(Fingerprint& fingerprint, const Fact& fact) const = 0;
  virtual void write(JsonWriter& w, const Fact& fact) const = 0;
  virtual Fact read(FieldSource& source) const = 0;
  virtual std::span<const std::string_view> field_names() const = 0;
  virtual Sentence words(const Fact& fact) const = 0;
  virtual std::vector<Subject> topics(const Fact& fact) const = 0;
  virtual std::vector<Subject> related(const Fact& fact) const = 0;
  // REQUIRES changes_account.
  virtual ReportedPart update(StatedAccount& account, const Fact& fact) const = 0;
  // REQUIRES executes_command.
  virtual ValueDigest executed(const Fact& fact) const = 0;
  virtual std::optional<RaisedAlert> alert(const Fact& /*fact*/) const { return std::nullopt; }

  std::string_view name;
  std::string_view summary;
  std::uint64_t code = 0;
  // Numbers the kinds from 0, for lookup tables. Depends on the link order: never show it.
  std::size_t index = 0;
  InStories in_stories = InStories::on_topic;
  std::string_view file;  // This source file has registered it; see area.h.
  FactActivity activity = FactActivity::none;
  bool is_vote = false;
  bool is_milestone = false;
  bool changes_account = false;
  bool executes_command = false;

 protected:
  friend class Fact;
  template <class F>
  static inline const FactKind* registered = nullptr;

  ~FactKind() = default;
  // Adds this kind to fact_kinds(). Throws std::logic_error if its name or its code is taken, or
  // if there are FactSet::max_kinds already.
  void enlist();
  [[noreturn]] static void throw_unregistered(std::string_view fact);
};

// All registered kinds, sorted by name.
std::span<const FactKind* const> fact_kinds();

class Fact {
 public:
  static constexpr std::size_t capacity = 48;

  template <Described F>
  [[gnu::always_inline]] Fact(const F& fact) {
    assign(fact);
  }
  // Leaves the fact unset, for a caller that assigns it in place.
  Fact() {}

  template <Described F>
  [[gnu::always_inline]] void assign(const F& fact) {
    static_assert(std::is_trivially_copyable_v<F>,
                  "a fact holds no containers, and text as a Blob");
    static_assert(sizeof(F) <= capacity && alignof(F) <= 8, "a fact holds at most 48 bytes");
    kind_ = &FactKind::of<F>();
    new (storage_) F(fact);
  }

  const FactKind& kind() const { return *kind_; }
  std::string_view name() const { return kind_->name_of(*this); }

  template <class F>
  bool is() const {
    return kind_ == FactKind::registered<F>;
  }
  // Null if the fact is of another kind.
  template <class F>
  const F* get_if() const {
    return is<F>() ? &unchecked<F>() : nullptr;
  }
  template <class F>
  const F& get() const {
    SIM_ASSERT(is<F>(), "a fact is read as the kind that it is");
    return unchecked<F>();
  }
  // REQUIRES is<F>().
  template <class F>
  const F& unchecked() const {
    return *std::launder(reinterpret_cast<const F*>(storage_));
  }

  friend void fold(Fingerprint& f, const Fact& fact) { fact.kind_->fold_into(f, fact); }

 private:
  const FactKind* kind_;
  alignas(8) std::byte storage_[capacity];
};
static_assert(std::is_trivially_copyable_v<Fact>);

// A fact with its origin: the node that stated it, the time, the event, and the cause of the event.
struct StatedFact {
  const Fact* fact = nullptr;
  EventId event;
  EventId cause;
  Time at;
  NodeId node;
  Incarnation incarnation;
};

// A set of kinds of facts. Kinds are registered during static initialisation, so a FactSet must not
// be a global.
class FactSet {
 public:
  static constexpr std::size_t max_kinds = 1024;

  FactSet() = default;
  FactSet(std::initializer_list<const FactKind*> kinds);
  static FactSet with(FactActivity activity);

  void insert(const FactKind& kind) { words_[kind.index / 64] |= bit(kind); }
  FactSet& operator|=(const FactSet& other);
  bool contains(const FactKind& kind) const { return (words_[kind.index / 64] & bit(kind)) != 0; }

  // Calls `visit` with the FactKind::index of each member.
  template <class Visit>
  void for_each_index(Visit visit) const {
    for (std::size_t i = 0; i < std::size(words_); ++i) {
      for (std::uint64_t word = words_[i]; word != 0; word &= word - 1) {
        visit(i * 64 + static_cast<std::size_t>(std::countr_zero(word)));
      }
    }
  }

 private:
  static std::uint64_t bit(const FactKind& kind) { return std::uint64_t{1} << kind.index % 64; }

  std::uint64_t words_[max_kinds / 64] = {};
};

template <class... Fs>
FactSet facts() {
  return {&FactKind::of<Fs>()...};
}

}  // namespace ballast
