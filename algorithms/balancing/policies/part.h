// A subset of the endpoints with a policy of its own: the building block of policies that first
// choose a zone, a priority level or a subset.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "algorithms/balancing/policy.h"

namespace ballast::balancing {

class Part {
 public:
  Part() = default;
  explicit Part(const PolicyChoice& choice) : policy_(make_policy(choice)) {}

  // Makes the endpoints that satisfy belongs(endpoint) the members of this part.
  template <class Belongs>
  void changed(const Change& change, Belongs&& belongs) {
    hosts_.assign(change.hosts.begin(), change.hosts.end());
    size_ = 0;
    for (std::uint32_t i = 0; i < hosts_.size(); ++i) {
      const bool mine = belongs(i);
      size_ += mine;
      hosts_[i].up = hosts_[i].up && mine;
    }
    places_.clear();
    for (std::size_t i = 0; i < change.candidates.size(); ++i) {
      if (belongs(change.candidates[i].endpoint))
        places_.push_back(change.candidates.underlying_index(i));
    }
    policy_->changed(Change(change, hosts_, Candidates(change.candidates, places_)));
  }

  std::size_t size() const { return size_; }         // endpoints, up or down
  std::size_t up() const { return places_.size(); }  // those that are up
  // Picks among this part's candidates. REQUIRES up() > 0.
  const Candidate& pick(const Pick& p) {
    Pick mine(p, candidates(p));
    const auto allowed = [&](const Candidate& each) { return p.allows(each); };
    if (std::none_of(mine.candidates.begin(), mine.candidates.end(), allowed)) mine.excluded = {};
    return policy_->pick(mine);
  }
  Candidates candidates(const Pick& p) const { return Candidates(p.candidates, places_); }
  Policy& policy() { return *policy_; }

  friend void fold(Fingerprint& f, const Part& part) {
    if (part.policy_) f.fold(part.policy_->digest());
    ballast::fold(f, part.places_);
  }

 private:
  ClonePtr<Policy> policy_;
  std::vector<Host> hosts_;
  std::vector<std::uint32_t> places_;
  std::size_t size_ = 0;
};

// One part for each group of endpoints, by the group's number.
class Parts {
 public:
  static constexpr auto fields = Fields{};

  void changed(const Change& change, const std::vector<std::uint32_t>& groups, std::size_t count,
               const PolicyChoice& choice);
  void finished(const Finish& f) { parts_[group_of_[f.endpoint]].policy().finished(f); }
  void reported(std::uint32_t endpoint, const LoadReport& report, Time now) {
    parts_[group_of_[endpoint]].policy().reported(endpoint, report, now);
  }

  std::size_t size() const { return parts_.size(); }
  Part& operator[](std::size_t group) { return parts_[group]; }
  const Part& operator[](std::size_t group) const { return parts_[group]; }
  friend void fold(Fingerprint& f, const Parts& parts) {
    for (const Part& part : parts.parts_) fold(f, part);
  }

 private:
  std::vector<Part> parts_;
  std::vector<std::uint32_t> group_of_;  // by endpoint
};

// The number of groups, which are numbered from 0 without gaps.
std::size_t group_count(const std::vector<std::uint32_t>& groups);
// An error text unless the option `what` has one value for each endpoint.
std::string one_for_each(std::string_view what, std::size_t given, std::size_t endpoints);

}  // namespace ballast::balancing
