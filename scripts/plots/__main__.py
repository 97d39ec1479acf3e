"""The program behind `ballast plot`, whose help explains the arguments."""
import argparse
import json
import os
import sys

import curve
import data
import detection
import grids
import inference
import metrics
import style
import tails
import timeline

KINDS = {
    "curve": curve.picture, "compare": metrics.compare, "metrics": metrics.of_sweep,
    "throughput": grids.hockey_stick, "against": grids.against, "cdf": tails.cdf,
    "ccdf": tails.ccdf, "time": timeline.over_time, "inference": inference.over_time,
    "heat": grids.heat, "queue": tails.queue, "balance": tails.balance, "moves": timeline.moves,
    "elections": tails.elections, "messages": grids.messages, "spread": grids.spread,
    "detection": detection.tradeoff, "outages": grids.outages, "tiers": timeline.tiers,
}
USUAL_COUNT = 2  # of pictures, if the user names no kind


def usual_kinds(results):
    """The kinds that may answer the question behind these results, the likeliest first."""
    if results.curve or results.varied:
        return ["curve" if results.curve else "compare"]
    if not results.is_sweep:
        return ["inference", "tiers", "moves", "time", "ccdf"]
    if len(results.series) == 1:
        return ["outages", "spread", "ccdf", "elections", "metrics"]
    return ["detection", "throughput", "metrics", "heat", "outages"]


def arguments():
    parser = argparse.ArgumentParser(prog="ballast plot", usage="see ballast plot --help")
    parser.add_argument("words", nargs="+")
    parser.add_argument("--out")
    parser.add_argument("--title", default="")
    parser.add_argument("--metrics", type=lambda text: text.split(","))
    parser.add_argument("--value")
    parser.add_argument("--kind", action="append", default=[])
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--directory", default=".")
    options = parser.parse_intermixed_args()
    os.chdir(options.directory)
    options.kinds = [w for w in options.words if w in (*KINDS, "all") and not os.path.isdir(w)]
    options.places = [w for w in options.words if w not in options.kinds]
    options.kinds += options.kind
    if not options.places:
        parser.error("no results directory was given")
    return options


def progress(text=""):
    """Rewrites the last line of a terminal. A log shows each path as it is written."""
    if sys.stderr.isatty() and os.environ.get("TERM") != "dumb":
        print(f"\r\x1b[K{text}", end="", file=sys.stderr, flush=True)


def draw(kind, results, options):
    function = KINDS[kind]
    if results.curve and kind != "curve":
        raise data.NoData(f"{kind}: the results of `ballast curve` have only the kind curve")
    if kind in ("curve", "compare", "metrics"):
        return function(results, options.metrics)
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
        named = [name for name in [*(options.metrics or []), options.value]
                 if name not in (None, "violated")]
        if named:
            metrics.chosen(results, named)
    except data.NoData as why:
        print(f"ballast: {why}", file=sys.stderr)
        return 66
    except KeyError as key:
        print(f"ballast: the results lack {key}; make them with this version", file=sys.stderr)
        return 65
    folder = options.out or os.path.join(options.places[0], "plots")
    results.heading = data.as_label(options.title)
    if not options.kinds and not (results.curve or results.varied):
        options.kinds = ["metrics"] * bool(options.metrics) + ["heat"] * bool(options.value)
    wants_all = "all" in options.kinds
    for count, kind in enumerate(KINDS if wants_all else options.kinds or usual_kinds(results)):
        if not options.kinds and count - len(missing) == USUAL_COUNT:
            break
        progress(f"drawing {kind}")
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
        if not options.json:
            print(*paths, sep="\n", flush=True)
        written += paths
    if options.json:
        print(json.dumps({"pictures": written}, indent=2))
    if (options.kinds and not wants_all) or not written:
        for why in missing:
            print(f"ballast: {why}", file=sys.stderr)
        return 66 if missing else 0
    return 0


if __name__ == "__main__":
    sys.exit(main())
