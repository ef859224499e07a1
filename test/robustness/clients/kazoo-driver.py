"""Runs driver.ts requests in one kazoo session. Arguments: addresses, session timeout in ms.

DRIVER_TLS may name the files of authority, certificate and key, with commas between them.
"""
import json, logging, os, socket, sys, threading, time
from concurrent.futures import ThreadPoolExecutor

from kazoo import exceptions
from kazoo.client import KazooClient

logging.getLogger("kazoo").setLevel(logging.CRITICAL)
REFUSALS = {
    exceptions.NoNodeError: "NO_NODE",
    exceptions.NodeExistsError: "NODE_EXISTS",
    exceptions.BadVersionError: "BAD_VERSION",
}
EVENTS = {"CREATED": "created", "CHANGED": "changed", "DELETED": "deleted", "CHILD": "children"}

retry = {"max_tries": -1, "max_delay": 0.3}
files = os.environ.get("DRIVER_TLS")
tls = dict(zip(["ca", "certfile", "keyfile"], files.split(",")), use_ssl=True) if files else {}
client = KazooClient(sys.argv[1], timeout=int(sys.argv[2]) / 1000, connection_retry=retry, **tls)
locks, output = {}, threading.Lock()


def resolve(*args, once=socket.getaddrinfo):
    """kazoo stops connecting for good if none of its hosts resolves."""
    while True:
        try:
            return once(*args)
        except socket.gaierror:
            time.sleep(0.3)


def send(**message):
    with output:
        print(json.dumps(message), flush=True)


def encoded(data):
    return None if data is None else data.encode()


def stat_of(stat):
    return {"version": stat.version, "mzxid": stat.mzxid, "pzxid": stat.pzxid}


def watcher(request):
    """kazoo ends all watches with the event NONE when its connection breaks."""
    if not request.get("watch"):
        return None
    return lambda event: send(id=request["id"], note={"kind": EVENTS.get(event.type, "ended")})


def get(request):
    data, stat = client.get(request["path"], watcher(request))
    return {"data": None if data is None else data.decode(), "stat": stat_of(stat)}


def exists(request):
    stat = client.exists(request["path"], watcher(request))
    return {"stat": stat_of(stat)} if stat else {}


def children(request):
    names, stat = client.get_children(request["path"], watcher(request), include_data=True)
    return {"names": names, "stat": stat_of(stat)}


def set_data(request):
    return stat_of(client.set(request["path"], encoded(request["data"]), request["version"]))


def multi(request):
    transaction = client.transaction()
    for part in request["parts"]:
        if part["kind"] == "create":
            transaction.create(part["path"], encoded(part["data"]))
        elif part["kind"] == "set":
            transaction.set_data(part["path"], encoded(part["data"]))
        else:
            transaction.delete(part["path"])
    for result in transaction.commit():
        if isinstance(result, Exception) and not isinstance(result, exceptions.RolledBackError):
            raise result


def session(_request):
    if client.client_id is None:
        raise exceptions.ConnectionLoss()
    return str(client.client_id[0])


def lock(request):
    """The pattern makes kazoo recognize go-zookeeper's contenders."""
    held = client.Lock(request["path"], extra_lock_patterns=["-lock-"])
    held.acquire()
    locks[request["path"]] = held
    return int(held.node[-10:])


def renew(_request):
    """Without a connection, stop would leave the session open until it times out."""
    while not client.connected:
        time.sleep(0.02)
    client.stop()
    client.start(None)


OPERATIONS = {
    "get": get,
    "exists": exists,
    "children": children,
    "set": set_data,
    "multi": multi,
    "session": session,
    "lock": lock,
    "renew": renew,
    "unlock": lambda request: locks.pop(request["path"]).release(),
    "sync": lambda request: client.sync(request["path"]),
    "delete": lambda request: client.delete(request["path"]),
    "create": lambda request: client.create(
        request["path"], encoded(request["data"]), ephemeral=request["isEphemeral"]
    ),
}


def serve(request):
    try:
        send(id=request["id"], result=OPERATIONS[request["op"]](request))
    except Exception as error:
        send(id=request["id"], error=REFUSALS.get(type(error), "UNKNOWN"), message=repr(error))


socket.getaddrinfo = resolve
client.start(None)
pool = ThreadPoolExecutor(16)
for line in sys.stdin:
    pool.submit(serve, json.loads(line))
os._exit(0)
