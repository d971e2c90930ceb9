"""A client of a quorum queue of RabbitMQ for the workload `set`: rabbitmq_set.py HOST PORT [FILE]

A quorum queue promises to deliver each confirmed message at least once, and that is what the workload checks. `add`
publishes a message and waits for its confirmation. `read` moves the waiting messages into the file, which all clients
share, and returns the numbers in it. Without a file, this program only declares the queue.
"""

import functools
import json
import sys

import pika
from pika.adapters.blocking_connection import BlockingChannel

QUEUE = "elements"


@functools.cache
def connect() -> BlockingChannel:
    """Returns the channel to the broker, and opens it if there is none."""
    channel = pika.BlockingConnection(pika.ConnectionParameters(sys.argv[1], int(sys.argv[2]), heartbeat=0)).channel()
    channel.confirm_delivery()
    return channel


def consume(channel: BlockingChannel, path: str) -> list[int]:
    """Appends each waiting message to the file before it acknowledges it, and returns the set in the file."""
    with open(path, "a+b", buffering=0) as file:
        while True:
            delivery, _, body = channel.basic_get(QUEUE)
            if delivery is None:
                break
            file.write(body + b"\n")
            channel.basic_ack(delivery.delivery_tag)
        file.seek(0)
        # Another client may be writing the last line.
        return sorted({int(line) for line in file.read().split(b"\n")[:-1]})


def execute(f: str, value: int | None, path: str) -> dict[str, object]:
    """Executes a request, and returns the answer."""
    may_have_effect = False
    try:
        channel = connect()
        if f == "read":
            return {"type": "ok", "value": consume(channel, path)}
        may_have_effect = True
        # The broker also confirms a message that reaches no queue, unless it is mandatory.
        channel.basic_publish("", QUEUE, str(value), pika.BasicProperties(delivery_mode=2), mandatory=True)
        return {"type": "ok"}
    except (OSError, pika.exceptions.AMQPError) as error:
        connect.cache_clear()
        return {"type": "info" if may_have_effect else "fail", "error": type(error).__name__}


if len(sys.argv) == 3:
    connect().queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
else:
    for line in sys.stdin:
        request = json.loads(line)
        print(json.dumps(execute(request["f"], request["value"], sys.argv[3])), flush=True)
