"""The causal token."""

import base64
import io
import threading

from .errors import BadArgumentsError

_Position = tuple[bytes, int, int]  # The cluster, its incarnation and an index.


class Seen:
    """Merges tokens. Keeping only the last would lose those of concurrent calls."""

    def __init__(self) -> None:
        self._mutex = threading.Lock()
        self._positions: dict[bytes, tuple[int, int]] = {}

    def advance(self, cluster: bytes, incarnation: int, index: int) -> None:
        with self._mutex:
            known = self._positions.get(cluster, (0, 0))
            self._positions[cluster] = max(known, (incarnation, index))

    def observe(self, token: str) -> None:
        for position in _decode(token):
            self.advance(*position)

    def token(self) -> str:
        with self._mutex:
            known = sorted(self._positions.items())
        return _encode([(cluster, *at) for cluster, at in known])


def raised(token: str, seen: str) -> str:
    """Advances a resume token, in its own clusters only, to a causal token."""
    known = {at[0]: at for at in _decode(seen)}
    return _encode([max(at, known.get(at[0], at)) for at in _decode(token)])


def with_overhang(token: str, cluster: bytes, index: int) -> str:
    """Notes in a resume token that an event beyond it was reported, so that its repeat is marked.

    The note is a position in incarnation 0. It comes last, or first if the token lacks the event's
    cluster: see `encodeWatchToken` in the SDK.
    """
    if not (positions := _decode(token)):
        return token
    index = index or 2**53 - 1  # The events of a resync have none.
    last = max((place for place, at in enumerate(positions) if at[0] == cluster), default=0)
    name, incarnation, noted = positions[last]
    if incarnation == 0:
        positions[last] = (name, 0, max(noted, index))
    else:
        positions.insert(len(positions) if name == cluster else 0, (name, 0, index))
    return _encode(positions)


def _decode(token: str) -> list[_Position]:
    try:
        raw = base64.b64decode(token + "=" * (-len(token) % 4), "-_", validate=True)
        rest, positions = io.BytesIO(raw), []
        if raw and _read(rest) not in (1, 2):
            raise ValueError("unknown version")
        while rest.tell() < len(raw):
            positions.append((rest.read(_read(rest)), _read(rest), _read(rest)))
    except (ValueError, IndexError) as error:
        raise BadArgumentsError("the causal token is malformed or truncated") from error
    return positions


def _encode(positions: list[_Position]) -> str:
    raw = b"".join(_varint(len(at[0])) + at[0] + b"".join(map(_varint, at[1:])) for at in positions)
    return base64.urlsafe_b64encode(b"\1" + raw).decode().rstrip("=") if raw else ""


def _varint(value: int) -> bytes:
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + _varint(value >> 7)


def _read(rest: io.BytesIO) -> int:
    value = 0
    for shift in range(0, 56, 7):
        byte = rest.read(1)[0]
        value |= (byte & 127) << shift
        if byte < 128:
            return value
    raise ValueError("number out of range")
