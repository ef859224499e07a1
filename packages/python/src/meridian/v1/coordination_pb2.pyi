from meridian.v1 import common_pb2 as _common_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class SessionStep(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    SESSION_STEP_UNSPECIFIED: _ClassVar[SessionStep]
    SESSION_STEP_OPEN: _ClassVar[SessionStep]
    SESSION_STEP_RENEW: _ClassVar[SessionStep]
    SESSION_STEP_CLOSE: _ClassVar[SessionStep]

class CreateMode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    CREATE_MODE_UNSPECIFIED: _ClassVar[CreateMode]
    CREATE_MODE_PERSISTENT: _ClassVar[CreateMode]
    CREATE_MODE_EPHEMERAL: _ClassVar[CreateMode]
    CREATE_MODE_PERSISTENT_SEQUENTIAL: _ClassVar[CreateMode]
    CREATE_MODE_EPHEMERAL_SEQUENTIAL: _ClassVar[CreateMode]
    CREATE_MODE_CONTAINER: _ClassVar[CreateMode]
    CREATE_MODE_TTL: _ClassVar[CreateMode]
    CREATE_MODE_TTL_SEQUENTIAL: _ClassVar[CreateMode]
    CREATE_MODE_VALUE: _ClassVar[CreateMode]

class WatchKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    WATCH_KIND_UNSPECIFIED: _ClassVar[WatchKind]
    WATCH_KIND_DATA: _ClassVar[WatchKind]
    WATCH_KIND_CHILD: _ClassVar[WatchKind]
    WATCH_KIND_EXISTS: _ClassVar[WatchKind]
    WATCH_KIND_PERSISTENT: _ClassVar[WatchKind]
    WATCH_KIND_PERSISTENT_RECURSIVE: _ClassVar[WatchKind]

class HiddenNodes(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    HIDDEN_NODES_UNSPECIFIED: _ClassVar[HiddenNodes]
    HIDDEN_NODES_SKIP: _ClassVar[HiddenNodes]
    HIDDEN_NODES_REFUSE: _ClassVar[HiddenNodes]

class MultiOutcome(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    MULTI_OUTCOME_UNSPECIFIED: _ClassVar[MultiOutcome]
    MULTI_OUTCOME_DONE: _ClassVar[MultiOutcome]
    MULTI_OUTCOME_UNDONE: _ClassVar[MultiOutcome]
    MULTI_OUTCOME_FAILED: _ClassVar[MultiOutcome]
    MULTI_OUTCOME_UNTRIED: _ClassVar[MultiOutcome]

class EventKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    EVENT_KIND_UNSPECIFIED: _ClassVar[EventKind]
    EVENT_KIND_CREATED: _ClassVar[EventKind]
    EVENT_KIND_CHANGED: _ClassVar[EventKind]
    EVENT_KIND_DELETED: _ClassVar[EventKind]
    EVENT_KIND_CHILDREN: _ClassVar[EventKind]
SESSION_STEP_UNSPECIFIED: SessionStep
SESSION_STEP_OPEN: SessionStep
SESSION_STEP_RENEW: SessionStep
SESSION_STEP_CLOSE: SessionStep
CREATE_MODE_UNSPECIFIED: CreateMode
CREATE_MODE_PERSISTENT: CreateMode
CREATE_MODE_EPHEMERAL: CreateMode
CREATE_MODE_PERSISTENT_SEQUENTIAL: CreateMode
CREATE_MODE_EPHEMERAL_SEQUENTIAL: CreateMode
CREATE_MODE_CONTAINER: CreateMode
CREATE_MODE_TTL: CreateMode
CREATE_MODE_TTL_SEQUENTIAL: CreateMode
CREATE_MODE_VALUE: CreateMode
WATCH_KIND_UNSPECIFIED: WatchKind
WATCH_KIND_DATA: WatchKind
WATCH_KIND_CHILD: WatchKind
WATCH_KIND_EXISTS: WatchKind
WATCH_KIND_PERSISTENT: WatchKind
WATCH_KIND_PERSISTENT_RECURSIVE: WatchKind
HIDDEN_NODES_UNSPECIFIED: HiddenNodes
HIDDEN_NODES_SKIP: HiddenNodes
HIDDEN_NODES_REFUSE: HiddenNodes
MULTI_OUTCOME_UNSPECIFIED: MultiOutcome
MULTI_OUTCOME_DONE: MultiOutcome
MULTI_OUTCOME_UNDONE: MultiOutcome
MULTI_OUTCOME_FAILED: MultiOutcome
MULTI_OUTCOME_UNTRIED: MultiOutcome
EVENT_KIND_UNSPECIFIED: EventKind
EVENT_KIND_CREATED: EventKind
EVENT_KIND_CHANGED: EventKind
EVENT_KIND_DELETED: EventKind
EVENT_KIND_CHILDREN: EventKind

class ClientFrame(_message.Message):
    __slots__ = ("hello", "requests", "acknowledged", "goodbye", "visitor", "abandoned")
    HELLO_FIELD_NUMBER: _ClassVar[int]
    REQUESTS_FIELD_NUMBER: _ClassVar[int]
    ACKNOWLEDGED_FIELD_NUMBER: _ClassVar[int]
    GOODBYE_FIELD_NUMBER: _ClassVar[int]
    VISITOR_FIELD_NUMBER: _ClassVar[int]
    ABANDONED_FIELD_NUMBER: _ClassVar[int]
    hello: Hello
    requests: _containers.RepeatedCompositeFieldContainer[Request]
    acknowledged: int
    goodbye: bool
    visitor: Visitor
    abandoned: int
    def __init__(self, hello: _Optional[_Union[Hello, _Mapping]] = ..., requests: _Optional[_Iterable[_Union[Request, _Mapping]]] = ..., acknowledged: _Optional[int] = ..., goodbye: _Optional[bool] = ..., visitor: _Optional[_Union[Visitor, _Mapping]] = ..., abandoned: _Optional[int] = ...) -> None: ...

class Hello(_message.Message):
    __slots__ = ("session_id", "secret", "timeout_ms", "create", "region", "attachment", "visitor", "awaits_attachment", "takes_over", "knows_groups", "store", "cluster", "store_id", "door_root")
    SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    SECRET_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    CREATE_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    ATTACHMENT_FIELD_NUMBER: _ClassVar[int]
    VISITOR_FIELD_NUMBER: _ClassVar[int]
    AWAITS_ATTACHMENT_FIELD_NUMBER: _ClassVar[int]
    TAKES_OVER_FIELD_NUMBER: _ClassVar[int]
    KNOWS_GROUPS_FIELD_NUMBER: _ClassVar[int]
    STORE_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    STORE_ID_FIELD_NUMBER: _ClassVar[int]
    DOOR_ROOT_FIELD_NUMBER: _ClassVar[int]
    session_id: int
    secret: bytes
    timeout_ms: int
    create: bool
    region: str
    attachment: int
    visitor: Visitor
    awaits_attachment: bool
    takes_over: bool
    knows_groups: bool
    store: str
    cluster: str
    store_id: str
    door_root: str
    def __init__(self, session_id: _Optional[int] = ..., secret: _Optional[bytes] = ..., timeout_ms: _Optional[int] = ..., create: _Optional[bool] = ..., region: _Optional[str] = ..., attachment: _Optional[int] = ..., visitor: _Optional[_Union[Visitor, _Mapping]] = ..., awaits_attachment: _Optional[bool] = ..., takes_over: _Optional[bool] = ..., knows_groups: _Optional[bool] = ..., store: _Optional[str] = ..., cluster: _Optional[str] = ..., store_id: _Optional[str] = ..., door_root: _Optional[str] = ...) -> None: ...

class Visitor(_message.Message):
    __slots__ = ("identities",)
    IDENTITIES_FIELD_NUMBER: _ClassVar[int]
    identities: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, identities: _Optional[_Iterable[str]] = ...) -> None: ...

class Request(_message.Message):
    __slots__ = ("id", "sequence", "deadline_ms", "consistency", "max_staleness_ms", "after", "provisional", "own_work", "traceparent", "region", "then_watch", "accepts_mirror", "identity", "layout", "part", "create", "set", "delete", "multi", "get", "exists", "children", "sync", "watch", "unwatch", "ping", "losses", "receipts", "set_access", "get_access", "ephemerals", "descendants", "zone_digest", "fit_zones", "keep_sessions", "multi_read", "add_branch", "move_zone", "change_region", "read_rate", "addition", "session_call", "recall", "lease_zones", "claim_write")
    ID_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    DEADLINE_MS_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    MAX_STALENESS_MS_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    PROVISIONAL_FIELD_NUMBER: _ClassVar[int]
    OWN_WORK_FIELD_NUMBER: _ClassVar[int]
    TRACEPARENT_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    THEN_WATCH_FIELD_NUMBER: _ClassVar[int]
    ACCEPTS_MIRROR_FIELD_NUMBER: _ClassVar[int]
    IDENTITY_FIELD_NUMBER: _ClassVar[int]
    LAYOUT_FIELD_NUMBER: _ClassVar[int]
    PART_FIELD_NUMBER: _ClassVar[int]
    CREATE_FIELD_NUMBER: _ClassVar[int]
    SET_FIELD_NUMBER: _ClassVar[int]
    DELETE_FIELD_NUMBER: _ClassVar[int]
    MULTI_FIELD_NUMBER: _ClassVar[int]
    GET_FIELD_NUMBER: _ClassVar[int]
    EXISTS_FIELD_NUMBER: _ClassVar[int]
    CHILDREN_FIELD_NUMBER: _ClassVar[int]
    SYNC_FIELD_NUMBER: _ClassVar[int]
    WATCH_FIELD_NUMBER: _ClassVar[int]
    UNWATCH_FIELD_NUMBER: _ClassVar[int]
    PING_FIELD_NUMBER: _ClassVar[int]
    LOSSES_FIELD_NUMBER: _ClassVar[int]
    RECEIPTS_FIELD_NUMBER: _ClassVar[int]
    SET_ACCESS_FIELD_NUMBER: _ClassVar[int]
    GET_ACCESS_FIELD_NUMBER: _ClassVar[int]
    EPHEMERALS_FIELD_NUMBER: _ClassVar[int]
    DESCENDANTS_FIELD_NUMBER: _ClassVar[int]
    ZONE_DIGEST_FIELD_NUMBER: _ClassVar[int]
    FIT_ZONES_FIELD_NUMBER: _ClassVar[int]
    KEEP_SESSIONS_FIELD_NUMBER: _ClassVar[int]
    MULTI_READ_FIELD_NUMBER: _ClassVar[int]
    ADD_BRANCH_FIELD_NUMBER: _ClassVar[int]
    MOVE_ZONE_FIELD_NUMBER: _ClassVar[int]
    CHANGE_REGION_FIELD_NUMBER: _ClassVar[int]
    READ_RATE_FIELD_NUMBER: _ClassVar[int]
    ADDITION_FIELD_NUMBER: _ClassVar[int]
    SESSION_CALL_FIELD_NUMBER: _ClassVar[int]
    RECALL_FIELD_NUMBER: _ClassVar[int]
    LEASE_ZONES_FIELD_NUMBER: _ClassVar[int]
    CLAIM_WRITE_FIELD_NUMBER: _ClassVar[int]
    id: int
    sequence: int
    deadline_ms: int
    consistency: _common_pb2.Consistency
    max_staleness_ms: int
    after: _containers.RepeatedCompositeFieldContainer[_common_pb2.Position]
    provisional: bool
    own_work: bool
    traceparent: str
    region: str
    then_watch: Watch
    accepts_mirror: bool
    identity: WriteIdentity
    layout: _common_pb2.ValueLayout
    part: Part
    create: Create
    set: SetData
    delete: Delete
    multi: Multi
    get: Get
    exists: Exists
    children: Children
    sync: Sync
    watch: Watch
    unwatch: Unwatch
    ping: Ping
    losses: ListLosses
    receipts: ListReceipts
    set_access: SetAccess
    get_access: GetAccess
    ephemerals: Ephemerals
    descendants: Descendants
    zone_digest: DigestZone
    fit_zones: FitZones
    keep_sessions: KeepSessions
    multi_read: MultiRead
    add_branch: AddBranch
    move_zone: MoveZone
    change_region: ChangeRegion
    read_rate: ReadRate
    addition: Addition
    session_call: SessionCall
    recall: Recall
    lease_zones: LeaseZones
    claim_write: WriteIdentity
    def __init__(self, id: _Optional[int] = ..., sequence: _Optional[int] = ..., deadline_ms: _Optional[int] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, str]] = ..., max_staleness_ms: _Optional[int] = ..., after: _Optional[_Iterable[_Union[_common_pb2.Position, _Mapping]]] = ..., provisional: _Optional[bool] = ..., own_work: _Optional[bool] = ..., traceparent: _Optional[str] = ..., region: _Optional[str] = ..., then_watch: _Optional[_Union[Watch, _Mapping]] = ..., accepts_mirror: _Optional[bool] = ..., identity: _Optional[_Union[WriteIdentity, _Mapping]] = ..., layout: _Optional[_Union[_common_pb2.ValueLayout, str]] = ..., part: _Optional[_Union[Part, _Mapping]] = ..., create: _Optional[_Union[Create, _Mapping]] = ..., set: _Optional[_Union[SetData, _Mapping]] = ..., delete: _Optional[_Union[Delete, _Mapping]] = ..., multi: _Optional[_Union[Multi, _Mapping]] = ..., get: _Optional[_Union[Get, _Mapping]] = ..., exists: _Optional[_Union[Exists, _Mapping]] = ..., children: _Optional[_Union[Children, _Mapping]] = ..., sync: _Optional[_Union[Sync, _Mapping]] = ..., watch: _Optional[_Union[Watch, _Mapping]] = ..., unwatch: _Optional[_Union[Unwatch, _Mapping]] = ..., ping: _Optional[_Union[Ping, _Mapping]] = ..., losses: _Optional[_Union[ListLosses, _Mapping]] = ..., receipts: _Optional[_Union[ListReceipts, _Mapping]] = ..., set_access: _Optional[_Union[SetAccess, _Mapping]] = ..., get_access: _Optional[_Union[GetAccess, _Mapping]] = ..., ephemerals: _Optional[_Union[Ephemerals, _Mapping]] = ..., descendants: _Optional[_Union[Descendants, _Mapping]] = ..., zone_digest: _Optional[_Union[DigestZone, _Mapping]] = ..., fit_zones: _Optional[_Union[FitZones, _Mapping]] = ..., keep_sessions: _Optional[_Union[KeepSessions, _Mapping]] = ..., multi_read: _Optional[_Union[MultiRead, _Mapping]] = ..., add_branch: _Optional[_Union[AddBranch, _Mapping]] = ..., move_zone: _Optional[_Union[MoveZone, _Mapping]] = ..., change_region: _Optional[_Union[ChangeRegion, _Mapping]] = ..., read_rate: _Optional[_Union[ReadRate, _Mapping]] = ..., addition: _Optional[_Union[Addition, _Mapping]] = ..., session_call: _Optional[_Union[SessionCall, _Mapping]] = ..., recall: _Optional[_Union[Recall, _Mapping]] = ..., lease_zones: _Optional[_Union[LeaseZones, _Mapping]] = ..., claim_write: _Optional[_Union[WriteIdentity, _Mapping]] = ...) -> None: ...

