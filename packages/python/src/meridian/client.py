"""The client."""

import contextlib
import os
import re
import threading
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass

from .causality import Seen
from .connection import FOREVER, TICK, Connection, Tls, stopwatch
from .errors import (
    BadArgumentsError,
    ClosedError,
    LockedError,
    SessionExpiredError,
    UnavailableError,
)
from .nodes import Level, Nodes
from .session import Held, Session
from .v1 import coordination_pb2 as pb
from .v1.recipes_pb2 import LeaderRequest, LockRequest
from .watch import Watch


@dataclass(frozen=True)
class Leader:
    """The leader of an election, or the holder of a lock."""

    data: bytes
    fencing_token: int


class Client(Nodes):
    """A connection to a platform, made on the first call. Thread-safe. Times are in seconds.

    `endpoints` are host:port addresses, the nearest first, by default $MERIDIAN_ENDPOINTS.
    `timeout` limits a call with its retries, but not the wait for a lock. `session_timeout` is how
    long sessions and locks outlive their client.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str] = "",
        *,
        region: str = "",
        tls: Tls | None = None,
        bearer_token: str | Callable[[], str] | None = None,
        timeout: float = 30,
        session_timeout: float = 20,
    ) -> None:
        given = endpoints or os.environ.get("MERIDIAN_ENDPOINTS", "")
        addresses = [it.strip() for it in (given.split(",") if isinstance(given, str) else given)]
        if not all(re.fullmatch(r"[^/]+:\d+", it) for it in addresses):
            raise BadArgumentsError(f"set endpoints or MERIDIAN_ENDPOINTS to host:port: {given!r}")
        if bearer_token is not None and tls is None:
            raise BadArgumentsError("a bearer token needs tls")
        if not (timeout > 0 and session_timeout > 0):
            raise BadArgumentsError("a timeout must be above 0")
        region = region or os.environ.get("MERIDIAN_REGION", "")
        self._connection = Connection(addresses, tls, bearer_token, region, timeout)
        self._session_timeout, self._is_closing = session_timeout, False
        self._sessions: set[Session] = set()

    def close(self) -> None:
        """Releases the client's locks and sessions, and ends its calls and watches."""
        self._is_closing = True
        sessions = self._sessions.copy()
        # All end before the first is released, or a waiter among them could get its lock.
        for session in sessions:
            session._end()
        for thread in [session._release_soon() for session in sessions]:
            # In a signal handler, the interrupted code may hold what the thread waits for.
            thread.join(self._connection.timeout + 1)
        self._connection.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def token(self) -> str:
        """The causal token of all that the client has written and seen."""
        return self._connection.seen.token()

    def observe(self, token: str) -> None:
        """Makes later reads reflect at least what another client's causal token covers."""
        self._connection.seen.observe(token)

    def forget(self) -> None:
        """Empties the causal token, so that reads go on after CAUSALITY_LOST."""
        self._connection.seen = Seen()

    def watch(
        self, path: str, *, recursive: bool = False, after: str = "", level: Level | None = None
    ) -> Watch:
        """Reports every change after this call, or `after` the `token` of a receipt or a watch."""
        kind = pb.WATCH_KIND_PERSISTENT_RECURSIVE if recursive else pb.WATCH_KIND_PERSISTENT
        watch, options = pb.Watch(path=path, kind=kind, with_data=True), self._options(level)
        options.token = after
        return Watch(self._connection, pb.WatchRequest(watch=watch, options=options))

    def session(self, path: str) -> Session:
        """Opens a session for the zone of a path."""
        return self._open(Session, path, FOREVER, lambda: None)

    def lock(
        self,
        path: str,
        data: bytes = b"",
        *,
        timeout: float | None = None,
        cancel: threading.Event | None = None,
    ) -> Held:
        """Waits for a fair lock, which is not reentrant. `leader` reports the holder's data.

        Raises LockedError after the timeout, of which 0 takes only a free lock, and ClosedError
        once `cancel` is set. Both end only the wait.
        """
        request = LockRequest(path=path, data=data, try_only=timeout == 0)
        elapsed, limit = stopwatch(), timeout or FOREVER

        def check_cancel() -> None:
            if cancel is not None and cancel.is_set():
                raise ClosedError(f"the wait for {path} was cancelled")

        def check() -> None:
            check_cancel()
            if elapsed() >= limit:
                raise LockedError(f"{path} was not granted within {limit:g} s")

        has_waited = False
        while True:
            check()
            try:
                held = self._open(Held, path, limit - elapsed(), check_cancel)
            except UnavailableError:
                # The outage that has cost a waiter its session may outlast the timeout of one call.
                if has_waited:
                    continue
                raise
            has_waited = not request.try_only
            try:
                held._take(request, check)
                return held
            except BaseException as error:
                # The caller has no time left, so a slow cleanup goes on without it.
                held._release_soon().join(1)
                # A waiter that has lost its session has held nothing, and queues again.
                if not isinstance(error, SessionExpiredError):
                    raise
            self._connection.closed.wait(TICK)

    campaign = lock

    def leader(self, path: str) -> Leader | None:
        """The leader of an election, or the holder of a lock."""
        request = LeaderRequest(path=path, options=self._options(None))
        answer = self._connection.call("Leader", request)
        return Leader(answer.data, answer.fencing_token) if answer.node else None

    def leaders(self, path: str) -> Iterator[Leader | None]:
        """Yields the leader now, and whenever it or its data changes. It may skip a brief one."""
        with (
            contextlib.suppress(ClosedError),
            self.watch(path, recursive=True, level="strict") as changes,
        ):
            yield (known := self.leader(path))
            for _ in changes:
                if (now := self.leader(path)) != known:
                    yield (known := now)

    def _open[S: Session](
        self, kind: type[S], path: str, within: float, check: Callable[[], None]
    ) -> S:
        session = kind(self._connection, self._sessions.discard)
        session._open(path, self._session_timeout, min(within, self._connection.timeout), check)
        # In this order, either `close` finds the session or this call finds the flag.
        self._sessions.add(session)
        if self._is_closing:
            session._end()
            raise ClosedError("the client is closed")
        return session
