"""A client of PostgreSQL, with the library psycopg2.

    postgres_client.py PRIMARY
"""
import sys

import psycopg2

import ballast_client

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
    return row[0] if row else 0


def write(key, value):
    execute("INSERT INTO registers VALUES (%s, %s)"
            " ON CONFLICT (key) DO UPDATE SET value = excluded.value", key, value)


ballast_client.serve("postgres client", read, write, (psycopg2.Error,))
