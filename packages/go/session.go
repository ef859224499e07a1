package meridian

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"meridian.invalid/meridian.git/packages/go/internal/pb"
)

// Session owns ephemeral znodes, and renews itself until it is closed or lost. Its writes fail once
// the servers have ended it. It is safe for concurrent use.
type Session struct {
	writer
	life    context.Context
	end     context.CancelCauseFunc
	lease   atomic.Pointer[lease]
	release func() error

	following atomic.Pointer[following]
}

// lease is a confirmed renewal. Its age counts from when the request was sent.
type lease struct {
	age     func() time.Duration
	timeout time.Duration
	at      *grpc.ClientConn
}

// NewSession opens a session for the zone of a path. The context limits only the opening.
func (c *Client) NewSession(ctx context.Context, path string) (*Session, error) {
	s := &Session{}
	timeoutMs := milliseconds(c.config.SessionTimeout)
	request := &pb.OpenSessionRequest{Path: path, TimeoutMs: timeoutMs, Options: c.atOwner()}
	s.client = c
	opened, err := call(ctx, c, policy{}, leasing(s, node.OpenSession), request)
	if err != nil {
		return nil, err
	}
	s.session, s.release = opened.Session, sync.OnceValue(s.closeAtServers)
	s.life, s.end = context.WithCancelCause(context.Background())
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.sessions == nil {
		return nil, ErrClosed
	}
	c.sessions[s] = true
	go s.renew()
	go func() {
		// One long timer would not notice that the machine was suspended.
		for s.Err() == nil && sleep(s.life, min(s.left(), 100*time.Millisecond)) {
		}
	}()
	return s, nil
}

// Err returns nil while the session is certain to live, and then [ErrSessionExpired] or
// [ErrClosed]. It reads the clock, so it is right even just after a pause.
func (s *Session) Err() error {
	if s.left() <= 0 {
		s.lose(errors.New("no renewal was confirmed in time"))
	}
	return context.Cause(s.life)
}

// Done is closed when the session is lost or closed.
func (s *Session) Done() <-chan struct{} { return s.Context().Done() }

// Context returns a context that is cancelled when the session is lost or closed.
func (s *Session) Context() context.Context {
	_ = s.Err() // Cancels it now if the time is up.
	return s.life
}

// Close ends the session, and returns [ErrSessionExpired] if it had been lost. After
// [ErrUnavailable] it is no longer renewed, so the servers end it after its timeout.
func (s *Session) Close() error {
	lost := s.Err()
	if s.end(ErrClosed); lost == ErrClosed {
		lost = nil
	}
	return cmp.Or(lost, s.release())
}

// left keeps a tenth of the timeout back, for the drift of clocks and for the holder to stop.
func (s *Session) left() time.Duration {
	last := s.lease.Load()
	return last.timeout - last.timeout/10 - last.age()
}

func (s *Session) lose(why error) {
	s.end(&Error{Code: ErrSessionExpired, Message: "the session is lost: " + why.Error()})
}

func (s *Session) renew() {
	request := &pb.KeepAliveRequest{Session: s.session, Options: s.client.atOwner()}
	for last := s.lease.Load(); sleep(s.life, last.timeout/3-last.age()); last = s.lease.Load() {
		how := policy{timeout: last.timeout, patience: min(firstPatience, last.timeout/6)}
		if _, err := call(s.Context(), s.client, how, leasing(s, node.KeepAlive), request); err != nil {
			s.lose(err)
		} else if wait := s.following.Load(); wait != nil && wait.at != s.lease.Load().at {
			wait.restart()
		}
	}
}

// leasing records the lease that a successful attempt has gained.
func leasing[In any, Out interface{ GetTimeoutMs() uint32 }](s *Session, send method[In, Out]) method[In, Out] {
	return func(at node, ctx context.Context, request In, options ...grpc.CallOption) (Out, error) {
		age := s.client.stopwatch()
		answer, err := send(at, ctx, request, options...)
		if err == nil {
			s.lease.Store(&lease{age, time.Duration(answer.GetTimeoutMs()) * time.Millisecond, at.ClientConn})
		}
		return answer, err
	}
}

// closeAtServers tries for as long as that is faster than the session's expiry.
func (s *Session) closeAtServers() error {
	c := s.client
	request := &pb.CloseSessionRequest{Session: s.session, Options: c.atOwner()}
	how := policy{timeout: min(max(s.left(), time.Second), c.config.Timeout)}
	_, err := call(context.Background(), c, how, node.CloseSession, request)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	delete(c.sessions, s)
	return err
}

// atOwner returns options without the causal token. A strict call does not need it, and a lock
// must not be lost because the token covers an abandoned history.
func (c *Client) atOwner() *pb.CallOptions { return &pb.CallOptions{Region: c.config.Region} }
