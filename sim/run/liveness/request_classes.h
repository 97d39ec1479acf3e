// Follows each class of requests after the healing, so that working reads hide no stuck writes, and
// a working shard hides no dead one.
#pragma once

#include <any>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "sim/load/history.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// The requests of one kind to one shard.
struct RequestClass {
  Operation operation = Operation::read;
  std::optional<std::size_t> shard;
  friend auto operator<=>(const RequestClass&, const RequestClass&) = default;
};
// Returns "write" or "write to shard 2"
std::string to_text(const RequestClass& requests);

// Tracks, for each kind of operation and each shard, whether a request has succeeded since the
// faults were healed.
class RequestClasses {
 public:
  explicit RequestClasses(const Scenario& scenario);

  // Takes every line of the history. `healed_at` is Time::max() until the healing.
  void record(const HistoryLine& line, Time healed_at);

  // These return how many classes have had a success since the healing, and whether every class
  // that occurred in the run has.
  std::size_t recovered_count() const { return classes_recovered_; }
  bool have_all_recovered() const { return classes_recovered_ == attempts_by_class_.size(); }
  // Counts the classes that clients have sent since the healing, so far without a success.
  std::size_t unanswered_count() const { return classes_requested_ - classes_recovered_; }
  // Returns a class that has had no answer for `limit`, and has failed more often than chance
  // explains.
  std::optional<RequestClass> find_stuck(Time now, Duration limit) const;
  // Names a class that has waited as long, but may have failed by chance. Empty if there is none.
  std::string why_maybe_stuck(Time now, Duration limit) const;
  // Returns the sentence that reports this class as unanswered, with the number of its requests.
  Sentence describe_unanswered(const RequestClass& requests) const;

  RequestClass class_of(Operation operation, std::uint64_t key) const;

 private:
  // The requests of one class from the healing until its first answer.
  struct Attempts {
    Time first_begun_at;
    std::uint64_t begun = 0;
    std::multiset<Time> open;  // Each open request is represented by the time at which it began.
    Time answered_at = Time::max();

    bool is_overdue(Time now, Duration limit) const {
      return begun > 0 && answered_at == Time::max() && now - first_begun_at >= limit;
    }
  };

  bool clients_retry_until_answered_;
  // Whether a working class hardly ever fails a request, so that a few failures prove it stuck.
  // This turns false when a class fails again after it has recovered.
  bool is_failure_rare_;
  const AlgorithmInfo* sharding_algorithm_ = nullptr;
  std::any sharding_options_;
  std::map<RequestClass, Attempts> attempts_by_class_;
  std::size_t classes_requested_ = 0;
  std::size_t classes_recovered_ = 0;
};

// With 50 % loss and no retries, this many requests all fail in one case out of 5,600.
constexpr std::uint64_t min_failures_despite_loss = 30;

}  // namespace ballast
