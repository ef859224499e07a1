package meridian

import (
	"cmp"
	"context"
	"math"
	"math/rand/v2"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
)

const (
	pauseMin      = 50 * time.Millisecond
	pauseMax      = time.Second
	firstPatience = 2 * time.Second  // For one attempt. It doubles if no endpoint is that fast.
	silenceMax    = 5 * time.Second  // For a handshake or a ping.
	failback      = 30 * time.Second // After this, calls begin at the nearest endpoint again.
	requestIDLife = time.Minute      // For this long, the servers recognize a repeated write.
	forever       = 100 * 365 * 24 * time.Hour
)

// policy says how a call is repeated. The zero value suits a read.
type policy struct {
	isWrite           bool
	timeout, patience time.Duration
}

// waiting is for calls that wait for another client. A deadline would cost a place in the queue.
var waiting = policy{timeout: forever, patience: forever}

type failover struct {
	to int
	at time.Time
}

// stopwatch measures by the clock that has advanced more: the monotonic one stands still while the
// machine is suspended, and the wall clock may be set back.
func (c *Client) stopwatch() func() time.Duration {
	monotonic, wall := time.Now(), c.wall().Round(0)
	return func() time.Duration { return max(time.Since(monotonic), c.wall().Sub(wall)) }
}

type method[In, Out any] = func(node, context.Context, In, ...grpc.CallOption) (Out, error)

// call sends one request to one endpoint after the other, until it has an answer or no time left.
func call[In any, Out interface{ GetToken() string }](
	ctx context.Context, c *Client, how policy, send method[In, Out], request In,
) (none Out, _ error) {
	timeout, patience := cmp.Or(how.timeout, c.config.Timeout), cmp.Or(how.patience, firstPatience)
	if how.isWrite {
		timeout = min(timeout, requestIDLife)
	}
	elapsed, at, timeouts, pause, inDoubt := c.stopwatch(), 0, 0, pauseMin, false
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer context.AfterFunc(c.life, cancel)()
	if latest := c.failover.Load(); latest != nil && time.Since(latest.at) < failback {
		at = latest.to
	}
	last := &Error{Code: ErrUnavailable, Message: "no attempt was made", mayPass: true}
	for tries := 1; ; tries++ {
		signed, err := c.sign(ctx)
		if ctx.Err() != nil || c.life.Err() != nil || elapsed() >= timeout {
			break
		}
		// A token that is missing for a moment must not cost a lock.
		if err != nil {
			last = &Error{Code: ErrUnauthenticated, Message: err.Error(), causes: []error{err}}
			sleep(ctx, pause)
			pause = min(2*pause, pauseMax)
			continue
		}
		var reached peer.Peer
		began := time.Now()
		attempt, stop := context.WithTimeout(signed, patience)
		answer, err := send(c.nodes[at], attempt, request, grpc.Peer(&reached))
		stop()
		if err == nil {
			if tries > 1 {
				c.failover.Store(&failover{at, time.Now()})
			}
			if err = c.Observe(answer.GetToken()); err == nil {
				return answer, nil
			}
		}
		failure := failureOf(err, reached.Addr != nil)
		if err = c.Observe(failure.token); err != nil {
			failure = failureOf(err, true)
		}
		inDoubt = inDoubt || how.isWrite && failure.mayApply
		// A server's refusal explains more than the silence of the next endpoint.
		if failure.Code != ErrUnavailable || last.Code == ErrUnavailable {
			last = failure
		}
		// The end of a wait is no fault of the endpoint.
		if !failure.mayPass || ctx.Err() == context.Canceled || how == waiting && isOver(ctx) {
			break
		}
		if at = (at + 1) % len(c.nodes); failure.Code == ErrUnavailable {
			c.failover.Store(&failover{at, time.Now()})
		}
		// A node gives up as much as a tenth before the deadline.
		if time.Since(began) >= patience-patience/10 {
			if timeouts++; timeouts%len(c.nodes) == 0 {
				patience *= 2
			}
		}
		if tries%len(c.nodes) == 0 {
			sleep(ctx, pause/2+rand.N(pause/2))
			pause = min(2*pause, pauseMax)
		}
		sleep(ctx, failure.retryAfter)
	}
	return none, c.giveUp(ctx, last, inDoubt)
}

func (c *Client) giveUp(ctx context.Context, last *Error, inDoubt bool) error {
	var causes []error
	if last.mayPass {
		causes = []error{cmp.Or(ctx.Err(), context.DeadlineExceeded)}
	}
	switch why := "[" + string(last.Code) + "] " + last.Message; {
	case inDoubt && !last.isVerdict():
		message := "the write may have been applied, so read before you repeat it: " + why
		return &Error{Code: ErrOutcomeUnknown, Message: message, causes: causes}
	case !last.mayPass:
		return last
	case c.life.Err() != nil:
		return ErrClosed
	default:
		message := causes[0].Error() + "; last attempt: " + why
		return &Error{Code: ErrUnavailable, Message: message, causes: append(causes, last.Code)}
	}
}

func (c *Client) sign(ctx context.Context) (context.Context, error) {
	if c.config.BearerToken == nil {
		return ctx, nil
	}
	token, err := c.config.BearerToken()
	return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+strings.TrimSpace(token)), err
}

// isOver does not depend on the context's timer, which may fire after the server's.
func isOver(ctx context.Context) bool {
	deadline, _ := ctx.Deadline()
	return time.Until(deadline) < pauseMin
}

// sleep reports whether the context has outlasted the pause.
func sleep(ctx context.Context, pause time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(pause):
	}
	return ctx.Err() == nil
}

// milliseconds never returns 0, which means "no limit" or "the default".
func milliseconds(d time.Duration) uint32 {
	return uint32(min(max(d.Milliseconds(), 1), math.MaxUint32))
}
