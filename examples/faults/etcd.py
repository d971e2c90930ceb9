"""A client of etcd's JSON gateway for the workload `cas-register`.

Usage: etcd.py HOST:PORT linearizable|serializable [TIMEOUT_IN_SECONDS]
"""

import base64
import http.client
import json
import sys
from typing import Any

address, reads, *timeout = sys.argv[1:]
is_serializable = {"linearizable": False, "serializable": True}[reads]
connection = http.client.HTTPConnection(address, timeout=float(timeout[0]) if timeout else None)


def encode(number: int) -> str:
    return base64.b64encode(str(number).encode()).decode()


def call(method: str, **body: Any) -> dict[str, Any]:
    connection.request("POST", f"/v3/kv/{method}", json.dumps(body))
    response = connection.getresponse()
    text = response.read().decode()
    if response.status != 200:
        raise http.client.HTTPException(text.strip())
    return json.loads(text)  # The gateway omits fields that are false or empty.


def execute(f: str, key: str, value: Any) -> dict[str, Any]:
    if f == "read":
        found = call("range", key=key, serializable=is_serializable).get("kvs")
        return {"type": "ok", "value": int(base64.b64decode(found[0]["value"])) if found else None}
    if f == "write":
        call("put", key=key, value=encode(value))
        return {"type": "ok"}
    compare = {"key": key, "target": "VALUE", "result": "EQUAL", "value": encode(value[0])}
    put = {"request_put": {"key": key, "value": encode(value[1])}}
    if call("txn", compare=[compare], success=[put]).get("succeeded"):
        return {"type": "ok"}
    return {"type": "fail", "error": "the value differs"}


for line in sys.stdin:
    request = json.loads(line)
    try:
        answer = execute(request["f"], encode(request["key"]), request["value"])
    except (OSError, http.client.HTTPException) as error:
        connection.close()  # The next request opens another.
        # Once a write was sent, it may be committed whatever etcd answers, as after "request timed out".
        had_no_effect = request["f"] == "read" or isinstance(error, ConnectionRefusedError)
        answer = {"type": "fail" if had_no_effect else "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
