"""A node that makes some system calls at its first start, and then waits: calls.py CASE DIRECTORY SHARED

Each case is a function. It starts with a durable file `f` that contains `old`, and may return a text for the test.
A number may follow its name, so that several nodes can run it.
"""

import ctypes
import errno
import itertools
import mmap
import os
import select
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable

case, directory, shared = sys.argv[1:]
libc = ctypes.CDLL(None, use_errno=True)
os.chdir(directory)


def opened(name: str = "f", flags: int = 0) -> int:
    return os.open(name, os.O_RDWR | flags)


def writes() -> None:
    file, source = opened(), os.open(__file__, os.O_RDONLY)
    os.write(file, b"1")
    os.writev(file, [b"2", b"3"])
    os.pwrite(file, b"4", 9)
    os.pwritev(file, [b"5"], 0)
    os.pwritev(file, [b"6"], -1)
    os.pwrite(opened(flags=os.O_APPEND), b"7", 0)
    os.sendfile(opened(), source, 0, 5)
    os.copy_file_range(source, file, 5, 0, 1)
    reader, writer = os.pipe()
    os.write(writer, b"8")
    os.splice(reader, file, 1, offset_dst=2)


def copies() -> None:
    """Writes through more descriptors than get their own filters, and through copies of them."""
    os.dup2(opened(), 900)
    os.write(900, b"1")
    os.write(libc.dup(900), b"2")
    os.write(os.dup(900), b"3")
    for offset in range(100):
        file = opened(f"n{offset}", os.O_CREAT)
        os.write(file, b"x")
    os.fsync(os.open(".", os.O_RDONLY))


def sizes() -> None:
    os.posix_fallocate(opened(), 0, 5000)
    os.ftruncate(opened(), 2)
    os.truncate("f", 1)
    opened(flags=os.O_TRUNC)


def names() -> None:
    os.mkdir("d")
    inner = os.open("d", os.O_RDONLY)
    os.link("f", "g", dst_dir_fd=inner)
    os.symlink("f", "s", dir_fd=inner)
    os.mkfifo("p")
    os.mkdir("e", dir_fd=inner)
    os.rmdir("d/e/")
    opened(os.path.join(directory, "d/../n"), os.O_CREAT)
    assert libc.syscall(316, -100, b"n", -100, b"f", 2) == 0  # renameat2 with RENAME_EXCHANGE
    os.rename("g", "../f", src_dir_fd=inner, dst_dir_fd=inner)
    os.unlink("f")


def syncs() -> None:
    file = opened()
    os.write(file, b"n")
    os.fdatasync(file)
    os.write(file, b"e")
    thread = threading.Thread(target=os.fsync, args=[os.dup(file)])
    thread.start()
    thread.join()
    os.write(file, b"w")


def child() -> None:
    subprocess.run(["sh", "-c", "printf new >g && sync g . && printf er >>g"], check=True)


def dsync() -> None:
    os.write(opened(flags=os.O_DSYNC), b"n")
    os.pwritev(opened(), [b"e"], 1, os.RWF_SYNC)
    os.pwrite(opened(), b"w", 2)


def syncfs() -> None:
    os.rename("f", "g")
    os.write(opened("g"), b"new")
    assert libc.syncfs(opened("g")) == 0
    os.unlink("g")


def mapped() -> None:
    memory = mmap.mmap(opened(), 3)
    memory[:2] = b"ne"
    memory.flush()
    memory[2:] = b"w"


def hostile() -> None:
    """Syncs a mapping, while its file and the thread have a name that is hard to parse in /proc."""
    name = b"\xff) (\nTgid: 1 "
    assert libc.prctl(15, name) == 0  # PR_SET_NAME, which new threads inherit
    os.link("f", name)
    memory = mmap.mmap(os.open(name, os.O_RDWR), 3)
    memory[:2] = b"ne"
    thread = threading.Thread(target=memory.flush)
    thread.start()
    thread.join()
    memory[2:] = b"w"


def relinked() -> None:
    memory = mmap.mmap(opened(), 3)
    os.link("f", "g")
    os.unlink("f")
    os.fsync(os.open(".", os.O_RDONLY))
    memory[:] = b"new"
    memory.flush()


def unnamed() -> None:
    file = opened(".", os.O_TMPFILE)
    os.write(file, b"new")
    os.fsync(file)
    os.write(file, b"er")
    os.link(f"/proc/self/fd/{file}", "g", src_dir_fd=file, follow_symlinks=True)
    os.fsync(os.open(".", os.O_RDONLY))