class WriteIdentity(_message.Message):
    __slots__ = ("id", "region", "after")
    ID_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    id: str
    region: str
    after: _common_pb2.Position
    def __init__(self, id: _Optional[str] = ..., region: _Optional[str] = ..., after: _Optional[_Union[_common_pb2.Position, _Mapping]] = ...) -> None: ...

class Addition(_message.Message):
    __slots__ = ("path", "amount")
    PATH_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    path: str
    amount: int
    def __init__(self, path: _Optional[str] = ..., amount: _Optional[int] = ...) -> None: ...

class SessionCall(_message.Message):
    __slots__ = ("path", "step", "timeout_ms")
    PATH_FIELD_NUMBER: _ClassVar[int]
    STEP_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    path: str
    step: SessionStep
    timeout_ms: int
    def __init__(self, path: _Optional[str] = ..., step: _Optional[_Union[SessionStep, str]] = ..., timeout_ms: _Optional[int] = ...) -> None: ...

class Recall(_message.Message):
    __slots__ = ("key", "fingerprint")
    KEY_FIELD_NUMBER: _ClassVar[int]
    FINGERPRINT_FIELD_NUMBER: _ClassVar[int]
    key: str
    fingerprint: str
    def __init__(self, key: _Optional[str] = ..., fingerprint: _Optional[str] = ...) -> None: ...

