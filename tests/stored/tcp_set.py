#!/usr/bin/env -S python3 -S
"""A set of integers over TCP: `node ADDRESS FILE` serves it, and `client ADDRESS` speaks the client protocol.

With MEMORY=volatile, the node loses the set at a restart. It syncs only if a file `syncs` lies beside the program.
"""

import json
import os
import socket
import sys
import threading

role, address, *rest = sys.argv[1:]
host, port = address.split(":")
syncs = os.path.exists(os.path.join(os.path.dirname(sys.argv[0]), "syncs"))


def node(path: str) -> None:
    log = os.open(path, os.O_CREAT | os.O_WRONLY | os.O_APPEND)
    if os.environ["MEMORY"] == "volatile":
        os.ftruncate(log, 0)
    if syncs:
        os.fsync(os.open(os.path.dirname(path), os.O_RDONLY))

    listener = socket.create_server((host, int(port)))
    while True:
        threading.Thread(target=serve, args=(listener.accept()[0], log, path)).start()


def serve(connection: socket.socket, log: int, path: str) -> None:
    """Adds the element in a line, unless that is `null`, and answers with a line of all elements."""
    with connection:
        line = connection.makefile("rb").readline()
        if not line.endswith(b"\n"):
            return
        if line != b"null\n":
            os.write(log, line)

        with open(path) as file:
            elements = [int(stored) for stored in file if stored.endswith("\n")]
        if syncs:
            os.fsync(log)
        connection.sendall(json.dumps(elements).encode() + b"\n")


def answer(request: dict) -> dict:
    try:
        with socket.create_connection((host, int(port))) as connection:
            connection.sendall(json.dumps(request["value"]).encode() + b"\n")
            elements = json.loads(connection.makefile().readline())
    except (OSError, ValueError) as error:
        return {"type": "info", "error": str(error)}

    if request["f"] == "add":
        return {"type": "ok"}
    # The faults begin after the first success. That is thus an `add`, and a kill has something to lose.
    return {"type": "ok", "value": elements} if elements else {"type": "fail", "error": "the set is empty"}


if role == "node":
    node(*rest)
else:
    for line in sys.stdin:
        print(json.dumps(answer(json.loads(line))), flush=True)
