"""A server of one set, and its client. The variable FLAW plants a flaw in one of them."""

import json
import os
import signal
import socket
import socketserver
import sys
import threading
import time

role, address, directory = sys.argv[1:]
host, port = address.split(":")
# While the file after the colon exists, a restarted server refuses updates.
flaw, _, load = os.environ["FLAW"].partition(":")
path = os.path.join(directory, "set")
failed: list[int] = []


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        for line in self.rfile:
            request = json.loads(line)
            if os.path.exists(os.path.join(directory, "poison")):
                print("poisoned", flush=True)
                os._exit(3)
            if failed:
                answer = {"type": "fail", "error": "the disk has failed"}
            elif flaw == "follows":
                answer = {"type": "fail", "error": "not the leader"}
            elif request["f"] == "add":
                append(request["value"])
                answer = {"type": "ok"}
            else:
                # Only reads after the quiet time are slow. If all were, no read would succeed in the recovery.
                if flaw == "dawdles" and time.time() - os.path.getmtime(path) > 0.4:
                    time.sleep(1.2)
                with open(path) as file:
                    answer = {"type": "ok", "value": [int(line) for line in file if line.endswith("\n")]}
            if is_restart and (flaw == "read-only" or os.path.exists(load)) and request["f"] == "add":
                answer = {"type": "info", "error": "read-only"}
            self.wfile.write(json.dumps(answer).encode() + b"\n")


def append(value: int) -> None:
    """Stores an element. After an error of the disk, the server ends, or refuses all further requests."""
    try:
        os.write(log, b"%d\n" % value)
        if flaw != "never-syncs":
            os.fdatasync(log)
    except OSError:
        if flaw != "stays-failed":
            os._exit(4)
        failed.append(value)
        raise


def stop(*_: object) -> None:
    """Stops gracefully, which takes longer than a short fault."""
    time.sleep(0.3)
    open(path + ".clean", "w").close()
    os._exit(0)


def starve() -> None:
    """Computes at the lowest priority on the first processor, as long as the file of the load exists."""
    os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    os.nice(19)
    while os.path.exists(load):
        pass


if role == "server":
    is_restart = os.path.exists(path)
    forgets = flaw == "forgets" or flaw == "needs-stop" and not os.path.exists(path + ".clean")
    log = os.open(path, os.O_CREAT | os.O_WRONLY | os.O_APPEND | (os.O_TRUNC if forgets else 0))
    if flaw == "checks" and is_restart:
        sys.exit("the data is damaged")
    if flaw == "checks":
        # A corruption needs data, and on a busy machine the log may have little or none.
        with open(path + ".header", "w") as header:
            header.write("header" * 1000)
    if os.path.exists(path + ".clean"):
        os.remove(path + ".clean")
    signal.signal(signal.SIGTERM, stop)
    print(f"process {os.getpid()} has opened its data", flush=True)
    socketserver.ThreadingTCPServer.allow_reuse_address = True
    listener = socketserver.ThreadingTCPServer((host, int(port)), Handler)
    if flaw == "yields" and is_restart:
        # A thread cannot get its priority back.
        starving = threading.Thread(target=starve)
        starving.start()
        starving.join()
    listener.serve_forever()

server = socket.create_connection((host, int(port))).makefile("rw")
seen = None
for line in sys.stdin:
    try:
        server.write(line)
        server.flush()
        answer = server.readline()
    except OSError:
        answer = ""
    if not answer and flaw == "clings":
        answer = '{"type": "info"}\n'
    if not answer:
        sys.exit("the server has closed the connection")
    if flaw in ("hangs", "crashes") and not os.path.exists(path):
        open(path, "w").close()
        time.sleep(600 if flaw == "hangs" else 0)
        sys.exit(1)
    if flaw in ("lags", "starves") and "value" in json.loads(answer):
        # A read lacks the latest element or all, unless the set is as it was at this client's previous read.
        elements, previous = json.loads(answer)["value"], seen
        seen = elements
        stale = elements[:-1] if flaw == "lags" else []
        answer = json.dumps({"type": "ok", "value": elements if elements == previous else stale}) + "\n"
    if flaw == "dawdles" and "value" in json.loads(answer):
        answer = " " * 2_000_000 + answer
    if flaw == "chatters":
        answer = "connected\n" + answer
    if flaw == "floods":
        answer = "x" * 40_000_000 + answer
    print(answer, end="", flush=True)
