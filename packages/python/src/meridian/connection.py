"""Endpoints, failover and retries."""

import itertools
import os
import random
import threading
import time
import weakref
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

import grpc

from . import errors
from .causality import Seen
from .failure import Failure
from .greenlets import adapt_to_gevent, close_uncounted, uncounted
from .shield import shielded
from .v1.coordination_pb2_grpc import CoordinationStub
from .v1.recipes_pb2_grpc import RecipesStub

TICK = 0.05  # A wait looks this often at the clock, and at whatever may end it.
_WAKES_PER_SECOND = 1_000  # Of all waits in the process.
PATIENCE = 2.0  # For one attempt. It doubles if no endpoint is that fast.
FOREVER = 1e9
_FAILBACK = 30  # After this, calls begin at the nearest endpoint again.
_REQUEST_ID_LIFE = 60  # For this long, the servers recognize a repeated write.
# These hold for all attempts with one request id. An expired token, say, tells nothing of others.
_VERDICTS = ("NO_NODE", "NODE_EXISTS", "BAD_VERSION", "NOT_EMPTY")
_CHANNEL = [
    # Pings end the calls that wait at a node that hangs.
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 5_000),
    ("grpc.http2.ping_timeout_ms", 5_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.min_reconnect_backoff_ms", 5_000),  # In spite of its name, the limit of a handshake.
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1_000),
    ("grpc.max_receive_message_length", 64 << 20),
    ("grpc.use_local_subchannel_pool", 1),
]


@dataclass(frozen=True)
class Tls:
    """The contents of PEM files. Without `authority`, gRPC's default CAs are trusted."""

    authority: bytes | None = None
    certificate: bytes | None = None
    key: bytes | None = field(default=None, repr=False)


def stopwatch() -> Callable[[], float]:
    """Measures by the clock that has advanced more.

    The monotonic one stands still while the machine is suspended; the wall clock may be set back.
    """
    monotonic, wall = time.monotonic(), time.time()
    return lambda: max(time.monotonic() - monotonic, time.time() - wall)


_dozing: set[int] = set()


def doze(event: threading.Event, limit: float = FOREVER) -> bool:
    """Waits for an event for one tick, which grows with the number of waits, up to a second.

    At the usual tick, a few hundred waits would leave the interpreter no time for renewals.
    """
    try:
        _dozing.add(threading.get_ident())
        return event.wait(min(max(TICK, len(_dozing) / _WAKES_PER_SECOND), 1, limit))
    finally:
        _dozing.discard(threading.get_ident())


def milliseconds(seconds: float) -> int:
    """Never 0, which means "no limit" or "the default"."""
    return int(min(max(seconds * 1000, 1), 2**32 - 1))


class _Lines:
    """A channel to each endpoint, and its methods by name."""

    def __init__(self, endpoints: Sequence[str], tls: Tls | None) -> None:
        adapt_to_gevent()
        if tls is None:
            self.channels = [uncounted(grpc.insecure_channel(it, _CHANNEL)) for it in endpoints]
        else:
            keys = grpc.ssl_channel_credentials(tls.authority, tls.key, tls.certificate)
            self.channels = [uncounted(grpc.secure_channel(it, keys, _CHANNEL)) for it in endpoints]
        self.nodes = [vars(CoordinationStub(it)) | vars(RecipesStub(it)) for it in self.channels]