class MultiRead(_message.Message):
    __slots__ = ("parts", "in_parts")
    PARTS_FIELD_NUMBER: _ClassVar[int]
    IN_PARTS_FIELD_NUMBER: _ClassVar[int]
    parts: _containers.RepeatedCompositeFieldContainer[ReadPart]
    in_parts: bool
    def __init__(self, parts: _Optional[_Iterable[_Union[ReadPart, _Mapping]]] = ..., in_parts: _Optional[bool] = ...) -> None: ...

class ReadPart(_message.Message):
    __slots__ = ("path", "is_children")
    PATH_FIELD_NUMBER: _ClassVar[int]
    IS_CHILDREN_FIELD_NUMBER: _ClassVar[int]
    path: str
    is_children: bool
    def __init__(self, path: _Optional[str] = ..., is_children: _Optional[bool] = ...) -> None: ...

class AddBranch(_message.Message):
    __slots__ = ("cluster",)
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    cluster: str
    def __init__(self, cluster: _Optional[str] = ...) -> None: ...

class Branches(_message.Message):
    __slots__ = ("clusters", "coming")
    CLUSTERS_FIELD_NUMBER: _ClassVar[int]
    COMING_FIELD_NUMBER: _ClassVar[int]
    clusters: _containers.RepeatedScalarFieldContainer[str]
    coming: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, clusters: _Optional[_Iterable[str]] = ..., coming: _Optional[_Iterable[str]] = ...) -> None: ...

class KeepSessions(_message.Message):
    __slots__ = ("sessions", "open", "closed", "deleted_store")
    SESSIONS_FIELD_NUMBER: _ClassVar[int]
    OPEN_FIELD_NUMBER: _ClassVar[int]
    CLOSED_FIELD_NUMBER: _ClassVar[int]
    DELETED_STORE_FIELD_NUMBER: _ClassVar[int]
    sessions: _containers.RepeatedCompositeFieldContainer[KeptSession]
    open: bool
    closed: _containers.RepeatedCompositeFieldContainer[KeptSession]
    deleted_store: str
    def __init__(self, sessions: _Optional[_Iterable[_Union[KeptSession, _Mapping]]] = ..., open: _Optional[bool] = ..., closed: _Optional[_Iterable[_Union[KeptSession, _Mapping]]] = ..., deleted_store: _Optional[str] = ...) -> None: ...

class KeptSession(_message.Message):
    __slots__ = ("session_id", "secret", "timeout_ms", "store", "silent_ms")
    SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    SECRET_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    STORE_FIELD_NUMBER: _ClassVar[int]
    SILENT_MS_FIELD_NUMBER: _ClassVar[int]
    session_id: int
    secret: bytes
    timeout_ms: int
    store: str
    silent_ms: int
    def __init__(self, session_id: _Optional[int] = ..., secret: _Optional[bytes] = ..., timeout_ms: _Optional[int] = ..., store: _Optional[str] = ..., silent_ms: _Optional[int] = ...) -> None: ...

class FitZones(_message.Message):
    __slots__ = ("table", "everywhere")
    TABLE_FIELD_NUMBER: _ClassVar[int]
    EVERYWHERE_FIELD_NUMBER: _ClassVar[int]
    table: bytes
    everywhere: bool
    def __init__(self, table: _Optional[bytes] = ..., everywhere: _Optional[bool] = ...) -> None: ...

class DigestZone(_message.Message):
    __slots__ = ("path",)
    PATH_FIELD_NUMBER: _ClassVar[int]
    path: str
    def __init__(self, path: _Optional[str] = ...) -> None: ...

class ListReceipts(_message.Message):
    __slots__ = ("id", "limit", "after")
    ID_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    id: str
    limit: int
    after: str
    def __init__(self, id: _Optional[str] = ..., limit: _Optional[int] = ..., after: _Optional[str] = ...) -> None: ...

class ListLosses(_message.Message):
    __slots__ = ("path", "id", "limit", "after")
    PATH_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    path: str
    id: str
    limit: int
    after: str
    def __init__(self, path: _Optional[str] = ..., id: _Optional[str] = ..., limit: _Optional[int] = ..., after: _Optional[str] = ...) -> None: ...

class Create(_message.Message):
    __slots__ = ("path", "data", "mode", "ttl_ms", "parents", "access", "is_null", "sequence_start", "version_start")
    PATH_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    TTL_MS_FIELD_NUMBER: _ClassVar[int]
    PARENTS_FIELD_NUMBER: _ClassVar[int]
    ACCESS_FIELD_NUMBER: _ClassVar[int]
    IS_NULL_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_START_FIELD_NUMBER: _ClassVar[int]
    VERSION_START_FIELD_NUMBER: _ClassVar[int]
    path: str
    data: bytes
    mode: CreateMode
    ttl_ms: int
    parents: bool
    access: _common_pb2.AccessList
    is_null: bool
    sequence_start: int
    version_start: int
    def __init__(self, path: _Optional[str] = ..., data: _Optional[bytes] = ..., mode: _Optional[_Union[CreateMode, str]] = ..., ttl_ms: _Optional[int] = ..., parents: _Optional[bool] = ..., access: _Optional[_Union[_common_pb2.AccessList, _Mapping]] = ..., is_null: _Optional[bool] = ..., sequence_start: _Optional[int] = ..., version_start: _Optional[int] = ...) -> None: ...

