"""The little of the NATS protocol that the client and the reader need. Any client library can take
its place."""
import json
import os
import random
import socket

NO_MESSAGE, NO_STREAM = 10037, 10059


class Refused(OSError):
    """JetStream has answered with an error. `errno` is its code."""


class Connection:
    """A connection to any of the servers. It gets all messages for `inbox`."""

    def __init__(self, servers):
        self.socket = socket.create_connection((random.choice(servers), 4222), timeout=1)
        self.input = self.socket.makefile("rb")
        self.inbox = f"inbox.{os.urandom(8).hex()}"
        self.socket.sendall(f'CONNECT {{"verbose":false}}\r\nSUB {self.inbox} 1\r\n'.encode())

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.input.close()
        self.socket.close()

    def publish(self, subject, body):
        """The body is bytes, or else a request of JetStream's API."""
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.socket.sendall(f"PUB {subject} {self.inbox} {len(data)}\r\n".encode() + data + b"\r\n")

    def receive(self):
        """Returns the words of the next message's first line, and its body."""
        for line in self.input:
            if line.startswith(b"MSG ") and line.endswith(b"\n"):
                words = line.decode().split()
                body = self.input.read(int(words[-1]))
                if len(body) == int(words[-1]):
                    return words, body
        raise ConnectionError("the server has closed the connection")


def ask(servers, subject, body):
    """Returns JetStream's answer. After an OSError, the request may have taken effect."""
    with Connection(servers) as connection:
        connection.publish(subject, body)
        answer = json.loads(connection.receive()[1])
    if "error" in answer:
        raise Refused(answer["error"].get("err_code"), answer["error"].get("description"))
    return answer
