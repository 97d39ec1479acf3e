"""The program behind `ballast plot`, whose help explains the arguments."""
import argparse
import json
import os
import re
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
    "detection": detection.tradeoff, "outages": tails.outages, "tiers": timeline.tiers,
}
# These kinds draw baselines in a way of their own. To the others they are further series.
WITH_BASELINES = ("curve", "compare", "metrics", "throughput", "against", "heat")
WITH_METRICS = ("curve", "compare", "metrics", "heat", "cdf", "ccdf")
USUAL_COUNT = 2  # of pictures, if the user names no kind
INCHES = {"in": 1, "cm": 1 / 2.54, "mm": 1 / 25.4, "pt": 1 / 72}


def usual_kinds(results):
    """The kinds that may answer the question behind these results, the likeliest first."""
    if results.curve or results.varied:
        return ["curve" if results.curve else "compare"]
    if results.is_choice:
        return ["heat", "metrics"]
    if not results.is_sweep:
        return ["inference", "tiers", "moves", "time", "ccdf"]
    if len(results.series) == 1:
        return ["outages", "spread", "ccdf", "elections", "metrics"]
    return ["detection", "throughput", "metrics", "heat", "outages"]


def arguments():
    parser = argparse.ArgumentParser(prog="ballast plot", usage="see ballast plot --help")
    parser.add_argument("words", nargs="+")
    parser.add_argument("--out")
    parser.add_argument("--title", type=data.as_label)
    parser.add_argument("--name", action="append", default=[])
    parser.add_argument("--size")
    parser.add_argument("--style")
    parser.add_argument("--cells", action="append", default=[])
    parser.add_argument("--metrics", type=lambda text: re.split(r",(?![^{]*})", text))
    parser.add_argument("--kind", action="append", default=[])
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--directory", default=".")
    parser.add_argument("--upgraded", nargs=2, action="append", default=[])
    options = parser.parse_intermixed_args()
    data.UPGRADED.update((os.path.normpath(result), copy) for result, copy in options.upgraded)
    os.chdir(options.directory)
    options.kinds = [w for w in options.words if w in (*KINDS, "all") and not os.path.isdir(w)]
    options.places = [w for w in options.words if w not in options.kinds]
    options.kinds += options.kind
    if not options.places:
        parser.error("no results directory was given")
    return options


def inches(size):
    """"18x9cm" -> (7.09, 3.54). Returns None for a text that is no reasonable size."""
    parts = re.fullmatch(r"(\d+(?:\.\d+)?)x(\d+(?:\.\d+)?)(in|cm|mm|pt)?", size)
    sides = parts and tuple(float(side) * INCHES[parts[3] or "in"] for side in parts.groups()[:2])
    return sides if sides and all(1 <= side <= 100 for side in sides) else None


def names_one_file(out):
    return bool(out and style.format_of(out)) and not os.path.isdir(out)


def mistakes_in(options):
    mistakes = []
    if options.size is not None and not inches(options.size):
        mistakes.append(f'--size: got "{options.size}"; expected a width and a height from 1 to '
                        "100 inches, such as 7x3.5 or 18x9cm")
    if options.style is not None and options.style not in style.known_styles():
        mistakes.append(f'--style: got "{options.style}"; expected one of '
                        + ", ".join(style.known_styles()))
    mistakes += [f'--name: got "{each}"; expected OLD=NEW, such as "hedge_ms=Hedging delay (ms)"'
                 for each in options.name if not each.partition("=")[0].strip() or "=" not in each]
    if options.metrics and options.kinds and not {*options.kinds} & {*WITH_METRICS, "all"}:
        mistakes.append("--metrics: only these kinds take it: " + ", ".join(WITH_METRICS))
    if names_one_file(options.out) and (len(options.kinds) > 1 or "all" in options.kinds):
        mistakes.append(f"--out: the file {options.out} holds one picture; name one kind, or give "
                        "a folder")
    if options.out and re.search(r"\.(eps|ps|jpe?g|gif|tiff?|webp|pgf)$", options.out, re.I):
        mistakes.append(f'--out: got "{options.out}"; expected a folder, or a file '
                        '.pdf, .svg or .png')
    return mistakes


