"""One process of an application that uses kazoo's recipes, until SIGTERM stops it cleanly.

Arguments: servers, process name, session timeout in seconds, path of the shared journal.
Appends JSON lines to the journal. File locks next to it verify the election and the lock.
"""

import contextlib
import fcntl
import itertools
import json
import os
import signal
import sys
import threading
import time

from kazoo.client import KazooClient

hosts, name, timeout, path = sys.argv[1:]
journal = os.open(path, os.O_WRONLY | os.O_APPEND)
stopping = threading.Event()


def record(kind, value):
    os.write(journal, (json.dumps({"process": name, "kind": kind, "value": value}) + "\n").encode())


@contextlib.contextmanager
def alone(role):
    """Raises BlockingIOError if another process has the role."""
    with open(f"{path}.{role}", "w") as file:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        yield


def lead():
    with alone("leader"):
        record("leads", True)
        while not stopping.is_set():
            job = queue.get()
            if job is None:
                time.sleep(0.1)
            else:
                record("consumed", job.decode())


def work():
    counter, lock = client.Counter("/app/counter"), client.Lock("/app/lock", name)
    for number in itertools.count():
        if stopping.wait(0.1):
            return
        with lock, alone("holder"):
            record("turn", int(lock.node[-10:]))
            ticket = client.create("/app/tickets/t-", sequence=True, makepath=True)
            record("ticket", int(ticket[-10:]))
            # Leave no child from which a server could infer the next sequence number.
            client.delete(ticket)
        counter += 1
        record("counted", counter.post_value)
        queue.put(f"{name}/{number}".encode())
        record("produced", f"{name}/{number}")


def on_state(state):
    if not stopping.is_set():
        record("fault", f"the connection is {state}")


# Counter and Queue retry after losing a race. A lost connection still counts as a fault.
retry = {"max_tries": -1, "delay": 0.01, "max_delay": 0.2}
client = KazooClient(hosts, timeout=float(timeout), command_retry=retry)
signal.signal(signal.SIGTERM, lambda *_: stopping.set())
threading.excepthook = lambda failure: record("fault", repr(failure.exc_value))
client.start(timeout=60)
client.add_listener(on_state)
queue = client.Queue("/app/queue")
client.Party("/app/party", name).join()
client.ChildrenWatch("/app/party", lambda children: record("party", len(children)))
client.DataWatch("/app/counter", lambda data, _: record("watched", int(data or 0)))
election = client.Election("/app/election", name)
threads = [threading.Thread(target=work), threading.Thread(target=election.run, args=(lead,))]
for thread in threads:
    thread.start()
threads[0].join()
election.cancel()
threads[1].join()
client.stop()
