"""A watch that resumes."""

import os
import threading
from collections import deque
from dataclasses import dataclass
from typing import Any

import grpc

from .causality import raised, with_overhang
from .connection import TICK, Connection
from .errors import ClosedError
from .failure import Failure
from .v1 import coordination_pb2 as pb
from .v1.common_pb2 import Stat


@dataclass(frozen=True)
class Event:
    """A change. Its kind is "created", "changed", "deleted" or "children"."""

    kind: str
    path: str
    data: bytes
    stat: Stat
    maybe_seen: bool = False
    """Whether the caller may already have seen this change, or a later state of the znode."""


class Watch:
    """Yields every change, or raises. One thread iterates, and any may close it."""

    def __init__(self, connection: Connection, request: pb.WatchRequest) -> None:
        self._connection, self._request = connection, request
        self._closed, self._process = threading.Event(), os.getpid()
        self._stream: Any = None
        self.omitted: frozenset[str] = frozenset()
        """The zones below the path that a residency has kept from the watch so far."""
        self._start()

    def _start(self) -> None:
        request, seen = self._request, self._connection.seen.token()
        self._accept(self._resume())
        if not request.options.token and not self._events:
            # At a node that lags, "now" is before what the client has read.
            request.options.token = raised(self._token, seen)
            if request.options.token != self._token:
                self._stream.cancel()
                self._accept(self._resume())

    @property
    def token(self) -> str:
        """Resumes the watch after the last transaction whose events were all yielded.

        A transaction that was yielded in part is repeated with `maybe_seen`.
        """
        return self._request.options.token if self._events else self._token

    def close(self) -> None:
        """Ends the iteration."""
        if self._process == os.getpid():
            self._closed.set()
            self._stream.cancel()

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __iter__(self) -> Watch:
        return self

    def __next__(self) -> Event:
        if self._process != os.getpid():
            raise ClosedError("after a fork, the watch stays with the parent: start another")
        try:
            self._check()
            while not self._events:
                self._request.options.token = self._token
                self._accept(self._receive())
        except ClosedError:
            raise StopIteration from None
        event = self._events.popleft()
        if (at := event.position).cluster:
            self._connection.seen.advance(at.cluster.encode(), at.incarnation, at.index)
            if self._events:
                self._request.options.token = with_overhang(
                    self.token, at.cluster.encode(), at.index
                )
        kind = pb.EventKind.Name(event.kind).removeprefix("EVENT_KIND_").lower()
        return Event(kind, event.path, event.data, event.stat, event.maybe_seen)

    def _accept(self, message: pb.WatchResponse) -> None:
        self._events, self._token = deque(message.events.events), message.token
        self.omitted = self.omitted.union(message.events.omitted)
        if self._events:
            self._connection.seen.observe(message.token)

    def _check(self) -> None:
        if self._closed.is_set() or self._connection.closed.is_set():
            raise ClosedError("the watch is closed")

    def _receive(self) -> Any:
        try:
            return next(self._stream)
        except StopIteration:
            self._closed.wait(TICK)
        except grpc.RpcError as error:
            failure = Failure(error)
            if not failure.may_pass:
                raise failure.error from None
            self._closed.wait(max(TICK, failure.retry_after))
        return self._resume()

    def _resume(self) -> Any:
        return self._connection.call("Watch", self._request, check=self._check, send=self._open)

    def _open(self, rpc: Any, request: Any, timeout: float, metadata: Any) -> Any:
        """Returns a stream's first message with a token. The timeout applies until then."""
        self._stream = rpc(request, metadata=metadata)
        if self._closed.is_set():
            self._stream.cancel()
        timer = threading.Timer(timeout, self._stream.cancel)
        timer.start()
        try:
            return next(message for message in self._stream if message.token)
        except StopIteration:
            raise self._stream from None  # A stream is also the error with its status.
        finally:
            timer.cancel()
