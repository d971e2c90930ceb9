"""A client of NATS JetStream for the workload `kafka`: nats_log.py ADDRESS

Each key is a subject of the stream `log`, and the offset of a record is its sequence number in that stream. The client
keeps its own positions, as a consumer of Kafka does. `nats_log.py ADDRESS REPLICAS` only creates the stream.
"""

import base64
import json
import sys
from contextlib import closing
from typing import Any

from known.nats import Connection, Refused

# The most records of one key that a poll returns.
BATCH = 8


def fetch(connection: Connection, key: int, offset: int, most: int) -> list[list[int]]:
    """Returns the offsets and the values of the records of a key, from an offset on."""
    records: list[list[int]] = []
    while len(records) < most:
        try:
            reply = connection.request("$JS.API.STREAM.MSG.GET.log", {"seq": offset, "next_by_subj": f"log.{key}"})
        except Refused as error:
            if str(error) == "no message found":
                break
            raise
        records.append([reply["message"]["seq"], int(base64.b64decode(reply["message"]["data"]))])
        offset = records[-1][0] + 1
    return records


def execute(connection: Connection, positions: dict[int, int], f: str, value: Any) -> Any:
    """Executes a request, and returns its result. The positions change only if it succeeds."""
    if f == "send":
        [[_, key, record]] = value
        return [["send", key, [connection.request(f"log.{key}", record)["seq"], record]]]
    if f == "read":
        return [["poll", {key: fetch(connection, key, 1, sys.maxsize) for key in value}]]
    if f == "rewind":
        positions.clear()
        positions.update(dict.fromkeys(value, 1))
        return value
    polled = {key: fetch(connection, key, offset, BATCH) for key, offset in positions.items()}
    positions.update({key: records[-1][0] + 1 for key, records in polled.items() if records})
    return [["poll", polled]]


def serve(address: str) -> None:
    """Answers the requests on the standard input. Each has a new connection, so no late message can confuse it."""
    positions: dict[int, int] = {}
    for line in sys.stdin:
        request = json.loads(line)
        may_have_effect = False
        try:
            with closing(Connection(address)) as connection:
                may_have_effect = request["f"] == "send"
                answer = {"type": "ok", "value": execute(connection, positions, request["f"], request["value"])}
        except (OSError, Refused) as error:
            answer = {"type": "info" if may_have_effect else "fail", "error": str(error)}
        print(json.dumps(answer), flush=True)


def create(address: str, replicas: str) -> None:
    """Creates the stream, unless it exists."""
    config = {"name": "log", "subjects": ["log.*"], "storage": "file", "num_replicas": int(replicas)}
    try:
        Connection(address).request("$JS.API.STREAM.CREATE.log", config)
    except (OSError, Refused) as error:
        sys.exit(f"error: {error}")


if len(sys.argv) == 2:
    serve(sys.argv[1])
else:
    create(*sys.argv[1:])