class SetAccess(_message.Message):
    __slots__ = ("path", "access", "version")
    PATH_FIELD_NUMBER: _ClassVar[int]
    ACCESS_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    path: str
    access: _common_pb2.AccessList
    version: int
    def __init__(self, path: _Optional[str] = ..., access: _Optional[_Union[_common_pb2.AccessList, _Mapping]] = ..., version: _Optional[int] = ...) -> None: ...

class GetAccess(_message.Message):
    __slots__ = ("path",)
    PATH_FIELD_NUMBER: _ClassVar[int]
    path: str
    def __init__(self, path: _Optional[str] = ...) -> None: ...

class Ephemerals(_message.Message):
    __slots__ = ("prefix",)
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    prefix: str
    def __init__(self, prefix: _Optional[str] = ...) -> None: ...

class Descendants(_message.Message):
    __slots__ = ("path", "with_bound")
    PATH_FIELD_NUMBER: _ClassVar[int]
    WITH_BOUND_FIELD_NUMBER: _ClassVar[int]
    path: str
    with_bound: bool
    def __init__(self, path: _Optional[str] = ..., with_bound: _Optional[bool] = ...) -> None: ...

class SetData(_message.Message):
    __slots__ = ("path", "data", "version", "is_null", "created")
    PATH_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    IS_NULL_FIELD_NUMBER: _ClassVar[int]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    path: str
    data: bytes
    version: int
    is_null: bool
    created: Creation
    def __init__(self, path: _Optional[str] = ..., data: _Optional[bytes] = ..., version: _Optional[int] = ..., is_null: _Optional[bool] = ..., created: _Optional[_Union[Creation, _Mapping]] = ...) -> None: ...

class Delete(_message.Message):
    __slots__ = ("path", "version", "created")
    PATH_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    path: str
    version: int
    created: Creation
    def __init__(self, path: _Optional[str] = ..., version: _Optional[int] = ..., created: _Optional[_Union[Creation, _Mapping]] = ...) -> None: ...

class Creation(_message.Message):
    __slots__ = ("czxid", "ctime_ms")
    CZXID_FIELD_NUMBER: _ClassVar[int]
    CTIME_MS_FIELD_NUMBER: _ClassVar[int]
    czxid: int
    ctime_ms: int
    def __init__(self, czxid: _Optional[int] = ..., ctime_ms: _Optional[int] = ...) -> None: ...

class Check(_message.Message):
    __slots__ = ("path", "version", "created")
    PATH_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    path: str
    version: int
    created: Creation
    def __init__(self, path: _Optional[str] = ..., version: _Optional[int] = ..., created: _Optional[_Union[Creation, _Mapping]] = ...) -> None: ...

class Multi(_message.Message):
    __slots__ = ("operations",)
    OPERATIONS_FIELD_NUMBER: _ClassVar[int]
    operations: _containers.RepeatedCompositeFieldContainer[MultiOperation]
    def __init__(self, operations: _Optional[_Iterable[_Union[MultiOperation, _Mapping]]] = ...) -> None: ...

class MultiOperation(_message.Message):
    __slots__ = ("check", "create", "set", "delete", "written_ms", "base")
    CHECK_FIELD_NUMBER: _ClassVar[int]
    CREATE_FIELD_NUMBER: _ClassVar[int]
    SET_FIELD_NUMBER: _ClassVar[int]
    DELETE_FIELD_NUMBER: _ClassVar[int]
    WRITTEN_MS_FIELD_NUMBER: _ClassVar[int]
    BASE_FIELD_NUMBER: _ClassVar[int]
    check: Check
    create: Create
    set: SetData
    delete: Delete
    written_ms: int
    base: Base
    def __init__(self, check: _Optional[_Union[Check, _Mapping]] = ..., create: _Optional[_Union[Create, _Mapping]] = ..., set: _Optional[_Union[SetData, _Mapping]] = ..., delete: _Optional[_Union[Delete, _Mapping]] = ..., written_ms: _Optional[int] = ..., base: _Optional[_Union[Base, _Mapping]] = ...) -> None: ...

class Base(_message.Message):
    __slots__ = ("data",)
    DATA_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    def __init__(self, data: _Optional[bytes] = ...) -> None: ...

class Part(_message.Message):
    __slots__ = ("name", "version")
    NAME_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    name: str
    version: int
    def __init__(self, name: _Optional[str] = ..., version: _Optional[int] = ...) -> None: ...

class Get(_message.Message):
    __slots__ = ("path", "with_state")
    PATH_FIELD_NUMBER: _ClassVar[int]
    WITH_STATE_FIELD_NUMBER: _ClassVar[int]
    path: str
    with_state: bool
    def __init__(self, path: _Optional[str] = ..., with_state: _Optional[bool] = ...) -> None: ...

class Exists(_message.Message):
    __slots__ = ("path",)
    PATH_FIELD_NUMBER: _ClassVar[int]
    path: str
    def __init__(self, path: _Optional[str] = ...) -> None: ...

class Children(_message.Message):
    __slots__ = ("path", "with_stats", "with_data", "limit", "after", "is_whole", "at_template", "queue", "only_leaves")
    PATH_FIELD_NUMBER: _ClassVar[int]
    WITH_STATS_FIELD_NUMBER: _ClassVar[int]
    WITH_DATA_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    IS_WHOLE_FIELD_NUMBER: _ClassVar[int]
    AT_TEMPLATE_FIELD_NUMBER: _ClassVar[int]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    ONLY_LEAVES_FIELD_NUMBER: _ClassVar[int]
    path: str
    with_stats: bool
    with_data: bool
    limit: int
    after: str
    is_whole: bool
    at_template: str
    queue: QueueQuery
    only_leaves: bool
    def __init__(self, path: _Optional[str] = ..., with_stats: _Optional[bool] = ..., with_data: _Optional[bool] = ..., limit: _Optional[int] = ..., after: _Optional[str] = ..., is_whole: _Optional[bool] = ..., at_template: _Optional[str] = ..., queue: _Optional[_Union[QueueQuery, _Mapping]] = ..., only_leaves: _Optional[bool] = ...) -> None: ...

class QueueQuery(_message.Message):
    __slots__ = ("name_prefix",)
    NAME_PREFIX_FIELD_NUMBER: _ClassVar[int]
    name_prefix: str
    def __init__(self, name_prefix: _Optional[str] = ...) -> None: ...

class Sync(_message.Message):
    __slots__ = ("path",)
    PATH_FIELD_NUMBER: _ClassVar[int]
    path: str
    def __init__(self, path: _Optional[str] = ...) -> None: ...

class Watch(_message.Message):
    __slots__ = ("path", "kind", "with_data", "hidden", "is_unresumable")
    PATH_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    WITH_DATA_FIELD_NUMBER: _ClassVar[int]
    HIDDEN_FIELD_NUMBER: _ClassVar[int]
    IS_UNRESUMABLE_FIELD_NUMBER: _ClassVar[int]
    path: str
    kind: WatchKind
    with_data: bool
    hidden: HiddenNodes
    is_unresumable: bool
    def __init__(self, path: _Optional[str] = ..., kind: _Optional[_Union[WatchKind, str]] = ..., with_data: _Optional[bool] = ..., hidden: _Optional[_Union[HiddenNodes, str]] = ..., is_unresumable: _Optional[bool] = ..., **kwargs) -> None: ...

class Unwatch(_message.Message):
    __slots__ = ("watch",)
    WATCH_FIELD_NUMBER: _ClassVar[int]
    watch: int
    def __init__(self, watch: _Optional[int] = ...) -> None: ...

