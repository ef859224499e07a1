"""Interrupts locks of the main thread, as Ctrl-C does. Hangs if that wedges the client."""

import contextlib
import random
import signal
import sys
import threading

import meridian

endpoint, path = sys.argv[1:]
chance = random.Random(1)
signal.signal(signal.SIGALRM, signal.default_int_handler)
with meridian.Client(endpoint) as client:
    for count in range(100):
        with contextlib.suppress(KeyboardInterrupt):
            signal.setitimer(signal.ITIMER_REAL, chance.uniform(0.001, 0.04))
            try:
                client.lock(f"{path}/{count}").release()
            finally:
                signal.setitimer(signal.ITIMER_REAL, 0)
    # The main thread could take a lock again that it has left held.
    probe = threading.Thread(target=lambda: print(client.leader(f"{path}/free")))
    probe.start()
    probe.join()
