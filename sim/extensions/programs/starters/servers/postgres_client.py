"""A client of PostgreSQL, with the library psycopg2.

    postgres_client.py PRIMARY
"""
import sys

import psycopg2

import ballast_client

MAX_VALUE_SIZE = 65536
MAINTENANCE = ["VACUUM registers", "CHECKPOINT", "SELECT pg_switch_wal()", "VACUUM FULL registers"]
idle_connections = []


def take_connection():
    try:
        return idle_connections.pop()
    except IndexError:
        pass
    try:
        connection = psycopg2.connect(host=sys.argv[1], user="postgres", connect_timeout=2,
                                      sslmode="disable", gssencmode="disable")
    except psycopg2.Error as error:
        raise ballast_client.NotSent(error) from error
    connection.autocommit = True
    return connection


def execute(statement, *values):
    """Returns the first row of the result, or None. A connection is not used after an error."""
    connection = take_connection()
    cursor = connection.cursor()
    cursor.execute(statement, values)
    row = cursor.fetchone() if cursor.description else None
    idle_connections.append(connection)
    return row


def read(key):
    row = execute("SELECT value FROM registers WHERE key = %s", key)
    return ballast_client.decode(row[0].encode(), MAX_VALUE_SIZE) if row else 0


def write(key, value):
    execute("INSERT INTO registers VALUES (%s, %s)"
            " ON CONFLICT (key) DO UPDATE SET value = excluded.value",
            key, ballast_client.encode(value, MAX_VALUE_SIZE).decode())


def delete(key):
    return execute("DELETE FROM registers WHERE key = %s RETURNING key", key) is not None


def maintain(key):
    """The rarer keys get the statements that write the most."""
    execute(MAINTENANCE[min(key // 2, len(MAINTENANCE) - 1)])


ballast_client.serve("postgres client", read, write, (psycopg2.Error,),
                     delete=delete, maintain=maintain)