class Connection:
    def __init__(
        self,
        endpoints: Sequence[str],
        tls: Tls | None,
        bearer: str | Callable[[], str] | None,
        region: str,
        timeout: float,
    ) -> None:
        self.region, self.timeout, self._bearer = region, timeout, bearer
        self.seen, self.closed = Seen(), threading.Event()
        self._endpoints, self._tls, self._failover = endpoints, tls, (0, 0.0)
        # By process, because a forked child must neither use nor close its parent's channels.
        self._lines: dict[int, _Lines] = {}
        _connections.add(self)

    def close(self) -> None:
        self.closed.set()
        if lines := self._lines.get(os.getpid()):
            for channel in lines.channels:
                close_uncounted(channel)

    @property
    def _nodes(self) -> list[dict[str, Any]]:
        if (process := os.getpid()) not in self._lines:
            self._lines.setdefault(process, _Lines(self._endpoints, self._tls))
            if self.closed.is_set():  # Another thread's `close` may have missed these channels.
                self.close()
        return self._lines[process].nodes

    def call(
        self,
        method: str,
        request: Any,
        timeout: float | None = None,
        patience: float = PATIENCE,
        check: Callable[[], None] = lambda: None,
        send: Callable[..., Any] = lambda rpc, request, **options: rpc(request, **options),
    ) -> Any:
        """Sends one request to one endpoint after the other. `check` raises to end the call."""
        return shielded(
            lambda ends: self._call(method, request, timeout, patience, ends, send), check
        )

    def _call(
        self,
        method: str,
        request: Any,
        timeout: float | None,
        patience: float,
        check: Callable[[], None],
        send: Callable[..., Any],
    ) -> Any:
        is_write, in_doubt = bool(request.options.request_id), False
        limit = self.timeout if timeout is None else timeout
        limit = min(limit, _REQUEST_ID_LIFE if is_write else FOREVER)
        elapsed, count, timeouts, pause = stopwatch(), len(self._nodes), 0, TICK
        at, since = self._failover
        at = at if time.monotonic() - since < _FAILBACK else 0
        last: errors.MeridianError = errors.UnavailableError("no attempt was made")
        try:
            for tries in itertools.count(1):
                check()
                try:
                    headers, began = self._headers(), elapsed()
                except Exception:
                    # A token that is missing for a moment must not cost a lock.
                    if self.closed.wait(pause := min(2 * pause, 1)) or elapsed() >= limit:
                        raise
                    continue
                if self.closed.is_set():
                    raise errors.ClosedError("the client is closed")
                if began >= limit:
                    raise errors.UnavailableError(f"no success in {limit:.3g} s: {last}") from last
                try:
                    rpc, allowed = self._nodes[at][method], min(patience, limit - began)
                    answer = send(rpc, request, timeout=allowed, metadata=headers)
                    if tries > 1:
                        self._failover = (at, time.monotonic())
                    self.seen.observe(answer.token)
                    return answer
                except grpc.RpcError as error:
                    failure = Failure(error)
                except ValueError:
                    if self.closed.is_set():  # gRPC's refusal of a closed channel.
                        continue
                    raise
                in_doubt |= is_write and failure.may_apply
                self.seen.observe(failure.token)
                if not failure.may_pass:
                    raise failure.error
                at = (at + 1) % count
                if failure.error.code == "UNAVAILABLE":
                    self._failover = (at, time.monotonic())
                # A server's refusal explains more than the silence of the next endpoint.
                if failure.error.code != "UNAVAILABLE" or last.code == "UNAVAILABLE":
                    last = failure.error
                # A node gives up as much as a tenth before the deadline.
                if elapsed() - began >= 0.9 * patience and (timeouts := timeouts + 1) % count == 0:
                    patience *= 2
                delay = failure.retry_after
                if tries % count == 0:
                    delay, pause = delay + random.uniform(pause / 2, pause), min(2 * pause, 1)
                self.closed.wait(min(delay, limit - elapsed()))
        except Exception as error:
            if not in_doubt or getattr(error, "code", "") in _VERDICTS:
                raise
            message = f"the write may have been applied, so read before you repeat it: {error}"
            raise errors.OutcomeUnknownError(message) from error

    def endpoint_of(self, rpc: Any) -> int:
        """The number of the endpoint to which a method sends."""
        return next(at for at, node in enumerate(self._nodes) if rpc in node.values())

    def wait(
        self,
        method: str,
        request: Any,
        check: Callable[[], None],
        on_attempt: Callable[[int], None] = lambda _: None,
    ) -> Any:
        """A call that waits for another client. A deadline would cost its place in the queue."""

        def send(rpc: Any, request: Any, timeout: float, metadata: Any) -> Any:
            on_attempt(self.endpoint_of(rpc))
            future, done = rpc.future(request, metadata=metadata), threading.Event()
            try:
                future.add_done_callback(lambda _: done.set())
                while not doze(done):
                    check()
                return future.result()
            finally:
                future.cancel()

        return self.call(method, request, FOREVER, FOREVER, check, send)

    def _headers(self) -> list[tuple[str, str]]:
        token = self._bearer() if callable(self._bearer) else self._bearer
        return [] if token is None else [("authorization", f"Bearer {token.strip()}")]


def _after_fork() -> None:
    """Replaces the mutexes that a thread of the parent may have held, and would never release."""
    _dozing.clear()
    for connection in _connections:
        was_closed, connection.closed = connection.closed.is_set(), threading.Event()
        if was_closed:
            connection.closed.set()
        connection.seen._mutex = threading.Lock()


_connections: weakref.WeakSet[Connection] = weakref.WeakSet()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
