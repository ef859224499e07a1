"""Takes turns at a lock and counts them, until the configuration says "stop"."""

import os
from concurrent.futures import ThreadPoolExecutor

import meridian

CONFIG, LOCK, COUNTER = "/global/example/config", "/global/example/lock", "/global/example/turns"


def say(line: str) -> None:
    os.write(1, f"python {line}\n".encode())


def follow_config(client: meridian.Client) -> None:
    first = client.get(CONFIG)
    data = first.data
    say(f"config {data.decode()}")
    with client.watch(CONFIG, after=first.receipt.token) as watch:
        while data != b"stop":
            data = next(watch).data
            say(f"config {data.decode()}")


with ThreadPoolExecutor() as pool, meridian.Client(session_timeout=30) as client:
    config = pool.submit(follow_config, client)
    while not config.done():
        with client.lock(LOCK) as held:
            # Do the work here, and pass the token to whatever the lock protects.
            say(f"holds {held.fencing_token}")
            held.lost.wait(0.05)
            say(f"releases {held.fencing_token}")
        say(f"counted {client.add(COUNTER)}")
    config.result()
