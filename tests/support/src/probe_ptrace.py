"""Traces a child process and installs a seccomp filter, on Linux for x86-64. Prints a line for each refused call."""

import ctypes
import os
import struct

SYS_PTRACE = 101
SYS_PRCTL = 157
SYS_SECCOMP = 317
PTRACE_SEIZE = 0x4206
PR_SET_NO_NEW_PRIVS = 38
SECCOMP_SET_MODE_FILTER = 1
BPF_RET = 6
SECCOMP_RET_ALLOW = 0x7FFF0000

libc = ctypes.CDLL(None, use_errno=True)


def call(name: str, *arguments: int) -> None:
    if libc.syscall(*map(ctypes.c_long, arguments)) != 0:
        print(f"the kernel refuses {name}: {os.strerror(ctypes.get_errno())}")


# The child waits until the pipe is closed.
reader, writer = os.pipe()
child = os.fork()
if child == 0:
    os.close(writer)
    os.read(reader, 1)
    os._exit(0)
call("ptrace", SYS_PTRACE, PTRACE_SEIZE, child, 0, 0)
os.close(writer)
os.waitpid(child, 0)

instruction = ctypes.create_string_buffer(struct.pack("HBBI", BPF_RET, 0, 0, SECCOMP_RET_ALLOW))
program = ctypes.create_string_buffer(struct.pack("HP", 1, ctypes.addressof(instruction)))
call("no_new_privs", SYS_PRCTL, PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
call("seccomp", SYS_SECCOMP, SECCOMP_SET_MODE_FILTER, 0, ctypes.addressof(program))
