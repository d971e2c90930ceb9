"""A server that keeps a set in SQLite, and its client for the workload `set`.

    sqlite_set.py server ADDRESS FILE JOURNAL-MODE SYNCHRONOUS    a server with these values of the two pragmas
    sqlite_set.py client ADDRESS                                  a client

Each connection carries one request and its answer, as the lines that a client reads and prints.
"""

import json
import socket
import sqlite3
import sys
from collections.abc import Callable
from contextlib import suppress


def parse(address: str) -> tuple[str, int]:
    """Returns the host and the port of an address."""
    host, port = address.split(":")
    return host, int(port)


def execute(database: sqlite3.Connection, f: str, value: int | None) -> dict[str, object]:
    """Executes a request as one transaction, and returns the answer after its commit."""
    if f == "add":
        database.execute("INSERT INTO elements VALUES (?)", (value,))
        return {"type": "ok"}
    return {"type": "ok", "value": [element for (element,) in database.execute("SELECT element FROM elements")]}


def run_server(address: str, file: str, journal_mode: str, synchronous: str) -> None:
    """Answers one connection after the other. An error of SQLite ends the server."""
    # Without an isolation level, Python begins no transactions, so each statement commits.
    database = sqlite3.connect(file, isolation_level=None)
    database.execute(f"PRAGMA synchronous = {synchronous}")
    database.execute(f"PRAGMA journal_mode = {journal_mode}")
    database.execute("CREATE TABLE IF NOT EXISTS elements (element INTEGER PRIMARY KEY)")
    listener = socket.create_server(parse(address))
    print(f"SQLite {sqlite3.sqlite_version} serves with {journal_mode=} and {synchronous=}", flush=True)
    while True:
        with suppress(OSError), listener.accept()[0] as connection, connection.makefile("rw") as stream:
            line = stream.readline()
            if line.endswith("\n"):
                request = json.loads(line)
                print(json.dumps(execute(database, request["f"], request["value"])), file=stream)


def run_client(address: str) -> None:
    """Passes each request on the standard input to the server once, and prints the answer."""
    for line in sys.stdin:
        may_have_effect = False
        try:
            with socket.create_connection(parse(address)) as connection, connection.makefile() as stream:
                may_have_effect = json.loads(line)["f"] == "add"
                connection.sendall(line.encode())
                reply = stream.readline()
            if not reply.endswith("\n"):
                raise ConnectionError("the connection was closed")
            answer = json.loads(reply)
        except OSError as error:
            answer = {"type": "info" if may_have_effect else "fail", "error": str(error)}
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    COMMANDS: dict[str, Callable[..., None]] = {"server": run_server, "client": run_client}
    COMMANDS[sys.argv[1]](*sys.argv[2:])
