"""Durations as scenarios and command lines write them."""
import argparse
import re

UNITS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600}
DURATION = re.compile(r"(\d+(?:\.\d+)?)(ns|us|ms|s|m|h)\b")


def text(seconds):
    return f"{max(1, round(seconds * 1e6))}us"


def seconds_of(value):
    """The first duration in a value of any form, or None if that is zero, endless or missing."""
    found = DURATION.search(str(value))
    seconds = float(found[1]) * UNITS[found[2]] if found else 0
    return seconds if 0 < seconds < 1e9 else None


def duration(argument):
    """The seconds of an argument such as 10m, for argparse."""
    if not (DURATION.fullmatch(argument) and seconds_of(argument)):
        raise argparse.ArgumentTypeError(f"expected a time such as 30s, 10m or 8h, not {argument}")
    return seconds_of(argument)
