"""A client of Consul's key-value store for the workload `register`: consul_register.py HOST:PORT default|consistent"""

import http.client
import json
import sys
from typing import Any

connection = http.client.HTTPConnection(sys.argv[1])
READ_QUERY = {"default": "raw", "consistent": "raw&consistent"}[sys.argv[2]]


def call(method: str, path: str, body: str = "") -> Any:
    """Returns the answer as JSON, or None if the key does not exist."""
    connection.request(method, f"/v1/kv/{path}", body)
    response = connection.getresponse()
    text = response.read().decode()
    if response.status not in (200, 404):
        raise http.client.HTTPException(text.strip())
    return json.loads(text) if response.status == 200 else None


for line in sys.stdin:
    request = json.loads(line)
    try:
        if request["f"] == "read":
            answer = {"type": "ok", "value": call("GET", f"{request['key']}?{READ_QUERY}")}
        else:
            answer = {"type": "ok" if call("PUT", str(request["key"]), str(request["value"])) else "info"}
    except (OSError, http.client.HTTPException) as error:
        connection.close()  # The next request opens another.
        had_no_effect = request["f"] == "read" or isinstance(error, ConnectionRefusedError)
        answer = {"type": "fail" if had_no_effect else "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
