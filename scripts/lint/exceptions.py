"""Exceptions from the rules, each with its reason. An unused entry is a finding too."""

# (rule, path): the reason.
ALLOWED = {
    ("file size", "algorithms/consensus/raft/mutants.cc"): "a list of small, independent classes",
    ("layers", "algorithms/balancing/inference/checks/meter.cc"):
        "quantiles from sim/measure/histogram.h, which itself needs only sim/base",
    ("thread_local", "sim/base/assert.cc"):
        "the replay command of a failed SIM_ASSERT, which the simulation never reads",
    ("floating point", "sim/base/json_parser.cc"):
        "names the parser's number type; the values are read from their text",
    ("width", "sim/base/json_parser.cc"): "the parser's number type, as above",
    ("thread", "sim/explore/trials.cc"): "runs independent trials in parallel",
    ("file", "sim/explore/invocation.cc"): "finds the program and the plotting script",
    ("global", "sim/explore/invocation.cc"): "the name of the program, which no run reads",
    ("closure", "sim/explore/trials.h"): "the trial function, which no world holds",
    ("closure", "sim/explore/trials.cc"): "the trial function, as above",
    ("closure", "sim/explore/shrink_search.h"): "generates candidates, as above",
    ("closure", "sim/explore/shrink_world.cc"): "generates candidates, as above",
    ("clock", "sim/explore/trials.cc"): "limits the search time; no run reads it",
    ("thread", "sim/explore/sweep/engine.cc"): "runs the seeds of a sweep in parallel",
    ("thread", "sim/kernel/handler_watch.h"):
        "tells the watchdog which handler is running; no world reads it",
    ("thread", "sim/kernel/handler_watch.cc"): "the list of worlds to watch, as above",
    ("mutable static", "sim/kernel/handler_watch.cc"): "the list of worlds to watch, as above",
    ("dependencies", "sim/base/assert.cc"): "<cxxabi.h>, for readable names of exceptions",
    ("clock", "sim/external/child.cc"): "how long a program may take to answer",
    ("environment", "sim/external/child.cc"): "the variables that a program gets",
    ("global", "sim/external/consent.cc"): "who allows programs, which no run reads",
    ("mutable static", "sim/external/consent.cc"): "the consent of a test, as above",
    ("environment", "sim/cli/consent.cc"): "BALLAST_ALLOW_PROGRAMS, and the user's configuration",
    ("thread", "sim/cli/consent.h"): "the runs of a sweep start programs in parallel",
    ("file", "sim/maelstrom/stepper.cc"): "looks whether a program has loaded the library",
    ("thread", "sim/base/blob.cc"): "the names of messages, which all runs share",
    ("mutable static", "sim/base/blob.cc"): "the names of messages, as above",
    ("thread", "sim/external/program.cc"): "the idle processes, which all runs share",
    ("mutable static", "sim/external/program.cc"): "the idle processes, as above",
    ("file", "sim/external/program.cc"): "hashes the files of a program",
    ("environment", "sim/external/program.cc"): "PATH, to find those files",
    ("thread", "sim/run/watchdog.cc"): "finds the handlers that do not return",
    ("clock", "sim/run/watchdog.cc"): "how long a handler may take",
    ("dead header", "sim/playground/libcxx13.h"): "a compiler option includes it",
    ("thread", "sim/playground/libcxx13.h"): "supplies std::jthread",
    ("floating point", "sim/playground/libcxx13.h"): "supplies std::to_chars",
    ("thread", "sim/explore/workers.cc"): "checks several objects of a history at a time",
    ("clock", "sim/cli/check.cc"): "how long to search, after which a verdict stays unknown",
    ("clock", "sim/explore/sweep/engine.cc"): "paces progress reports and checkpoints",
    ("environment", "sim/cli/sweep_options.cc"): "the index of this shard",
    ("environment", "sim/cli/github.cc"): "whether this is a GitHub Actions job",
    ("floating point", "sim/explore/interval.h"): "confidence intervals, which no run depends on",
    ("floating point", "sim/explore/interval.cc"): "confidence intervals, as above",
    ("floating point", "algorithms/monitoring/series.h"):
        "queries must round as Prometheus does; they use only + - * /, which IEEE 754 defines",
    ("libm", "sim/explore/interval.cc"): "confidence intervals, as above",
    ("mutable static", "sim/protocol/host/registry.cc"):
        "the register of algorithms, complete before main() and constant from then on",
    ("mutable static", "sim/protocol/any_fact.cc"): "the register of facts, likewise",
    ("mutable static", "sim/protocol/checking/checker.cc"): "the register of checks, likewise",
    ("mutable static", "sim/protocol/checking/meter.cc"): "the register of meters, likewise",
    ("mutable static", "sim/run/run_check.cc"): "the register of run checks, likewise",
    ("mutable static", "sim/external/dialect.cc"): "the register of dialects, likewise",
    ("mutable static", "sim/protocol/mutant.h"): "the registers of mutants, likewise",
    ("mutable static", "sim/protocol/checking/sentence.h"):
        "only the address is used, to identify a type",
    ("unstable order", "sim/kernel/event_queue.cc"):
        "partitions pending events, whose order is total: no two of them are equal",
    ("clock", "sim/report/files/manifest.cc"):
        "writes manifest.json, the one file of a result that may hold the time",
    ("environment", "sim/cli/terminal.cc"): "NO_COLOR and its kin: colours of the output only",
    ("global", "sim/cli/interrupt.cc"): "a signal handler can reach nothing else",
    ("mutable static", "algorithms/balancing/policy.cc"): "the register of policies, likewise",
}
