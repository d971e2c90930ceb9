"""A client of Redis with Sentinel for the workload `set`: redis_sentinel.py SENTINEL-HOST SENTINEL-PORT

It asks its Sentinel for the master before each request. Libraries ask only when they connect, so they stay with a
former master for at least as long.
"""

import functools
import io
import json
import socket
import sys

Address = tuple[str, int]


class Refusal(Exception):
    """An error reply of a server."""


@functools.cache
def connect(address: Address) -> io.TextIOWrapper:
    """Returns the connection to a server, and opens it if there is none."""
    return socket.create_connection(address).makefile("rw", newline="")


def receive(connection: io.TextIOWrapper) -> list[str]:
    """Reads a reply, and returns the values in it. None of the values that occur here has a line break."""
    line = connection.readline()
    if not line.endswith("\r\n"):
        raise ConnectionError("the connection was closed")
    kind, text = line[0], line[1:-2]
    if kind == "-":
        raise Refusal(text)
    if kind == "*":
        return [value for _ in range(int(text)) for value in receive(connection)]
    if kind == "$":
        value = connection.read(int(text) + 2)
        if not value.endswith("\r\n"):
            raise ConnectionError("the connection was closed")
        return [value[:-2]]
    return [text]


def call(address: Address, command: str) -> list[str]:
    """Sends a command once, and returns the values of its reply."""
    connection = connect(address)
    connection.write(command + "\r\n")
    connection.flush()
    return receive(connection)


def execute(sentinel: Address, f: str, value: int | None) -> dict[str, object]:
    """Executes a request on the server that the Sentinel takes for the master, and returns the answer."""
    may_have_effect = False
    try:
        host, port = call(sentinel, "SENTINEL get-master-addr-by-name test")
        master = (host, int(port))
        if call(master, "ROLE")[0] != "master":
            return {"type": "fail", "error": "the server is a replica"}
        if f == "read":
            return {"type": "ok", "value": [int(element) for element in call(master, "SMEMBERS elements")]}
        may_have_effect = True
        call(master, f"SADD elements {value}")
        return {"type": "ok"}
    except (OSError, Refusal) as error:
        connect.cache_clear()
        return {"type": "info" if may_have_effect else "fail", "error": str(error)}


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps(execute((sys.argv[1], int(sys.argv[2])), request["f"], request["value"])), flush=True)
