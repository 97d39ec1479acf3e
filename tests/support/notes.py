"""Finds notes and warnings in the JSON of a command, whatever their wording."""

LISTS = ("notes", "warnings", "reservations", "assumed")


def notes_in(document, code=None):
    """Returns the notes of all lists in the document, or only those with this code."""
    return [note for key in LISTS for note in document.get(key, [])
            if code in (None, note["code"])]


def require_note(document, code, *values, setting=None):
    """Returns the first note with this code and setting that has all `values` in its message.

    The values are names and numbers. A test should not pass a phrase.
    """
    for note in notes_in(document, code):
        if setting in (None, note.get("setting")) and all(v in note["message"] for v in values):
            return note
    raise AssertionError(f"no note {code} on {setting} with {values} in {notes_in(document)}")


def codes_of(notes):
    return [note["code"] for note in notes]


def require_values(notes, code, **expected):
    """Returns all values of the first note in the list that has this code and these values."""
    for note in notes:
        values = note.get("values", {})
        if note["code"] == code and expected.items() <= values.items():
            return values
    raise AssertionError(f"no note {code} with {expected} in {notes}")


def require_reason(summary, code, **expected):
    """Requires that a run is inconclusive for this reason."""
    return require_values(summary["reasons"], code, **expected)


def require_finding(summary, code, **expected):
    return require_values(summary["findings"], code, **expected)


def missed_goals(summary):
    """Returns the goals that a sweep should have reached and did not, as in "raft.split_vote"."""
    return [f"{each['algorithm']}.{each['goal']}" for each in summary["coverage"]
            if each["demanded"] and each["open"] and not each["runs"]]


def observed_in(summary):
    """Returns the notes on what was observed in any outage of a run."""
    return [note for outage in summary["outages"] for note in outage["observed"]]
