"""Forks under gevent while a lock is held, and prints whether the child ends."""

from gevent import monkey

monkey.patch_all()

PATIENCE_S = 5


def main():
    import os
    import signal
    import sys
    import time

    import meridian

    endpoint, path = sys.argv[1:]
    with meridian.Client(endpoint) as client, client.lock(path):
        time.sleep(0.5)
        child = os.fork()
        if child == 0:
            sys.exit(0)
        deadline = time.monotonic() + PATIENCE_S
        while time.monotonic() < deadline:
            if os.waitpid(child, os.WNOHANG)[0] == child:
                print("ends")
                return
            time.sleep(0.05)
        os.kill(child, signal.SIGKILL)
        print("hangs")


main()
