#!/usr/bin/env python3
"""Chooses the shares of the rows that find the most mistakes, from the output of rates.py.

The finds of a mistake are taken to be a Poisson process, whose rate is the mean of the rows' rates,
weighted by the shares of the rows that suit it. The count is the mean for three budgets, because
most shares find the same mistakes within the largest.
"""
import argparse
import collections
import csv
import math

BUDGETS_IN_SECONDS = (2, 10, 60)
STEPS = 40  # A share is a multiple of one over this.


def read_rates(files):
    cells = collections.defaultdict(lambda: [0, 0.0])
    for name in files:
        with open(name, encoding="utf-8") as file:
            for line in csv.DictReader(file):
                cell = cells[line["mistake"], line["row"]]
                cell[0] += int(line["finds"])
                cell[1] += float(line["CPU-s"])
    rates = collections.defaultdict(dict)
    for (mistake, row), (finds, seconds) in cells.items():
        rates[mistake][row] = finds / seconds
    return rates


def expected_finds(rates, shares):
    count = 0
    for by_row in rates.values():
        whole = sum(shares.get(row, 0) for row in by_row)
        rate = sum(shares.get(row, 0) * each for row, each in by_row.items()) / (whole or 1)
        count += sum(1 - math.exp(-rate * seconds) for seconds in BUDGETS_IN_SECONDS)
    return count / len(BUDGETS_IN_SECONDS)


def best_shares(rates, rows):
    """Gives one step after another to the row that gains most by it."""
    shares = collections.Counter()
    for _ in range(STEPS):
        gains = {row: expected_finds(rates, {**shares, row: shares[row] + 1}) for row in rows}
        shares[max(gains, key=gains.get)] += 1
    return shares


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="+")
    rates = read_rates(parser.parse_args().files)
    rows = sorted({row for by_row in rates.values() for row in by_row})
    shares = best_shares(rates, rows)
    count = expected_finds(rates, shares)
    print(f"{count:.1f} of {len(rates)} mistakes\n")
    print("| row | share | lost without it |\n|---|--:|--:|")
    for row in rows:
        others = best_shares(rates, [each for each in rows if each != row])
        lost = count - expected_finds(rates, others)
        print(f"| `{row}` | {shares[row] / STEPS:.0%} | {lost:.2f} |")
    unseen = 0
    for family in {mistake.split(".")[0] for mistake in rates}:
        own = {key: value for key, value in rates.items() if key.split(".")[0] == family}
        rest = {key: value for key, value in rates.items() if key not in own}
        unseen += expected_finds(own, best_shares(rest, rows))
    print(f"\n{unseen:.1f} if each algorithm gets the shares that fit the others")


if __name__ == "__main__":
    main()
