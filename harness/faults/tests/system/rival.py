"""Keeps the first processor busy for a while, and then removes a file."""

import os
import sys
import time

os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
end = time.monotonic() + 2.5
while time.monotonic() < end:
    pass
os.remove(sys.argv[1])
