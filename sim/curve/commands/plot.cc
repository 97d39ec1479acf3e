// `ballast plot`: passes its options on to the plotting code.

#include "sim/command/pictures.h"
#include "sim/command/sources.h"
#include "sim/curve/commands/commands.h"

namespace ballast {
namespace {

ExitCode execute_plot(const Arguments& arguments) {
  std::vector<std::string> options;
  for (const std::string option : {"--out", "--title", "--metrics", "--value"}) {
    if (arguments.has(option)) options.push_back(option + "=" + arguments.text(option));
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
      "  ballast plot RUN OTHER_RUN --title 'Before and after'\n\n"
      "Needs matplotlib. Several runs or sweeps are drawn into one picture. Words that are not\n"
      "folders choose the kinds of pictures; by default the one or two that fit best,\n"
      "and with the word all every kind that there is data for:\n"
      "  of a curve       curve\n"
      "  of a comparison  compare\n"
      "  of a sweep       metrics, throughput (over the load), against (any other number),\n"
      "                   heat (two axes), spread (over seeds), outages, detection\n"
      "  of runs          time, tiers, queue, balance, moves, inference (with --trace facts)\n"
      "  of either        cdf, ccdf, elections, messages",
      {{"RESULTS", "", "Folders of results, and kinds of pictures", Occurs::at_least_once},
       {"--out", "DIR", "Where the pictures go; default plots/ of the first result"},
       {"--title", "TEXT", "Replace the first line of each title"},
       {"--metrics", "A,B,C", "The panels of the kinds curve, compare and metrics"},
       {"--value", "NAME", "The metric of a heat map; default violations if any, else p99"},
       json_option},
      execute_plot,
      ProgramUse::typed};
}

}  // namespace ballast
