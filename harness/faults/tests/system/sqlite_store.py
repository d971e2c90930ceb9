"""A set in SQLite, which answers requests on its standard input: sqlite_store.py FILE SYNCHRONOUS"""

import json
import sqlite3
import sys

database = sqlite3.connect(sys.argv[1], isolation_level=None)
database.execute(f"PRAGMA synchronous = {sys.argv[2]}")
database.execute("PRAGMA journal_mode = WAL")
database.execute("CREATE TABLE IF NOT EXISTS elements (element)")
for line in sys.stdin:
    request = json.loads(line)
    elements = None
    if request["f"] == "add":
        database.execute("INSERT INTO elements VALUES (?)", [request["value"]])
    else:
        elements = [row[0] for row in database.execute("SELECT * FROM elements")]
    print(json.dumps({"type": "ok", "value": elements}), flush=True)
