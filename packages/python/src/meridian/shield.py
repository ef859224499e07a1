"""Keeps Ctrl-C out of gRPC, where it can leave a channel locked for good."""

import _thread
import queue
import threading
from collections.abc import Callable
from typing import Any

from .errors import ClosedError

Check = Callable[[], None]


def shielded(work: Callable[[Check], Any], check: Check) -> Any:
    """Runs work off the main thread. Its check also raises once the caller has been interrupted."""
    if threading.current_thread() is not threading.main_thread():
        return work(check)
    outcomes: queue.SimpleQueue[tuple[Any, BaseException | None]] = queue.SimpleQueue()
    has_left = False

    def check_both() -> None:
        if has_left:
            raise ClosedError("the call was interrupted")
        check()

    def run() -> None:
        try:
            outcomes.put((work(check_both), None))
        except BaseException as error:
            outcomes.put((None, error))

    try:
        # `Thread.start` takes a lock that an interrupt can leave held, too.
        _thread.start_new_thread(run, ())
    except RuntimeError:  # The interpreter is exiting.
        return work(check)
    try:
        answer, error = outcomes.get()
    finally:
        has_left = True
    if error is not None:
        raise error
    return answer
