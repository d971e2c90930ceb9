"""A client of ZooKeeper's lock recipe, as Kazoo implements it: zookeeper_lock.py HOST:PORT,... SESSION-SECONDS"""

import json
import sys
from typing import Any

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException, LockTimeout

hosts, session_timeout = sys.argv[1:]


def connect() -> tuple[KazooClient, Any, list[str]]:
    """Returns a new session, its lock, and a list that is empty until its connection breaks."""
    client, changes = KazooClient(hosts, timeout=float(session_timeout)), []
    client.start(timeout=None)
    client.add_listener(changes.append)
    return client, client.Lock("/lock"), changes


client, lock, troubles = connect()
is_held = False
for line in sys.stdin:
    f = json.loads(line)["f"]
    try:
        if f == "hold":
            answer = {"type": "ok" if is_held else "fail"}
        elif f == "acquire":
            # After an error, the session may own a node that we do not know of. Ending the session deletes it.
            if troubles or lock.is_acquired:
                client.stop()
                client.close()
                client, lock, troubles = connect()
            if not lock.acquire(timeout=0.5):
                raise LockTimeout
            # The fencing token is the sequence number that ZooKeeper appends to the node's name.
            answer = {"type": "ok", "value": int(lock.node[-10:])}
        else:
            answer = {"type": "ok" if lock.release() else "fail"}
    except LockTimeout:
        answer = {"type": "fail", "error": "the lock is taken"}
    except KazooException as error:
        troubles.append(error)
        answer = {}
    if troubles and f != "hold":  # Kazoo retries, also in a new session, so its result proves nothing then.
        answer = {"type": "info", "error": "the connection or the session was lost"}
    # A program checks its lock and then uses it. This is the check, and the next `hold` is the use.
    is_held = not troubles
    print(json.dumps(answer), flush=True)
