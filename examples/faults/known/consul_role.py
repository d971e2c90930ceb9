"""Prints whether a server of Consul is the leader or a follower: consul_role.py HOST HTTP-PORT SERVER-PORT"""

import socket
import sys

host, http_port, server_port = sys.argv[1:]
with socket.create_connection((host, int(http_port))) as connection:
    connection.sendall(b"GET /v1/status/leader?stale HTTP/1.0\r\n\r\n")
    print("leader" if f'"{host}:{server_port}"' in connection.makefile().read() else "follower")