class Ping(_message.Message):
    __slots__ = ("with_branches",)
    WITH_BRANCHES_FIELD_NUMBER: _ClassVar[int]
    with_branches: bool
    def __init__(self, with_branches: _Optional[bool] = ...) -> None: ...

class ServerFrame(_message.Message):
    __slots__ = ("welcome", "responses", "events", "farewell", "zones_version", "renewal", "move_to", "jumps", "end_index", "leader")
    WELCOME_FIELD_NUMBER: _ClassVar[int]
    RESPONSES_FIELD_NUMBER: _ClassVar[int]
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    FAREWELL_FIELD_NUMBER: _ClassVar[int]
    ZONES_VERSION_FIELD_NUMBER: _ClassVar[int]
    RENEWAL_FIELD_NUMBER: _ClassVar[int]
    MOVE_TO_FIELD_NUMBER: _ClassVar[int]
    JUMPS_FIELD_NUMBER: _ClassVar[int]
    END_INDEX_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    welcome: Welcome
    responses: _containers.RepeatedCompositeFieldContainer[Response]
    events: _containers.RepeatedCompositeFieldContainer[WatchEvents]
    farewell: _common_pb2.Error
    zones_version: int
    renewal: Renewal
    move_to: str
    jumps: _containers.RepeatedCompositeFieldContainer[_common_pb2.Jump]
    end_index: int
    leader: str
    def __init__(self, welcome: _Optional[_Union[Welcome, _Mapping]] = ..., responses: _Optional[_Iterable[_Union[Response, _Mapping]]] = ..., events: _Optional[_Iterable[_Union[WatchEvents, _Mapping]]] = ..., farewell: _Optional[_Union[_common_pb2.Error, _Mapping]] = ..., zones_version: _Optional[int] = ..., renewal: _Optional[_Union[Renewal, _Mapping]] = ..., move_to: _Optional[str] = ..., jumps: _Optional[_Iterable[_Union[_common_pb2.Jump, _Mapping]]] = ..., end_index: _Optional[int] = ..., leader: _Optional[str] = ...) -> None: ...

class Renewal(_message.Message):
    __slots__ = ("request", "after_ms", "at_ms")
    REQUEST_FIELD_NUMBER: _ClassVar[int]
    AFTER_MS_FIELD_NUMBER: _ClassVar[int]
    AT_MS_FIELD_NUMBER: _ClassVar[int]
    request: int
    after_ms: int
    at_ms: int
    def __init__(self, request: _Optional[int] = ..., after_ms: _Optional[int] = ..., at_ms: _Optional[int] = ...) -> None: ...

class Welcome(_message.Message):
    __slots__ = ("session_id", "timeout_ms", "cluster", "incarnation", "region", "node", "tier", "leader", "applied_sequence", "zones_version", "has_whole_reads", "index", "branches", "jumps", "attachment", "changed_index", "identities_after")
    SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    INCARNATION_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    TIER_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    APPLIED_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    ZONES_VERSION_FIELD_NUMBER: _ClassVar[int]
    HAS_WHOLE_READS_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    BRANCHES_FIELD_NUMBER: _ClassVar[int]
    JUMPS_FIELD_NUMBER: _ClassVar[int]
    ATTACHMENT_FIELD_NUMBER: _ClassVar[int]
    CHANGED_INDEX_FIELD_NUMBER: _ClassVar[int]
    IDENTITIES_AFTER_FIELD_NUMBER: _ClassVar[int]
    session_id: int
    timeout_ms: int
    cluster: str
    incarnation: int
    region: str
    node: str
    tier: _common_pb2.Tier
    leader: str
    applied_sequence: int
    zones_version: int
    has_whole_reads: bool
    index: int
    branches: Branches
    jumps: _containers.RepeatedCompositeFieldContainer[_common_pb2.Jump]
    attachment: int
    changed_index: int
    identities_after: int
    def __init__(self, session_id: _Optional[int] = ..., timeout_ms: _Optional[int] = ..., cluster: _Optional[str] = ..., incarnation: _Optional[int] = ..., region: _Optional[str] = ..., node: _Optional[str] = ..., tier: _Optional[_Union[_common_pb2.Tier, str]] = ..., leader: _Optional[str] = ..., applied_sequence: _Optional[int] = ..., zones_version: _Optional[int] = ..., has_whole_reads: _Optional[bool] = ..., index: _Optional[int] = ..., branches: _Optional[_Union[Branches, _Mapping]] = ..., jumps: _Optional[_Iterable[_Union[_common_pb2.Jump, _Mapping]]] = ..., attachment: _Optional[int] = ..., changed_index: _Optional[int] = ..., identities_after: _Optional[int] = ...) -> None: ...

class Response(_message.Message):
    __slots__ = ("id", "error", "index", "positions", "consistency", "staleness_ms", "provisional", "receipt_id", "acks", "state", "fence", "changed_index", "records", "identities_after", "node", "exists", "children", "multi", "losses", "receipts", "access", "paths", "count", "zone_digest", "zone_fit", "reads", "branches", "platform", "zone_leases")
    ID_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    STALENESS_MS_FIELD_NUMBER: _ClassVar[int]
    PROVISIONAL_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_ID_FIELD_NUMBER: _ClassVar[int]
    ACKS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    FENCE_FIELD_NUMBER: _ClassVar[int]
    CHANGED_INDEX_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    IDENTITIES_AFTER_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    EXISTS_FIELD_NUMBER: _ClassVar[int]
    CHILDREN_FIELD_NUMBER: _ClassVar[int]
    MULTI_FIELD_NUMBER: _ClassVar[int]
    LOSSES_FIELD_NUMBER: _ClassVar[int]
    RECEIPTS_FIELD_NUMBER: _ClassVar[int]
    ACCESS_FIELD_NUMBER: _ClassVar[int]
    PATHS_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    ZONE_DIGEST_FIELD_NUMBER: _ClassVar[int]
    ZONE_FIT_FIELD_NUMBER: _ClassVar[int]
    READS_FIELD_NUMBER: _ClassVar[int]
    BRANCHES_FIELD_NUMBER: _ClassVar[int]
    PLATFORM_FIELD_NUMBER: _ClassVar[int]
    ZONE_LEASES_FIELD_NUMBER: _ClassVar[int]
    id: int
    error: _common_pb2.Error
    index: int
    positions: _containers.RepeatedCompositeFieldContainer[_common_pb2.Position]
    consistency: _common_pb2.Consistency
    staleness_ms: int
    provisional: bool
    receipt_id: str
    acks: int
    state: bytes
    fence: int
    changed_index: int
    records: _containers.RepeatedScalarFieldContainer[str]
    identities_after: int
    node: _common_pb2.Node
    exists: ExistsResult
    children: ChildrenResult
    multi: MultiResult
    losses: LossList
    receipts: ReceiptList
    access: AccessResult
    paths: PathsResult
    count: CountResult
    zone_digest: ZoneDigest
    zone_fit: ZoneFit
    reads: ReadResults
    branches: Branches
    platform: PlatformResult
    zone_leases: ZoneLeases
    def __init__(self, id: _Optional[int] = ..., error: _Optional[_Union[_common_pb2.Error, _Mapping]] = ..., index: _Optional[int] = ..., positions: _Optional[_Iterable[_Union[_common_pb2.Position, _Mapping]]] = ..., consistency: _Optional[_Union[_common_pb2.Consistency, str]] = ..., staleness_ms: _Optional[int] = ..., provisional: _Optional[bool] = ..., receipt_id: _Optional[str] = ..., acks: _Optional[int] = ..., state: _Optional[bytes] = ..., fence: _Optional[int] = ..., changed_index: _Optional[int] = ..., records: _Optional[_Iterable[str]] = ..., identities_after: _Optional[int] = ..., node: _Optional[_Union[_common_pb2.Node, _Mapping]] = ..., exists: _Optional[_Union[ExistsResult, _Mapping]] = ..., children: _Optional[_Union[ChildrenResult, _Mapping]] = ..., multi: _Optional[_Union[MultiResult, _Mapping]] = ..., losses: _Optional[_Union[LossList, _Mapping]] = ..., receipts: _Optional[_Union[ReceiptList, _Mapping]] = ..., access: _Optional[_Union[AccessResult, _Mapping]] = ..., paths: _Optional[_Union[PathsResult, _Mapping]] = ..., count: _Optional[_Union[CountResult, _Mapping]] = ..., zone_digest: _Optional[_Union[ZoneDigest, _Mapping]] = ..., zone_fit: _Optional[_Union[ZoneFit, _Mapping]] = ..., reads: _Optional[_Union[ReadResults, _Mapping]] = ..., branches: _Optional[_Union[Branches, _Mapping]] = ..., platform: _Optional[_Union[PlatformResult, _Mapping]] = ..., zone_leases: _Optional[_Union[ZoneLeases, _Mapping]] = ...) -> None: ...

