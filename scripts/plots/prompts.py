"""Reads the requests of an inference run from its trace."""
import json
import os
from dataclasses import dataclass

from data import NoData, present


@dataclass
class Prompt:
    """A request. Times are seconds, and None if the run ended before."""
    sent: float
    prompt: int         # tokens
    answer: int
    cached: int = 0
    server: str = ""    # the node that computed the prompt
    first: float = None
    last: float = None
    failed: bool = False


def facts(folder):
    advice = "run with --trace facts, and with a --trace-cap above the number of records"
    path = os.path.join(folder, "trace.jsonl")
    if not os.path.exists(path):
        raise NoData(f"inference: {path} is missing; {advice}")
    with open(present(path), encoding="utf-8") as file:
        if json.loads(next(file))["left_out"]:
            raise NoData(f"inference: {path} has gaps; {advice}")
        yield from (json.loads(line) for line in file if '"what":"stated"' in line)


def read(folder):
    """Returns the requests, and {server: [(time, change of the requests that it was sent)]}."""
    requests, changes, holder = {}, {}, {}
    for fact in facts(folder):
        name, at, fields = fact["name"], fact["time"] / 1e9, fact.get("fields", {})
        key = str(fields.get("request"))
        if name == "invoked":
            requests[key] = Prompt(at, fields["value"], fields["expected"])
        elif name in ("routed", "ended"):
            ticket = fact["node"], fact["incarnation"], fields["ticket"]
            if ticket in holder:
                changes[holder.pop(ticket)].append((at, -1))
            if name == "routed":
                holder[ticket] = f"n{fields['endpoint']}"
                changes.setdefault(holder[ticket], []).append((at, 1))
        elif request := requests.get(key):
            if name == "prefilled":
                request.cached, request.server = fields["cached"], fact["node"]
            elif name == "first_token_seen":
                request.first = at
            elif name == "returned":
                request.last, request.failed = at, fields["outcome"] != "ok"
    if not changes:
        raise NoData(f"inference: the trace in {folder} has no routed request; use --trace facts")
    return list(requests.values()), changes
