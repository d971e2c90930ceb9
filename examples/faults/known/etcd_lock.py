"""A client of etcd's lock API: etcd_lock.py HOST:PORT TTL-SECONDS trust|verify

Like etcd's own sessions, it uses one lease for all its requests, and renews it in the background. With `verify`, it
checks after each grant that its key still exists, as etcd 3.5 does itself.
"""

import base64
import http.client
import json
import sys
import threading
import time
from typing import Any

ADDRESS = sys.argv[1]
TTL = int(sys.argv[2])
VERIFIES = {"trust": False, "verify": True}[sys.argv[3]]
NAME = base64.b64encode(b"lock").decode()
ERRORS = (OSError, http.client.HTTPException)


def call(connection: http.client.HTTPConnection, method: str, **body: Any) -> dict[str, Any]:
    """Returns the answer of the JSON gateway, which omits fields that are zero or empty."""
    connection.request("POST", f"/v3/{method}", json.dumps(body))
    response = connection.getresponse()
    text = response.read().decode()
    if response.status != 200:
        raise http.client.HTTPException(text.strip())
    return json.loads(text)


class Session:
    """A lease, and the lock that may be attached to it."""

    def __init__(self) -> None:
        self.connection = http.client.HTTPConnection(ADDRESS, timeout=1)
        self.waiting_connection = http.client.HTTPConnection(ADDRESS)
        # The lease is valid at least until then, since its time counts from before the request.
        self.deadline = time.monotonic() + TTL
        self.lease = call(self.connection, "lease/grant", TTL=TTL)["ID"]
        self.key = ""
        self.has_ended = False
        threading.Thread(target=self.keep_alive, daemon=True).start()

    def keep_alive(self) -> None:
        """Renews the lease until the session ends, or until etcd no longer knows the lease."""
        connection = http.client.HTTPConnection(ADDRESS, timeout=TTL / 3)
        sent = time.monotonic()
        while not self.has_ended:
            time.sleep(max(0, sent + TTL / 3 - time.monotonic()))
            sent = time.monotonic()
            try:
                result = call(connection, "lease/keepalive", ID=self.lease).get("result")
            except ERRORS:
                connection.close()  # The next request opens another.
                continue
            if result and "TTL" in result:
                self.deadline = sent + TTL
            elif result:
                self.has_ended = True

    def acquire(self) -> dict[str, Any]:
        """Waits for the lock. The token is the revision of the grant, which `etcdctl lock` calls ETCD_LOCK_REV."""
        grant = call(self.waiting_connection, "lock/lock", name=NAME, lease=self.lease)
        self.key = grant["key"]
        if VERIFIES and "kvs" not in call(self.connection, "kv/range", key=self.key):
            self.has_ended = True
            return {"type": "fail", "error": "the lease ended during the wait"}
        return {"type": "ok", "value": int(grant["header"]["revision"])}

    def hold(self) -> dict[str, Any]:
        """Confirms the lock only while etcd has promised to keep the lease."""
        return {"type": "ok" if not self.has_ended and time.monotonic() < self.deadline else "fail"}

    def release(self) -> dict[str, Any]:
        """Deletes this session's key."""
        call(self.connection, "lock/unlock", key=self.key)
        return {"type": "ok"}


session = None
for line in sys.stdin:
    f = json.loads(line)["f"]
    try:
        if f == "acquire" and (session is None or session.has_ended):
            session = Session()
        answer = getattr(session, f)()
    except ERRORS as error:
        if session:
            session.has_ended = True  # The lease may have a key that we do not know of, so it must expire.
        had_no_effect = isinstance(error, ConnectionRefusedError) or "lease not found" in str(error)
        answer = {"type": "fail" if had_no_effect else "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
