"""Prints the mode of a server of ZooKeeper, such as `leader`, if it has one: zookeeper_role.py HOST PORT"""

import socket
import sys

with socket.create_connection((sys.argv[1], int(sys.argv[2]))) as connection:
    connection.sendall(b"srvr")
    print(connection.makefile().read().partition("Mode: ")[2].partition("\n")[0])
