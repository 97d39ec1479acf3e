"""Elects a leader by a key with a lease in etcd.

    lease.py ETCD_HOST correct|broken

The broken twin leads until etcd says that its lease is gone, which it never hears in a partition.
"""
import base64
import http.client
import json
import queue
import sys
import threading
import time

ETCD_HOST, TWIN = sys.argv[1:]
KEY = base64.b64encode(b"leader").decode()
LEASE_SECONDS = 2
SAFE_SECONDS = 1.5  # The rest of the lease allows for clocks of different speeds.


def etcd(path, **request):
    """Returns etcd's answer, or an empty one if there is none."""
    connection = http.client.HTTPConnection(ETCD_HOST, 2379, timeout=1)
    try:
        connection.request("POST", f"/v3/{path}", json.dumps(request))
        return json.load(connection.getresponse())
    except (OSError, ValueError, http.client.HTTPException):
        return {}
    finally:
        connection.close()


def acquire():
    """Returns the lease with which this process has created the key, or None."""
    lease = etcd("lease/grant", TTL=LEASE_SECONDS).get("ID")
    if lease is None:
        return None
    answer = etcd("kv/txn", compare=[{"key": KEY, "target": "CREATE", "create_revision": 0}],
                  success=[{"request_put": {"key": KEY, "lease": lease}}])
    return lease if answer.get("succeeded") else None


def renew(lease, deadlines, resigned):
    """Puts each new deadline into the queue. It counts from the request, not from the answer."""
    while not resigned.wait(0.4):
        sent_at = time.monotonic()
        if result := etcd("lease/keepalive", ID=lease).get("result"):
            deadlines.put(sent_at + SAFE_SECONDS if "TTL" in result else sent_at)
        else:
            print("could not renew the lease")


def lead(lease, deadline):
    deadlines, resigned = queue.Queue(), threading.Event()
    threading.Thread(target=renew, args=(lease, deadlines, resigned)).start()
    print("took over")
    while (left := deadline - time.monotonic()) > 0:
        try:
            deadline = deadlines.get(timeout=None if TWIN == "broken" else left)
        except queue.Empty:
            break
    print("resigned")
    resigned.set()


def campaign():
    print("campaigning")
    while True:
        deadline = time.monotonic() + SAFE_SECONDS
        lease = acquire()
        if lease and time.monotonic() < deadline:
            lead(lease, deadline)
        time.sleep(0.5)


campaign()
