"""A client of a cluster of PostgreSQL servers for the workload `set`: patroni_set.py HOST:PORT,HOST:PORT...

libpq finds the primary, and the client stays with it until a request fails.
"""

import functools
import json
import sys

import psycopg2

URL = f"postgresql://test@{sys.argv[1]}/postgres?target_session_attrs=primary&connect_timeout=2&sslmode=disable"
# A restarted primary shows commits that no standby has confirmed, and synchronous mode does not promise to keep those.
# So a read also writes to the log, which makes it wait for the synchronous standby, if there is one.
READ = "SELECT array(SELECT element FROM elements), pg_logical_emit_message(true, 'read', '')"


@functools.cache
def connect() -> psycopg2.extensions.connection:
    """Returns the connection to the primary, and opens it if there is none."""
    connection = psycopg2.connect(URL)
    connection.autocommit = True
    return connection


def execute(f: str, value: int | None) -> dict[str, object]:
    """Executes a request as one transaction, and returns the answer."""
    may_have_effect = False
    try:
        cursor = connect().cursor()
        if f == "read":
            cursor.execute(READ)
            return {"type": "ok", "value": cursor.fetchone()[0]}
        may_have_effect = True
        cursor.execute("INSERT INTO elements VALUES (%s)", (value,))
        return {"type": "ok"}
    except psycopg2.Error as error:
        connect.cache_clear()
        return {"type": "info" if may_have_effect else "fail", "error": str(error).partition("\n")[0]}


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps(execute(request["f"], request["value"])), flush=True)
