"""A client of MariaDB and Galera for the workloads `list-append` and `register`: mariadb.py HOST PORT ISOLATION-LEVEL

Each request is one transaction on the table `test.data`. A list is stored as text, with commas between its elements.
"""

import json
import sys
from typing import Any

import pymysql
from pymysql.cursors import Cursor

APPEND = "INSERT INTO test.data VALUES (%s, %s) ON DUPLICATE KEY UPDATE v = CONCAT(v, ',', VALUES(v))"
WRITE = "INSERT INTO test.data VALUES (%s, %s) ON DUPLICATE KEY UPDATE v = VALUES(v)"
# ER_LOCK_DEADLOCK, which is also how Galera reports a transaction that lost its certification.
ROLLED_BACK = 1213


def execute(cursor: Cursor, f: str, key: int, value: int | None) -> Any:
    """Runs an operation on a register or a step of a transaction, and returns its result."""
    if f in ("append", "write"):
        cursor.execute(APPEND if f == "append" else WRITE, (key, str(value)))
        return value
    cursor.execute("SELECT v FROM test.data WHERE k = %s", (key,))
    row = cursor.fetchone()
    if f == "read":
        return int(row[0]) if row else None
    return [int(element) for element in row[0].split(",")] if row else []


def transact(connection: pymysql.Connection, request: dict[str, Any]) -> dict[str, Any]:
    """Runs a request as a transaction, and returns the answer."""
    is_committing = False
    try:
        if not connection.open:
            connection.connect()
        connection.begin()
        cursor = connection.cursor()
        if request["f"] == "txn":
            result = [[f, key, execute(cursor, f, key, value)] for f, key, value in request["value"]]
        else:
            result = execute(cursor, request["f"], request["key"], request["value"])
        is_committing = True
        connection.commit()
        return {"type": "ok", "value": result}
    except pymysql.Error as error:
        # Nothing is committed without COMMIT. The next BEGIN would commit what is open, so the rollback is needed.
        if connection.open:
            connection.rollback()
        had_no_effect = not is_committing or error.args[0] == ROLLED_BACK
        return {"type": "fail" if had_no_effect else "info", "error": str(error)}


def main() -> None:
    """Answers the requests on the standard input."""
    host, port, isolation = sys.argv[1:]
    set_isolation = f"SET SESSION TRANSACTION ISOLATION LEVEL {isolation}"
    connection = pymysql.connect(host=host, port=int(port), user="test", init_command=set_isolation, defer_connect=True)
    for line in sys.stdin:
        print(json.dumps(transact(connection, json.loads(line))), flush=True)


if __name__ == "__main__":
    main()
