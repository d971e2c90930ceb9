"""A client of RabbitMQ for the workload `total-queue`: rabbitmq_queue.py HOST PORT DELIVERY

The queue is durable. The delivery is `persistent` or `transient`. `enqueue` waits for the broker's confirmation. A
message is acknowledged only after the answer that has it, so a `dequeue` or a `drain` that fails removes nothing.
"""

import contextlib
import functools
import json
import sys
from typing import Any

import pika
from pika.adapters.blocking_connection import BlockingChannel

HOST, PORT, DELIVERY = sys.argv[1:]
PROPERTIES = pika.BasicProperties(delivery_mode={"transient": 1, "persistent": 2}[DELIVERY])
QUEUE = "jobs"
ERRORS = (OSError, pika.exceptions.AMQPError)


@functools.cache
def connect() -> BlockingChannel:
    """Returns the channel to the broker, and opens it if there is none."""
    channel = pika.BlockingConnection(pika.ConnectionParameters(HOST, int(PORT), heartbeat=0)).channel()
    channel.confirm_delivery()
    channel.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "classic"})
    return channel


def disconnect(channel: BlockingChannel | None) -> None:
    """Closes the connection, so that the broker delivers its unacknowledged messages again."""
    connect.cache_clear()
    if channel is not None:
        with contextlib.suppress(*ERRORS):
            channel.connection.close()


def take(channel: BlockingChannel, most: int) -> dict[int, int]:
    """Returns the values of waiting messages by their delivery tags, and does not acknowledge them."""
    messages: dict[int, int] = {}
    while len(messages) < most:
        delivery, _, body = channel.basic_get(QUEUE)
        if delivery is None:
            break
        messages[delivery.delivery_tag] = int(body)
    return messages


def answer(**fields: Any) -> None:
    """Writes an answer."""
    print(json.dumps(fields), flush=True)


def serve(f: str, value: int | None) -> None:
    """Executes a request, and answers it."""
    channel = None
    try:
        channel = connect()
        if f == "enqueue":
            # The broker also confirms a message that reaches no queue, unless it is mandatory.
            channel.basic_publish("", QUEUE, str(value), PROPERTIES, mandatory=True)
            answer(type="ok")
            return
        messages = take(channel, 1 if f == "dequeue" else sys.maxsize)
    except ERRORS as error:
        disconnect(channel)
        answer(type="info" if f == "enqueue" and channel is not None else "fail", error=type(error).__name__)
        return
    values = list(messages.values())
    answer(type="ok", value=values if f == "drain" else next(iter(values), None))
    try:
        for tag in messages:
            channel.basic_ack(tag)
    except ERRORS:
        disconnect(channel)


for line in sys.stdin:
    request = json.loads(line)
    serve(request["f"], request["value"])
