"""Exercises ACLs on ZooKeeper and on a door in front of it. Prints each result as JSON."""
import json
import logging
import sys
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.security import make_digest_acl

logging.disable(logging.CRITICAL)
server, door = sys.argv[1:3]


def connect(address, user=None):
    options = {"auth_data": [("digest", f"{user}:secret")], "default_acl": only(user)} if user else {}
    client = KazooClient(address, **options)
    client.start()
    return client


def only(*users):
    return [make_digest_acl(user, "secret", all=True) for user in users]


def outcome(call, *arguments, **options):
    try:
        call(*arguments, **options)
        return "done"
    except KazooException as error:
        return type(error).__name__


def refusal(call, *arguments):
    deadline = time.time() + 30
    while outcome(call, *arguments) == "done" and time.time() < deadline:
        time.sleep(0.2)
    return outcome(call, *arguments)


native, stranger, ann = connect(server), connect(door), connect(door, "ann")
native.ensure_path("/app/lock")
for name in ["written", "read", "hidden"]:
    stranger.create(f"/app/{name}", b"1", makepath=True)
    native.set_acls(f"/app/{name}", only("ann") if name == "hidden" else only("ann", "meridian"))
found = {
    "write after a native change of the ACL": outcome(stranger.set, "/app/written", b"2"),
    "read after a native change of the ACL": refusal(stranger.get, "/app/read"),
    "read of a node that is hidden from the backend": refusal(ann.get, "/app/hidden"),
    "ACL without the backend's user": outcome(ann.create, "/app/private"),
    "ACL with the backend's user": outcome(ann.create, "/app/shared", acl=only("ann", "meridian")),
}
stranger.create("/app/replaced", b"1")
replacement = ann.transaction()
replacement.delete("/app/replaced")
replacement.create("/app/replaced", b"2", acl=only("ann", "meridian"))
replacement.commit()
found["native read of a node that was replaced with an ACL"] = outcome(native.get, "/app/replaced")
connect(server, "ann").Lock("/app/lock").acquire()
found["lock with a hidden holder"] = outcome(stranger.Lock("/app/lock").acquire, timeout=2)
print(json.dumps(found))
