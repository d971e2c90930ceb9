"""A set in a file, which answers requests on its standard input: embedded.py FILE FLAW

It syncs only its first two elements.
"""

import json
import os
import sys
import time

path, flaw = sys.argv[1:]
file = os.open(path, os.O_RDWR | os.O_CREAT | os.O_APPEND)
elements = [int(word) for word in os.read(file, 1 << 24).split()]
is_restart = bool(elements)
elements = {"hole": elements[1:], "empty": []}.get(flaw, elements)
print("a banner, which is no answer", flush=True)
if flaw == "exit" and is_restart:
    sys.exit("panic: no index" + "\n\tat a frame" * 20)

for number, line in enumerate(sys.stdin):
    request = json.loads(line)
    if request["f"] == "add":
        os.write(file, b"%d\n" % request["value"])
        elements.append(request["value"])
        if len(elements) <= 2:
            os.fsync(file)
    if flaw == "late" and number == 3:
        time.sleep(0.5)
    answer = {"type": "ok", "f": request["f"], "value": elements if request["f"] == "read" else None}
    print(answer if flaw == "repr" else json.dumps(answer), flush=True)
