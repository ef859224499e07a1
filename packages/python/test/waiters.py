"""Hundreds of waiters for one lock together wake about as often as a few."""

import sys
import threading
import time

import meridian


class Counted(threading.Event):
    """Counts how often waits look at it."""

    looks = 0

    def is_set(self) -> bool:
        self.looks += 1
        return super().is_set()


def main(address: str, path: str) -> None:
    with meridian.Client([address]) as client:
        cancel, served = Counted(), []

        def contend() -> None:
            with client.lock(path, cancel=cancel) as held:
                served.append(held.fencing_token)

        threads = [threading.Thread(target=contend, daemon=True) for _ in range(200)]
        with client.lock(path):
            for thread in threads:
                thread.start()
            while client.get(path).stat.num_children <= len(threads):
                time.sleep(0.2)
            since, before = time.monotonic(), cancel.looks
            time.sleep(2)
            rate = (cancel.looks - before) / (time.monotonic() - since)
        for thread in threads:
            thread.join()
        print(len(served) if rate < 1000 and served == sorted(served) else (rate, served))


main(*sys.argv[1:])
