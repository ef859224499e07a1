package meridian

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"iter"
	"time"

	"google.golang.org/grpc"

	"meridian.invalid/meridian.git/packages/go/internal/pb"
)

// Held is a lock or a leadership. Done, Err and Context report its loss.
//
// Each has a session of its own. So goroutines exclude each other as processes do, and a request
// that arrives after its call has ended cannot take the lock.
type Held struct {
	*Session
	// FencingToken exceeds that of every earlier holder. Pass it to whatever the lock protects.
	FencingToken uint64
	// Check makes a Multi fail unless the lock is still held.
	Check Op
}

// Release gives up the lock or leadership. Its errors are those of [Session.Close].
func (h *Held) Release() error { return h.Close() }

// Lock waits for a fair lock, which is not reentrant. The context limits only the wait.
func (c *Client) Lock(ctx context.Context, path string) (*Held, error) {
	return c.Campaign(ctx, path, nil)
}

// TryLock takes a free lock, or fails with [ErrLocked].
func (c *Client) TryLock(ctx context.Context, path string) (*Held, error) {
	return c.acquire(ctx, policy{}, &pb.LockRequest{Path: path, TryOnly: true})
}

// Campaign waits until the caller leads an election, which is a lock with data for Leader.
func (c *Client) Campaign(ctx context.Context, path string, data []byte) (*Held, error) {
	return c.acquire(ctx, waiting, &pb.LockRequest{Path: path, Data: data})
}

func (c *Client) acquire(ctx context.Context, how policy, request *pb.LockRequest) (*Held, error) {
	for hasWaited := false; ; hasWaited = how == waiting {
		s, err := c.NewSession(ctx, request.Path)
		// The outage that has cost a waiter its session may outlast the timeout of one call.
		if hasWaited && errors.Is(err, ErrUnavailable) && ctx.Err() == nil {
			continue
		}
		if err != nil {
			return nil, err
		}
		request.Session, request.Options = s.session, c.atOwner()
		wait, cancel := context.WithCancel(ctx)
		context.AfterFunc(s.life, cancel)
		answer, err := call(wait, c, how, node.Lock, request)
		cancel()
		if err = cmp.Or(s.Err(), err); err == nil && answer.Held {
			go s.follow(request.Path, answer.FencingToken)
			return &Held{s, answer.FencingToken, OpCheck(answer.Node, AnyVersion)}, nil
		}
		// The caller has no time left, so a slow cleanup goes on without it. If it fails, the
		// session expires.
		cleanup, done := context.WithCancelCause(context.Background())
		go func() { done(s.Close()) }()
		sleep(cleanup, time.Second)
		// A waiter that has lost its session has held nothing, and queues again.
		if !errors.Is(err, ErrSessionExpired) {
			return nil, cmp.Or(err, error(ErrLocked))
		}
		sleep(ctx, pauseMin)
	}
}

// follow loses the session when its lock has another holder. The call that waits for this begins
// anew when a renewal succeeds at another endpoint, because its own may hang.
func (s *Session) follow(path string, token uint64) {
	change := &pb.LeaderRequest{Path: path, Wait: true, KnownFencingToken: token, Options: s.client.atOwner()}
	for s.life.Err() == nil {
		wait, cancel := context.WithCancel(s.life)
		send := func(at node, ctx context.Context, request *pb.LeaderRequest, options ...grpc.CallOption) (*pb.LeaderResponse, error) {
			s.following.Store(&following{at.ClientConn, cancel})
			return at.Leader(ctx, request, options...)
		}
		if _, err := call(wait, s.client, waiting, send, change); err == nil || wait.Err() == nil {
			s.lose(cmp.Or(err, errors.New("the node of its lock was deleted")))
		}
		cancel()
	}
}

// following is the call with which a holder waits for the loss of its lock.
type following struct {
	at      *grpc.ClientConn
	restart context.CancelFunc
}

// Leader is the leader of an election. Its FencingToken is 0 if there is none.
type Leader struct {
	Data         []byte
	FencingToken uint64
}

// Leader returns the leader of an election, or the holder of a lock.
func (c *Client) Leader(ctx context.Context, path string) (Leader, error) {
	answer, err := call(ctx, c, policy{}, node.Leader, &pb.LeaderRequest{Path: path, Options: c.options()})
	return Leader{answer.GetData(), answer.GetFencingToken()}, err
}

// Leaders yields the leader now, and whenever it or its data changes, until an error. It may skip a
// short leadership.
func (c *Client) Leaders(ctx context.Context, path string) iter.Seq2[Leader, error] {
	return func(yield func(Leader, error) bool) {
		var now Leader
		changes, err := c.Watch(ctx, path, WatchOptions{Level: Strict, Recursive: true})
		if err == nil {
			defer changes.Close()
			now, err = c.Leader(ctx, path)
		}
		for yield(now, err) && err == nil {
			known := now
			for _, err = range changes.Events() {
				if err == nil {
					now, err = c.Leader(ctx, path)
				}
				if err != nil || now.FencingToken != known.FencingToken || !bytes.Equal(now.Data, known.Data) {
					break
				}
			}
		}
	}
}
