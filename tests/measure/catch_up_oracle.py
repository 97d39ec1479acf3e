"""Recomputes catch_up_time from a trace, by its definition in the guide."""


def catch_up_time(trace, summary, members, group):
    end, round_trip = summary["time"], summary["round_trip_ns"]
    lives = waits_by_life(trace, end, members, group)
    return max((caught_up_at(until, waits, round_trip) - since
                for waits in lives for _, since, until in waits), default=None)


def caught_up_at(now, waits, round_trip):
    """Returns when a node that gets an entry now has caught up. For each entry, `waits` has the
    time of its commit, and those from and until which the node lacked it."""
    while later := [until for commit, since, until in waits
                    if commit < now - round_trip and since <= now < until]:
        now = max(later)
    return now


def waits_by_life(trace, end, members, group):
    trace = [each for each in trace if each["node"] in members]
    stated = {each["name"] for each in trace if each["what"] == "stated"}
    if stated & {"committed", "executed", "write_acknowledged"}:
        return of_ordered_log(trace, end, members, group)
    if "instance_executed" in stated:
        return of_unordered_log(trace, end, members, "instance_executed", "value")
    return of_unordered_log(trace, end, members, "decided", "slot")


def of_unordered_log(trace, end, members, fact, key):
    """Looks at each entry and each incarnation. The nodes must keep their entries in a crash."""
    learnt = {}  # The keys are the entry and then the node.
    for each in trace:
        if each["what"] == "stated" and each["name"] == fact:
            learnt.setdefault(each["fields"][key], {}).setdefault(each["node"], each["time"])
    lives = []
    for node in members:
        boots, crashes = ([each["time"] for each in trace if (each["node"], each["what"]) == (
            node, what)] for what in ("booted", "crashed"))
        lives += [[(min(times.values()), max(min(times.values()), start),
                    min(times.get(node, end), stop)) for times in learnt.values()]
                  for start, stop in zip(boots, crashes + [end])]
    return lives


def of_ordered_log(trace, end, members, group):
    """Looks at each committed entry and each incarnation. An entry is known by index and term."""
    commits, lives, writes, elections = {}, [], [], []
    for node in members:
        log, applied = {}, 0
        for record in (each for each in trace if each["node"] == node):
            what, now, fields = record["what"], record["time"], record.get("fields", {})
            fact = record["name"] if what == "stated" else None
            index = fields.get("index", fields.get("slot", fields.get("last_kept")))
            installs = fact == "snapshot_installed" or fields.get("taken_over")
            if what == "booted":
                lives.append({"start": now, "end": end, "states": [], "installs": set()})
                if group.get("algorithm") == "viewstamped_replication":  # It has no disk.
                    log, applied = {}, 0
            elif what == "crashed":
                lives[-1]["end"] = now
            elif fact in ("appended", "truncated"):
                if index <= max(log, default=0):  # A leader may commit ahead of its own disk.
                    applied = min(applied, index)
                log = {i: term for i, term in log.items() if i <= index}
                log |= {index: fields["term"]} if fact == "appended" else {}
            elif installs:
                log, applied = {}, index
                lives[-1]["installs"].add(now)
            elif fact in ("committed", "executed"):
                applied = index
                commits[now, index] = log.get(index, "none")
            else:
                if fact == "write_acknowledged":
                    writes.append((now, index, fields["written_in"], fields["epoch"]))
                elif fact == "elected":
                    elections.append((now, fields["term"], log))
                continue
            lives[-1]["states"].append((now, log, applied))
    firsts = []
    for (time, index), term in sorted(commits.items()):
        if not firsts or index > firsts[-1][1]:
            firsts.append((time, index, term))

    def loss_of(index, written_in, epoch):
        return min((now for now, term, log in elections
                    if term > epoch and log.get(index) != written_in), default=end)
    entries = [(commit, end) for commit in firsts]
    entries += [(write[:3], loss_of(*write[1:])) for write in writes]

    def wait(life, commit, lost_at):
        since, began = max(commit[0], life["start"]), None
        last, states = (since, since), life["states"]
        for now, log, applied in states[sum(each[0] <= since for each in states) - 1:]:
            needed = commit
            if began is not None and now in life["installs"]:
                needed = max(each for each in firsts if each[0] <= now)
            if applied < needed[1] and log.get(needed[1]) != needed[2]:
                began = since
            elif began is not None:
                last, began = (began, min(now, lost_at)), None
        return commit[0], *(last if began is None else (began, min(life["end"], lost_at)))
    return [[wait(life, *entry) for entry in entries] for life in lives]
