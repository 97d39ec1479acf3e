"""Exceptions from the rules, each with its reason. An unused entry is a finding too."""

# (rule, path): the reason.
ALLOWED = {
    ("layers", "algorithms/balancing/inference/checks/meter.cc"):
        "quantiles from sim/measure/histogram.h, which itself needs only sim/base",
    ("thread_local", "sim/base/assert.cc"):
        "the replay command of a failed SIM_ASSERT, which the simulation never reads",
    ("thread_local", "sim/base/cancellation.cc"): "ends a run, and never changes one that goes on",
    ("thread_local", "sim/base/work_meter.cc"): "the budget of a search, which no run reads",
    ("thread", "sim/base/cancellation.h"): "a signal handler asks all worlds to poll more often",
    ("global", "sim/base/cancellation.h"): "that request, which changes no run that goes on",
    ("closure", "sim/base/cancellation.h"): "the condition of a scope, which no world holds",
    ("closure", "sim/base/cancellation.cc"): "the condition of a scope, as above",
    ("floating point", "sim/base/json_parser.cc"):
        "names the parser's number type; the values are read from their text",
    ("width", "sim/base/json_parser.cc"): "the parser's number type, as above",
    ("thread", "sim/trials/worker_pool.h"): "runs independent trials in parallel",
    ("thread", "sim/trials/worker_pool.cc"): "runs independent trials, as above",
    ("closure", "sim/trials/worker_pool.h"): "the trials, which no world holds",
    ("closure", "sim/trials/worker_pool.cc"): "the trials, as above",
    ("global", "sim/output/files/invocation.cc"): "the name of the program, which no run reads",
    ("closure", "sim/sweep/shrink/search.h"): "generates candidates, as above",
    ("clock", "sim/trials/wall_clock.cc"): "progress, and the user's time limits; no run reads it",
    ("dependencies", "sim/trials/resources.cc"): "asks the kernel for the CPUs and the memory",
    ("file", "sim/trials/resources.cc"): "the limits of a container, for the number of jobs",
    ("thread", "sim/trials/baseline_runs.h"): "the threads of a sweep share one result",
    ("thread", "sim/sweep/engine.cc"): "runs the seeds of a sweep in parallel",
    ("thread", "sim/command/interrupt.cc"): "all threads ask whether Ctrl-C was pressed",
    ("thread", "sim/kernel/handler_watch.h"):
        "tells the watchdog which handler is running; no world reads it",
    ("thread", "sim/kernel/handler_watch.cc"): "the list of worlds to watch, as above",
    ("dependencies", "sim/kernel/handler_watch.h"): "the CPU clock of a thread, for the watchdog",
    ("dependencies", "sim/kernel/handler_watch.cc"): "the CPU clock of a thread, as above",
    ("mutable static", "sim/kernel/handler_watch.cc"): "the list of worlds to watch, as above",
    ("dependencies", "sim/base/assert.cc"): "<cxxabi.h>, for readable names of exceptions",
    ("environment", "sim/extensions/programs/child.cc"): "the variables that a program gets",
    ("global", "sim/extensions/programs/consent.cc"): "who allows programs, which no run reads",
    ("mutable static", "sim/extensions/programs/consent.cc"): "the consent of a test, as above",
    ("environment", "sim/extensions/programs/commands/consent.cc"):
        "BALLAST_ALLOW_PROGRAMS, and the user's configuration",
    ("thread", "sim/extensions/programs/commands/consent.h"):
        "the runs of a sweep start programs in parallel",
    ("file", "sim/extensions/programs/host/stepper.cc"):
        "looks whether a program has loaded the library",
    ("file", "sim/extensions/programs/host/file_cache.cc"): "the private folder of a program",
    ("file", "sim/extensions/programs/host/guest.cc"): "finds the executable of a command",
    ("environment", "sim/extensions/programs/host/guest.cc"):
        "PATH, and the variables that a program gets",
    ("thread", "sim/extensions/programs/host/guest.cc"):
        "the executables of commands, which all runs share",
    ("mutable static", "sim/extensions/programs/host/guest.cc"):
        "the executables of commands, as above",
    ("dependencies", "sim/extensions/programs/answer_timer.cc"): "asks for the group of a process",
    ("file", "sim/extensions/programs/answer_timer.cc"): "looks at the processes of a slow program",
    ("file", "sim/extensions/programs/host/real_files.cc"): "decides which files a server sees",
    ("file", "sim/extensions/programs/host/software.cc"): "tells programs from data",
    ("thread", "sim/extensions/programs/host/software.cc"): "its answers, which all runs share",
    ("mutable static", "sim/extensions/programs/host/software.cc"): "its answers, as above",
    ("file", "sim/extensions/programs/host/place.cc"): "reads the symbols of a program that spins",
    ("dependencies", "sim/extensions/programs/host/place.cc"): "<elf.h>, for those symbols",
    ("dependencies", "sim/extensions/programs/host/socket_table.cc"): "the constants of sockets",
    ("dependencies", "sim/extensions/programs/host/socket_datagrams.cc"): "those of UDP",
    ("dependencies", "sim/extensions/programs/host/socket_names.cc"): "the structs of addresses",
    ("dependencies", "sim/extensions/programs/host/interfaces.cc"): "the structs of netlink",
    ("file", "sim/extensions/programs/servers/first_start.cc"): "finds the executable of a version",
    ("file", "sim/extensions/programs/host/setup.cc"): "normalises the text of a path",
    ("file", "sim/extensions/programs/groups.cc"): "finds the directory of a program",
    ("thread", "sim/base/blob.cc"): "the names of messages, which all runs share",
    ("mutable static", "sim/base/blob.cc"): "the names of messages, as above",
    ("thread", "sim/extensions/programs/program.cc"): "the idle processes, which all runs share",
    ("mutable static", "sim/extensions/programs/program.cc"): "the idle processes, as above",
    ("file", "sim/extensions/programs/program.cc"): "hashes the files of a program",
    ("environment", "sim/extensions/programs/program.cc"): "PATH, to find those files",
    ("thread", "sim/run/watchdog.cc"): "finds the handlers that do not return",
    ("clock", "sim/run/watchdog.cc"): "how long a handler may take",
    ("thread", "sim/extensions/histories/workers.cc"):
        "hands out the objects of a history to the workers",
    ("clock", "sim/extensions/histories/commands/check.cc"):
        "how long to search, after which a verdict stays unknown",
    ("clock", "sim/sweep/engine.cc"): "paces progress reports and checkpoints",
    ("environment", "sim/sweep/commands/sweep_options.cc"): "the index of this shard",
    ("environment", "sim/extensions/proxies/commands/import.cc"): "the variables in a haproxy.cfg",
    ("environment", "sim/sweep/commands/github.cc"): "whether this is a GitHub Actions job",
    ("floating point", "sim/trials/interval.h"): "confidence intervals, which no run depends on",
    ("floating point", "sim/trials/interval.cc"): "confidence intervals, as above",
    ("floating point", "algorithms/monitoring/series.h"):
        "queries must round as Prometheus does; they use only + - * /, which IEEE 754 defines",
    ("floating point", "sim/scenario/graphml.cc"):
        "distances on the globe; they use only + - * /, which IEEE 754 defines",
    ("floating point", "sim/curve/fit.h"): "least squares; a run gets only whole numbers from it",
    ("floating point", "sim/curve/fit.cc"): "least squares, as above",
    ("floating point", "sim/curve/commands/fit.cc"): "least squares, as above",
    ("closure", "sim/curve/fit.h"): "the model to fit, which no world holds",
    ("closure", "sim/curve/curve.h"): "reports progress",
    ("closure", "sim/replay/fix.h"): "reports progress",
    ("thread", "sim/command/terminal.h"): "parallel runs report their progress",
    ("environment", "sim/command/pictures.cc"):
        "which Python draws, and which script may install for it",
    ("libm", "sim/trials/interval.cc"): "confidence intervals, as above",
    ("mutable static", "sim/protocol/host/registry.cc"):
        "the register of algorithms, complete before main() and constant from then on",
    ("mutable static", "sim/protocol/any_fact.cc"): "the register of facts, likewise",
    ("mutable static", "sim/protocol/checking/checker.cc"): "the register of checks, likewise",
    ("mutable static", "sim/protocol/checking/meter.cc"): "the register of meters, likewise",
    ("mutable static", "sim/run/run_check.cc"): "the register of run checks, likewise",
    ("mutable static", "sim/extensions/programs/dialect.cc"): "the register of dialects, likewise",
    ("mutable static", "sim/scenario/recording_file.cc"): "the parser of access logs, likewise",
    ("mutable static", "sim/extensions/histories/reading/workload.cc"): "a judge, likewise",
    ("mutable static", "sim/command/load.cc"): "the foreign format, likewise",
    ("mutable static", "sim/cli/commands.cc"): "the register of commands, likewise",
    ("mutable static", "sim/cli/catalogue_entries.cc"): "the register of kinds, likewise",
    ("mutable static", "sim/protocol/mutant.h"): "the registers of mutants, likewise",
    ("mutable static", "sim/base/sentence.h"):
        "only the address is used, to identify a type",
    ("unstable order", "sim/kernel/event_queue.cc"):
        "partitions pending events, whose order is total: no two of them are equal",
    ("clock", "sim/output/files/manifest.cc"):
        "writes manifest.json, the one file of a result that may hold the time",
    ("environment", "sim/command/terminal.cc"): "NO_COLOR and its kin: colours of the output only",
    ("global", "sim/command/interrupt.cc"): "a signal handler can reach nothing else",
    ("global", "sim/command/terminal.cc"): "a process has one standard output",
    ("mutable static", "algorithms/balancing/policy.cc"): "the register of policies, likewise",
}
