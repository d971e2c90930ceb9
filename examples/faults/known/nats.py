"""A client of NATS JetStream and its tools. The set is the stream `set`, with one record for each element.

    nats.py client ADDRESS [NAME]   a client for the workload `set`; with a name, it reads only that server's replica
    nats.py create ADDRESS COUNT    creates the stream with that many replicas
    nats.py role ADDRESS NAME       prints "leader" if the server of that name leads the stream, and else "other"
"""

import json
import os
import socket
import sys
from contextlib import closing
from typing import Any


class Refused(Exception):
    """An error in a reply of JetStream, or a request to which nobody listens."""


class Connection:
    """A connection to one server. Its methods raise OSError if it breaks or is silent for a second."""

    def __init__(self, address: str) -> None:
        self.address = address
        host, port = address.split(":")
        self.socket = socket.create_connection((host, int(port)), timeout=1)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.subscriptions = 0
        options = {"verbose": False, "user": "test", "pass": "test", "headers": True, "no_responders": True}
        self.send(f"CONNECT {json.dumps(options)}")

    def close(self) -> None:
        """Closes the connection, which ends its subscriptions."""
        self.input.close()
        self.socket.close()

    def send(self, *lines: str) -> None:
        """Sends lines of the protocol."""
        self.socket.sendall("".join(f"{line}\r\n" for line in lines).encode())

    def subscribe(self, subject: str) -> None:
        """Listens to a subject until the connection is closed."""
        self.subscriptions += 1
        self.send(f"SUB {subject} {self.subscriptions}")

    def receive(self) -> tuple[list[str], bytes]:
        """Returns the words of the next message's first line, and its payload."""
        while line := self.input.readline():
            words = line.decode().split()
            if words[0] == "PING":
                self.send("PONG")
            elif words[0] == "MSG":
                return words, self.input.read(int(words[-1]) + 2)[:-2]
            elif words[0] == "HMSG":
                # Our records have no headers, so this is a status.
                raise Refused(self.input.read(int(words[-1]) + 2).decode().strip())
        raise ConnectionResetError("the server has closed the connection")

    def request(self, subject: str, body: Any = None) -> dict[str, Any]:
        """Sends a request once, and returns the reply."""
        payload = "" if body is None else json.dumps(body)
        inbox = new_inbox()
        self.subscribe(inbox)
        self.send(f"PUB {subject} {inbox} {len(payload)}", payload)
        reply = json.loads(self.receive()[1])
        if "error" in reply:
            raise Refused(reply["error"]["description"])
        return reply


def new_inbox() -> str:
    """Returns a subject that nobody else uses."""
    return f"_INBOX.{os.urandom(8).hex()}"


def create_consumer(connection: Connection, replica: str | None) -> dict[str, Any]:
    """Creates a temporary consumer on the server of that name, or on any, and returns its description."""
    # JetStream puts each consumer on a random server, whose replica it then reads.
    for _ in range(10):
        config = {"deliver_subject": new_inbox(), "ack_policy": "none", "mem_storage": True, "num_replicas": 1}
        created = connection.request("$JS.API.CONSUMER.CREATE.set", {"stream_name": "set", "config": config})
        if replica is None or created["cluster"].get("leader") == replica:
            return created
    raise Refused("all consumers were put on other servers")


def has_finished(address: str, consumer: str, received: int) -> bool:
    """Returns whether a consumer has no records left, and has sent no more than the client has received."""
    with closing(Connection(address)) as connection:
        state = connection.request(f"$JS.API.CONSUMER.INFO.set.{consumer}")
    return state["num_pending"] == 0 and state["delivered"]["consumer_seq"] == received


def read(connection: Connection, replica: str | None) -> list[int]:
    """Returns all records of the stream, through a temporary consumer."""
    created = create_consumer(connection, replica)
    # The delivery begins with the subscription. Without a subscriber, the consumer soon expires.
    connection.subscribe(created["config"]["deliver_subject"])
    elements = []
    pending = created["num_pending"]
    while pending:
        try:
            words, payload = connection.receive()
        except TimeoutError:
            # A server may announce more records than it then delivers.
            if has_finished(connection.address, created["name"], len(elements)):
                break
            raise
        elements.append(int(payload))
        # The last part of a record's reply subject is the number of records after it.
        pending = int(words[3].rpartition(".")[2])
    # JetStream promises "at least once": a record that a partition has delayed can reach two leaders in turn.
    return list(dict.fromkeys(elements))


def serve(address: str, replica: str | None = None) -> None:
    """Answers the requests on the standard input. Each has a new connection, so no late message can confuse it."""
    for line in sys.stdin:
        request = json.loads(line)
        may_have_effect = False
        try:
            with closing(Connection(address)) as connection:
                if request["f"] == "add":
                    may_have_effect = True
                    connection.request("set", request["value"])
                    answer: dict[str, Any] = {"type": "ok"}
                else:
                    answer = {"type": "ok", "value": read(connection, replica)}
        except (OSError, Refused) as error:
            answer = {"type": "info" if may_have_effect else "fail", "error": str(error)}
        print(json.dumps(answer), flush=True)


def create(address: str, count: str) -> None:
    """Creates the stream, unless it exists."""
    config = {"name": "set", "subjects": ["set"], "storage": "file", "num_replicas": int(count)}
    Connection(address).request("$JS.API.STREAM.CREATE.set", config)


def print_role(address: str, name: str) -> None:
    """Prints whether the server leads the stream."""
    leader = Connection(address).request("$JS.API.STREAM.INFO.set")["cluster"].get("leader")
    print("leader" if leader == name else "other")


if __name__ == "__main__":
    COMMANDS: dict[str, Any] = {"client": serve, "create": create, "role": print_role}
    try:
        COMMANDS[sys.argv[1]](*sys.argv[2:])
    except (OSError, Refused) as failure:
        sys.exit(f"error: {failure}")
