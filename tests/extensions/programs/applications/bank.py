"""A bank on PostgreSQL: its API, where POST /1/2 moves money from account 1 to 2, or its auditor.

    bank.py POSTGRES_HOST correct|broken|auditor

The broken twin commits the debit and the credit one by one.
"""
import contextlib
import http.server
import json
import os
import sys
import time

import psycopg2

POSTGRES_HOST, ROLE = sys.argv[1:]
ACCOUNTS = 4
TOTAL = 400
idle_connections = []


@contextlib.contextmanager
def transaction():
    """Yields a cursor, and commits. A connection is not used after an error."""
    try:
        connection = idle_connections.pop()
    except IndexError:
        connection = psycopg2.connect(
            host=POSTGRES_HOST, user="postgres", sslmode="disable", gssencmode="disable",
            connect_timeout=2, keepalives_idle=1, keepalives_interval=1, tcp_user_timeout=2000)
        connection.autocommit = ROLE == "broken"
    yield connection.cursor()
    connection.commit()
    idle_connections.append(connection)


class Api(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        source, target = (int(word) % ACCOUNTS for word in self.path.split("/")[1:])
        try:
            with transaction() as cursor:
                # All transfers lock their rows in the same order, and so cannot deadlock.
                for account, change in sorted([(source, -10), (target, 10)]):
                    cursor.execute("UPDATE accounts SET balance = balance + %s WHERE id = %s",
                                   (change, account))
                    sys.stdout.write(f"changed account {account} by {change}\n")
        except psycopg2.Error:
            self.send_response(503)
        else:
            self.send_response(200)
        self.end_headers()


def always(condition, message, details):
    """Does what the function of this name does in the SDK of Antithesis."""
    body = {"assert_type": "always", "condition": condition, "message": message, "details": details}
    with open(os.environ["ANTITHESIS_OUTPUT_DIR"] + "/sdk.jsonl", "a", encoding="utf-8") as file:
        print(json.dumps({"antithesis_assert": body}), file=file)


def audit():
    print("auditing")
    while True:
        with contextlib.suppress(psycopg2.Error), transaction() as cursor:
            cursor.execute("SELECT sum(balance) FROM accounts")
            (total,) = cursor.fetchone()
            always(total == TOTAL, "the total is conserved", {"total": total})
        time.sleep(0.25)


if ROLE == "auditor":
    audit()
else:
    http.server.ThreadingHTTPServer(("", 8080), Api).serve_forever()
