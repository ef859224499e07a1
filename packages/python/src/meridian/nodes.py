"""Reads and writes."""

import uuid
from dataclasses import dataclass, replace
from typing import Any, Literal

from .connection import Connection, milliseconds
from .errors import BadArgumentsError
from .v1 import coordination_pb2 as pb
from .v1.common_pb2 import Consistency, Stat
from .v1.recipes_pb2 import AddRequest, GetCounterRequest

Level = Literal["strict", "regional", "eventual", "quorum"]


@dataclass(frozen=True)
class Receipt:
    """How a call was served. A watch from `token` reports every later change."""

    level: str
    staleness: float
    provisional: bool
    served_by: str
    region: str
    token: str
    mixed: bool = False
    """Marks a list that is no snapshot. It still has every child that existed throughout."""


@dataclass(frozen=True)
class Node:
    """The result of a read or a write. Only `get` fills in `data`."""

    path: str
    data: bytes
    stat: Stat
    receipt: Receipt


class Op:
    """The operations of a `multi`. A version of -1 matches any."""

    @staticmethod
    def create(
        path: str,
        data: bytes = b"",
        *,
        parents: bool = False,
        sequential: bool = False,
        ephemeral: bool = False,
    ) -> pb.MultiOperation:
        mode = "CREATE_MODE_EPHEMERAL" if ephemeral else "CREATE_MODE_PERSISTENT"
        mode += "_SEQUENTIAL" if sequential else ""
        return pb.MultiOperation(create=pb.Create(path=path, data=data, mode=mode, parents=parents))

    @staticmethod
    def set(path: str, data: bytes, version: int = -1) -> pb.MultiOperation:
        return pb.MultiOperation(set=pb.SetData(path=path, data=data, version=version))

    @staticmethod
    def delete(path: str, version: int = -1) -> pb.MultiOperation:
        return pb.MultiOperation(delete=pb.Delete(path=path, version=version))

    @staticmethod
    def check(path: str, version: int = -1) -> pb.MultiOperation:
        return pb.MultiOperation(check=pb.Check(path=path, version=version))


class Nodes:
    """The reads and writes of a client, or of one of its sessions."""

    _connection: Connection
    _session = ""

    def get(
        self, path: str, level: Level | None = None, max_staleness: float | None = None
    ) -> Node:
        """Reads a znode, or raises NoNodeError."""
        answer, receipt = self._execute(self._options(level, max_staleness), get=pb.Get(path=path))
        return Node(path, answer.node.data, answer.node.stat, receipt)

    def exists(
        self, path: str, level: Level | None = None, max_staleness: float | None = None
    ) -> Node | None:
        """Reads a znode without its data, if there is one."""
        options = self._options(level, max_staleness)
        answer, receipt = self._execute(options, exists=pb.Exists(path=path))
        found = answer.exists
        return Node(path, b"", found.stat, receipt) if found.HasField("stat") else None

    def children(
        self, path: str, level: Level | None = None, max_staleness: float | None = None
    ) -> tuple[list[str], Receipt]:
        """All names in order. A long list takes several reads; the receipt is the first's.

        If the list changes between them, it is read once more, and then marked as `mixed`.
        """
        names: list[str] = []
        is_repeated = False
        while True:
            page = pb.Children(path=path, after=names[-1] if names else "")
            answer, receipt = self._execute(self._options(level, max_staleness), children=page)
            state = (answer.children.stat.pzxid, answer.children.stat.cversion)
            if not names:
                first, first_state = receipt, state
            elif state != first_state:
                if not is_repeated:
                    names, is_repeated = [], True
                    continue
                first = replace(first, mixed=True)
            names += (child.path for child in answer.children.children)
            if not answer.children.more:
                return names, first

    def counter(
        self, path: str, level: Level | None = None, max_staleness: float | None = None
    ) -> int:
        """Reads a counter. A missing one is 0."""
        request = GetCounterRequest(path=path, options=self._options(level, max_staleness))
        return int(self._connection.call("GetCounter", request).value)

    def create(self, path: str, data: bytes = b"", **flags: bool) -> Node:
        """Creates a znode. The flags are `parents`, `sequential` and, in a session, `ephemeral`."""
        answer, receipt = self._execute(self._once(), create=Op.create(path, data, **flags).create)
        return Node(answer.node.path, b"", answer.node.stat, receipt)

    def set(self, path: str, data: bytes, version: int = -1) -> Node:
        """Replaces a znode's data. A version of -1 matches any."""
        answer, receipt = self._execute(self._once(), set=Op.set(path, data, version).set)
        return Node(path, b"", answer.node.stat, receipt)

    def delete(self, path: str, version: int = -1) -> None:
        """Deletes a znode without children. A version of -1 matches any."""
        self._execute(self._once(), delete=Op.delete(path, version).delete)

    def multi(self, *operations: pb.MultiOperation) -> list[Node]:
        """Applies all operations or none. The result of a check or a deletion is empty."""
        answer, receipt = self._execute(self._once(), multi=pb.Multi(operations=operations))
        return [Node(it.node.path, b"", it.node.stat, receipt) for it in answer.multi.parts]

    def add(self, path: str, amount: int = 1) -> int:
        """Adds to a counter, and returns the new value."""
        request = AddRequest(path=path, amount=amount, options=self._once())
        return int(self._connection.call("Add", request).value)

    def _options(self, level: Level | None, max_staleness: float | None = None) -> pb.CallOptions:
        if level not in (None, "strict", "regional", "eventual", "quorum"):
            raise BadArgumentsError(f"{level!r} is not strict, regional, eventual or quorum")
        return pb.CallOptions(
            consistency=level and f"CONSISTENCY_{level.upper()}",
            max_staleness_ms=0 if max_staleness is None else milliseconds(max_staleness),
            region=self._connection.region,
            token=self._connection.seen.token(),
        )

    def _once(self) -> pb.CallOptions:
        options = self._options(None)
        options.request_id, options.session = str(uuid.uuid4()), self._session
        return options

    def _execute(self, options: pb.CallOptions, **operation: Any) -> tuple[pb.Response, Receipt]:
        request = pb.ExecuteRequest(request=pb.Request(**operation), options=options)
        answer: pb.ExecuteResponse = self._connection.call("Execute", request)
        given, by = answer.response, answer.served_by
        level = Consistency.Name(given.consistency).removeprefix("CONSISTENCY_").lower()
        staleness = given.staleness_ms / 1000
        return given, Receipt(level, staleness, given.provisional, by.node, by.region, answer.token)
