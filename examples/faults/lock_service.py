"""A client of our lock service, through `proofmark lock`: lock_service.py HOST:PORT,... LEASE"""

import json
import select
import sys
from subprocess import PIPE, Popen
from typing import Any

endpoints, lease = sys.argv[1:]
# The command prints its sequencer, and echoes its input, and holds the lock until that ends.
COMMAND = ["proofmark", "lock", "lock", "--endpoints", endpoints, "--lease", lease, "--grace", lease]
COMMAND += ["--wait", "500ms", "--timeout", "1s", "--", "sh", "-c", 'echo "$PROOFMARK_SEQUENCER" && exec cat']
holder, is_held = None, False


def acquire() -> dict[str, Any]:
    global holder
    release()
    holder = Popen(COMMAND, stdin=PIPE, stdout=PIPE, stderr=PIPE, bufsize=0)
    sequencer = holder.stdout.readline()
    return {"type": "ok", "value": int(sequencer)} if sequencer else release()


def release() -> dict[str, Any]:
    global holder
    if holder is None:
        return {"type": "fail", "error": "the lock is not held"}
    message = holder.communicate()[1].decode().strip()
    code, holder = holder.returncode, None
    # `proofmark lock --help` lists the exit codes. A release that was not confirmed leaves a warning.
    if code == 0 and not message:
        return {"type": "ok"}
    if code == 75:
        return {"type": "fail", "error": "the lock is taken"}
    return {"type": "info", "error": message.rpartition("\n")[2]}


def is_running() -> bool:
    """Returns whether the command answers. `proofmark lock` stops it when the lease may have ended."""
    try:
        holder.stdin.write(b"?")
    except BrokenPipeError:
        return False
    return bool(select.select([holder.stdout], [], [], 0.2)[0] and holder.stdout.read(1))


for line in sys.stdin:
    f = json.loads(line)["f"]
    answer = acquire() if f == "acquire" else release() if f == "release" else {"type": "ok" if is_held else "fail"}
    # A program checks its lock and then uses it. This is the check, and the next `hold` is the use.
    is_held = holder is not None and is_running()
    print(json.dumps(answer), flush=True)
