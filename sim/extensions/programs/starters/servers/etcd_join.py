"""Waits until the operator has added this node to the cluster, and prints its etcd's configuration.

    etcd_join.py CONFIG_FILE ADDRESS PEER...

Each membership has a new id, and so needs a data directory of its own. A node that has joined
before starts from its latest directory, unless a peer knows of a membership that nobody has started
yet."""
import json
import pathlib
import socket
import sys
import time

CONFIG, ADDRESS, PEERS = pathlib.Path(sys.argv[1]), sys.argv[2], sys.argv[3:]
HOME = pathlib.Path("/var/lib/etcd")


def members_known_to(peer):
    """A member answers this on its port for peers, even without a quorum."""
    try:
        with socket.create_connection((peer, 2380), timeout=0.5) as connection:
            connection.sendall(b"GET /members HTTP/1.0\r\n\r\n")
            lines = connection.makefile()
            return json.loads(next((line for line in lines if line.startswith("[")), "[]"))
    except (OSError, ValueError):
        return []


def finish(folder, members=()):
    """etcd reads the members only if the directory is new."""
    lines = CONFIG.read_text().splitlines()
    settings = {"data-dir": folder, "initial-cluster-state": "existing"}
    if members:
        settings["initial-cluster"] = ",".join(f"{name_of(each)}={each['peerURLs'][0]}"
                                               for each in members)
    lines = [line for line in lines if line.partition(":")[0] not in settings]
    lines += [f"{key}: {value}" for key, value in settings.items()]
    print("\n".join(lines))
    sys.exit()


def is_own(member):
    return f"//{ADDRESS}:" in member["peerURLs"][0]


def name_of(member):
    return socket.gethostname() if is_own(member) else member.get("name") or f"{member['id']:x}"


while True:
    joined = sorted((log.parent.parent for log in HOME.glob("joined-*/member/wal")),
                    key=lambda folder: int(folder.name.split("-")[1]))
    for members in map(members_known_to, PEERS):
        for own in filter(is_own, members):
            name = f"-{own['id']:x}"
            if not own.get("name") and not any(each.name.endswith(name) for each in joined):
                finish(HOME / f"joined-{len(joined)}{name}", members)
    if joined:
        finish(joined[-1])
    time.sleep(0.2)
