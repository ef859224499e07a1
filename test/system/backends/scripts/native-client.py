"""A kazoo client that executes one request per input line, and prints the outcome as JSON."""
import json
import logging
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError, NodeExistsError, NoNodeError

logging.disable(logging.CRITICAL)
client = KazooClient(sys.argv[1], timeout=60, connection_retry={"max_tries": -1, "max_delay": 0.3})
client.start(60)
waited = 5


def read(path):
    client.sync_async(path).get(timeout=waited)
    data, stat = client.get_async(path).get(timeout=waited)
    return {"text": (data or b"").decode(), "version": stat.version, "isOwned": stat.ephemeralOwner != 0}


def write(path, text, version):
    if version is None and client.exists(path) is None:
        client.create(path, text.encode(), makepath=True)
    else:
        client.set_async(path, text.encode(), -1 if version is None else version).get(timeout=waited)
    return True


def own(path, text):
    client.create_async(path, text.encode(), ephemeral=True).get(timeout=waited)
    return True


def remove(path, version):
    client.delete_async(path, version).get(timeout=waited)
    return True


def enqueue(path):
    return client.create(path, sequence=True)


def end(session):
    other = KazooClient(sys.argv[1], client_id=(int(session[:16], 16), bytes.fromhex(session[16:])))
    other.start(60)
    other.stop()


for line in sys.stdin:
    name, *arguments = json.loads(line)
    try:
        outcome = {"value": globals()[name](*arguments)}
    except (BadVersionError, NodeExistsError, NoNodeError):
        outcome = {}
    except Exception as error:
        outcome = {"error": repr(error)}
    print(json.dumps(outcome), flush=True)
