"""A client of the lock in Redis's documentation of SET: redis_lock.py LEASE-MS HOST:PORT...

It uses the first of the servers that is no replica, so it follows a promotion.
"""

import json
import socket
import sys
import time
import uuid

lease, *addresses = sys.argv[1:]
# With its first line, a replica refuses the script even if it would not write. That needs Redis 7.
RELEASE = "#!lua\nif redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end return redis.call('del', KEYS[1])"
connections = {}
owner, deadline, is_held = "", 0, False


def call(address: str, *words: str) -> str:
    """Sends a command once. Each of the replies that occur here is one line."""
    if address not in connections:
        connections[address] = socket.create_connection(address.split(":")).makefile("rw", newline="")
    connection = connections[address]
    connection.write(f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words))
    connection.flush()
    return connection.readline().strip()


def execute(command: list[str], success: str, refusal: str, reason: str) -> dict[str, str]:
    for address in addresses:
        reply = call(address, *command)
        if reply == success:
            return {"type": "ok"}
        if reply == refusal:
            return {"type": "fail", "error": reason}
        if not reply.startswith(("-READONLY", "-LOADING")):  # These two refuse a command before it changes anything.
            raise ConnectionError(reply or "the connection was closed")
    return {"type": "fail", "error": "there is no primary"}


for line in sys.stdin:
    f = json.loads(line)["f"]
    try:
        if f == "hold":
            answer = {"type": "ok" if is_held else "fail"}
        elif f == "acquire":
            owner, deadline = uuid.uuid4().hex, time.monotonic() + int(lease) / 1000
            answer = execute(["SET", "lock", owner, "NX", "PX", lease], "+OK", "$-1", "the lock is taken")
        else:
            answer = execute(["EVAL", RELEASE, "1", "lock", owner], ":1", ":0", "the lock was lost")
    except OSError as error:
        connections.clear()
        answer = {"type": "fail" if isinstance(error, ConnectionRefusedError) else "info", "error": str(error)}
    # A program checks its lock and then uses it. This is the check, and the next `hold` is the use.
    is_held = time.monotonic() < deadline
    print(json.dumps(answer), flush=True)
