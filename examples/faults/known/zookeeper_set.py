"""A client of ZooKeeper for the workload `set`, with a znode for each element: zookeeper_set.py HOST:PORT,..."""

import json
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

PREFIX = "element-"

client = KazooClient(sys.argv[1], connection_retry={"max_tries": -1, "max_delay": 0.5})
client.start(timeout=None)
for line in sys.stdin:
    request = json.loads(line)
    try:
        if request["f"] == "add":
            client.create(f"/{PREFIX}{request['value']}")
            answer = {"type": "ok"}
        else:
            client.sync("/")
            names = [name for name in client.get_children("/") if name.startswith(PREFIX)]
            answer = {"type": "ok", "value": [int(name.removeprefix(PREFIX)) for name in names]}
    except KazooException as error:
        answer = {"type": "fail" if request["f"] == "read" else "info", "error": repr(error)}
    print(json.dumps(answer), flush=True)
