"""A client of PostgreSQL for the workload `list-append`: postgresql.py HOST PORT ISOLATION-LEVEL"""

import json
import sys
from typing import Any

import psycopg2

host, port, isolation = sys.argv[1:]
APPEND = "INSERT INTO lists VALUES (%s, %s) ON CONFLICT (key) DO UPDATE SET list = lists.list || excluded.list"
connection = None


def execute(cursor: Any, f: str, key: int, value: Any) -> list[Any]:
    if f == "append":
        cursor.execute(APPEND, (key, [value]))
        return [f, key, value]
    cursor.execute("SELECT list FROM lists WHERE key = %s", (key,))
    row = cursor.fetchone()
    return [f, key, row[0] if row else []]


for line in sys.stdin:
    is_committing = False
    try:
        if connection is None or connection.closed:
            connection = psycopg2.connect(host=host, port=port, user="test", dbname="postgres", sslmode="disable")
            connection.set_session(isolation_level=isolation)
        cursor = connection.cursor()
        steps = [execute(cursor, *step) for step in json.loads(line)["value"]]
        is_committing = True
        connection.commit()
        answer = {"type": "ok", "value": steps}
    except psycopg2.Error as error:
        # Nothing is committed without COMMIT. After it, only a serialization failure (40001) proves a rollback.
        had_no_effect = not is_committing or error.pgcode == "40001"
        answer = {"type": "fail" if had_no_effect else "info", "error": str(error).partition("\n")[0]}
        if connection is not None:
            try:
                connection.rollback()
            except psycopg2.Error:
                connection.close()
    print(json.dumps(answer), flush=True)
