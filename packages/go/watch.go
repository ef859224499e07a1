package meridian

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"meridian.invalid/meridian.git/packages/go/internal/pb"
)

// Event is a change, with its Kind, Path, Data and Stat. MaybeSeen marks a possible repeat.
type Event = pb.WatchEvent

// The kinds of an [Event].
const (
	Created         = pb.EventKind_EVENT_KIND_CREATED
	Changed         = pb.EventKind_EVENT_KIND_CHANGED
	Deleted         = pb.EventKind_EVENT_KIND_DELETED
	ChildrenChanged = pb.EventKind_EVENT_KIND_CHILDREN
)

// WatchOptions configures a watch. Every field is optional.
type WatchOptions struct {
	Recursive bool   // Reports all descendants too.
	From      string // Starts after the token of a receipt or a watch. Default: now.
	Level     Level  // With Strict, the path's owner serves the watch.
}

// Watch reports every change, or ends with an error. Only Close is safe for concurrent use.
type Watch struct {
	client  *Client
	life    context.Context
	end     context.CancelCauseFunc
	request *pb.WatchRequest
	receive func() (*pb.WatchResponse, error)
	hangUp  context.CancelFunc // Ends the stream.
	message *pb.WatchResponse
	omitted []string
	taken   int // The events of the message that were yielded.
}

// Watch starts a watch, which lasts until the context ends. It misses nothing after it returns.
func (c *Client) Watch(ctx context.Context, path string, options WatchOptions) (*Watch, error) {
	watch := &pb.Watch{Path: path, Kind: pb.WatchKind_WATCH_KIND_PERSISTENT, WithData: true}
	if options.Recursive {
		watch.Kind = pb.WatchKind_WATCH_KIND_PERSISTENT_RECURSIVE
	}
	w := &Watch{client: c, request: &pb.WatchRequest{Watch: watch, Options: c.options(options.Level)}}
	w.request.Options.Token = options.From
	w.life, w.end = context.WithCancelCause(ctx)
	if err := w.start(); err != nil {
		w.Close()
		return nil, err
	}
	return w, nil
}

// start opens the first stream. At a node that lags, "now" is before what the client has read, so
// such a watch opens again from there.
func (w *Watch) start() (err error) {
	c, options := w.client, w.request.Options
	c.mutex.Lock()
	seen := maps.Clone(c.seen)
	c.mutex.Unlock()
	if w.message, err = call(w.life, c, policy{}, w.open, w.request); err != nil {
		return err
	}
	if options.Token != "" || len(w.message.GetEvents().GetEvents()) > 0 {
		return nil
	}
	if options.Token, err = raised(w.message.Token, seen); err == nil && options.Token != w.message.Token {
		w.hangUp()
		w.message, err = call(w.life, c, policy{}, w.open, w.request)
	}
	return err
}

// Events yields the changes in order, and at last the error that ends the watch. After a break,
// another loop goes on with the next event.
func (w *Watch) Events() iter.Seq2[*Event, error] {
	return func(yield func(*Event, error) bool) {
		for w.life.Err() == nil {
			if events := w.message.GetEvents().GetEvents(); w.taken < len(events) {
				event := events[w.taken]
				if err := w.take(event); err != nil {
					w.end(err)
				} else if !yield(event, nil) {
					return
				}
			} else if err := w.next(); err != nil {
				w.end(err)
			}
		}
		yield(nil, context.Cause(w.life))
	}
}

// take counts an event as yielded. The first of a transaction advances the causal token.
func (w *Watch) take(event *Event) error {
	w.client.advance(event.Position)
	if w.taken == 0 {
		within, err := withOverhang(w.request.Options.Token, event.Position)
		if err = cmp.Or(err, w.client.Observe(w.message.Token)); err != nil {
			return err
		}
		w.request.Options.Token = within
	}
	w.taken++
	return nil
}

// Token resumes the watch after the last transaction whose events were all yielded. A transaction
// that was yielded in part is repeated with MaybeSeen.
func (w *Watch) Token() string {
	if w.message != nil && w.taken == len(w.message.GetEvents().GetEvents()) {
		return w.message.Token
	}
	return w.request.Options.Token
}

// Omitted lists the zones below the path that a residency has kept from the watch so far.
func (w *Watch) Omitted() []string {
	zones := slices.Concat(w.omitted, w.message.GetEvents().GetOmitted())
	slices.Sort(zones)
	return slices.Compact(zones)
}

// Close ends the watch with [ErrClosed].
func (w *Watch) Close() { w.end(ErrClosed) }

func (w *Watch) next() (err error) {
	w.request.Options.Token = w.Token()
	w.taken, w.omitted = 0, w.Omitted()
	if w.message, err = w.receive(); err == nil {
		return nil
	}
	failure := failureOf(err, true)
	if !failure.mayPass {
		return failure
	}
	sleep(w.life, max(pauseMin, failure.retryAfter))
	w.message, err = call(w.life, w.client, policy{}, w.open, w.request)
	return err
}

// open returns a stream's first message with a token. The attempt's deadline applies until then.
func (w *Watch) open(at node, attempt context.Context, request *pb.WatchRequest, _ ...grpc.CallOption) (*pb.WatchResponse, error) {
	headers, _ := metadata.FromOutgoingContext(attempt)
	ctx, cancel := context.WithCancel(metadata.NewOutgoingContext(w.life, headers))
	defer context.AfterFunc(attempt, cancel)()
	stream, err := at.Watch(ctx, request)
	w.hangUp = cancel
	w.receive = func() (message *pb.WatchResponse, _ error) {
		if err == nil {
			message, err = stream.Recv()
		}
		if err != nil {
			cancel()
		}
		return message, err
	}
	for {
		if message, err := w.receive(); err != nil || message.Token != "" {
			return message, err
		}
	}
}
