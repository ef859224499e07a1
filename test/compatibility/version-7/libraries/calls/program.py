"""A program written for the Python library of 0.6.0.

Do not adapt it to later libraries: its output is recorded in the fixture.
"""

import json
import sys

import meridian

root, seen = sys.argv[1], {}


def read_and_write(client):
    stored = client.get("/global/kept/motto", level="strict")
    seen["stored"] = [stored.data.decode(), stored.stat.czxid, stored.receipt.level]
    value = client.create(f"{root}/value", b"one", parents=True).path
    written = client.set(value, b"two", version=0)
    token = client.token
    client.forget()
    client.observe(token)
    got = client.get(value, "regional", max_staleness=60)
    seen["value"] = [written.stat.version, got.data.decode(), got.receipt.provisional]
    parts = client.multi(
        meridian.Op.check(value, 1),
        meridian.Op.create(f"{root}/job-", sequential=True),
        meridian.Op.set(value, b""),
        meridian.Op.delete(value, version=2),
    )
    seen["multi"] = [len(parts), parts[1].path.removeprefix(root)]
    names, receipt = client.children(root)
    seen["children"] = [names, receipt.mixed]
    seen["counter"] = [client.add(f"{root}/sum", 5), client.counter(f"{root}/sum")]
    seen["refusals"] = [
        refusal(lambda: client.get(value)),
        refusal(lambda: client.create(root)),
        refusal(lambda: client.set(root, b"", 7)),
        refusal(lambda: client.delete(root)),
    ]


def watch(client):
    created = client.create(f"{root}/watched")
    client.set(created.path, b"new")
    client.delete(created.path, version=1)
    seen["events"] = []
    with client.watch(created.path, recursive=True, after=created.receipt.token) as changes:
        for event in changes:
            seen["events"] += [event.kind, event.data.decode()]
            if event.kind == "deleted":
                break


def coordinate(client):
    seen["storedLock"] = refusal(lambda: client.lock("/global/kept/lock", timeout=0))
    path = f"{root}/lock"
    with client.lock(path) as held:
        held.ensure()
        client.multi(held.check)
        seen["lost"] = held.lost.is_set()
    elected = client.campaign(path, b"me")
    grows = elected.fencing_token > held.fencing_token
    seen["lock"] = [refusal(lambda: client.multi(held.check)), grows]
    seen["leader"] = [next(client.leaders(path)).data.decode(), client.leader(path).data.decode()]
    elected.release()
    session = client.session(root)
    own = session.create(f"{root}/own", ephemeral=True)
    session.close()
    seen["ephemeral"] = [own.stat.ephemeral_owner != 0, client.exists(own.path, "strict") is None]


def refusal(call):
    try:
        call()
    except meridian.errors.MeridianError as error:
        return [type(error).__name__, error.code]
    return None


with meridian.Client(region="us-west", timeout=60, session_timeout=60) as connected:
    for step in (read_and_write, watch, coordinate):
        step(connected)
print(json.dumps(seen))
