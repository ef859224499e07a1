"""Creates nodes that others cannot write or read. With `refusing`, keeps running to own one."""
import sys
import time

from kazoo.client import KazooClient
from kazoo.security import make_acl, make_digest_acl

address, kind = sys.argv[1:3]
client = KazooClient(address, auth_data=[("digest", "ann:secret")])
client.start()
owner = make_digest_acl("ann", "secret", all=True)
client.create("/app")
client.create("/app/owned", b"1", acl=[owner, make_acl("world", "anyone", read=True)])
if kind == "refusing":
    client.create("/app/secret", b"1", acl=[owner])
    client.create("/app/live", b"1", ephemeral=True)
    print("made", flush=True)
    time.sleep(300)
client.stop()
