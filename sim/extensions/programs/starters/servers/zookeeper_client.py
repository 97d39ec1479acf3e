"""A client of ZooKeeper, with the library kazoo.

    zookeeper_client.py BARRIER SERVER...

A server answers a read from its own copy, which may be behind. BARRIER says what the client does
before a read, so that the copy catches up:

    write   It writes to another znode. This needs a quorum, and makes the read linearizable.
    sync    It calls sync. This asks only the leader, which may have been deposed.
    none    It does nothing.
"""
import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException, NoNodeError

import ballast
import ballast_client

BARRIER, *SERVERS = sys.argv[1:]
if BARRIER not in ("write", "sync", "none"):
    sys.exit(f"the first argument is {BARRIER}; expected write, sync or none")
MAX_VALUE_SIZE = 16384
lock = threading.Lock()
client = None


def connection():
    """Returns the client. kazoo connects in the background, and again after each failure."""
    global client
    with lock:
        if client is None:
            client = KazooClient(",".join(SERVERS), timeout=4,
                                 connection_retry={"max_tries": -1, "max_delay": 0.5})
            client.start_async().wait(1)
    if not client.connected:
        raise ballast_client.NotSent("no connection")
    return client


def read(key):
    zookeeper = connection()
    session = zookeeper.client_id
    if BARRIER == "write":
        zookeeper.set("/", b"")
    elif BARRIER == "sync":
        zookeeper.sync(f"/k{key}")
    try:
        value = ballast_client.decode(zookeeper.get(f"/k{key}")[0], MAX_VALUE_SIZE)
    except NoNodeError:
        value = 0
    if zookeeper.client_id != session:
        raise ballast_client.NotSent("the barrier belongs to another session")
    return value


def write(key, value):
    data = ballast_client.encode(value, MAX_VALUE_SIZE)
    try:
        connection().set(f"/k{key}", data)
    except NoNodeError:
        connection().create(f"/k{key}", data)


def delete(key):
    try:
        return connection().delete(f"/k{key}")
    except NoNodeError:
        return False


def watch(key):
    """A server sends the event of a watch before it answers the change. If the connection breaks in
    between, kazoo calls the watcher itself. So the watcher is called once in any case."""
    zookeeper, events = connection(), threading.Semaphore(0)
    zookeeper.ensure_path(f"/watched{key}")
    zookeeper.get(f"/watched{key}", watch=lambda event: events.release())
    zookeeper.set(f"/watched{key}", b"")
    if not events.acquire(timeout=1):
        ballast.fail("a watch misses no change")


ballast_client.serve("zookeeper client", read, write, (KazooException,),
                     delete=delete, watch=watch)
