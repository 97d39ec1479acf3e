#include "sim/command/study.h"

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/pictures.h"
#include "sim/command/show_result.h"
#include "sim/output/files/manifest.h"
#include "sim/stored/formats.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

constexpr std::string_view checkpoint_file = "checkpoint.txt";

std::string folder_of(const Arguments& arguments, const Study::Place& place) {
  if (arguments.has("--out")) return arguments.text("--out");
  const std::string name = joined({place.name, place.varied}, "-");
  return in_results(stem_of(place.inputs.front()) + "/" + folder_name(name));
}

// The page of a curve draws its own picture.
std::string page_of(const Result& result, const std::string& picture) {
  return picture == "curve" ? result_page(result, {}, "sim/curve/page/")
                            : result_page(result, formatted("plots/{}.svg", picture));
}

FileText checkpoint_in(const std::string& folder) {
  return read_file(formatted("{}/{}", folder, checkpoint_file), result_file_bytes);
}

}  // namespace

std::vector<OptionSpec> with_study_options(std::vector<OptionSpec> own) {
  own.insert(own.end(), {out_option, for_option, resume_option, set_option, until_option,
                         recordings_option, program_option, allow_programs_option, jobs_option,
                         quiet_option, color_option, json_option});
  return own;
}

Study::Study(const Arguments& arguments, std::span<const Scenario> scenarios, Place place)
    : arguments_(arguments),
      place_(std::move(place)),
      begun_(wall_milliseconds()),
      time_limit_(arguments.duration("--for", Duration{1})),
      path_(folder_of(arguments, place_)),
      pool_(jobs_or_default(jobs_of(arguments), scenarios)) {
  if (place_.is_saved || arguments.has("--out") || arguments.has("--resume")) directory();
  if (arguments.has("--resume")) {
    const std::size_t runs = trials_.resume(checkpoint_in(path_).text, build_digest());
    if (!arguments.has("--quiet")) {
      complain(formatted("ballast {}: {}\n", place_.name,
                         runs > 0 ? "resuming after " + counted(runs, "run")
                                  : "no checkpoint found; starting from the beginning"));
    }
  }
  catch_interrupts();
  deadline_.emplace([this] {
    return time_limit_ && wall_milliseconds() - begun_ >= whole_milliseconds(*time_limit_);
  });
}

const ResultDirectory& Study::directory() {
  if (!directory_) directory_.emplace(path_, place_.inputs);
  return *directory_;
}

ExitCode Study::finish(Result result, ExitCode code, const ResultTable& table,
                       const std::string& picture, bool draws_picture) {
  const bool is_complete = !is_cancelled();
  deadline_.reset();
  counter_.erase();
  const UnsavedResults unsaved;
  if (!is_complete) {
    result.headline = formatted("INCOMPLETE: {} after {}; --resume continues.",
                                is_interrupted() ? "it was interrupted" : "time ran out",
                                counted(trials_.finished_runs(), "run"));
    // The rest would draw conclusions from runs that are missing. A violation stands.
    if (code != ExitCode::violated) result.explanation = {};
    result.notes = result.warnings = {};
    result.method = {};
    for (ResultTable& each : result.tables) each.page_title = "Incomplete";
    code = is_interrupted()             ? ExitCode::interrupted
           : code == ExitCode::violated ? code
                                        : ExitCode::inconclusive;
    directory().write(checkpoint_file, trials_.checkpoint(build_digest()));
    // An incomplete result must not cost the user a complete one.
    if (checkpoint_in(path_).status != FileStatus::complete) directory_->keep_previous();
  }
  result.data.insert(result.data.end(),
                     {{"complete", is_complete}, {"format", present_formats.sweep}});
  if (directory_) {
    directory_->write("summary.json", result_json(result));
    directory_->write(place_.name + ".csv", table_csv(table));
    directory_->write("report.html", page_of(result, picture));
    directory_->commit(manifest_json(arguments_.command_line(), wall_milliseconds() - begun_));
    const std::string results = visible(directory_->path());
    result.next.insert(result.next.end(),
                       {{"results", results}, {"page", results + "/report.html"}});
    const ExitCode drawn =
        add_picture(result, directory_->path(), picture, draws_picture && is_complete);
    // A picture that nobody has asked for may be missing.
    if (drawn != ExitCode::unavailable || arguments_.has("--plot")) code = worse(code, drawn);
  }
  if (arguments_.has("--quiet") && format_of(arguments_) == Format::text)
    result = {.headline = result.headline, .warnings = result.warnings, .next = result.next};
  return show_result(result, arguments_, code);
}

}  // namespace ballast
