// The reads that a follower answers (dissertation 6.4). Each waits for its read index from the
// leader, and then for the follower's state machine to reach that index.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "algorithms/common/machine.h"
#include "sim/base/sort.h"
#include "sim/protocol/fact_ids.h"
#include "sim/protocol/request.h"

namespace ballast::raft {

// A follower that lags may hold thousands of reads, so no message makes it look at all of them.
class FollowerReads {
 public:
  // A session has one request at a time, so a new read replaces its earlier one.
  void add(const Request& request) {
    const SessionKey session = session_of(request.id);
    Read& read = by_session_[session];
    by_index_.erase({read.index, session});
    read = {request, LogIndex{}, ++reads_added_};
  }

  // Does nothing if the read has been replaced or answered.
  void set_index(const RequestId& id, LogIndex index) {
    const auto found = by_session_.find(session_of(id));
    if (found == by_session_.end() || found->second.request.id != id) return;
    by_index_.erase({std::exchange(found->second.index, index), found->first});
    if (index) by_index_.emplace(index, found->first);
  }

  bool has_index(const RequestId& id) const {
    const auto found = by_session_.find(session_of(id));
    return found != by_session_.end() && found->second.request.id == id && found->second.index;
  }

  void drop_those_without_index() {
    std::erase_if(by_session_, [](const auto& each) { return !each.second.index; });
  }

  // Removes the reads whose index is at most `readable`, and passes each to answer(request), in the
  // order of their arrival.
  template <class AnswerRead>
  void serve(LogIndex readable, AnswerRead answer) {
    std::vector<Read> due;
    while (!by_index_.empty() && by_index_.begin()->first <= readable) {
      due.push_back(by_session_.extract(by_index_.begin()->second).mapped());
      by_index_.erase(by_index_.begin());
    }
    if (due.size() > 1) sort_by(due, [](const Read& read) { return read.arrival; });
    for (const Read& read : due) answer(read.request);
  }

 private:
  struct Read {
    Request request;
    LogIndex index;  // The read index is 0 until the leader has sent it.
    std::uint64_t arrival = 0;
  };

  std::map<SessionKey, Read> by_session_;
  std::set<std::pair<LogIndex, SessionKey>> by_index_;  // It has the reads that have their index.
  std::uint64_t reads_added_ = 0;
};

}  // namespace ballast::raft