class ReadResults(_message.Message):
    __slots__ = ("parts", "more")
    PARTS_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    parts: _containers.RepeatedCompositeFieldContainer[ReadResult]
    more: bool
    def __init__(self, parts: _Optional[_Iterable[_Union[ReadResult, _Mapping]]] = ..., more: _Optional[bool] = ...) -> None: ...

class ReadResult(_message.Message):
    __slots__ = ("error", "node", "children")
    ERROR_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    CHILDREN_FIELD_NUMBER: _ClassVar[int]
    error: _common_pb2.Error
    node: _common_pb2.Node
    children: ChildrenResult
    def __init__(self, error: _Optional[_Union[_common_pb2.Error, _Mapping]] = ..., node: _Optional[_Union[_common_pb2.Node, _Mapping]] = ..., children: _Optional[_Union[ChildrenResult, _Mapping]] = ...) -> None: ...

class ReceiptList(_message.Message):
    __slots__ = ("receipts", "more", "omitted")
    RECEIPTS_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    OMITTED_FIELD_NUMBER: _ClassVar[int]
    receipts: _containers.RepeatedCompositeFieldContainer[WriteReceipt]
    more: bool
    omitted: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, receipts: _Optional[_Iterable[_Union[WriteReceipt, _Mapping]]] = ..., more: _Optional[bool] = ..., omitted: _Optional[_Iterable[str]] = ...) -> None: ...

class WriteReceipt(_message.Message):
    __slots__ = ("id", "path", "kind", "state", "detail", "time_ms")
    ID_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    DETAIL_FIELD_NUMBER: _ClassVar[int]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    id: str
    path: str
    kind: str
    state: str
    detail: str
    time_ms: int
    def __init__(self, id: _Optional[str] = ..., path: _Optional[str] = ..., kind: _Optional[str] = ..., state: _Optional[str] = ..., detail: _Optional[str] = ..., time_ms: _Optional[int] = ...) -> None: ...

class LossList(_message.Message):
    __slots__ = ("losses", "more", "omitted")
    LOSSES_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    OMITTED_FIELD_NUMBER: _ClassVar[int]
    losses: _containers.RepeatedCompositeFieldContainer[LostValue]
    more: bool
    omitted: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, losses: _Optional[_Iterable[_Union[LostValue, _Mapping]]] = ..., more: _Optional[bool] = ..., omitted: _Optional[_Iterable[str]] = ...) -> None: ...

class LostValue(_message.Message):
    __slots__ = ("id", "path", "data", "region", "time_ms", "reason", "lost_to", "lost_to_time_ms", "is_deletion")
    ID_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    LOST_TO_FIELD_NUMBER: _ClassVar[int]
    LOST_TO_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    IS_DELETION_FIELD_NUMBER: _ClassVar[int]
    id: str
    path: str
    data: bytes
    region: str
    time_ms: int
    reason: str
    lost_to: str
    lost_to_time_ms: int
    is_deletion: bool
    def __init__(self, id: _Optional[str] = ..., path: _Optional[str] = ..., data: _Optional[bytes] = ..., region: _Optional[str] = ..., time_ms: _Optional[int] = ..., reason: _Optional[str] = ..., lost_to: _Optional[str] = ..., lost_to_time_ms: _Optional[int] = ..., is_deletion: _Optional[bool] = ...) -> None: ...

class AccessResult(_message.Message):
    __slots__ = ("access", "stat")
    ACCESS_FIELD_NUMBER: _ClassVar[int]
    STAT_FIELD_NUMBER: _ClassVar[int]
    access: _common_pb2.AccessList
    stat: _common_pb2.Stat
    def __init__(self, access: _Optional[_Union[_common_pb2.AccessList, _Mapping]] = ..., stat: _Optional[_Union[_common_pb2.Stat, _Mapping]] = ...) -> None: ...

class ZoneDigest(_message.Message):
    __slots__ = ("digest", "nodes", "bytes", "ephemerals", "zones_version", "strangers", "backend", "is_torn", "stores", "is_in_use", "splits_session", "arriving_nodes", "store_digest", "store_revision", "sessions", "torn_by", "has_closed_root")
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    EPHEMERALS_FIELD_NUMBER: _ClassVar[int]
    ZONES_VERSION_FIELD_NUMBER: _ClassVar[int]
    STRANGERS_FIELD_NUMBER: _ClassVar[int]
    BACKEND_FIELD_NUMBER: _ClassVar[int]
    IS_TORN_FIELD_NUMBER: _ClassVar[int]
    STORES_FIELD_NUMBER: _ClassVar[int]
    IS_IN_USE_FIELD_NUMBER: _ClassVar[int]
    SPLITS_SESSION_FIELD_NUMBER: _ClassVar[int]
    ARRIVING_NODES_FIELD_NUMBER: _ClassVar[int]
    STORE_DIGEST_FIELD_NUMBER: _ClassVar[int]
    STORE_REVISION_FIELD_NUMBER: _ClassVar[int]
    SESSIONS_FIELD_NUMBER: _ClassVar[int]
    TORN_BY_FIELD_NUMBER: _ClassVar[int]
    HAS_CLOSED_ROOT_FIELD_NUMBER: _ClassVar[int]
    digest: str
    nodes: int
    bytes: int
    ephemerals: int
    zones_version: int
    strangers: int
    backend: str
    is_torn: bool
    stores: _containers.RepeatedScalarFieldContainer[str]
    is_in_use: bool
    splits_session: bool
    arriving_nodes: int
    store_digest: str
    store_revision: int
    sessions: int
    torn_by: _containers.RepeatedScalarFieldContainer[str]
    has_closed_root: bool
    def __init__(self, digest: _Optional[str] = ..., nodes: _Optional[int] = ..., bytes: _Optional[int] = ..., ephemerals: _Optional[int] = ..., zones_version: _Optional[int] = ..., strangers: _Optional[int] = ..., backend: _Optional[str] = ..., is_torn: _Optional[bool] = ..., stores: _Optional[_Iterable[str]] = ..., is_in_use: _Optional[bool] = ..., splits_session: _Optional[bool] = ..., arriving_nodes: _Optional[int] = ..., store_digest: _Optional[str] = ..., store_revision: _Optional[int] = ..., sessions: _Optional[int] = ..., torn_by: _Optional[_Iterable[str]] = ..., has_closed_root: _Optional[bool] = ...) -> None: ...

