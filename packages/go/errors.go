package meridian

import (
	"strings"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Code is a stable error code, to be tested with [errors.Is]. The platform's other codes work too,
// as in Code("FORKED").
type Code string

func (c Code) Error() string { return string(c) }

const (
	// ErrOutcomeUnknown is the only error after which a write may have been applied.
	ErrOutcomeUnknown Code = "UNKNOWN"
	// ErrUnavailable means that a call ran out of time or was cancelled, and had no effect.
	ErrUnavailable Code = "UNAVAILABLE"
	// ErrSessionExpired means that a session, or the lock that it held, is lost.
	ErrSessionExpired Code = "SESSION_EXPIRED"
	// ErrClosed means that the program has closed the client, session, lock or watch.
	ErrClosed Code = "CLOSED"
	// ErrLocked means that TryLock has found the lock taken.
	ErrLocked Code = "LOCKED"

	ErrNoNode           Code = "NO_NODE"
	ErrNodeExists       Code = "NODE_EXISTS"
	ErrBadVersion       Code = "BAD_VERSION"
	ErrNotEmpty         Code = "NOT_EMPTY"
	ErrBadArguments     Code = "BAD_ARGUMENTS"
	ErrTooLarge         Code = "TOO_LARGE"
	ErrCompacted        Code = "COMPACTED"
	ErrPermissionDenied Code = "PERMISSION_DENIED"
	ErrUnauthenticated  Code = "UNAUTHENTICATED"
)

// Error is a failed call. It wraps its code and, if a context has ended the call, that one's error.
type Error struct {
	Code    Code
	Message string

	causes     []error
	mayPass    bool // Another attempt may succeed.
	mayApply   bool // This attempt may have taken effect.
	retryAfter time.Duration
	token      string // Covers the state that the refusal has shown.
}

func (e *Error) Error() string   { return "meridian: [" + string(e.Code) + "] " + e.Message }
func (e *Error) Unwrap() []error { return append([]error{e.Code}, e.causes...) }

// isVerdict reports whether the refusal holds for all attempts with one request id. Others, such
// as that of an expired token, say nothing about earlier attempts.
func (e *Error) isVerdict() bool {
	return e.Code == ErrNoNode || e.Code == ErrNodeExists || e.Code == ErrBadVersion ||
		e.Code == ErrNotEmpty
}

// failureOf classifies the error of one attempt.
func failureOf(err error, wasSent bool) *Error {
	given := status.Convert(err)
	e := &Error{Message: given.Message()}
	for _, detail := range given.Details() {
		if info, ok := detail.(*errdetails.ErrorInfo); ok && info.Domain == "meridian" {
			e.Code, e.token = Code(info.Reason), info.Metadata["token"]
		} else if retry, ok := detail.(*errdetails.RetryInfo); ok {
			e.mayPass, e.retryAfter = true, retry.RetryDelay.AsDuration()
		}
	}
	switch code := given.Code(); {
	case e.Code == ErrOutcomeUnknown:
		e.Code, e.mayPass, e.mayApply = ErrUnavailable, true, true
	case e.Code != "":
		e.mayPass = e.mayPass || e.Code == "DEADLINE"
	case code == codes.Unauthenticated:
		e.Code = ErrUnauthenticated
	case code == codes.PermissionDenied:
		e.Code = ErrPermissionDenied
	case code == codes.Unimplemented:
		e.Code = "UNSUPPORTED"
	case code == codes.InvalidArgument || strings.Contains(e.Message, "error while marshaling"):
		e.Code = ErrBadArguments
	case code == codes.ResourceExhausted && strings.Contains(e.Message, "larger than"):
		e.Code = ErrTooLarge
	default:
		e.Code, e.mayPass, e.mayApply = ErrUnavailable, true, wasSent
	}
	return e
}
