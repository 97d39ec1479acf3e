// A job model gives the jobs of a workload (Operation::work) a content, and may join them into
// sessions of several turns. An area brings the model together with the servers that understand it:
//
//   namespace { const RegisterJobModel<Videos> registered; }
//
// A scenario then chooses it by its name, as "workload": {"videos": {...}}.
#pragma once

#include <any>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "sim/base/type_info.h"
#include "sim/protocol/notes.h"
#include "sim/protocol/step.h"

namespace ballast {

// Makes the jobs of one client. A `slot` identifies an outstanding request of that client.
class JobSource {
 public:
  virtual ~JobSource() = default;
  virtual std::unique_ptr<JobSource> clone() const = 0;

  // The client has started, or restarted without its sessions. The workload begins at `from`.
  virtual void start(Time from, Duration timeout, StepContext& context) = 0;
  // Whether an arrival of an open loop opens a session. Later turns take the other arrivals' place.
  virtual bool opens_session(const Command& drawn) const = 0;
  // Returns the turn that has been ready longest. If none is ready, `drawn` opens a session. The
  // work of a recorded request is its index.
  virtual Command ask(std::uint32_t slot, const Command& drawn, Time now) = 0;
  // The first part of the answer has arrived; see Step::begin_reply(). Precedes answered().
  virtual void reply_begun(RequestId request, StepContext& context) = 0;
  virtual void answered(std::uint32_t slot, Time now) = 0;
  // The time at which the next turn of any session is ready; Time::max() for none.
  virtual Time next_ready() const = 0;
};

// The columns of a published trace. A column may have any of its names, which are in lower case and
// have "_" for a blank.
struct TraceFormat {
  std::vector<std::string_view> times;
  std::string_view unit;  // Bare times have this one, unless the file is of the other kind.
  bool is_json = false;   // The kinds are JSON Lines and CSV.
  std::vector<std::vector<std::string_view>> others;
  std::string_view optional = {};  // This column comes last, and may be missing.
};

// A file that a scenario names in place of a model's recorded requests.
class RecordingFile {
 public:
  virtual Position at() const = 0;
  virtual Problems& problems() = 0;
  // If the file is a table with the format's columns, this hands the time and the other cells of
  // each row to `take`, and returns true. A cell is a number if it has only digits, a list if it is
  // one in JSON, null if it is empty, and else a string.
  virtual bool read_rows(const TraceFormat& format,
                         const std::function<void(Duration, std::span<const Value>)>& take) = 0;

 protected:
  ~RecordingFile() = default;
};

// The options of a model are a described struct that derives from this class. The struct also has
//   static constexpr std::string_view example, recording;     see JobModelInfo
//   static Value import(RecordingFile& file);
class JobModel {
 public:
  JobModel() = default;
  JobModel(const JobModel&) = default;
  JobModel& operator=(const JobModel&) = default;
  virtual ~JobModel() = default;

  // Each client gets a clone, and servers find the original in Peers::jobs.
  virtual std::unique_ptr<JobSource> source(std::uint64_t seed) const = 0;
  // Recorded requests replace the workload's arrivals. Their times count from its start, and do not
  // decrease.
  virtual std::size_t recorded_count() const = 0;
  virtual Duration recorded_at(std::size_t index) const = 0;
  // The model's metrics leave out this much time after the start of the workload.
  virtual Duration warmup_time() const = 0;
  // For a model whose answers are streamed under an objective: the longest time until the first
  // part of an answer, and from there to the last.
  virtual std::optional<Duration> stream_objective() const { return std::nullopt; }
  virtual Duration allowed_rest(const Command& /*job*/) const { return {}; }
};

// A job model without its type.
struct JobModelInfo {
  std::string_view name;
  std::string_view example;    // of its options, as JSON
  std::string_view recording;  // the option that lists recorded requests, or names a file of them
  ConfigSpec config;
  NoteUnused note_unused = nullptr;
  const JobModel& (*view)(const std::any& config) = nullptr;
  // Returns the requests of the file as the value of that option, and reports its mistakes.
  Value (*import)(RecordingFile& file) = nullptr;
};

// The registry, sorted by name. It is complete and constant once main() runs.
std::span<const JobModelInfo> job_models();
void register_job_model(JobModelInfo info);

template <Described Model>
struct RegisterJobModel {
  RegisterJobModel() {
    const auto view = [](const std::any& config) -> const JobModel& {
      return *std::any_cast<Model>(&config);
    };
    register_job_model({Model::name, Model::example, Model::recording, config_spec<Model>(),
                        &note_unused_in<Model>, view, &Model::import});
  }
};

}  // namespace ballast
