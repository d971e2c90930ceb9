"""Clients and tools for MongoDB.

    mongodb.py set ADDRESSES W READ-CONCERN    a client of a replica set, for the workload `set`
    mongodb.py list-append ADDRESS             a client of a router, for the workload `list-append`
    mongodb.py role ADDRESS                    prints "primary" or "other"
    mongodb.py initiate NAME ADDRESSES         forms a replica set, and succeeds once it has a primary
    mongodb.py shard ADDRESS SHARD...          adds the shards, each as NAME/ADDRESS, and spreads the data over them
"""

import json
import os
import sys
import time
from typing import Any

from mongodb_wire import CommandError, Connection, Document, uuid


def is_primary(connection: Connection) -> bool:
    """Returns whether the server takes itself for the primary."""
    return bool(connection.run("admin", {"isMaster": 1})["ismaster"])


def find_primary(addresses: list[str]) -> Connection:
    """Connects to the first server that takes itself for the primary."""
    for address in addresses:
        try:
            connection = Connection(address, timeout=0.5)
            if is_primary(connection):
                connection.socket.settimeout(None)
                return connection
        except (OSError, CommandError):
            continue
    raise ConnectionRefusedError("there is no primary")


def append(key: int, value: int) -> Document:
    """Returns the command that appends a value to the list with that key."""
    return {"update": "lists", "updates": [{"q": {"_id": key}, "u": {"$push": {"list": value}}, "upsert": True}]}


def read(key: int) -> Document:
    """Returns the command that reads the list with that key."""
    return {"find": "lists", "filter": {"_id": key}}


def list_in(reply: Document) -> list[int]:
    """Returns the list in the reply to `read`."""
    found = reply["cursor"]["firstBatch"]
    return found[0]["list"] if found else []


def serve_set(addresses: str, w: str, read_concern: str) -> None:
    """Keeps the set in one list. Like a driver, it stays with a primary until that reports an error."""
    connection = None
    for line in sys.stdin:
        request = json.loads(line)
        may_have_effect = False
        try:
            connection = connection or find_primary(addresses.split(","))
            if request["f"] == "add":
                may_have_effect = True
                # With the journal, a write is safe from a restart, and only a rollback can lose it.
                write_concern = {"w": int(w) if w.isdigit() else w, "j": True}
                connection.run("test", {**append(0, request["value"]), "writeConcern": write_concern})
                answer: Document = {"type": "ok"}
            else:
                reply = connection.run("test", {**read(0), "readConcern": {"level": read_concern}})
                answer = {"type": "ok", "value": list_in(reply)}
        except (OSError, CommandError) as error:
            connection = None
            answer = {"type": "info" if may_have_effect else "fail", "error": str(error)}
        print(json.dumps(answer), flush=True)


class Session:
    """A session at a router. Its transactions read from snapshots and commit at a majority."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.connection: Connection | None = None
        self.fields: Document = {"lsid": {"id": uuid(os.urandom(16))}, "txnNumber": 0, "autocommit": False}

    def transact(self, steps: list[list[Any]]) -> Document:
        """Runs a transaction, and returns the answer."""
        self.fields["txnNumber"] += 1
        options: Document = {"startTransaction": True, "readConcern": {"level": "snapshot"}}
        results = []
        try:
            for f, key, value in steps:
                reply = self.run("test", {**(append(key, value) if f == "append" else read(key)), **options})
                results.append([f, key, value if f == "append" else list_in(reply)])
                options = {}
        except (OSError, CommandError) as error:
            self.abort()
            return {"type": "fail", "error": str(error)}
        return self.commit(reply["recoveryToken"], results)

    def commit(self, recovery_token: Document, results: list[list[Any]]) -> Document:
        """Repeats the commit until its outcome is known, as the drivers' `withTransaction` does."""
        command = {"commitTransaction": 1, "recoveryToken": recovery_token, "writeConcern": {"w": "majority"}}
        while True:
            try:
                self.run("admin", command)
                return {"type": "ok", "value": results}
            except CommandError as error:
                # With this label, the server says that the transaction has aborted, and may safely be run again.
                if "TransientTransactionError" in error.reply.get("errorLabels", []):
                    return {"type": "fail", "error": f"commit: {error}"}
            except OSError:
                pass
            time.sleep(0.2)

    def abort(self) -> None:
        """Tries to free the locks of the transaction. If that fails, they expire."""
        try:
            self.run("admin", {"abortTransaction": 1})
        except (OSError, CommandError):
            pass

    def run(self, database: str, command: Document) -> Document:
        """Runs a command in the current transaction."""
        try:
            self.connection = self.connection or Connection(self.address, timeout=1)
            return self.connection.run(database, {**command, **self.fields})
        except OSError:
            self.connection = None
            raise


def serve_list_append(address: str) -> None:
    """Runs each request as a transaction."""
    session = Session(address)
    for line in sys.stdin:
        print(json.dumps(session.transact(json.loads(line)["value"])), flush=True)


def print_role(address: str) -> None:
    """Prints whether the server is the primary."""
    print("primary" if is_primary(Connection(address)) else "other")


def initiate(name: str, addresses: str) -> None:
    """Forms a replica set with an election timeout of one second, unless it exists. Fails until it is complete."""
    hosts = addresses.split(",")
    connection = Connection(hosts[0])
    if "setName" not in connection.run("admin", {"isMaster": 1}):
        members = [{"_id": index, "host": host} for index, host in enumerate(hosts)]
        settings = {"electionTimeoutMillis": 1000, "heartbeatIntervalMillis": 300, "catchUpTimeoutMillis": 500}
        connection.run("admin", {"replSetInitiate": {"_id": name, "members": members, "settings": settings}})
    find_primary(hosts)

    # A member of 8.0.23 that is killed just after its initial sync can abort at its next start.
    for host in hosts:
        member = Connection(host)
        state = member.run("admin", {"isMaster": 1})
        if not state["ismaster"] and not state["secondary"]:
            sys.exit(f"{host} has not finished its initial sync")
        member.run("admin", {"fsync": 1})


def shard(address: str, *shards: str) -> None:
    """Adds the shards, and spreads the lists over them by the hashes of their keys."""
    connection = Connection(address)
    for name in shards:
        connection.run("admin", {"addShard": name})
    connection.run("admin", {"enableSharding": "test"})
    connection.run("admin", {"shardCollection": "test.lists", "key": {"_id": "hashed"}})


if __name__ == "__main__":
    COMMANDS: dict[str, Any] = {
        "set": serve_set,
        "list-append": serve_list_append,
        "role": print_role,
        "initiate": initiate,
        "shard": shard,
    }
    try:
        COMMANDS[sys.argv[1]](*sys.argv[2:])
    except (OSError, CommandError) as failure:
        sys.exit(f"error: {failure}")
