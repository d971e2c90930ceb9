"""A client of etcd's JSON gateway for the workload `set`, with a key for each element: etcd_set.py HOST:PORT"""

import base64
import http.client
import json
import sys
from typing import Any

connection = http.client.HTTPConnection(sys.argv[1])


def encode(text: str) -> str:
    """Returns a key as the gateway expects it."""
    return base64.b64encode(text.encode()).decode()


def call(method: str, **body: Any) -> dict[str, Any]:
    """Returns the answer of the gateway, which omits fields that are empty."""
    connection.request("POST", f"/v3/kv/{method}", json.dumps(body))
    response = connection.getresponse()
    text = response.read().decode()
    if response.status != 200:
        raise http.client.HTTPException(text.strip())
    return json.loads(text)


for line in sys.stdin:
    request = json.loads(line)
    try:
        if request["f"] == "add":
            call("put", key=encode(str(request["value"])))
            answer = {"type": "ok"}
        else:
            found = call("range", key=encode("\0"), range_end=encode("\0"), keys_only=True).get("kvs", [])
            answer = {"type": "ok", "value": [int(base64.b64decode(pair["key"])) for pair in found]}
    except (OSError, http.client.HTTPException) as error:
        connection.close()  # The next request opens another.
        had_no_effect = request["f"] == "read" or isinstance(error, ConnectionRefusedError)
        answer = {"type": "fail" if had_no_effect else "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
