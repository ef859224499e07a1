"""The causal token."""

import base64
import io
import threading

from .errors import BadArgumentsError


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
        try:
            raw = base64.b64decode(token + "=" * (-len(token) % 4), "-_", validate=True)
            rest, positions = io.BytesIO(raw), []
            if raw and _read(rest) not in (1, 2):
                raise ValueError("unknown version")
            while rest.tell() < len(raw):
                positions.append((rest.read(_read(rest)), _read(rest), _read(rest)))
        except (ValueError, IndexError) as error:
            raise BadArgumentsError("the causal token is malformed or truncated") from error
        for position in positions:
            self.advance(*position)

    def token(self) -> str:
        with self._mutex:
            known = sorted(self._positions.items())
        raw = b"".join(_varint(len(it)) + it + _varint(at[0]) + _varint(at[1]) for it, at in known)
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
