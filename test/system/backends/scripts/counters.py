"""Uses up sequence numbers, or prints the next name under each parent. See import.test.ts."""
import sys

from kazoo.client import KazooClient
from kazoo.security import OPEN_ACL_UNSAFE, make_acl

step, address = sys.argv[1:]
client = KazooClient(address)
client.start(60)
parents = ["/", "/blocks/", "/queue/", "/phones/", "/live/"]
if step == "use":
    for parent in parents:
        names = [client.create(parent + "n-", sequence=True, makepath=True) for _ in range(70)]
        for name in names[5 if parent == "/queue/" else 0 :]:
            client.delete(name)
    # A suffix that is no sequence number must not raise the counter.
    client.ensure_path("/phones/0000005000")
    client.create("/live/lock-", sequence=True, ephemeral=True)
    if not client.exists("/guarded"):
        acl = [make_acl("digest", "ann:" + "a" * 44, all=True), *OPEN_ACL_UNSAFE]
        client.create("/guarded", acl=acl)
else:
    for parent in parents:
        name = client.create(parent + "n-", sequence=True)
        client.delete(name)
        print(name)
client.stop()