def files_for(kind, options):
    if names_one_file(options.out):
        return [options.out]
    return style.usual_files(options.out or os.path.join(options.places[0], "plots"), kind)


def progress(text=""):
    """Rewrites the last line of a terminal. A log shows each path as it is written."""
    if sys.stderr.isatty() and os.environ.get("TERM") != "dumb":
        print(f"\r\x1b[K{text}", end="", file=sys.stderr, flush=True)


def draw(kind, results, options):
    function = KINDS[kind]
    if results.curve and kind != "curve":
        raise data.NoData(f"{kind}: the results of `ballast curve` have only the kind curve")
    if results.is_choice and kind not in ("heat", "metrics"):
        raise data.NoData(f"{kind}: the choice of a setting has only the kinds heat and metrics")
    if kind not in WITH_BASELINES:
        results = results.with_baselines()
    if kind in WITH_METRICS and kind != "heat":
        return function(results, options.metrics)
    if kind != "heat":
        return function(results)
    if len(options.metrics or []) > 1:
        raise data.NoData("heat: a heat map shows one metric; name only one in --metrics")
    return function(results, options.metrics and options.metrics[0])


def main():
    try:
        options = arguments()
    except SystemExit as stop:
        return 64 if stop.code else 0
    if mistakes := mistakes_in(options):
        print(*(f"ballast: {each}" for each in mistakes), sep="\n", file=sys.stderr)
        return 64
    names = {" ".join(old.split()): data.as_label(new)
             for old, _, new in (each.partition("=") for each in options.name)}
    style.set_up(options.title, options.size and inches(options.size), options.style, names)
    written = []
    missing = []
    try:
        results = data.together([data.read(place) for place in options.places])
        style.wishes.is_incomplete = any(map(data.is_incomplete, options.places))
        if named := [name for name in options.metrics or [] if name != "violated"]:
            metrics.chosen(results, named)
    except data.NoData as why:
        print(f"ballast: {why}", file=sys.stderr)
        return 66
    except KeyError as key:
        print(f"ballast: the results lack {key}", file=sys.stderr)
        return 65
    try:
        for wish in options.cells:
            results = data.with_cells(results, wish)
    except ValueError as why:
        print(f"ballast: {why}", file=sys.stderr)
        return 64
    if options.metrics and not (options.kinds or results.curve or results.varied):
        options.kinds = ["metrics" if named else "heat"]
    wants_all = "all" in options.kinds
    most = 1 if names_one_file(options.out) else len(KINDS) if options.kinds else USUAL_COUNT
    for count, kind in enumerate(KINDS if wants_all else options.kinds or usual_kinds(results)):
        if count - len(missing) == most:
            break
        progress(f"drawing {kind}")
        paths = files_for(kind, options)
        try:
            style.save(draw(kind, results, options), paths)
        except data.NoData as why:
            missing.append(str(why))
            continue
        except OSError as error:
            progress()
            print(f"ballast: {error.filename or paths[0]}: cannot write: {error.strerror}",
                  file=sys.stderr)
            return 73 if isinstance(error, (FileExistsError, PermissionError)) else 74
        finally:
            progress()
        if not options.json:
            print(*paths, sep="\n", flush=True)
        written += paths
    for old in names if written else []:
        if old not in style.wishes.used_names:
            print(f'ballast: warning: --name: no picture has the name "{old}"', file=sys.stderr)
    if options.json:
        print(json.dumps({"pictures": written}, indent=2))
    if (options.kinds and not wants_all) or not written:
        for why in missing:
            print(f"ballast: {why}", file=sys.stderr)
        return 66 if missing else 0
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Exception as error:
        # Results are files that anybody may have edited, so any part of them may be missing.
        progress()
        print(f"ballast: these results cannot be drawn ({type(error).__name__}: {error}); if they "
              "are unchanged, please report that as a bug", file=sys.stderr)
        sys.exit(65)
