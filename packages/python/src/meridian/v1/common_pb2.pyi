from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class Consistency(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    CONSISTENCY_UNSPECIFIED: _ClassVar[Consistency]
    CONSISTENCY_STRICT: _ClassVar[Consistency]
    CONSISTENCY_REGIONAL: _ClassVar[Consistency]
    CONSISTENCY_EVENTUAL: _ClassVar[Consistency]
    CONSISTENCY_QUORUM: _ClassVar[Consistency]

class ValueLayout(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    VALUE_LAYOUT_UNSPECIFIED: _ClassVar[ValueLayout]
    VALUE_LAYOUT_WHOLE: _ClassVar[ValueLayout]
    VALUE_LAYOUT_SPREAD: _ClassVar[ValueLayout]

class Tier(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    TIER_UNSPECIFIED: _ClassVar[Tier]
    TIER_GLOBAL: _ClassVar[Tier]
    TIER_REGIONAL: _ClassVar[Tier]
    TIER_EDGE: _ClassVar[Tier]

class ErrorCode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    ERROR_CODE_UNSPECIFIED: _ClassVar[ErrorCode]
    ERROR_CODE_NO_NODE: _ClassVar[ErrorCode]
    ERROR_CODE_NODE_EXISTS: _ClassVar[ErrorCode]
    ERROR_CODE_BAD_VERSION: _ClassVar[ErrorCode]
    ERROR_CODE_NOT_EMPTY: _ClassVar[ErrorCode]
    ERROR_CODE_NO_CHILDREN_FOR_EPHEMERALS: _ClassVar[ErrorCode]
    ERROR_CODE_BAD_PATH: _ClassVar[ErrorCode]
    ERROR_CODE_BAD_ARGUMENTS: _ClassVar[ErrorCode]
    ERROR_CODE_TOO_LARGE: _ClassVar[ErrorCode]
    ERROR_CODE_QUOTA_EXCEEDED: _ClassVar[ErrorCode]
    ERROR_CODE_SESSION_EXPIRED: _ClassVar[ErrorCode]
    ERROR_CODE_NOT_LEADER: _ClassVar[ErrorCode]
    ERROR_CODE_GLOBAL_UNAVAILABLE: _ClassVar[ErrorCode]
    ERROR_CODE_REGION_UNAVAILABLE: _ClassVar[ErrorCode]
    ERROR_CODE_STALE: _ClassVar[ErrorCode]
    ERROR_CODE_CAUSALITY_LOST: _ClassVar[ErrorCode]
    ERROR_CODE_FORKED: _ClassVar[ErrorCode]
    ERROR_CODE_COMPACTED: _ClassVar[ErrorCode]
    ERROR_CODE_MOVED: _ClassVar[ErrorCode]
    ERROR_CODE_RESIDENCY_DENIED: _ClassVar[ErrorCode]
    ERROR_CODE_PERMISSION_DENIED: _ClassVar[ErrorCode]
    ERROR_CODE_UNAUTHENTICATED: _ClassVar[ErrorCode]
    ERROR_CODE_UNSUPPORTED: _ClassVar[ErrorCode]
    ERROR_CODE_OVERLOADED: _ClassVar[ErrorCode]
    ERROR_CODE_DEADLINE: _ClassVar[ErrorCode]
    ERROR_CODE_UNKNOWN: _ClassVar[ErrorCode]
    ERROR_CODE_CORRUPT: _ClassVar[ErrorCode]
    ERROR_CODE_CHANGE_REFUSED: _ClassVar[ErrorCode]
    ERROR_CODE_CHANGE_EARLY: _ClassVar[ErrorCode]
    ERROR_CODE_SESSION_MOVED: _ClassVar[ErrorCode]
CONSISTENCY_UNSPECIFIED: Consistency
CONSISTENCY_STRICT: Consistency
CONSISTENCY_REGIONAL: Consistency
CONSISTENCY_EVENTUAL: Consistency
CONSISTENCY_QUORUM: Consistency
VALUE_LAYOUT_UNSPECIFIED: ValueLayout
VALUE_LAYOUT_WHOLE: ValueLayout
VALUE_LAYOUT_SPREAD: ValueLayout
TIER_UNSPECIFIED: Tier
TIER_GLOBAL: Tier
TIER_REGIONAL: Tier
TIER_EDGE: Tier
ERROR_CODE_UNSPECIFIED: ErrorCode
ERROR_CODE_NO_NODE: ErrorCode
ERROR_CODE_NODE_EXISTS: ErrorCode
ERROR_CODE_BAD_VERSION: ErrorCode
ERROR_CODE_NOT_EMPTY: ErrorCode
ERROR_CODE_NO_CHILDREN_FOR_EPHEMERALS: ErrorCode
ERROR_CODE_BAD_PATH: ErrorCode
ERROR_CODE_BAD_ARGUMENTS: ErrorCode
ERROR_CODE_TOO_LARGE: ErrorCode
ERROR_CODE_QUOTA_EXCEEDED: ErrorCode
ERROR_CODE_SESSION_EXPIRED: ErrorCode
ERROR_CODE_NOT_LEADER: ErrorCode
ERROR_CODE_GLOBAL_UNAVAILABLE: ErrorCode
ERROR_CODE_REGION_UNAVAILABLE: ErrorCode
ERROR_CODE_STALE: ErrorCode
ERROR_CODE_CAUSALITY_LOST: ErrorCode
ERROR_CODE_FORKED: ErrorCode
ERROR_CODE_COMPACTED: ErrorCode
ERROR_CODE_MOVED: ErrorCode
ERROR_CODE_RESIDENCY_DENIED: ErrorCode
ERROR_CODE_PERMISSION_DENIED: ErrorCode
ERROR_CODE_UNAUTHENTICATED: ErrorCode
ERROR_CODE_UNSUPPORTED: ErrorCode
ERROR_CODE_OVERLOADED: ErrorCode
ERROR_CODE_DEADLINE: ErrorCode
ERROR_CODE_UNKNOWN: ErrorCode
ERROR_CODE_CORRUPT: ErrorCode
ERROR_CODE_CHANGE_REFUSED: ErrorCode
ERROR_CODE_CHANGE_EARLY: ErrorCode
ERROR_CODE_SESSION_MOVED: ErrorCode

class Position(_message.Message):
    __slots__ = ("cluster", "incarnation", "index")
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    INCARNATION_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    cluster: str
    incarnation: int
    index: int
    def __init__(self, cluster: _Optional[str] = ..., incarnation: _Optional[int] = ..., index: _Optional[int] = ...) -> None: ...

class Error(_message.Message):
    __slots__ = ("code", "message", "retry_after_ms", "hint")
    CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    RETRY_AFTER_MS_FIELD_NUMBER: _ClassVar[int]
    HINT_FIELD_NUMBER: _ClassVar[int]
    code: ErrorCode
    message: str
    retry_after_ms: int
    hint: str
    def __init__(self, code: _Optional[_Union[ErrorCode, str]] = ..., message: _Optional[str] = ..., retry_after_ms: _Optional[int] = ..., hint: _Optional[str] = ...) -> None: ...

class Stat(_message.Message):
    __slots__ = ("czxid", "mzxid", "pzxid", "ctime_ms", "mtime_ms", "version", "cversion", "aversion", "ephemeral_owner", "data_length", "num_children", "origin", "vector", "fencing_token", "former")
    CZXID_FIELD_NUMBER: _ClassVar[int]
    MZXID_FIELD_NUMBER: _ClassVar[int]
    PZXID_FIELD_NUMBER: _ClassVar[int]
    CTIME_MS_FIELD_NUMBER: _ClassVar[int]
    MTIME_MS_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    CVERSION_FIELD_NUMBER: _ClassVar[int]
    AVERSION_FIELD_NUMBER: _ClassVar[int]
    EPHEMERAL_OWNER_FIELD_NUMBER: _ClassVar[int]
    DATA_LENGTH_FIELD_NUMBER: _ClassVar[int]
    NUM_CHILDREN_FIELD_NUMBER: _ClassVar[int]
    ORIGIN_FIELD_NUMBER: _ClassVar[int]
    VECTOR_FIELD_NUMBER: _ClassVar[int]
    FENCING_TOKEN_FIELD_NUMBER: _ClassVar[int]
    FORMER_FIELD_NUMBER: _ClassVar[int]
    czxid: int
    mzxid: int
    pzxid: int
    ctime_ms: int
    mtime_ms: int
    version: int
    cversion: int
    aversion: int
    ephemeral_owner: int
    data_length: int
    num_children: int
    origin: str
    vector: _containers.RepeatedCompositeFieldContainer[VectorEntry]
    fencing_token: int
    former: FormerZxids
    def __init__(self, czxid: _Optional[int] = ..., mzxid: _Optional[int] = ..., pzxid: _Optional[int] = ..., ctime_ms: _Optional[int] = ..., mtime_ms: _Optional[int] = ..., version: _Optional[int] = ..., cversion: _Optional[int] = ..., aversion: _Optional[int] = ..., ephemeral_owner: _Optional[int] = ..., data_length: _Optional[int] = ..., num_children: _Optional[int] = ..., origin: _Optional[str] = ..., vector: _Optional[_Iterable[_Union[VectorEntry, _Mapping]]] = ..., fencing_token: _Optional[int] = ..., former: _Optional[_Union[FormerZxids, _Mapping]] = ...) -> None: ...

class FormerZxids(_message.Message):
    __slots__ = ("czxid", "mzxid", "pzxid")
    CZXID_FIELD_NUMBER: _ClassVar[int]
    MZXID_FIELD_NUMBER: _ClassVar[int]
    PZXID_FIELD_NUMBER: _ClassVar[int]
    czxid: int
    mzxid: int
    pzxid: int
    def __init__(self, czxid: _Optional[int] = ..., mzxid: _Optional[int] = ..., pzxid: _Optional[int] = ...) -> None: ...

class Jump(_message.Message):
    __slots__ = ("index", "offset")
    INDEX_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    index: int
    offset: int
    def __init__(self, index: _Optional[int] = ..., offset: _Optional[int] = ...) -> None: ...

class Numbering(_message.Message):
    __slots__ = ("origin", "incarnation", "jumps", "has_hashed_leases")
    ORIGIN_FIELD_NUMBER: _ClassVar[int]
    INCARNATION_FIELD_NUMBER: _ClassVar[int]
    JUMPS_FIELD_NUMBER: _ClassVar[int]
    HAS_HASHED_LEASES_FIELD_NUMBER: _ClassVar[int]
    origin: str
    incarnation: int
    jumps: _containers.RepeatedCompositeFieldContainer[Jump]
    has_hashed_leases: bool
    def __init__(self, origin: _Optional[str] = ..., incarnation: _Optional[int] = ..., jumps: _Optional[_Iterable[_Union[Jump, _Mapping]]] = ..., has_hashed_leases: _Optional[bool] = ...) -> None: ...

class VectorEntry(_message.Message):
    __slots__ = ("region", "counter")
    REGION_FIELD_NUMBER: _ClassVar[int]
    COUNTER_FIELD_NUMBER: _ClassVar[int]
    region: str
    counter: int
    def __init__(self, region: _Optional[str] = ..., counter: _Optional[int] = ...) -> None: ...

class AccessList(_message.Message):
    __slots__ = ("entries",)
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.RepeatedCompositeFieldContainer[AccessEntry]
    def __init__(self, entries: _Optional[_Iterable[_Union[AccessEntry, _Mapping]]] = ...) -> None: ...

class AccessEntry(_message.Message):
    __slots__ = ("permissions", "scheme", "id")
    PERMISSIONS_FIELD_NUMBER: _ClassVar[int]
    SCHEME_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    permissions: int
    scheme: str
    id: str
    def __init__(self, permissions: _Optional[int] = ..., scheme: _Optional[str] = ..., id: _Optional[str] = ...) -> None: ...

class Node(_message.Message):
    __slots__ = ("path", "data", "stat", "siblings", "is_null", "withheld")
    PATH_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    STAT_FIELD_NUMBER: _ClassVar[int]
    SIBLINGS_FIELD_NUMBER: _ClassVar[int]
    IS_NULL_FIELD_NUMBER: _ClassVar[int]
    WITHHELD_FIELD_NUMBER: _ClassVar[int]
    path: str
    data: bytes
    stat: Stat
    siblings: _containers.RepeatedCompositeFieldContainer[Sibling]
    is_null: bool
    withheld: ErrorCode
    def __init__(self, path: _Optional[str] = ..., data: _Optional[bytes] = ..., stat: _Optional[_Union[Stat, _Mapping]] = ..., siblings: _Optional[_Iterable[_Union[Sibling, _Mapping]]] = ..., is_null: _Optional[bool] = ..., withheld: _Optional[_Union[ErrorCode, str]] = ...) -> None: ...

class Sibling(_message.Message):
    __slots__ = ("data", "region", "time_ms")
    DATA_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    region: str
    time_ms: int
    def __init__(self, data: _Optional[bytes] = ..., region: _Optional[str] = ..., time_ms: _Optional[int] = ...) -> None: ...

class ZoneMisfit(_message.Message):
    __slots__ = ("path", "reason")
    PATH_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    path: str
    reason: str
    def __init__(self, path: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class ZoneMove(_message.Message):
    __slots__ = ("prefix", "to", "nodes", "bytes", "ephemerals", "step", "id", "pause_ms", "kept", "kept_age_ms", "stores", "is_torn")
    class StoresEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    EPHEMERALS_FIELD_NUMBER: _ClassVar[int]
    STEP_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    PAUSE_MS_FIELD_NUMBER: _ClassVar[int]
    KEPT_FIELD_NUMBER: _ClassVar[int]
    KEPT_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    STORES_FIELD_NUMBER: _ClassVar[int]
    IS_TORN_FIELD_NUMBER: _ClassVar[int]
    prefix: str
    to: str
    nodes: int
    bytes: int
    ephemerals: int
    step: str
    id: str
    pause_ms: int
    kept: Position
    kept_age_ms: int
    stores: _containers.ScalarMap[str, str]
    is_torn: bool
    def __init__(self, prefix: _Optional[str] = ..., to: _Optional[str] = ..., nodes: _Optional[int] = ..., bytes: _Optional[int] = ..., ephemerals: _Optional[int] = ..., step: _Optional[str] = ..., id: _Optional[str] = ..., pause_ms: _Optional[int] = ..., kept: _Optional[_Union[Position, _Mapping]] = ..., kept_age_ms: _Optional[int] = ..., stores: _Optional[_Mapping[str, str]] = ..., is_torn: _Optional[bool] = ..., **kwargs) -> None: ...

class RegionChange(_message.Message):
    __slots__ = ("region", "obstacles", "silent", "regions", "torn")
    REGION_FIELD_NUMBER: _ClassVar[int]
    OBSTACLES_FIELD_NUMBER: _ClassVar[int]
    SILENT_FIELD_NUMBER: _ClassVar[int]
    REGIONS_FIELD_NUMBER: _ClassVar[int]
    TORN_FIELD_NUMBER: _ClassVar[int]
    region: str
    obstacles: _containers.RepeatedScalarFieldContainer[str]
    silent: _containers.RepeatedScalarFieldContainer[str]
    regions: _containers.RepeatedScalarFieldContainer[str]
    torn: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, region: _Optional[str] = ..., obstacles: _Optional[_Iterable[str]] = ..., silent: _Optional[_Iterable[str]] = ..., regions: _Optional[_Iterable[str]] = ..., torn: _Optional[_Iterable[str]] = ...) -> None: ...

class RegionMember(_message.Message):
    __slots__ = ("node", "address", "address_from", "is_observer")
    class AddressFromEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    NODE_FIELD_NUMBER: _ClassVar[int]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ADDRESS_FROM_FIELD_NUMBER: _ClassVar[int]
    IS_OBSERVER_FIELD_NUMBER: _ClassVar[int]
    node: str
    address: str
    address_from: _containers.ScalarMap[str, str]
    is_observer: bool
    def __init__(self, node: _Optional[str] = ..., address: _Optional[str] = ..., address_from: _Optional[_Mapping[str, str]] = ..., is_observer: _Optional[bool] = ...) -> None: ...

class GroupVoter(_message.Message):
    __slots__ = ("node", "region", "group", "is_witness", "address", "address_from")
    class AddressFromEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    NODE_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    IS_WITNESS_FIELD_NUMBER: _ClassVar[int]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ADDRESS_FROM_FIELD_NUMBER: _ClassVar[int]
    node: str
    region: str
    group: str
    is_witness: bool
    address: str
    address_from: _containers.ScalarMap[str, str]
    def __init__(self, node: _Optional[str] = ..., region: _Optional[str] = ..., group: _Optional[str] = ..., is_witness: _Optional[bool] = ..., address: _Optional[str] = ..., address_from: _Optional[_Mapping[str, str]] = ...) -> None: ...

class SettleMark(_message.Message):
    __slots__ = ("name", "owner", "incarnation", "index")
    NAME_FIELD_NUMBER: _ClassVar[int]
    OWNER_FIELD_NUMBER: _ClassVar[int]
    INCARNATION_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    name: str
    owner: str
    incarnation: int
    index: int
    def __init__(self, name: _Optional[str] = ..., owner: _Optional[str] = ..., incarnation: _Optional[int] = ..., index: _Optional[int] = ...) -> None: ...

class WriteTicket(_message.Message):
    __slots__ = ("number", "incarnation", "term", "index", "is_applied")
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    INCARNATION_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    IS_APPLIED_FIELD_NUMBER: _ClassVar[int]
    number: int
    incarnation: int
    term: int
    index: int
    is_applied: bool
    def __init__(self, number: _Optional[int] = ..., incarnation: _Optional[int] = ..., term: _Optional[int] = ..., index: _Optional[int] = ..., is_applied: _Optional[bool] = ...) -> None: ...