def dsync_elsewhere() -> None:
    os.write(opened(), b"bad")
    os.pwrite(opened(flags=os.O_DSYNC), b"new", mmap.PAGESIZE)


def msync_elsewhere() -> None:
    os.truncate("f", mmap.PAGESIZE + 3)
    memory = mmap.mmap(opened(), 0)
    memory[:3] = b"bad"
    memory[-3:] = b"new"
    memory.flush(mmap.PAGESIZE, 3)


def msync_private() -> None:
    os.write(opened(), b"new")
    mmap.mmap(opened(), 3, mmap.MAP_PRIVATE).flush()


def syncfs_elsewhere() -> None:
    os.write(opened(), b"new")
    assert libc.syncfs(os.memfd_create("other")) == 0


def rename_from_outside() -> None:
    path = os.path.join(shared, "new")
    os.write(opened(path, os.O_CREAT), b"new")
    os.rename(path, "f")


def rename_unsynced() -> None:
    parent = os.open(".", os.O_RDONLY)
    announce("")
    while True:
        with open("t", "x") as file:
            file.write("new")
        os.rename("t", "f")
        os.fsync(parent)


def rename_and_fdatasync() -> None:
    rename_and(os.fdatasync)


def rename_and_fsync() -> None:
    rename_and(os.fsync)


def rename_and(sync: Callable[[int], None]) -> None:
    """Renames a clean file and syncs it, again and again."""
    file = opened()
    announce("")
    for old, new in itertools.cycle(["fg", "gf"]):
        os.rename(old, new)
        sync(file)


def sector() -> None:
    os.write(opened(), b"new")


def fills() -> None:
    """Waits until the disk is almost full, and then tries several ways to use space."""
    probe, reserved, sparse = (opened(name, os.O_CREAT) for name in ["probe", "reserved", "sparse"])
    assert libc.fallocate(reserved, 1, ctypes.c_long(0), ctypes.c_long(3)) == 0  # FALLOC_FL_KEEP_SIZE
    os.ftruncate(sparse, 1 << 16)
    announce("")
    while libc.fallocate(probe, 0, ctypes.c_long(os.path.getsize("probe")), ctypes.c_long(100)) == 0:
        time.sleep(0.005)

    attempt("create", lambda: os.mknod("g"))
    attempt("append", lambda: os.write(opened("g"), bytes(100)))
    attempt("append", lambda: os.write(opened("g", os.O_APPEND), b"new"))
    attempt("create", lambda: os.mknod("h"))
    attempt("hole", lambda: os.write(sparse, b"new"))
    attempt("reserved", lambda: os.write(reserved, b"new"))
    attempt("overwrite", lambda: os.write(opened(), b"new"))
    os.truncate("g", 0)
    attempt("freed", lambda: os.write(sparse, b"new"))


def retries() -> None:
    """Syncs a store again after an error. A store is no call, so only the syncs can fail."""
    file = opened()
    memory = mmap.mmap(file, 3)
    announce("")
    for written in itertools.cycle([b"new", b"old"]):
        memory[:] = written
        if libc.fsync(file) != 0:
            os.fsync(file)
            print("the retry has", "kept" if memory[:] == written else "lost", flush=True)
        time.sleep(0.005)


def attempt(name: str, call: Callable[[], object]) -> None:
    try:
        result = call() or "ok"
    except OSError as error:
        result = errno.errorcode[error.errno]
    print("attempt", name, result, flush=True)


def uring(entries: int = 1) -> str:
    libc.syscall(425, entries, ctypes.create_string_buffer(120))
    return errno.errorcode[ctypes.get_errno()]


def large_ring() -> str:
    return uring(256)


def libuv_epoll(entries: int = 256) -> str:
    with open("libuv.so.1", "w+b", buffering=0) as library:
        library.write(b"x")
        with mmap.mmap(library.fileno(), 1, access=mmap.ACCESS_COPY):
            return uring(entries)


def libuv_files() -> str:
    return libuv_epoll(64)


def signals() -> str:
    received = []
    signal.signal(signal.SIGRTMIN + 1, lambda *_: received.append("received"))
    os.kill(os.getpid(), signal.SIGRTMIN + 1)
    return " ".join(received)


def outside() -> None:
    os.fsync(opened(os.path.join(shared, "data"), os.O_CREAT))


def passes() -> None:
    sender, _receiver = socket.socketpair()
    socket.send_fds(sender, [b"x"], [opened(flags=os.O_DSYNC)])


