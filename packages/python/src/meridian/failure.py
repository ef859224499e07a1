"""What the error of one attempt means."""

from typing import Any

import grpc
from google.rpc.error_details_pb2 import ErrorInfo, RetryInfo
from google.rpc.status_pb2 import Status

from .errors import MeridianError

_CLASSES = {kind.code: kind for kind in MeridianError.__subclasses__()}
_FINAL = {
    grpc.StatusCode.UNAUTHENTICATED: "UNAUTHENTICATED",
    grpc.StatusCode.PERMISSION_DENIED: "PERMISSION_DENIED",
    grpc.StatusCode.UNIMPLEMENTED: "UNSUPPORTED",
    grpc.StatusCode.INVALID_ARGUMENT: "BAD_ARGUMENTS",
}
# gRPC has only these words for a request that it has not sent. Any other may have arrived.
_NEVER_SENT = ("failed to connect to all addresses", "errors resolving", "DNS resolution failed")


class Failure:
    """`may_pass`: another attempt may succeed. `may_apply`: this one may have taken effect."""

    def __init__(self, given: grpc.RpcError) -> None:
        message, info, retry = given.details() or "", ErrorInfo(), RetryInfo()
        self.may_pass = False
        trailers: Any = given.trailing_metadata()
        for key, value in trailers or ():
            if key == "grpc-status-details-bin":
                for detail in Status.FromString(value).details:
                    detail.Unpack(info)
                    self.may_pass |= detail.Unpack(retry)
        code = info.reason if info.domain == "meridian" else _FINAL.get(given.code(), "UNKNOWN")
        is_exhausted = given.code() == grpc.StatusCode.RESOURCE_EXHAUSTED
        if code == "UNKNOWN" and is_exhausted and "larger than" in message:
            code = "TOO_LARGE"
        self.may_pass |= code in ("UNKNOWN", "DEADLINE")
        self.may_apply = code == "UNKNOWN" and not message.startswith(_NEVER_SENT)
        self.token: str = info.metadata["token"] if info.domain == "meridian" else ""
        self.retry_after: float = retry.retry_delay.ToMilliseconds() / 1000
        code = "UNAVAILABLE" if code == "UNKNOWN" else code
        self.error = _CLASSES.get(code, MeridianError)(message, code)
