"""Forks under gevent while a lock is held, and prints whether the child ends in time."""

from gevent import monkey

monkey.patch_all()


def main():
    import os
    import signal
    import sys
    import time
    from select import select

    import meridian

    endpoint, path, ending, patience_s = sys.argv[1:]
    with meridian.Client(endpoint) as client, client.lock(path):
        time.sleep(0.5)
        from_child, to_parent = os.pipe()
        child = os.fork()
        if child == 0:
            os.write(to_parent, b"runs")
            (os._exit if ending == "os._exit" else sys.exit)(0)
        # The patched function closes only later.
        monkey.get_original("os", "close")(to_parent)
        assert select([from_child], [], [], 30)[0], "the child has not started"
        assert os.read(from_child, 4) == b"runs"
        # The pipe becomes readable again when the child's end closes it.
        has_ended = select([from_child], [], [], float(patience_s))[0]
        if not has_ended:
            os.kill(child, signal.SIGKILL)
        print("ends" if has_ended else "hangs")


main()
