"""Errors that a program can tell apart, by their class or their `code`."""


class MeridianError(Exception):
    """A failed call. `code` is stable, and the message is not."""

    code = ""

    def __init__(self, message: str, code: str = "") -> None:
        super().__init__(message)
        self.code = code or self.code

    def __str__(self) -> str:
        return f"[{self.code}] {self.args[0]}"


class OutcomeUnknownError(MeridianError):
    """The only error after which a write may have been applied."""

    code = "UNKNOWN"


class UnavailableError(MeridianError):
    """The call ran out of time, and had no effect. `__cause__` is the last refusal."""

    code = "UNAVAILABLE"


class SessionExpiredError(MeridianError):
    """The session, or the lock that it held, is lost."""

    code = "SESSION_EXPIRED"


class ClosedError(MeridianError):
    """The program has closed the client, session or lock, or cancelled the call."""

    code = "CLOSED"


class LockedError(MeridianError):
    """The lock was not granted within the timeout."""

    code = "LOCKED"


class NoNodeError(MeridianError):
    code = "NO_NODE"


class NodeExistsError(MeridianError):
    code = "NODE_EXISTS"


class BadVersionError(MeridianError):
    code = "BAD_VERSION"


class NotEmptyError(MeridianError):
    code = "NOT_EMPTY"


class BadArgumentsError(MeridianError):
    code = "BAD_ARGUMENTS"


class TooLargeError(MeridianError):
    code = "TOO_LARGE"


class CompactedError(MeridianError):
    code = "COMPACTED"


class PermissionDeniedError(MeridianError):
    code = "PERMISSION_DENIED"


class UnauthenticatedError(MeridianError):
    code = "UNAUTHENTICATED"
