"""The part of MongoDB's wire protocol that these tests need: BSON, and commands in OP_MSG messages.

A driver would cost more time to start than a test can spare for each new client and each question about a role.
"""

import socket
import struct
from typing import Any

Document = dict[str, Any]


class Opaque(bytes):
    """A BSON value that is only passed back to the server: the byte of its type, and then its encoding."""


class CommandError(Exception):
    """A reply that reports an error."""

    def __init__(self, reply: Document, error: Document) -> None:
        super().__init__(error.get("codeName") or error.get("errmsg"))
        self.reply = reply


class Connection:
    """A connection to one server. Its methods raise OSError if it breaks or times out; it is then useless."""

    def __init__(self, address: str, timeout: float | None = None) -> None:
        host, port = address.split(":")
        self.socket = socket.create_connection((host, int(port)), timeout)
        self.input = self.socket.makefile("rb")

    def run(self, database: str, command: Document) -> Document:
        """Sends a command once and returns its reply. Raises CommandError also for a failed write or write concern."""
        body = bytes(5) + encode({**command, "$db": database})
        self.socket.sendall(struct.pack("<4i", 16 + len(body), 1, 0, OP_MSG) + body)
        length = int.from_bytes(self.read(4), "little")
        reply = decode(self.read(length - 4)[17:])
        if not reply["ok"]:
            raise CommandError(reply, reply)
        if "writeErrors" in reply:
            raise CommandError(reply, reply["writeErrors"][0])
        if "writeConcernError" in reply:
            raise CommandError(reply, reply["writeConcernError"])
        return reply

    def read(self, size: int) -> bytes:
        """Returns exactly that many bytes."""
        data = self.input.read(size)
        if len(data) < size:
            raise ConnectionResetError("the server has closed the connection")
        return data


def encode(document: Document) -> bytes:
    """Returns a document as BSON. All integers get 64 bits."""
    body = b""
    for name, value in document.items():
        if isinstance(value, Opaque):
            kind, data = value[0], value[1:]
        elif isinstance(value, bool):
            kind, data = BOOLEAN, bytes([value])
        elif isinstance(value, int):
            kind, data = INT64, struct.pack("<q", value)
        elif isinstance(value, str):
            kind, data = STRING, struct.pack("<i", len(value.encode()) + 1) + value.encode() + b"\0"
        elif isinstance(value, list):
            kind, data = ARRAY, encode({str(index): element for index, element in enumerate(value)})
        else:
            kind, data = DOCUMENT, encode(value)
        body += bytes([kind]) + name.encode() + b"\0" + data
    return struct.pack("<i", len(body) + 5) + body + b"\0"


def decode(data: bytes) -> Document:
    """Returns the BSON document at the start of the data."""
    document: Document = {}
    position = 4
    while kind := data[position]:
        start = data.index(0, position + 1) + 1
        name = data[position + 1 : start - 1].decode()
        if kind in FIXED_SIZES:
            position = start + FIXED_SIZES[kind]
        else:
            position = start + struct.unpack_from("<i", data, start)[0] + UNCOUNTED_BYTES[kind]
        value = data[start:position]
        if kind in NUMBER_FORMATS:
            document[name] = struct.unpack(NUMBER_FORMATS[kind], value)[0]
        elif kind == STRING:
            document[name] = value[4:-1].decode()
        elif kind == DOCUMENT:
            document[name] = decode(value)
        elif kind == ARRAY:
            document[name] = list(decode(value).values())
        else:
            document[name] = Opaque(bytes([kind]) + value)
    return document


def uuid(value: bytes) -> Opaque:
    """Returns 16 bytes as a UUID."""
    return Opaque(struct.pack("<BiB16s", BINARY, 16, 4, value))


OP_MSG = 2013
DOUBLE, STRING, DOCUMENT, ARRAY, BINARY, OBJECT_ID, BOOLEAN, DATE, NULL = 1, 2, 3, 4, 5, 7, 8, 9, 10
INT32, TIMESTAMP, INT64 = 16, 17, 18
NUMBER_FORMATS = {DOUBLE: "<d", BOOLEAN: "<?", INT32: "<i", INT64: "<q"}
FIXED_SIZES = {DOUBLE: 8, OBJECT_ID: 12, BOOLEAN: 1, DATE: 8, NULL: 0, INT32: 4, TIMESTAMP: 8, INT64: 8}
# Values of the other types start with their length, which leaves out this many bytes.
UNCOUNTED_BYTES = {STRING: 4, DOCUMENT: 0, ARRAY: 0, BINARY: 5}
