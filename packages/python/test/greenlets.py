"""Holds locks under gevent for longer than their sessions' timeout, beside a watch that waits."""

from gevent import monkey

monkey.patch_all()


def main():
    import contextlib
    import sys

    import gevent

    import meridian

    endpoint, path = sys.argv[1:]
    with contextlib.ExitStack() as stack:
        # Each client's waiting call takes a thread of gevent's pool, so these exceed it.
        for count in range(gevent.get_hub().threadpool.maxsize + 2):
            client = stack.enter_context(meridian.Client(endpoint, session_timeout=4))
            stack.enter_context(client.lock(f"{path}/{count}"))
        event = gevent.spawn(next, client.watch(path))
        gevent.sleep(5)
        client.set(path, b"kept")
        data = event.get().data
    print(data.decode())


main()
