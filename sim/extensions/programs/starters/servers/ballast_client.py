"""Passes Ballast's requests to a client library, which reaches the servers over sockets."""
import threading

import ballast


class NotSent(Exception):
    """The request has certainly had no effect, for example because no server could be reached."""


def serve(name, read, write, errors):
    """Serves each request in a thread of its own, until the node stops.

    `read(key)` returns an integer, which is 0 for a missing key, and `write(key, value)` stores
    one. `errors` is a tuple of the exceptions after which the outcome of a request is unknown.
    Neither function may repeat a write, because the server might then apply it twice."""
    def answer(request):
        try:
            if request.operation == "read":
                ballast.reply(request.id, read(request.key))
            else:
                write(request.key, request.value)
                ballast.reply(request.id)
        except (NotSent, *errors) as error:
            print(repr(error))
            ballast.reply(request.id, outcome="failed" if isinstance(error, NotSent) else "unknown")

    class Client(ballast.Node):
        def on_request(self, request):
            threading.Thread(target=answer, args=[request]).start()

    ballast.serve(Client, name=name, operations=["read", "write"])
