"""Passes Ballast's requests to a client library, which reaches the servers over sockets."""
import random
import threading

import ballast


class NotSent(Exception):
    """The request has certainly had no effect, for example because no server could be reached."""


def encode(value, max_size):
    """Returns the bytes to store for a value. Their sizes differ widely, up to about `max_size`."""
    chance = random.Random(value)
    return b"%d " % value + chance.randbytes(int(max_size ** chance.random()) // 2).hex().encode()


def decode(data, max_size):
    """Returns the value that encode() has stored, or -1, which nobody writes, for damaged bytes."""
    digits = data.partition(b" ")[0]
    return int(digits) if digits.isdigit() and data == encode(int(digits), max_size) else -1


def serve(name, read, write, errors, **others):
    """Serves each request in a thread of its own, until the node stops.

    `read(key)` returns an integer, which is 0 for a missing key, and `write(key, value)` stores
    one. `others` are further operations by name, which get the key: `delete` returns whether the
    key existed, and a name of your own, such as `compact`, returns nothing. `administer` instead
    gets an operator's command, the number of its node, and that of the server to ask.

    `errors` is a tuple of the exceptions after which the outcome of a request is unknown. No
    function may repeat an update, because the server might then apply it twice."""
    operations = {"read": read, "write": write, **others}

    def answer(request):
        arguments = {"write": [request.key, request.value],
                     "administer": [request.command, request.value, request.server]
                     }.get(request.operation, [request.key])
        try:
            ballast.reply(request.id, int(operations[request.operation](*arguments) or 0))
        except (NotSent, *errors) as error:
            print(repr(error))
            ballast.reply(request.id, outcome="failed" if isinstance(error, NotSent) else "unknown",
                          reason=repr(error))

    class Client(ballast.Node):
        def on_request(self, request):
            threading.Thread(target=answer, args=[request]).start()

    ballast.serve(Client, name=name, operations=list(operations))
