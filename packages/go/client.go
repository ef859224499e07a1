// Package meridian is a client of the Meridian coordination platform: reads, writes, watches,
// sessions, locks and elections, with failover and safe retries.
package meridian

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"

	"meridian.invalid/meridian.git/packages/go/internal/pb"
)

// Config configures a [Client]. Every field is optional.
type Config struct {
	// Endpoints are host:port addresses, the nearest first. Default: $MERIDIAN_ENDPOINTS.
	Endpoints []string
	// Region is the caller's region, for residency and eventual zones. Default: $MERIDIAN_REGION.
	Region string
	// TLS holds the CA certificate and, if any, the client's certificate. Default: plain text.
	TLS *tls.Config
	// BearerToken is called for every attempt, so that the token can change. It needs TLS.
	BearerToken func() (string, error)
	// Timeout limits a call with its retries, but not the wait for a lock. Default: 30 s.
	Timeout time.Duration
	// SessionTimeout is how long sessions and locks outlive their client. Default: 20 s.
	SessionTimeout time.Duration
}

// Client is a connection to a platform. It is safe for concurrent use.
type Client struct {
	writer
	config   Config
	nodes    []node
	failover atomic.Pointer[failover]
	wall     func() time.Time
	life     context.Context
	end      context.CancelFunc

	mutex    sync.Mutex
	seen     map[string]*pb.Position
	sessions map[*Session]bool // Nil once the client is closing.
}

type node struct {
	pb.CoordinationClient
	pb.RecipesClient
	*grpc.ClientConn
}

// New returns a client, which connects on its first call.
func New(config Config) (*Client, error) {
	if len(config.Endpoints) == 0 {
		config.Endpoints = strings.Split(os.Getenv("MERIDIAN_ENDPOINTS"), ",")
	}
	config.Region = cmp.Or(config.Region, os.Getenv("MERIDIAN_REGION"))
	config.Timeout = cmp.Or(config.Timeout, 30*time.Second)
	config.SessionTimeout = cmp.Or(config.SessionTimeout, 20*time.Second)
	if min(config.Timeout, config.SessionTimeout) < time.Millisecond {
		return nil, &Error{Code: ErrBadArguments, Message: "a timeout must be at least 1 ms"}
	}
	security := insecure.NewCredentials()
	if config.TLS != nil {
		security = credentials.NewTLS(config.TLS)
	} else if config.BearerToken != nil {
		return nil, &Error{Code: ErrBadArguments, Message: "a bearer token needs Config.TLS"}
	}
	pauses := backoff.Config{BaseDelay: pauseMin, Multiplier: 2, Jitter: 0.2, MaxDelay: pauseMax}
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(security),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: pauses, MinConnectTimeout: silenceMax}),
		// Pings end the calls that wait at a node that hangs. gRPC allows no shorter interval.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: silenceMax}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64 << 20)),
	}
	c := &Client{config: config, wall: time.Now}
	c.client, c.seen, c.sessions = c, map[string]*pb.Position{}, map[*Session]bool{}
	c.life, c.end = context.WithCancel(context.Background())
	for _, endpoint := range config.Endpoints {
		var line *grpc.ClientConn
		_, _, err := net.SplitHostPort(endpoint)
		if err == nil {
			line, err = grpc.NewClient("passthrough:///"+strings.TrimSpace(endpoint), options...)
		}
		if err != nil {
			message := "set Config.Endpoints or MERIDIAN_ENDPOINTS to host:port: " + err.Error()
			return nil, errors.Join(&Error{Code: ErrBadArguments, Message: message}, c.Close())
		}
		c.nodes = append(c.nodes, node{pb.NewCoordinationClient(line), pb.NewRecipesClient(line), line})
	}
	return c, nil
}

// Close releases the client's locks and sessions, and ends its calls and watches with [ErrClosed].
func (c *Client) Close() (err error) {
	c.mutex.Lock()
	sessions := c.sessions
	c.sessions = nil
	c.mutex.Unlock()
	if sessions == nil {
		return nil
	}
	// All end before the first is released, or a waiter among them could get its lock.
	for session := range sessions {
		session.end(ErrClosed)
	}
	for session := range sessions {
		go session.release()
	}
	for session := range sessions {
		err = errors.Join(err, session.release())
	}
	c.end()
	for _, at := range c.nodes {
		err = errors.Join(err, at.Close())
	}
	return err
}
