"""Creates a ZooKeeper tree whose parent nodes let only some clients write under them."""

import sys

from kazoo.client import KazooClient
from kazoo.security import make_acl, make_digest_acl

own = make_digest_acl("ann", "secret", all=True)
readers = make_acl("world", "anyone", read=True)

client = KazooClient(sys.argv[1], auth_data=[("digest", "ann:secret")])
client.start()
client.create("/app", b"top", acl=[own, readers])
client.create("/app/mid", b"mid", acl=[own, readers])
client.create("/app/mid/item-0000000004", b"leaf")
client.create("/app/mid/own", b"secret", acl=[own])
client.stop()