def replaces() -> None:
    """Replaces `f` by a file with the next number, again and again."""
    announce("")
    for number in range(10**9):
        file = opened("t", os.O_CREAT | os.O_TRUNC)
        os.write(file, b"%d" % number)
        os.fsync(file)
        os.close(file)
        print("synced", number, flush=True)
        os.rename("t", "f")
        print("renamed", number, flush=True)
        time.sleep(0.005)


def errors() -> None:
    """Logs the errors of writes and syncs."""
    announce("")
    file = opened(flags=os.O_APPEND)
    while True:
        for name, call in [("write", lambda: os.write(file, b"x")), ("sync", lambda: os.fdatasync(file))]:
            try:
                call()
            except OSError as error:
                print(name, errno.errorcode[error.errno], flush=True)
        time.sleep(0.002)


def clocks() -> None:
    """Logs how far the clocks have moved since the start, in hours. It waits until deadlines on both."""
    wall, monotonic, lock, last = time.time(), time.monotonic(), threading.Lock(), None
    lock.acquire()
    timer = libc.timerfd_create(time.CLOCK_MONOTONIC, 0)
    announce("")
    while True:
        time.sleep(0.005)
        lock.acquire(timeout=0.005)
        deadline = divmod(time.monotonic_ns() + 5_000_000, 10**9)
        assert libc.timerfd_settime(timer, 1, (ctypes.c_long * 4)(0, 0, *deadline), None) == 0
        select.select([timer], [], [])
        of_child = int(subprocess.run(["date", "+%s"], capture_output=True).stdout)
        by_vdso, by_kernel = (ctypes.c_long * 2)(), (ctypes.c_long * 2)()
        assert libc.gettimeofday(by_vdso, None) == 0 and 0 <= by_vdso[1] < 10**6
        assert libc.syscall(228, time.CLOCK_REALTIME, by_kernel) == 0  # clock_gettime
        walls = (time.time(), libc.time(None), by_vdso[0], by_kernel[0], of_child)
        now = (hours(time.monotonic(), monotonic), *(hours(it, wall) for it in walls))
        if now != last:
            print("hours", *now, flush=True)
        last = now
        # A plan waits for these lines, since it cannot tell numbers apart.
        if min(now) > 0:
            print("all clocks are ahead", flush=True)
        elif max(now[1:]) < 0:
            print("the wall clock is behind", flush=True)


def deadlines() -> None:
    """Waits in several ways for a time of the wall clock, and logs whether that has come when the wait ends."""

    def read_timer(flags: int, deadline: int) -> str:
        timer = libc.timerfd_create(time.CLOCK_REALTIME, 0)
        os.dup(timer)
        assert libc.timerfd_settime(timer, flags, (ctypes.c_long * 4)(0, 0, deadline, 0), None) == 0
        started.release()
        try:
            return str(int.from_bytes(os.read(timer, 8), sys.byteorder))
        except OSError as error:
            return errno.errorcode[error.errno]

    def log(name: str, wait: Callable[[], object]) -> None:
        result = wait()
        os.write(1, f"woke {name} {result} {'due' if time.time() >= deadline else 'early'}\n".encode())

    # The number after the name of the case is the length of the waits.
    deadline = int(time.time()) + int(case.removeprefix("deadlines"))
    until = (ctypes.c_long * 2)(deadline, 0)
    started = threading.Semaphore(0)
    waits = {
        "sleep": lambda: libc.clock_nanosleep(time.CLOCK_REALTIME, 1, until, None),
        "futex": lambda: libc.sem_timedwait((ctypes.c_long * 4)(), until),
        "timer": lambda: read_timer(1, deadline),
        "cancel": lambda: read_timer(3, deadline + 10**6),
    }
    threads = [threading.Thread(target=log, args=item) for item in waits.items()]
    for thread in threads:
        thread.start()
    started.acquire()
    started.acquire()
    announce("")

    for thread in threads:
        thread.join()
    # The line is repeated, since a plan ignores those from before the last start or end of a fault.
    while True:
        print("all waits have ended", flush=True)
        time.sleep(0.05)


def hours(now: float, start: float) -> int:
    return round((now - start) / 3600)


def announce(result: str) -> None:
    print("result", result, flush=True)
    open(os.path.join(shared, case), "w").close()


if not os.path.exists(os.path.join(shared, case)):
    announce(globals()[case.rstrip("0123456789")]() or "")
time.sleep(600)
