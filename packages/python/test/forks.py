"""Forks while it has a lock and a watch. Each child leaves through its parent's `with` blocks."""

import os
import signal
import sys
import unittest

import meridian

endpoint, path = sys.argv[1:]
raises = unittest.TestCase().assertRaisesRegex


def in_child(work):
    if (child := os.fork()) == 0:
        signal.alarm(20)
        work()
        sys.exit(0)
    status = os.waitpid(child, 0)[1]
    assert status == 0, f"{work.__name__} has ended with status {status}"


def use_what_the_parent_holds():
    raises(meridian.errors.ClosedError, "fork", held.ensure)
    raises(meridian.errors.ClosedError, "fork", next, watch)


def use_the_client():
    with client.lock(f"{path}-child"):
        pass


with meridian.Client(endpoint) as client:
    in_child(use_the_client)
    with client.lock(path) as held, client.watch(path) as watch:
        for work in (lambda: None, use_what_the_parent_holds, use_the_client):
            in_child(work)
        client.multi(held.check, meridian.Op.set(path, b"kept"))
        print(next(watch).data.decode())
