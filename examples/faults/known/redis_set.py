"""A client of one server of Redis for the workload `set`: redis_set.py HOST PORT"""

import json
import socket
import sys
from typing import TextIO


class Refusal(Exception):
    """An error reply of the server."""


def receive_line(connection: TextIO) -> str:
    """Returns the next line of a reply, without its end."""
    line = connection.readline()
    if not line.endswith("\r\n"):
        raise ConnectionError("the connection was closed")
    if line.startswith("-"):
        raise Refusal(line[1:-2])
    return line[:-2]


def execute(connection: TextIO, f: str, value: int | None) -> dict[str, object]:
    """Sends a request once, and returns the answer."""
    connection.write(f"SADD elements {value}\r\n" if f == "add" else "SMEMBERS elements\r\n")
    connection.flush()
    count = int(receive_line(connection)[1:])
    if f == "add":
        return {"type": "ok"}
    # Each element has a line with its length, and then one with its digits.
    lines = [receive_line(connection) for _ in range(2 * count)]
    return {"type": "ok", "value": [int(line) for line in lines[1::2]]}


def serve(host: str, port: str) -> None:
    """Answers the requests on the standard input, and connects again after an error."""
    connection: TextIO | None = None
    for line in sys.stdin:
        request = json.loads(line)
        try:
            connection = connection or socket.create_connection((host, int(port))).makefile("rw", newline="")
            answer = execute(connection, request["f"], request["value"])
        except (OSError, Refusal) as error:
            answer = {"type": "info" if connection and request["f"] == "add" else "fail", "error": str(error)}
            connection = None
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    serve(*sys.argv[1:])
