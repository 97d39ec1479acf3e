"""Keeps a reader's position in a file, so that it goes on there after a crash."""
import json
import os

FILE = "position.json"


def load(first: dict[str, int]) -> dict[str, int]:
    """Returns what was saved last, or `first`."""
    try:
        with open(FILE, encoding="ascii") as file:
            return dict(json.load(file))
    except FileNotFoundError:
        return first


def save(position: dict[str, int]) -> None:
    """Returns when the position would survive a loss of power."""
    with open(FILE + ".new", "w", encoding="ascii") as file:
        json.dump(position, file)
        file.flush()
        os.fsync(file.fileno())
    os.replace(FILE + ".new", FILE)
    folder = os.open(".", os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)
