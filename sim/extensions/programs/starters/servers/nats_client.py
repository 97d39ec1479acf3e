"""A client of NATS JetStream. The value of a key is the last message of its subject.

    nats_client.py SERVER...
"""
import base64
import sys

import ballast_client
import nats_api

SERVERS = sys.argv[1:]
MAX_VALUE_SIZE = 4096


def has_messages(key):
    """NO_MESSAGE alone is not certain: jsMsgGetRequest, in NATS's server/jetstream_api.go, answers
    any error of its store so."""
    answer = nats_api.ask(SERVERS, "$JS.API.STREAM.INFO.keys", {"subjects_filter": f"k.{key}"})
    return bool(answer["state"].get("subjects"))


def read(key):
    try:
        answer = nats_api.ask(SERVERS, "$JS.API.STREAM.MSG.GET.keys", {"last_by_subj": f"k.{key}"})
    except nats_api.Refused as error:
        if error.errno == nats_api.NO_MESSAGE and not has_messages(key):
            return 0
        raise
    data = base64.b64decode(answer["message"].get("data", ""))
    return ballast_client.decode(data, MAX_VALUE_SIZE)


def write(key, value):
    nats_api.ask(SERVERS, f"k.{key}", ballast_client.encode(value, MAX_VALUE_SIZE))


def purge(key, keep):
    request = {"filter": f"k.{key}", "keep": keep}
    return nats_api.ask(SERVERS, "$JS.API.STREAM.PURGE.keys", request).get("purged", 0)


def delete(key):
    return purge(key, keep=0) > 0


def trim(key):
    """Removes the key's older values."""
    purge(key, keep=1)


ballast_client.serve("nats client", read, write, (OSError,), delete=delete, trim=trim)
