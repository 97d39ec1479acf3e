"""The command line of scripts/plot."""
import argparse
import os
import sys

import data
import detection
import grids
import inference
import measures
import style
import tails
import timeline

KINDS = {
    "compare": ("each measure with its interval; a comparison", measures.compare),
    "metrics": ("the figures of meters, with intervals; a sweep with a grid", measures.figures),
    "throughput": ("latency against throughput, p50 and p99; a sweep over load",
                   grids.hockey_stick),
    "against": ("latency against any other number; a sweep over it", grids.against),
    "cdf": ("latency: the cumulative distribution", tails.cdf),
    "ccdf": ("latency: the tail, on logarithmic axes", tails.ccdf),
    "time": ("latency and rate over time, faults shaded; runs", timeline.over_time),
    "inference": ("first tokens, loads and cache hits over time; runs with --trace facts",
                  inference.over_time),
    "heat": ("a heat map of a sweep with two axes", grids.heat),
    "queue": ("requests under way at an endpoint: the tail; runs", tails.queue),
    "balance": ("how evenly requests were spread; runs", tails.balance),
    "moves": ("requests whose key had moved to another endpoint, over time; runs",
              timeline.moves),
    "elections": ("the time until a leader was elected", tails.elections),
    "messages": ("messages for each commit", grids.messages),
    "spread": ("how much seeds differ; a sweep", grids.spread),
    "detection": ("detection time against false suspicions; sweeps of failure detectors",
                  detection.tradeoff),
}


def arguments():
    parser = argparse.ArgumentParser(
        prog="scripts/plot", formatter_class=argparse.RawDescriptionHelpFormatter,
        description="Draws results of `ballast run`, `sweep` and `compare`; several runs or "
                    "sweeps are drawn into one picture.",
        epilog="kinds, by default all that there is data for:\n"
               + "\n".join(f"  {name:11} {what}" for name, (what, _) in KINDS.items()))
    parser.add_argument("words", nargs="+", metavar="RESULTS_DIR|KIND")
    parser.add_argument("--out", help="where pictures go; by default plots/ of the first result")
    parser.add_argument("--title", default="", help="replaces the first line of each title")
    parser.add_argument("--measures", type=lambda text: text.split(","), metavar="A,B,C",
                        help="the panels of `compare` and `metrics`; by default all")
    parser.add_argument("--value", choices=list(grids.VALUES),
                        help="what a heat map shows; by default violations if any, else p99")
    options = parser.parse_intermixed_args()
    options.kinds = [w for w in options.words if w in KINDS and not os.path.isdir(w)]
    options.places = [w for w in options.words if w not in options.kinds]
    if not options.places:
        parser.error("no results directory was given")
    return options


def progress(text=""):
    """Rewrites the last line of a terminal. A log shows each path as it is written."""
    if sys.stderr.isatty() and os.environ.get("TERM") != "dumb":
        print(f"\r\x1b[K{text}", end="", file=sys.stderr, flush=True)


def draw(kind, results, options):
    function = KINDS[kind][1]
    if kind in ("compare", "metrics"):
        return function(results, options.measures)
    return function(results, options.value) if kind == "heat" else function(results)


def main():
    try:
        options = arguments()
    except SystemExit as stop:
        return 64 if stop.code else 0
    style.set_up()
    written = []
    missing = []
    try:
        results = data.together([data.read(place) for place in options.places])
        if options.measures:
            measures.chosen(results, options.measures)
    except data.NoData as why:
        print(f"ballast: {why}", file=sys.stderr)
        return 66
    folder = options.out or os.path.join(options.places[0], "plots")
    results.heading = data.as_label(options.title)
    kinds = options.kinds or (["compare"] if results.varied else list(KINDS))
    for count, kind in enumerate(kinds, 1):
        progress(f"drawing {kind}, {count} of {len(kinds)}")
        try:
            paths = style.save(draw(kind, results, options), folder, kind)
        except data.NoData as why:
            missing.append(str(why))
            continue
        except OSError as error:
            progress()
            print(f"ballast: {error.filename or folder}: cannot write: {error.strerror}",
                  file=sys.stderr)
            return 73 if isinstance(error, (FileExistsError, PermissionError)) else 74
        finally:
            progress()
        print(*paths, sep="\n", flush=True)
        written += paths
    if options.kinds or not written:
        for why in missing:
            print(f"ballast: {why}", file=sys.stderr)
        return 66 if missing else 0
    return 0


if __name__ == "__main__":
    sys.exit(main())