class ZoneFit(_message.Message):
    __slots__ = ("misfits", "sizes", "hands_over")
    MISFITS_FIELD_NUMBER: _ClassVar[int]
    SIZES_FIELD_NUMBER: _ClassVar[int]
    HANDS_OVER_FIELD_NUMBER: _ClassVar[int]
    misfits: _containers.RepeatedCompositeFieldContainer[_common_pb2.ZoneMisfit]
    sizes: _containers.RepeatedCompositeFieldContainer[RangeSize]
    hands_over: bool
    def __init__(self, misfits: _Optional[_Iterable[_Union[_common_pb2.ZoneMisfit, _Mapping]]] = ..., sizes: _Optional[_Iterable[_Union[RangeSize, _Mapping]]] = ..., hands_over: _Optional[bool] = ...) -> None: ...

class RangeSize(_message.Message):
    __slots__ = ("path", "nodes", "bytes", "roots", "used_index")
    PATH_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    ROOTS_FIELD_NUMBER: _ClassVar[int]
    USED_INDEX_FIELD_NUMBER: _ClassVar[int]
    path: str
    nodes: int
    bytes: int
    roots: _containers.RepeatedCompositeFieldContainer[UsedRoot]
    used_index: int
    def __init__(self, path: _Optional[str] = ..., nodes: _Optional[int] = ..., bytes: _Optional[int] = ..., roots: _Optional[_Iterable[_Union[UsedRoot, _Mapping]]] = ..., used_index: _Optional[int] = ...) -> None: ...

class PathsResult(_message.Message):
    __slots__ = ("paths",)
    PATHS_FIELD_NUMBER: _ClassVar[int]
    paths: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, paths: _Optional[_Iterable[str]] = ...) -> None: ...

class CountResult(_message.Message):
    __slots__ = ("count", "bound", "has_bound", "records")
    COUNT_FIELD_NUMBER: _ClassVar[int]
    BOUND_FIELD_NUMBER: _ClassVar[int]
    HAS_BOUND_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    count: int
    bound: int
    has_bound: bool
    records: int
    def __init__(self, count: _Optional[int] = ..., bound: _Optional[int] = ..., has_bound: _Optional[bool] = ..., records: _Optional[int] = ...) -> None: ...

class ExistsResult(_message.Message):
    __slots__ = ("stat",)
    STAT_FIELD_NUMBER: _ClassVar[int]
    stat: _common_pb2.Stat
    def __init__(self, stat: _Optional[_Union[_common_pb2.Stat, _Mapping]] = ...) -> None: ...

class ChildrenResult(_message.Message):
    __slots__ = ("children", "stat", "more", "names")
    CHILDREN_FIELD_NUMBER: _ClassVar[int]
    STAT_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    NAMES_FIELD_NUMBER: _ClassVar[int]
    children: _containers.RepeatedCompositeFieldContainer[_common_pb2.Node]
    stat: _common_pb2.Stat
    more: bool
    names: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, children: _Optional[_Iterable[_Union[_common_pb2.Node, _Mapping]]] = ..., stat: _Optional[_Union[_common_pb2.Stat, _Mapping]] = ..., more: _Optional[bool] = ..., names: _Optional[_Iterable[str]] = ...) -> None: ...

class MultiResult(_message.Message):
    __slots__ = ("parts",)
    PARTS_FIELD_NUMBER: _ClassVar[int]
    parts: _containers.RepeatedCompositeFieldContainer[MultiPart]
    def __init__(self, parts: _Optional[_Iterable[_Union[MultiPart, _Mapping]]] = ...) -> None: ...

class MultiPart(_message.Message):
    __slots__ = ("node", "code", "outcome")
    NODE_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    node: _common_pb2.Node
    code: _common_pb2.ErrorCode
    outcome: MultiOutcome
    def __init__(self, node: _Optional[_Union[_common_pb2.Node, _Mapping]] = ..., code: _Optional[_Union[_common_pb2.ErrorCode, str]] = ..., outcome: _Optional[_Union[MultiOutcome, str]] = ...) -> None: ...

class WatchEvents(_message.Message):
    __slots__ = ("watch", "events", "positions", "error", "later_responses", "omitted")
    WATCH_FIELD_NUMBER: _ClassVar[int]
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    LATER_RESPONSES_FIELD_NUMBER: _ClassVar[int]
    OMITTED_FIELD_NUMBER: _ClassVar[int]
    watch: int
    events: _containers.RepeatedCompositeFieldContainer[WatchEvent]
    positions: _containers.RepeatedCompositeFieldContainer[_common_pb2.Position]
    error: _common_pb2.Error
    later_responses: int
    omitted: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, watch: _Optional[int] = ..., events: _Optional[_Iterable[_Union[WatchEvent, _Mapping]]] = ..., positions: _Optional[_Iterable[_Union[_common_pb2.Position, _Mapping]]] = ..., error: _Optional[_Union[_common_pb2.Error, _Mapping]] = ..., later_responses: _Optional[int] = ..., omitted: _Optional[_Iterable[str]] = ...) -> None: ...

class WatchEvent(_message.Message):
    __slots__ = ("kind", "path", "data", "stat", "position", "place", "maybe_seen")
    KIND_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    STAT_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    PLACE_FIELD_NUMBER: _ClassVar[int]
    MAYBE_SEEN_FIELD_NUMBER: _ClassVar[int]
    kind: EventKind
    path: str
    data: bytes
    stat: _common_pb2.Stat
    position: _common_pb2.Position
    place: int
    maybe_seen: bool
    def __init__(self, kind: _Optional[_Union[EventKind, str]] = ..., path: _Optional[str] = ..., data: _Optional[bytes] = ..., stat: _Optional[_Union[_common_pb2.Stat, _Mapping]] = ..., position: _Optional[_Union[_common_pb2.Position, _Mapping]] = ..., place: _Optional[int] = ..., maybe_seen: _Optional[bool] = ...) -> None: ...

