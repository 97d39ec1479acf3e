"""A shop that keeps its orders in PostgreSQL, and counts them in Redis."""
import contextlib
import http.server
import json
import os
import sys
import urllib.request

import psycopg2
import redis


def query(statement):
    connection = psycopg2.connect(host="db", user="postgres", connect_timeout=2,
                                  tcp_user_timeout=2000)
    with contextlib.closing(connection), connection, connection.cursor() as cursor:
        cursor.execute("SET synchronous_commit = %s", [os.environ.get("SYNCHRONOUS_COMMIT", "on")])
        cursor.execute(statement)
        return [row[0] for row in cursor] if cursor.description else []


class Api(http.server.BaseHTTPRequestHandler):
    def answer(self, orders):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(orders).encode())

    def do_GET(self):
        self.answer(query("SELECT id FROM orders"))

    def do_POST(self):
        redis.Redis("cache", socket_timeout=1).incr("orders")
        self.answer(query("INSERT INTO orders VALUES (gen_random_uuid()) RETURNING id"))


def ask(body=None):
    with urllib.request.urlopen("http://api:8000/", body, timeout=5) as answer:
        return json.load(answer)


def check():
    """Places an order, and looks for all that the shop has confirmed so far."""
    with open("/tmp/confirmed", "a+", encoding="utf-8") as file:
        print(*ask(b""), file=file, flush=True)
        file.seek(0)
        confirmed = {line.strip() for line in file if len(line) == 37 and "\0" not in line}
    lost = confirmed - set(ask())
    sys.exit(f"{len(lost)} confirmed orders are lost" if lost else 0)


if sys.argv[1] == "migrate":
    query("CREATE TABLE IF NOT EXISTS orders (id text PRIMARY KEY)")
elif sys.argv[1] == "check":
    check()
else:
    http.server.ThreadingHTTPServer(("", 8000), Api).serve_forever()
