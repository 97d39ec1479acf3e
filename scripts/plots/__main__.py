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
import measures
import style
import tails
import timeline

KINDS = {
    "curve": curve.picture, "compare": measures.compare, "metrics": measures.figures,
    "throughput": grids.hockey_stick, "against": grids.against, "cdf": tails.cdf,
    "ccdf": tails.ccdf, "time": timeline.over_time, "inference": inference.over_time,
    "heat": grids.heat, "queue": tails.queue, "balance": tails.balance, "moves": timeline.moves,
    "elections": tails.elections, "messages": grids.messages, "spread": grids.spread,
    "detection": detection.tradeoff,
}


def arguments():
    parser = argparse.ArgumentParser(prog="ballast plot", usage="see ballast plot --help")
    parser.add_argument("words", nargs="+")
    parser.add_argument("--out")
    parser.add_argument("--title", default="")
    parser.add_argument("--measures", type=lambda text: text.split(","))
    parser.add_argument("--value", choices=list(grids.VALUES))
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--directory", default=".")
    options = parser.parse_intermixed_args()
    os.chdir(options.directory)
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
    function = KINDS[kind]
    if results.curve and kind != "curve":
        raise data.NoData(f"{kind}: the results of `ballast curve` have only the kind curve")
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
    kinds = options.kinds or (["curve"] if results.curve else
                              ["compare"] if results.varied else list(KINDS)[1:])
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
        if not options.json:
            print(*paths, sep="\n", flush=True)
        written += paths
    if options.json:
        print(json.dumps({"pictures": written}, indent=2))
    if options.kinds or not written:
        for why in missing:
            print(f"ballast: {why}", file=sys.stderr)
        return 66 if missing else 0
    return 0


if __name__ == "__main__":
    sys.exit(main())
