// `ballast plot`: passes its options on to the plotting code.

#include "sim/command/pictures.h"
#include "sim/command/sources.h"
#include "sim/curve/commands/commands.h"

namespace ballast {
namespace {

ExitCode execute_plot(const Arguments& arguments) {
  std::vector<std::string> options;
  for (const std::string option :
       {"--out", "--title", "--size", "--style", "--metrics", "--cells", "--name"}) {
    // An empty title counts too.
    for (const std::string& each : arguments.all(option)) options.push_back(option + "=" + each);
  }
  if (format_of(arguments) == Format::json) options.emplace_back("--json");
  std::vector<std::string> words = arguments.all("RESULTS");
  for (std::string& word : words) word = follow_to_earlier(word);
  return draw_pictures(words, options);
}

}  // namespace

CommandSpec plot_spec() {
  return {
      "plot",
      "Draw the results of run, sweep, compare or curve",
      "Examples:\n"
      "  ballast plot results/raft_leader_crash/seed-7\n"
      "  ballast plot RESULTS throughput heat\n"
      "  ballast plot RUN OTHER_RUN --title 'Before and after'\n"
      "  ballast plot RESULTS against --cells count=3,5 --size 7x3 --title '' --out figure.pdf\n\n"
      "Needs matplotlib. Several results are drawn into one picture; beside a grid or a curve,\n"
      "those with other axes are baselines. Words that are not folders\n"
      "choose the kinds of pictures; by default the one or two that fit best,\n"
      "and with the word all every kind that there is data for:\n"
      "  of a curve       curve\n"
      "  of a comparison  compare; if it chose a setting, heat and metrics\n"
      "  of a sweep       metrics, throughput (over the load), against (any other number),\n"
      "                   heat (a grid), spread (over seeds), outages, detection\n"
      "  of runs          time, tiers, queue, balance, moves, inference (with --trace facts)\n"
      "  of either        cdf, ccdf, elections, messages",
      {{"RESULTS", "", "Folders of results, and kinds of pictures", Occurs::at_least_once},
       {"--out", "PATH",
        "A folder, or one file .pdf, .svg or .png; default plots/ of the first result"},
       {"--title", "TEXT", "Replace the title; '' leaves it out"},
       {"--name", "OLD=NEW", "Replace the name of an axis or a line; may be repeated",
        Occurs::any_number},
       {"--size", "WxH", "The size in inches, as in 7x3.5, or in other units, as in 18x9cm"},
       {"--style", "NAME", "A style of matplotlib, such as grayscale"},
       {"--cells", "PATH=A,B", "Draw only the cells of a grid with these values; may be repeated",
        Occurs::any_number},
       {"--metrics", "A,B,C",
        "The panels of curve, compare and metrics, one for heat, or the selections of a cdf"},
       json_option},
      execute_plot,
      ProgramUse::typed};
}

}  // namespace ballast
