// Tracks which nodes lead, and in which term.
#pragma once

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {

class Leaders final : public FactListener {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<Elected, SteppedDown, TermStarted>(this);
  }

  void on(const Elected& elected, const StatedFact& heard) { terms_[heard.node] = elected.term; }
  void on(const SteppedDown&, const StatedFact& heard) { terms_[heard.node] = {}; }
  void on(const TermStarted&, const StatedFact& heard) { terms_[heard.node] = {}; }
  void crashed(NodeId node, Time /*at*/) override { terms_[node] = {}; }

  // The term in which the node that states this fact leads; 0 if it does not lead.
  Term term_of(const StatedFact& heard) { return terms_[heard.node]; }

 private:
  PerNode<Term> terms_;
};

}  // namespace ballast
