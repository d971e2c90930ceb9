"""A client of our sharded store for the workloads `list-append` and `bank`: shards.py HOST:PORT,...

An update reads its keys, and then writes them if they have not changed. The keys that it only reads are read by the
second transaction, so only their locks prevent write skew.
"""

import json
import subprocess
import sys
from collections.abc import Sequence
from typing import Any

[endpoints] = sys.argv[1:]
ACCOUNTS, OPENING_BALANCE = range(5), 20


class Unsuccessful(Exception):
    """Has the type of the answer, and the error."""


def transact(operations: list[str], conditions: Sequence[str] = ()) -> list[Any]:
    """Runs a transaction, and returns for each operation the key that it has read, or None."""
    command = ["proofmark", "kv", "--endpoints", endpoints, "--timeout", "1500ms", "txn", "--format", "json"]
    command += [f"--if={condition}" for condition in conditions] + [f"--then={operation}" for operation in operations]
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        # `proofmark kv --help` lists the exit codes.
        had_no_effect = result.returncode in (1, 3, 4) or all(operation.startswith("get") for operation in operations)
        raise Unsuccessful("fail" if had_no_effect else "info", result.stderr.strip())
    return [next(iter(response.get("kvs", [])), None) for response in json.loads(result.stdout)["responses"]]


def read(keys: Sequence[int], default: Any) -> tuple[dict[int, Any], list[str]]:
    """Returns the values of some keys, and the conditions that they have not changed."""
    # A transaction can have 128 operations. Only the last request has more, when nothing changes any more.
    found = [kv for first in range(0, len(keys), 128) for kv in transact([f"get {key}" for key in keys[first:][:128]])]
    conditions = [f"mod {key} = {kv['mod_revision'] if kv else 0}" for key, kv in zip(keys, found)]
    return {key: value_of(kv, default) for key, kv in zip(keys, found)}, conditions


def value_of(kv: Any, default: Any) -> Any:
    return json.loads(kv["value"]) if kv else default


def put(key: int, value: Any) -> str:
    return f"put {key} '{json.dumps(value)}'"


def run_steps(steps: list[list[Any]]) -> list[list[Any]]:
    appended = sorted({key for f, key, _ in steps if f == "append"})
    lists, conditions = read(appended or [key for _, key, _ in steps], [])
    if not appended:
        return [[f, key, lists[key]] for f, key, _ in steps]
    operations = []
    for f, key, value in steps:
        if f == "append":
            lists[key] = lists[key] + [value]
        operations.append(put(key, lists[key]) if f == "append" else f"get {key}")
    results = transact(operations, conditions)
    return [[f, key, value if f == "append" else value_of(kv, [])] for (f, key, value), kv in zip(steps, results)]


def transfer(source: int, target: int, amount: int) -> None:
    balances, conditions = read([source, target], OPENING_BALANCE)
    if balances[source] < amount:
        raise Unsuccessful("fail", "the balance is too low")
    transact([put(source, balances[source] - amount), put(target, balances[target] + amount)], conditions)


def execute(f: str, value: Any) -> Any:
    if f == "txn":
        return run_steps(value)
    if f == "read":
        return read(ACCOUNTS, OPENING_BALANCE)[0]
    transfer(value["from"], value["to"], value["amount"])
    return value


for line in sys.stdin:
    request = json.loads(line)
    try:
        answer = {"type": "ok", "value": execute(request["f"], request["value"])}
    except Unsuccessful as failure:
        answer = dict(zip(["type", "error"], failure.args))
    print(json.dumps(answer), flush=True)
