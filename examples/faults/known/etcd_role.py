"""Prints whether a member of etcd is the leader or a follower: etcd_role.py HOST PORT"""

import json
import socket
import sys

with socket.create_connection((sys.argv[1], int(sys.argv[2]))) as connection:
    connection.sendall(b"POST /v3/maintenance/status HTTP/1.0\r\nContent-Length: 2\r\n\r\n{}")
    status = json.loads(connection.makefile("rb").read().partition(b"\r\n\r\n")[2])
print("leader" if status.get("leader") == status["header"]["member_id"] else "follower")
