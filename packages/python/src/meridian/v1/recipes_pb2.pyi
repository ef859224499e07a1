from meridian.v1 import coordination_pb2 as _coordination_pb2
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class OpenSessionRequest(_message.Message):
    __slots__ = ("path", "timeout_ms", "options")
    PATH_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    path: str
    timeout_ms: int
    options: _coordination_pb2.CallOptions
    def __init__(self, path: _Optional[str] = ..., timeout_ms: _Optional[int] = ..., options: _Optional[_Union[_coordination_pb2.CallOptions, _Mapping]] = ...) -> None: ...

class OpenSessionResponse(_message.Message):
    __slots__ = ("session", "timeout_ms", "token")
    SESSION_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    session: str
    timeout_ms: int
    token: str
    def __init__(self, session: _Optional[str] = ..., timeout_ms: _Optional[int] = ..., token: _Optional[str] = ...) -> None: ...

class KeepAliveRequest(_message.Message):
    __slots__ = ("session", "options")
    SESSION_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    session: str
    options: _coordination_pb2.CallOptions
    def __init__(self, session: _Optional[str] = ..., options: _Optional[_Union[_coordination_pb2.CallOptions, _Mapping]] = ...) -> None: ...

class KeepAliveResponse(_message.Message):
    __slots__ = ("timeout_ms", "token")
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    timeout_ms: int
    token: str
    def __init__(self, timeout_ms: _Optional[int] = ..., token: _Optional[str] = ...) -> None: ...

class CloseSessionRequest(_message.Message):
    __slots__ = ("session", "options")
    SESSION_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    session: str
    options: _coordination_pb2.CallOptions
    def __init__(self, session: _Optional[str] = ..., options: _Optional[_Union[_coordination_pb2.CallOptions, _Mapping]] = ...) -> None: ...

class ReleaseResponse(_message.Message):
    __slots__ = ("token",)
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    token: str
    def __init__(self, token: _Optional[str] = ...) -> None: ...

class LockRequest(_message.Message):
    __slots__ = ("path", "session", "data", "try_only", "options")
    PATH_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    TRY_ONLY_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    path: str
    session: str
    data: bytes
    try_only: bool
    options: _coordination_pb2.CallOptions
    def __init__(self, path: _Optional[str] = ..., session: _Optional[str] = ..., data: _Optional[bytes] = ..., try_only: _Optional[bool] = ..., options: _Optional[_Union[_coordination_pb2.CallOptions, _Mapping]] = ...) -> None: ...

class LockResponse(_message.Message):
    __slots__ = ("held", "node", "fencing_token", "token")
    HELD_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    FENCING_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    held: bool
    node: str
    fencing_token: int
    token: str
    def __init__(self, held: _Optional[bool] = ..., node: _Optional[str] = ..., fencing_token: _Optional[int] = ..., token: _Optional[str] = ...) -> None: ...

class UnlockRequest(_message.Message):
    __slots__ = ("path", "session", "fencing_token", "options")
    PATH_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    FENCING_TOKEN_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    path: str
    session: str
    fencing_token: int
    options: _coordination_pb2.CallOptions
    def __init__(self, path: _Optional[str] = ..., session: _Optional[str] = ..., fencing_token: _Optional[int] = ..., options: _Optional[_Union[_coordination_pb2.CallOptions, _Mapping]] = ...) -> None: ...

class LeaderRequest(_message.Message):
    __slots__ = ("path", "wait", "known_fencing_token", "options")
    PATH_FIELD_NUMBER: _ClassVar[int]
    WAIT_FIELD_NUMBER: _ClassVar[int]
    KNOWN_FENCING_TOKEN_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    path: str
    wait: bool
    known_fencing_token: int
    options: _coordination_pb2.CallOptions
    def __init__(self, path: _Optional[str] = ..., wait: _Optional[bool] = ..., known_fencing_token: _Optional[int] = ..., options: _Optional[_Union[_coordination_pb2.CallOptions, _Mapping]] = ...) -> None: ...

class LeaderResponse(_message.Message):
    __slots__ = ("node", "data", "fencing_token", "token")
    NODE_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    FENCING_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    node: str
    data: bytes
    fencing_token: int
    token: str
    def __init__(self, node: _Optional[str] = ..., data: _Optional[bytes] = ..., fencing_token: _Optional[int] = ..., token: _Optional[str] = ...) -> None: ...

class AddRequest(_message.Message):
    __slots__ = ("path", "amount", "options")
    PATH_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    path: str
    amount: int
    options: _coordination_pb2.CallOptions
    def __init__(self, path: _Optional[str] = ..., amount: _Optional[int] = ..., options: _Optional[_Union[_coordination_pb2.CallOptions, _Mapping]] = ...) -> None: ...

class GetCounterRequest(_message.Message):
    __slots__ = ("path", "options")
    PATH_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    path: str
    options: _coordination_pb2.CallOptions
    def __init__(self, path: _Optional[str] = ..., options: _Optional[_Union[_coordination_pb2.CallOptions, _Mapping]] = ...) -> None: ...

class CounterResponse(_message.Message):
    __slots__ = ("value", "token")
    VALUE_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    value: int
    token: str
    def __init__(self, value: _Optional[int] = ..., token: _Optional[str] = ...) -> None: ...
