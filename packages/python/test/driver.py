"""Carries out the commands of test/system/libraries/driver.ts, each in a thread."""

import itertools
import json
import os
import sys
import threading
import time
import traceback
from pathlib import Path

import meridian

things, output, client = {}, threading.Lock(), None


def run(op, path="", data="", name="", token="", version=-1, ms=0, level=None, **rest):
    thing = things.get(name)
    match op:
        case "connect":
            connect(data, token, ms, rest)
        case "close":
            client.close()
        case "suspend":
            wall = time.time
            time.time = lambda: wall() + 3600
        case "observe":
            client.observe(token)
            return client.token
        case "create":
            return client.create(path, data.encode(), parents=True).receipt.token
        case "get":
            got = client.get(path, level)
            return [got.data.decode(), got.receipt.level == "strict", got.receipt.served_by]
        case "age":
            return client.get(path, "regional").receipt.staleness * 1000
        case "multi":
            client.multi(meridian.Op.check(path), meridian.Op.set(path, data.encode()))
        case "omitted":
            return sorted(thing.omitted)
        case "forget":
            client.forget()
        case "exists":
            return client.exists(path) is not None
        case "children":
            return client.children(path)[0]
        case "list":
            names, receipt = client.children(path)
            return [len(names), receipt.mixed]
        case "set":
            client.set(path, data.encode(), version)
        case "delete":
            client.delete(path, version)
        case "add" | "counter":
            return getattr(client, op)(path)
        case "guarded":
            return len(client.multi(thing.check, meridian.Op.create(path, sequential=True)))
        case "session":
            things[name] = client.session(path)
        case "ephemeral":
            thing.create(path, ephemeral=True)
        case "lock" | "try":
            things[name] = cancel = threading.Event()
            timeout = 0 if op == "try" else ms / 1000 or None
            things[name] = held = client.lock(path, data.encode(), timeout=timeout, cancel=cancel)
            return held.fencing_token
        case "cancel":
            thing.set()
        case "lost":
            thing.lost.wait()
            thing.ensure()
        case "ensure":
            thing.ensure()
        case "release":
            thing.close()
        case "leaders":
            leaders = filter(None, client.leaders(path))
            return next(it.fencing_token for it in leaders if it.data == data.encode())
        case "watch":
            things[name] = client.watch(path, after=token, recursive=True, level=level)
        case "next":
            for event in thing:
                return [event.stat.version, len(event.data), thing.token, event.maybe_seen]
            raise meridian.errors.ClosedError("the iteration has ended")
        case "turn":
            turn(path, data, name)
        case _:
            raise ValueError(f"unknown command {op}")


def connect(endpoints, token, ms, rest):
    global client
    session_timeout = rest.pop("sessionMs", 20_000) / 1000
    files = {key: Path(file).read_bytes() for key, file in rest.items()}
    calls = itertools.count()

    def bearer():
        if next(calls) % 2 == 1:
            raise OSError("the token's file is being replaced")
        return token

    client = meridian.Client(
        endpoints,
        tls=meridian.Tls(**files) if files else None,
        bearer_token=bearer if token else None,
        timeout=ms / 1000 or 30,
        session_timeout=session_timeout,
    )


def turn(path, log_file, keep_file):
    with client.lock(path) as held, open(log_file, "a", buffering=1) as log:
        log.write(f"python holds {held.fencing_token}\n")
        while not held.lost.wait(0.05) and os.path.exists(keep_file):
            pass
        log.write(f"python {'lost' if held.lost.is_set() else 'releases'} {held.fencing_token}\n")


def answer(id, **command):
    try:
        result = {"value": run(**command), "code": ""}
    except meridian.errors.MeridianError as error:
        result = {"code": error.code, "message": str(error)}
    except Exception:
        result = {"code": "CRASH", "message": traceback.format_exc()}
    with output:
        print(json.dumps({"id": id, **result}), flush=True)


for line in sys.stdin:
    threading.Thread(target=answer, kwargs=json.loads(line), daemon=True).start()
