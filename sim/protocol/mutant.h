// A mutant is an algorithm with one rule broken: a subclass that overrides one virtual function.
// Mutants live in mutants.cc beside their algorithm, so that the algorithm holds no mistakes.
//
//   // Figure 8: entries of earlier terms are committed by counting replicas.
//   struct CommitPriorTerm final : Mutant<CommitPriorTerm, Raft> {
//     using Mutant::Mutant;
//     bool may_commit(LogIndex) const override { return true; }
//   };
//   const RegisterMutant<CommitPriorTerm> commit_prior_term("commit_prior_term");
//
// An algorithm P with mutants derives from WithMutants<P> in place of Algorithm, and its Config has
// the option `MutantOption<struct BugTag> bug`.
#pragma once

#include <memory>
#include <string_view>
#include <type_traits>
#include <vector>

#include "sim/base/clone_ptr.h"
#include "sim/base/type_info.h"
#include "sim/protocol/algorithm.h"

namespace ballast {

template <class P>
class WithMutants : public Algorithm {
 public:
  using Original = P;

  WithMutants() = default;
  WithMutants(const WithMutants&) = default;
  WithMutants& operator=(const WithMutants&) = default;
  virtual ~WithMutants() = default;
  virtual std::unique_ptr<P> clone() const {
    return std::make_unique<P>(static_cast<const P&>(*this));
  }
};

template <class Self, class P>
struct Mutant : P {
  using P::P;
  std::unique_ptr<P> clone() const override {
    // std::make_unique would instantiate a std::unique_ptr for each mutant, which is slow to
    // compile.
    return std::unique_ptr<P>(new Self(static_cast<const Self&>(*this)));
  }
};

// The mutants of one algorithm. The list is complete and constant once main() runs.
class MutantList {
 public:
  using Factory = void* (*)(const void* config);

  MutantList();
  ~MutantList();
  // Throws std::logic_error if the name is taken.
  void add(std::string_view name, Factory create);
  // Returns null for "none", and throws std::logic_error for an unknown name.
  Factory factory(std::string_view name) const;
  bool read(const Value& v, std::string_view& name, Reader& r) const;
  TypeInfo info() const;

 private:
  std::vector<std::string_view> names_;
  std::vector<Factory> factories_;
};

// The option `bug`: the name of a registered mutant, or "none". Each algorithm needs its own tag.
template <class Tag>
struct MutantOption {
  std::string_view name = "none";

  // Creates the algorithm P, or its mutant of this name.
  template <class P, class Config>
  std::unique_ptr<P> make(const Config& config) const {
    const MutantList::Factory create = list().factory(name);
    return std::unique_ptr<P>(create ? static_cast<P*>(create(&config)) : new P(config));
  }
  static MutantList& list() {
    static MutantList all;
    return all;
  }

  friend bool operator==(const MutantOption&, const MutantOption&) = default;
  friend void write_json(JsonWriter& w, const MutantOption& option) { w.value(option.name); }
  friend bool read(const Value& v, MutantOption& out, Reader& r, const Limits&) {
    return list().read(v, out.name, r);
  }
  friend TypeInfo make_type_info(Type<MutantOption>, const Limits&) { return list().info(); }
};

// Makes the mutant M a value of its algorithm's option `bug`. Define one at namespace scope.
template <class M>
class RegisterMutant {
 public:
  explicit RegisterMutant(const char* name) { decltype(Config::bug)::list().add(name, &create); }

 private:
  using Config = typename M::Config;
  static void* create(const void* config) {
    return static_cast<typename M::Original*>(new M(*static_cast<const Config*>(config)));
  }
};

// Holds one node of algorithm P as a copyable value: in place, or behind a pointer if the node may
// be a mutant.
template <class P, bool HasMutants = std::is_polymorphic_v<P>>
class NodeOf {
 public:
  explicit NodeOf(const typename P::Config& config) : node_(make(config)) {}
  P& operator*() { return node_; }
  const P& operator*() const { return node_; }
  P* operator->() { return &node_; }
  const P* operator->() const { return &node_; }

 private:
  static P make(const typename P::Config& config) {
    if constexpr (std::same_as<typename P::Config, NoConfig>) {
      return P();
    } else {
      return P(config);
    }
  }

  P node_;
};

template <class P>
class NodeOf<P, true> : public ClonePtr<P> {
 public:
  explicit NodeOf(const typename P::Config& config)
      : ClonePtr<P>(config.bug.template make<P>(config)) {}
};

}  // namespace ballast
