// A client's choice of servers, and the reads with which it looks for stale state.
#include <algorithm>
#include <utility>

#include "sim/load/client.h"

namespace ballast {

// Chooses the first server of a request.
void Client::aim(std::uint32_t index, std::optional<std::uint32_t> target) {
  Session& session = sessions_[index];
  if (!target && settings_.workload.spread_reads && session.command.operation == Operation::read) {
    const auto turn = static_cast<std::uint32_t>(session.sequence) + settings_.number;
    target = (index + turn) % static_cast<std::uint32_t>(settings_.targets.size());
  }
  session.directed = target.has_value();
  session.first = session.target = target.value_or(preferred_);
  session.redirections = 0;
  session.leader = {};
}

// Moves on to the next server. Otherwise a client that gives up before it has tried all servers
// would always try the same ones.
void Client::avoid(const Session& failed) {
  if (failed.first == preferred_ && !failed.directed) preferred_ = after(failed.target);
}

// The target moves only with a retry that is sent, so that avoid() passes a server that was asked.
void Client::retry(std::uint32_t index, StepContext& context) {
  Session& session = sessions_[index];
  session.leader = {};
  session.target = after(session.target);
  send(index, context);
}

// Sends future requests to the server that answered. Late answers count too; otherwise a server
// that answers just after the timeout would always be tried last.
void Client::prefer(NodeId answered) {
  if (settings_.targets[preferred_] != answered)
    preferred_ = index_of(answered).value_or(preferred_);
}

std::optional<std::uint32_t> Client::index_of(NodeId target) const {
  const auto& targets = settings_.targets;
  const auto at = std::find(targets.begin(), targets.end(), target);
  if (at == targets.end()) return std::nullopt;
  return static_cast<std::uint32_t>(at - targets.begin());
}

// Remembers the value that a successful operation has shown or left, and plans to read it back.
void Client::note_value(const Session& session, std::int64_t result, StepContext& context) {
  const Command& command = session.command;
  const Operation operation = command.operation;
  std::int64_t value = 0;
  if (operation == Operation::read || operation == Operation::add) {
    value = result;
  } else if (operation == Operation::write || (operation == Operation::cas && result != 0)) {
    value = command.value;
  } else if (operation != Operation::delete_) {
    return;
  }
  if (command.key >= last_seen_.size()) last_seen_.resize(command.key + 1);
  const bool is_new = std::exchange(last_seen_[command.key], value) != value;
  if (!is_new || !settings_.workload.read_back || session.reads_back) return;
  // A read of the same instant would count as concurrent with the operation.
  to_read_back_.push_back(command.key);
  arm(context.local_now + Duration{1}, context);
}

void Client::read_back(StepContext& context) {
  for (const std::uint64_t key : std::exchange(to_read_back_, {})) {
    for (std::size_t i = 0; i < std::min(settings_.targets.size(), max_read_backs); ++i) {
      const std::uint32_t session = free_session();
      read_back_target_ = after(read_back_target_);
      begin(session, {.operation = Operation::read, .key = key}, context, read_back_target_);
      sessions_[session].reads_back = true;
    }
  }
}

// The deadline timer also serves for the final reads.
void Client::read_changed_keys(StepContext& context) {
  const std::optional<FinalReads>& reads = settings_.workload.final_reads;
  if (!reads) return;
  for (;
       final_target_ < settings_.targets.size() && reads->turn(final_target_) <= context.local_now;
       ++final_target_) {
    for (const std::uint64_t key : changed_keys_) final_reads_.push({key, final_target_});
  }
  if (final_target_ < settings_.targets.size()) arm(reads->turn(final_target_), context);
  for (; !final_reads_.empty() && open_final_reads_ < max_final_reads; final_reads_.pop()) {
    const auto [key, target] = final_reads_.front();
    const std::uint32_t session = free_session();
    begin(session, {.operation = Operation::read, .key = key}, context, target);
    sessions_[session].reads_back = sessions_[session].is_final_read = true;
    ++open_final_reads_;
  }
}

Duration Client::pause_left(Time now) const {
  const std::optional<FinalReads>& reads = settings_.workload.final_reads;
  return reads && now >= reads->at ? reads->turn(settings_.targets.size()) - now : Duration{};
}

// The clients number their updates from 1, in turns. That number names the key, and the element of
// a list. A read looks back from the client's latest number, mostly not far.
void Client::choose_fresh_key(Command& command) {
  const Workload& workload = settings_.workload;
  const std::int64_t per_key = workload.write_once ? 1 : greatest_element;
  const auto count = static_cast<std::uint64_t>(next_value_ * workload.clients) + 1;
  const auto number = command.value != 0
                          ? command.value - 1
                          : static_cast<std::int64_t>(count - log_uniform(keys_, 1, count));
  command.key = static_cast<std::uint64_t>(number / per_key);
  if (command.operation == Operation::append) command.value = number % per_key + 1;
}

}  // namespace ballast
