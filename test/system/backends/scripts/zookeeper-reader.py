"""Reads `zookeeper-writer.py`'s data through a door, and creates the next sequential node."""

import json
import sys

from kazoo.client import KazooClient

client = KazooClient(sys.argv[1], auth_data=[("digest", "ann:secret")])
client.start()
names = [name for name in client.get_children("/app") if name.isdigit()]
data = {f"/app/{name}": client.get(f"/app/{name}")[0].decode() for name in names}
following = client.create("/app/queue/item-", b"", sequence=True)
users = [entry.id.id.split(":")[0] for entry in client.get_acls("/app/own")[0]]
client.stop()
print(json.dumps({"data": data, "next": following, "users": users}))
