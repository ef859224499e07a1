"""Writes to a ZooKeeper server until stdin closes, and prints the acknowledged writes."""

import json
import select
import sys

from kazoo.client import KazooClient
from kazoo.security import make_digest_acl

client = KazooClient(sys.argv[1])
client.start()
client.ensure_path("/app/queue")
client.create("/app/own", b"secret", acl=[make_digest_acl("ann", "secret", all=True)])
client.create("/app/live", b"", ephemeral=True)
data, last, count = {}, "", 0
while not select.select([sys.stdin], [], [], 0)[0]:
    path = f"/app/{count % 20}"
    if path not in data:
        client.create(path, str(count).encode())
        data[path] = str(count)
    elif count % 7 == 3:
        client.delete(path)
        del data[path]
    else:
        client.set(path, str(count).encode())
        data[path] = str(count)
    # Keep only some of the sequential nodes.
    last = client.create("/app/queue/item-", b"", sequence=True)
    client.delete(last)
    count += 1
    if count % 50 == 0:
        print(count, flush=True)
client.stop()
print(json.dumps({"data": data, "last": last}), flush=True)