class CallOptions(_message.Message):
    __slots__ = ("consistency", "max_staleness_ms", "after", "token", "region", "request_id", "session")
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    MAX_STALENESS_MS_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    consistency: _common_pb2.Consistency
    max_staleness_ms: int
    after: _containers.RepeatedCompositeFieldContainer[_common_pb2.Position]
    token: str
    region: str
    request_id: str
    session: str
    def __init__(self, consistency: _Optional[_Union[_common_pb2.Consistency, str]] = ..., max_staleness_ms: _Optional[int] = ..., after: _Optional[_Iterable[_Union[_common_pb2.Position, _Mapping]]] = ..., token: _Optional[str] = ..., region: _Optional[str] = ..., request_id: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class ExecuteRequest(_message.Message):
    __slots__ = ("request", "options")
    REQUEST_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    request: Request
    options: CallOptions
    def __init__(self, request: _Optional[_Union[Request, _Mapping]] = ..., options: _Optional[_Union[CallOptions, _Mapping]] = ...) -> None: ...

class ExecuteResponse(_message.Message):
    __slots__ = ("response", "served_by", "token")
    RESPONSE_FIELD_NUMBER: _ClassVar[int]
    SERVED_BY_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    response: Response
    served_by: Welcome
    token: str
    def __init__(self, response: _Optional[_Union[Response, _Mapping]] = ..., served_by: _Optional[_Union[Welcome, _Mapping]] = ..., token: _Optional[str] = ...) -> None: ...

class CreateRequest(_message.Message):
    __slots__ = ("create", "options")
    CREATE_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    create: Create
    options: CallOptions
    def __init__(self, create: _Optional[_Union[Create, _Mapping]] = ..., options: _Optional[_Union[CallOptions, _Mapping]] = ...) -> None: ...

class GetRequest(_message.Message):
    __slots__ = ("get", "options")
    GET_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    get: Get
    options: CallOptions
    def __init__(self, get: _Optional[_Union[Get, _Mapping]] = ..., options: _Optional[_Union[CallOptions, _Mapping]] = ...) -> None: ...

class ExistsRequest(_message.Message):
    __slots__ = ("exists", "options")
    EXISTS_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    exists: Exists
    options: CallOptions
    def __init__(self, exists: _Optional[_Union[Exists, _Mapping]] = ..., options: _Optional[_Union[CallOptions, _Mapping]] = ...) -> None: ...

class ChildrenRequest(_message.Message):
    __slots__ = ("children", "options")
    CHILDREN_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    children: Children
    options: CallOptions
    def __init__(self, children: _Optional[_Union[Children, _Mapping]] = ..., options: _Optional[_Union[CallOptions, _Mapping]] = ...) -> None: ...

class SetRequest(_message.Message):
    __slots__ = ("set", "options", "any_version")
    SET_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    ANY_VERSION_FIELD_NUMBER: _ClassVar[int]
    set: SetData
    options: CallOptions
    any_version: bool
    def __init__(self, set: _Optional[_Union[SetData, _Mapping]] = ..., options: _Optional[_Union[CallOptions, _Mapping]] = ..., any_version: _Optional[bool] = ...) -> None: ...

class DeleteRequest(_message.Message):
    __slots__ = ("delete", "options", "any_version")
    DELETE_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    ANY_VERSION_FIELD_NUMBER: _ClassVar[int]
    delete: Delete
    options: CallOptions
    any_version: bool
    def __init__(self, delete: _Optional[_Union[Delete, _Mapping]] = ..., options: _Optional[_Union[CallOptions, _Mapping]] = ..., any_version: _Optional[bool] = ...) -> None: ...

class MultiRequest(_message.Message):
    __slots__ = ("multi", "options")
    MULTI_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    multi: Multi
    options: CallOptions
    def __init__(self, multi: _Optional[_Union[Multi, _Mapping]] = ..., options: _Optional[_Union[CallOptions, _Mapping]] = ...) -> None: ...

class SyncRequest(_message.Message):
    __slots__ = ("sync", "options")
    SYNC_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    sync: Sync
    options: CallOptions
    def __init__(self, sync: _Optional[_Union[Sync, _Mapping]] = ..., options: _Optional[_Union[CallOptions, _Mapping]] = ...) -> None: ...

class WatchRequest(_message.Message):
    __slots__ = ("watch", "options")
    WATCH_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    watch: Watch
    options: CallOptions
    def __init__(self, watch: _Optional[_Union[Watch, _Mapping]] = ..., options: _Optional[_Union[CallOptions, _Mapping]] = ...) -> None: ...

class WatchResponse(_message.Message):
    __slots__ = ("events", "token", "staleness_ms")
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    STALENESS_MS_FIELD_NUMBER: _ClassVar[int]
    events: WatchEvents
    token: str
    staleness_ms: int
    def __init__(self, events: _Optional[_Union[WatchEvents, _Mapping]] = ..., token: _Optional[str] = ..., staleness_ms: _Optional[int] = ...) -> None: ...

class MoveZone(_message.Message):
    __slots__ = ("prefix", "to", "lost", "dry_run", "id", "step")
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    LOST_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    STEP_FIELD_NUMBER: _ClassVar[int]
    prefix: str
    to: str
    lost: bool
    dry_run: bool
    id: str
    step: str
    def __init__(self, prefix: _Optional[str] = ..., to: _Optional[str] = ..., lost: _Optional[bool] = ..., dry_run: _Optional[bool] = ..., id: _Optional[str] = ..., step: _Optional[str] = ...) -> None: ...

class ChangeRegion(_message.Message):
    __slots__ = ("region", "members", "dry_run", "force", "is_group", "voters")
    REGION_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    IS_GROUP_FIELD_NUMBER: _ClassVar[int]
    VOTERS_FIELD_NUMBER: _ClassVar[int]
    region: str
    members: _containers.RepeatedCompositeFieldContainer[_common_pb2.RegionMember]
    dry_run: bool
    force: bool
    is_group: bool
    voters: _containers.RepeatedCompositeFieldContainer[_common_pb2.GroupVoter]
    def __init__(self, region: _Optional[str] = ..., members: _Optional[_Iterable[_Union[_common_pb2.RegionMember, _Mapping]]] = ..., dry_run: _Optional[bool] = ..., force: _Optional[bool] = ..., is_group: _Optional[bool] = ..., voters: _Optional[_Iterable[_Union[_common_pb2.GroupVoter, _Mapping]]] = ...) -> None: ...

class PlatformResult(_message.Message):
    __slots__ = ("failure", "move", "region")
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    MOVE_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    failure: _common_pb2.Error
    move: _common_pb2.ZoneMove
    region: _common_pb2.RegionChange
    def __init__(self, failure: _Optional[_Union[_common_pb2.Error, _Mapping]] = ..., move: _Optional[_Union[_common_pb2.ZoneMove, _Mapping]] = ..., region: _Optional[_Union[_common_pb2.RegionChange, _Mapping]] = ...) -> None: ...

class ReadRate(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class UsedRoot(_message.Message):
    __slots__ = ("path", "stat", "is_guarded", "next_sequence")
    PATH_FIELD_NUMBER: _ClassVar[int]
    STAT_FIELD_NUMBER: _ClassVar[int]
    IS_GUARDED_FIELD_NUMBER: _ClassVar[int]
    NEXT_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    path: str
    stat: _common_pb2.Stat
    is_guarded: bool
    next_sequence: int
    def __init__(self, path: _Optional[str] = ..., stat: _Optional[_Union[_common_pb2.Stat, _Mapping]] = ..., is_guarded: _Optional[bool] = ..., next_sequence: _Optional[int] = ...) -> None: ...

class LeaseZones(_message.Message):
    __slots__ = ("region",)
    REGION_FIELD_NUMBER: _ClassVar[int]
    region: str
    def __init__(self, region: _Optional[str] = ...) -> None: ...

class ZoneLeases(_message.Message):
    __slots__ = ("leases",)
    LEASES_FIELD_NUMBER: _ClassVar[int]
    leases: _containers.RepeatedCompositeFieldContainer[ZoneLease]
    def __init__(self, leases: _Optional[_Iterable[_Union[ZoneLease, _Mapping]]] = ...) -> None: ...

class ZoneLease(_message.Message):
    __slots__ = ("prefix", "epoch", "last_write")
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    LAST_WRITE_FIELD_NUMBER: _ClassVar[int]
    prefix: str
    epoch: int
    last_write: int
    def __init__(self, prefix: _Optional[str] = ..., epoch: _Optional[int] = ..., last_write: _Optional[int] = ...) -> None: ...
