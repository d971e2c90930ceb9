#!/usr/bin/env -S python3 -S
"""`node FILE MEMORY` serves a set of integers on its standard input. If MEMORY is `volatile`, a restart loses it."""

import json
import os
import struct
import sys

_, path, memory = sys.argv[1:]
log = os.open(path, os.O_CREAT | os.O_WRONLY | os.O_APPEND)
if memory == "volatile":
    os.ftruncate(log, 0)

for line in sys.stdin:
    request = json.loads(line)
    answer: dict = {"type": "ok"}
    if request["f"] == "add":
        # Records of eight bytes never cross a page, so a kill cannot tear one.
        os.write(log, struct.pack(">q", request["value"]))
    else:
        with open(path, "rb") as file:
            answer["value"] = [element for (element,) in struct.iter_unpack(">q", file.read())]
    print(json.dumps(answer), flush=True)
