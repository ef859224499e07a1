"""Sessions, and the locks that they hold."""

import contextlib
import logging
import os
import threading
from collections.abc import Callable
from typing import Any, Self

from .connection import FOREVER, PATIENCE, Connection, doze, milliseconds, stopwatch
from .errors import ClosedError, LockedError, MeridianError, SessionExpiredError
from .nodes import Nodes, Op
from .v1 import recipes_pb2 as pb
from .v1.coordination_pb2 import CallOptions, MultiOperation


class Loss:
    """Like a `threading.Event`, but it reads the clock, so it is right even just after a pause."""

    def __init__(self, left: Callable[[], float]) -> None:
        self._left, self._ended, self._mutex = left, threading.Event(), threading.RLock()
        self.reason: MeridianError | None = None
        self._process = os.getpid()

    def is_set(self) -> bool:
        if self._is_inherited():
            self.reason = ClosedError("after a fork, sessions and locks stay with the parent")
        elif self._left() <= 0:
            self._set(SessionExpiredError("the session is lost: no renewal was confirmed in time"))
        return self.reason is not None

    __bool__ = is_set

    def wait(self, timeout: float | None = None) -> bool:
        """Returns True once the session is lost or closed, or False after the timeout."""
        elapsed, limit = stopwatch(), FOREVER if timeout is None else timeout
        # One long wait would not notice that the machine was suspended.
        while not self.is_set() and elapsed() < limit:
            doze(self._ended, min(self._left(), limit - elapsed()))
        return self.is_set()

    def _is_inherited(self) -> bool:
        return self._process != os.getpid()

    def _set(self, reason: MeridianError) -> None:
        with self._mutex:
            self.reason = self.reason or reason
        self._ended.set()


class Session(Nodes):
    """Owns ephemeral znodes, and renews itself until it is closed or `lost`. Thread-safe."""

    def __init__(self, connection: Connection, on_closed: Callable[[Session], None]) -> None:
        self._connection, self._on_closed = connection, on_closed
        self._closing, self._is_closed = threading.RLock(), False
        # A strict call needs no causal token, and must not fail for one of an abandoned history.
        self._at_owner = CallOptions(region=connection.region)
        self._lease = (stopwatch(), 0.0)
        self._leased_at = 0
        self._on_renewed: Callable[[], None] = lambda: None
        self.lost = Loss(self._left)

    def ensure(self) -> None:
        """Raises SessionExpiredError or ClosedError, unless the session is certain to live."""
        if self.lost.is_set() and self.lost.reason is not None:
            raise type(self.lost.reason)(*self.lost.reason.args)

    def close(self) -> None:
        """Ends the session, and raises SessionExpiredError if it had been lost."""
        self._release()
        with contextlib.suppress(ClosedError):
            self.ensure()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        (self.close if kind is None else self._release)()

    def _open(self, path: str, timeout: float, within: float, check: Callable[[], None]) -> None:
        request = pb.OpenSessionRequest(
            path=path, timeout_ms=milliseconds(timeout), options=self._at_owner
        )
        opened = self._connection.call("OpenSession", request, within, PATIENCE, check, self._send)
        self._session = opened.session
        self._guard(self._renew)

    def _send(self, rpc: Any, request: Any, **options: Any) -> Any:
        """Records the lease that an attempt gains. It counts from when the request was sent."""
        age = stopwatch()
        answer = rpc(request, **options)
        self._lease = (age, answer.timeout_ms / 1000)
        self._leased_at = self._connection.endpoint_of(rpc)
        return answer

    def _left(self) -> float:
        """Keeps a tenth back, for the drift of clocks and for the holder to stop."""
        age, timeout = self._lease
        return 0.9 * timeout - age()

    def _renew(self) -> None:
        request = pb.KeepAliveRequest(session=self._session, options=self._at_owner)
        while not self.lost.wait(self._lease[1] / 3 - self._lease[0]()):
            patience = min(PATIENCE, self._lease[1] / 6)
            self._connection.call("KeepAlive", request, FOREVER, patience, self.ensure, self._send)
            self._on_renewed()

    def _guard(self, work: Callable[[], None]) -> None:
        """Runs work in the background. The session is lost if it fails."""

        def run() -> None:
            try:
                work()
            except Exception as error:
                self.lost._set(SessionExpiredError(f"the session is lost: {error}"))

        threading.Thread(target=run, name="meridian-session", daemon=True).start()

    def _end(self) -> None:
        if not self.lost.is_set():
            self.lost._set(ClosedError("the session is closed"))

    def _release(self) -> None:
        """Tries for as long as that is faster than the session's expiry."""
        if self.lost._is_inherited():
            return
        self._end()
        with self._closing:
            if self._is_closed:
                return
            self._is_closed = True
            request = pb.CloseSessionRequest(session=self._session, options=self._at_owner)
            within = min(max(self._left(), 1), self._connection.timeout)
            try:
                self._connection.call("CloseSession", request, within)
            except MeridianError as error:
                logging.getLogger("meridian").warning("a session is left to expire: %s", error)
            finally:
                self._on_closed(self)

    def _release_soon(self) -> threading.Thread:
        thread = threading.Thread(target=self._release, name="meridian-release", daemon=True)
        thread.start()
        return thread


class _RenewedElsewhereError(Exception):
    """Ends a holder's wait at an endpoint that its renewals have left, and that may hang."""


class Held(Session):
    """A lock or a leadership.

    Each has a session of its own. So threads exclude each other as processes do, and a request
    that arrives after its call has ended cannot take the lock.
    """

    fencing_token: int
    """Exceeds that of every earlier holder. Pass it to whatever the lock protects."""
    check: MultiOperation
    """Makes a `multi` fail unless the lock is still held."""

    release = Session.close

    def _take(self, request: pb.LockRequest, check: Callable[[], None]) -> None:
        def check_both() -> None:
            check()
            self.ensure()

        request.MergeFrom(pb.LockRequest(session=self._session, options=self._at_owner))
        if request.try_only:
            answer = self._connection.call("Lock", request, check=check_both)
        else:
            answer = self._connection.wait("Lock", request, check_both)
        self.ensure()
        if not answer.held:
            raise LockedError(f"{request.path} is held by another session")
        self.fencing_token, self.check = answer.fencing_token, Op.check(answer.node)
        self._guard(lambda: self._follow(request.path))

    def _follow(self, path: str) -> None:
        request = pb.LeaderRequest(
            path=path, wait=True, known_fencing_token=self.fencing_token, options=self._at_owner
        )
        while not self._await_change(request):
            pass
        self.lost._set(SessionExpiredError("the session is lost: the node of its lock was deleted"))

    def _await_change(self, request: pb.LeaderRequest) -> bool:
        """Returns False once a renewal has succeeded at another endpoint than this call's."""
        has_left = threading.Event()

        def on_attempt(at: int) -> None:
            self._on_renewed = lambda: None if self._leased_at == at else has_left.set()

        def check() -> None:
            self.ensure()
            if has_left.is_set():
                raise _RenewedElsewhereError

        try:
            self._connection.wait("Leader", request, check, on_attempt)
        except _RenewedElsewhereError:
            return False
        return True
