"""A client of Consul's locks, with a new session for each attempt: consul_lock.py HOST:PORT TTL-SECONDS"""

import http.client
import json
import sys
import time
from typing import Any

address, ttl = sys.argv[1:]
connection = http.client.HTTPConnection(address)
session, deadline, is_held = None, 0, False


def put(path: str, body: Any = None) -> Any:
    """Returns the answer, or None if a transaction was rolled back."""
    connection.request("PUT", f"/v1/{path}", json.dumps(body))
    response = connection.getresponse()
    text = response.read().decode()
    if response.status not in (200, 409):
        raise http.client.HTTPException(text.strip())
    return json.loads(text) if response.status == 200 else None


def change_lock(verb: str) -> Any:
    return put("txn", [{"KV": {"Verb": verb, "Key": "lock", "Session": session}}])


for line in sys.stdin:
    f, is_sent = json.loads(line)["f"], False
    try:
        if f == "hold":
            answer = {"type": "ok" if is_held else "fail"}
        elif f == "acquire":
            deadline = time.monotonic() + int(ttl)
            # The default lock-delay of 15 s would only call for longer pauses.
            session = put("session/create", {"TTL": f"{ttl}s", "LockDelay": "0s"})["ID"]
            is_sent = True
            if result := change_lock("lock"):
                answer = {"type": "ok", "value": result["Results"][0]["KV"]["LockIndex"]}
            else:
                answer = {"type": "fail", "error": "the lock is taken"}
        else:
            is_sent = True
            answer = {"type": "ok"} if change_lock("unlock") else {"type": "fail", "error": "the lock was lost"}
    except (OSError, http.client.HTTPException) as error:
        connection.close()  # The next request opens another.
        # A write may be committed in spite of an error, as after "leadership lost while committing log".
        may_take_effect = is_sent and not isinstance(error, ConnectionRefusedError)
        answer = {"type": "info" if may_take_effect else "fail", "error": str(error)}
    # A program checks its lock and then uses it. This is the check, and the next `hold` is the use.
    is_held = time.monotonic() < deadline
    print(json.dumps(answer), flush=True)
