"""Registers in SQLite, for one node in protocol 1: sqlite_store.py JOURNAL_MODE SYNCHRONOUS."""
import json
import os
import sqlite3
import sys


def say(**members):
    os.write(1, f"{json.dumps(members)}\n".encode())


def connect():
    # A killed process may have left a commit in the cache, and nobody may read that yet.
    os.sync()
    db = sqlite3.connect("store.db", isolation_level=None)
    db.executescript(f"""PRAGMA synchronous = {sys.argv[2]}; PRAGMA journal_mode = {sys.argv[1]};
        PRAGMA wal_autocheckpoint = 20;
        CREATE TABLE IF NOT EXISTS writes (request UNIQUE, key, value, padding)""")
    assert db.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
    return db


for event in map(json.loads, sys.stdin):
    if event["event"] == "hello":
        say(protocol=1, name="sqlite", operations=["read", "write"], max_timeout="200ms")
    elif event["event"] == "boot":
        store = connect()
    elif event["event"] == "request" and event["operation"] == "write":
        store.execute("INSERT OR IGNORE INTO writes VALUES (?, ?, ?, ?)",
                      (str(event["request"]), event["key"], event["value"], "x" * 700))
        say(do="reply", request=event["request"])
    elif event["event"] == "request":
        row = store.execute("SELECT value FROM writes WHERE key = ? ORDER BY rowid DESC",
                            (event["key"],)).fetchone()
        say(do="reply", request=event["request"], value=row[0] if row else 0)
