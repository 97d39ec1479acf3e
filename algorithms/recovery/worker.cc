#include "algorithms/recovery/worker.h"

#include <algorithm>
#include <bit>

namespace ballast::recovery {

void Worker::on_start(Step<Worker>& step) {
  ++progress_.incarnation;
  step.persist(progress_);
  step.set_timer(Timer::renew, {}, config_.renewal());
}

void Worker::on_message(NodeId from, const Message& message, Step<Worker>& step) {
  if (const auto* assignment = std::get_if<Assignment>(&message)) follow(*assignment, step);
  if (const auto* chunk = std::get_if<Chunk>(&message)) on_chunk(from, *chunk, step);
  end_step(step);
}

void Worker::on_timer(Timer timer, Step<Worker>& step) {
  switch (timer) {
    case Timer::renew:
      step.set_timer(Timer::renew, config_.renewal());
      must_renew_ = true;
      for (Container& container : containers_) {
        send_effect(container, step);
        if (container.status == Status::copying && container.stalled) resume_copy(container, step);
        container.stalled = true;
      }
      break;
    case Timer::supervise:
      for (Container& container : containers_) {
        if (container.task.value == step.timer_key()) supervise(container, step);
      }
      break;
    case Timer::upload:
      ensure(!uploads_.empty(), "the upload timer runs only while a chunk is queued");
      uploads_.front().filled = true;
      step.send(uploads_.front().receiver, uploads_.front());
      uploads_.erase(uploads_.begin());
      if (!uploads_.empty())
        step.set_timer(Timer::upload, config_.upload_time(uploads_.front().bytes));
      break;
  }
  end_step(step);
}

const AssignedTask& Worker::assigned(TaskId id) const {
  const auto found = std::ranges::find(view_.tasks, id, [](auto& each) { return each.task.id; });
  ensure(found != view_.tasks.end(), "each container has a task in the view");
  return *found;
}

void Worker::follow(const Assignment& assignment, Step<Worker>& step) {
  if (assignment.revision < progress_.revision || assignment.revision == view_.revision) return;
  view_ = assignment;
  progress_.revision = assignment.revision;
  step.persist(progress_);
  std::vector<Container> wanted;
  for (const AssignedTask& each : view_.tasks)
    wanted.push_back({{each.task.id, each.task.attempt}});
  for (Container& old : containers_) {
    const auto same = std::ranges::find_if(wanted, [&](const Container& each) {
      return each.task == old.task && each.attempt == old.attempt;
    });
    if (same == wanted.end()) {
      set_status(old, Status::stopped, step);
    } else {
      *same = old;
    }
  }
  containers_ = std::move(wanted);
  for (Container& container : containers_) {
    const Task& task = assigned(container.task).task;
    if (task.stopping) set_status(container, Status::stopped, step);
    if (container.status > Status::copying) continue;
    if (task.needs_copy() && container.status == Status::pending) resume_copy(container, step);
    set_status(container, task.needs_copy() ? Status::copying : Status::running, step);
  }
}

// A copy draws on all replicas at once, with one chunk under way from each.
void Worker::resume_copy(Container& container, Step<Worker>& step) {
  container.asked = container.copied;
  for (const NodeId source : assigned(container.task).sources) fetch(container, source, step);
}

void Worker::fetch(Container& container, NodeId source, Step<Worker>& step) {
  const auto index =
      static_cast<std::uint32_t>(std::countr_one(container.asked | container.copied));
  if (index == Chunk::per_volume) return;
  container.asked |= std::uint64_t{1} << index;
  const std::uint64_t megabytes = assigned(container.task).task.mounted.megabytes;
  step.send(source, Chunk{container.task, container.attempt, step.self(), index,
                          megabytes * 1'000'000 / Chunk::per_volume});
}

void Worker::on_chunk(NodeId from, const Chunk& chunk, Step<Worker>& step) {
  if (!chunk.filled) {
    // Retries must not lengthen the queue, or the overload would outlast its cause.
    for (const Chunk& queued : uploads_) {
      if (queued.task == chunk.task && queued.attempt == chunk.attempt) return;
    }
    if (uploads_.empty()) step.set_timer(Timer::upload, config_.upload_time(chunk.bytes));
    return uploads_.push_back(chunk);
  }
  for (Container& container : containers_) {
    if (container.task != chunk.task || container.attempt != chunk.attempt) continue;
    if (container.status != Status::copying) continue;
    container.copied |= std::uint64_t{1} << chunk.index % Chunk::per_volume;
    container.stalled = false;
    if (~container.copied == 0) set_status(container, Status::running, step);
    fetch(container, from, step);
  }
}

// The length of a back-off, or of a run until the task finishes or crashes. Other statuses end only
// by a message.
std::optional<Duration> Worker::duration_of_status(const Container& container) const {
  if (container.status == Status::backing_off) return container.backoff;
  if (container.status != Status::running) return std::nullopt;
  const Service& service = config_.services.at(assigned(container.task).task.service);
  if (container.crashes == service.crashes_after.size()) return service.runs_for;
  return std::min(service.crashes_after[container.crashes],
                  service.runs_for.value_or(Duration::max()));
}

void Worker::supervise(Container& container, Step<Worker>& step) {
  const std::optional<Duration> duration = duration_of_status(container);
  if (!duration) return;
  // A fault may have fired the timer early.
  const Duration left = *duration - (step.monotonic() - container.since);
  if (left > Duration{}) return step.set_timer({Timer::supervise, container.task.value}, left);
  if (container.status == Status::backing_off) return set_status(container, Status::running, step);
  if (duration == config_.services.at(assigned(container.task).task.service).runs_for) {
    set_status(container, Status::finished, step);
    return send_effect(container, step);
  }
  ++container.crashes;
  if (*duration >= config_.backoff_reset) container.backoff = {};
  container.backoff = next_backoff(container.backoff);
  set_status(container, Status::backing_off, step);
}

Duration Worker::next_backoff(Duration last) const {
  return std::clamp(last * 2, config_.backoff, config_.max_backoff);
}

void Worker::set_status(Container& container, Status status, Step<Worker>& step) {
  if (container.status == status) return;
  container.status = status;
  container.since = step.monotonic();
  if (const std::optional<Duration> duration = duration_of_status(container))
    step.set_timer({Timer::supervise, container.task.value}, *duration);
  must_renew_ = true;
  step.observe<AttemptStatus>(container);
}

void Worker::send_effect(const Container& container, Step<Worker>& step) const {
  const bool result = container.status == Status::finished;
  if (!result && container.status != Status::running) return;
  step.send(config_.store, Effect{container.task, container.attempt, result});
}

void Worker::end_step(Step<Worker>& step) {
  if (!must_renew_) return;
  must_renew_ = false;
  Renew renew{(progress_.incarnation << 32) + ++renewals_};
  for (const Container& container : containers_) renew.attempts.push_back(container);
  step.send(config_.store, std::move(renew));
}

}  // namespace ballast::recovery
