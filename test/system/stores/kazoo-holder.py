"""Holds a lock and an idle session. For each line of input, it writes and reports what it has."""

import json
import sys

from kazoo.client import KazooClient

holder, idle = (KazooClient(hosts=sys.argv[1], timeout=20) for _ in range(2))
states = []
for client in (holder, idle):
    client.add_listener(states.append)
    client.start(timeout=30)
sessions = [client.client_id[0] for client in (holder, idle)]
lock = holder.Lock("/lock")
lock.acquire()
holder.create("/old", b"0")
holder.create("/new", b"0")
print("ready", flush=True)

for line in sys.stdin:
    written = holder.retry(holder.set, "/new", line.encode())
    old = holder.retry(holder.exists, "/old")
    rival = idle.retry(idle.Lock("/lock").acquire, blocking=False)
    report = {
        "isLost": "LOST" in states,
        "hasSessions": sessions == [client.client_id[0] for client in (holder, idle)],
        "hasRival": rival,
        "old": [old.czxid, old.mzxid, written.czxid],
        "mzxid": written.mzxid,
    }
    print(line.strip(), json.dumps(report), "reported", line.strip(), flush=True)
