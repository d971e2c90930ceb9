"""A client of our store for the workload `cas-register`, through `proofmark kv`: store.py HOST:PORT,..."""

import json
import subprocess
import sys
from typing import Any

[endpoints] = sys.argv[1:]


def execute(f: str, key: int, value: Any) -> dict[str, Any]:
    if f == "read":
        arguments = ["get", key, "--raw"]
    elif f == "write":
        arguments = ["put", key, value]
    else:
        arguments = ["put", key, value[1], "--if-value", value[0]]
    command = ["proofmark", "kv", "--endpoints", endpoints, "--timeout", "1s", *map(str, arguments)]
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    # `proofmark kv --help` lists the exit codes.
    code = result.returncode
    if f == "read" and code in (0, 1):
        return {"type": "ok", "value": int(result.stdout) if code == 0 else None}
    if code == 0:
        return {"type": "ok"}
    if code == 1:
        return {"type": "fail", "error": "the value differs"}
    return {"type": "fail" if f == "read" or code in (3, 4) else "info", "error": result.stderr.strip()}


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps(execute(request["f"], request["key"], request["value"])), flush=True)
