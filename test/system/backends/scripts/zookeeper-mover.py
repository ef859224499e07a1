"""A kazoo program that uses ZooKeeper and a door. It performs one step per input line."""

import json
import socket
import sys
import threading

from kazoo.client import KazooClient

source, door = (KazooClient(address) for address in sys.argv[1:3])
source.start()
door.start()
source.ensure_path("/app/settings")
# Put the source's zxids ahead of a new region's indexes.
for _ in range(300):
    source.set("/app", b"")
_, held = source.create("/app/leader", ephemeral=True, include_data=True)
_, old = door.create("/mine", ephemeral=True, include_data=True)
session = door.client_id
print("holding", flush=True)

sys.stdin.readline()
source.stop()
print("released", flush=True)

sys.stdin.readline()
_, taken = door.create("/app/leader", ephemeral=True, include_data=True)
back = threading.Event()
door.add_listener(lambda state: back.set() if state == "CONNECTED" else None)
door._connection._socket.shutdown(socket.SHUT_RDWR)
told = {
    "isBack": back.wait(20) and door.client_id == session,
    "isOldKept": door.exists("/mine").czxid == old.czxid,
    "isAbove": taken.czxid > held.czxid and door.last_zxid >= taken.czxid,
}
door.stop()
print(json.dumps(told), flush=True)
