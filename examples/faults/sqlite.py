"""A set in SQLite, which answers requests on its standard input: sqlite.py FILE SYNCHRONOUS"""

import json
import sqlite3
import sys

# Without an isolation level, each statement commits.
database = sqlite3.connect(sys.argv[1], isolation_level=None)
database.execute(f"PRAGMA synchronous = {sys.argv[2]}")
database.execute("PRAGMA journal_mode = WAL")
database.execute("PRAGMA wal_autocheckpoint = 50")  # Lets crashes meet checkpoints.
database.execute("CREATE TABLE IF NOT EXISTS elements (element INTEGER PRIMARY KEY)")

for line in sys.stdin:
    request = json.loads(line)
    answer = {"type": "ok"}
    if request["f"] == "add":
        database.execute("INSERT INTO elements VALUES (?)", [request["value"]])
    else:
        answer["value"] = [element for (element,) in database.execute("SELECT element FROM elements")]
    print(json.dumps(answer), flush=True)
