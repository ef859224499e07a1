"""A program written for the Python library of 0.6.0.

Do not adapt it to later libraries: its output is recorded in the fixture.
"""

import hashlib
import json
import sys

import meridian

root = sys.argv[1]
seen = {}


def read_large_values(client):
    for name in ("kept", "overwritten"):
        stored = client.get(f"/global/large/{name}", level="strict")
        seen[name] = [hashlib.sha1(stored.data).hexdigest(), stored.stat.version]


def learn_from_refusal(client):
    client.create(root)
    client.forget()
    try:
        client.create(root)
    except meridian.errors.MeridianError as error:
        seen["refusal"] = [error.code, client.token != ""]


def follow_leader(client):
    path = f"{root}/election"
    with client.campaign(path, b"first"):
        leaders = client.leaders(path)
        seen["leaders"] = [next(leaders).data.decode()]
        names, _ = client.children(path, "strict")
        client.set(f"{path}/{names[0]}", b"second")
        seen["leaders"].append(next(leaders).data.decode())
        leaders.close()


with meridian.Client(region="us-west", timeout=60, session_timeout=60) as connected:
    for step in (read_large_values, learn_from_refusal, follow_leader):
        step(connected)
print(json.dumps(seen))
