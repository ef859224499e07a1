// Takes turns at a lock and counts them, until the configuration says "stop".
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync/atomic"
	"time"

	pb "example/meridian/v1"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

const (
	config   = "/global/example/config"
	lock     = "/global/example/lock"
	counter  = "/global/example/turns"
	deadline = 10 * time.Second
)

type node struct {
	pb.CoordinationClient
	pb.RecipesClient
}

var (
	nodes   []node
	current atomic.Int32
	stopped atomic.Bool
)

func main() {
	for _, endpoint := range strings.Split(os.Getenv("MERIDIAN_ENDPOINTS"), ",") {
		// Pings end a watch whose node is frozen or cut off.
		pings := grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second})
		plain := grpc.WithTransportCredentials(insecure.NewCredentials())
		channel, err := grpc.NewClient(endpoint, plain, pings)
		if err != nil {
			log.Fatal(err)
		}
		nodes = append(nodes, node{pb.NewCoordinationClient(channel), pb.NewRecipesClient(channel)})
	}
	go followConfig()
	opened := call(node.OpenSession, &pb.OpenSessionRequest{Path: lock, TimeoutMs: 30_000}, deadline)
	go keepAlive(opened)
	for !stopped.Load() {
		takeTurn(opened.Session)
		// Every repetition has the same id, so the turn counts once.
		once := &pb.CallOptions{RequestId: rand.Text()}
		counted := call(node.Add, &pb.AddRequest{Path: counter, Amount: 1, Options: once}, deadline)
		fmt.Println("go counted", counted.Value)
	}
	call(node.CloseSession, &pb.CloseSessionRequest{Session: opened.Session}, deadline)
}

func takeTurn(session string) {
	token := call(node.Lock, &pb.LockRequest{Path: lock, Session: session}, deadline).FencingToken
	// Do the work here, and pass the token to whatever the lock protects.
	fmt.Println("go holds", token)
	time.Sleep(50 * time.Millisecond)
	fmt.Println("go releases", token)
	call(node.Unlock, &pb.UnlockRequest{Path: lock, Session: session, FencingToken: token}, deadline)
}

func keepAlive(opened *pb.OpenSessionResponse) {
	third := time.Duration(opened.TimeoutMs) * time.Millisecond / 3
	for time.Sleep(third); !stopped.Load(); time.Sleep(third) {
		call(node.KeepAlive, &pb.KeepAliveRequest{Session: opened.Session}, third/2)
	}
}

func followConfig() {
	first := call(node.Get, &pb.GetRequest{Get: &pb.Get{Path: config}}, deadline)
	configure(first.Response.GetNode().Data)
	request := &pb.WatchRequest{
		Watch:   &pb.Watch{Path: config, Kind: pb.WatchKind_WATCH_KIND_PERSISTENT, WithData: true},
		Options: &pb.CallOptions{Token: first.Token},
	}
	for {
		repeat(func(at node) error { return follow(at, request) })
	}
}

func follow(at node, request *pb.WatchRequest) error {
	stream, err := at.Watch(context.Background(), request)
	for err == nil {
		var message *pb.WatchResponse
		if message, err = stream.Recv(); err == nil {
			for _, event := range message.Events.GetEvents() {
				configure(event.Data)
			}
			// With this token, the next node goes on where this one stopped.
			request.Options.Token = message.Token
		}
	}
	if err == io.EOF {
		return nil
	}
	return err
}

func configure(data []byte) {
	fmt.Println("go config", string(data))
	stopped.Store(string(data) == "stop")
}

// call repeats a unary call until an endpoint answers it.
func call[Request, Response any](
	method func(node, context.Context, Request, ...grpc.CallOption) (Response, error),
	request Request,
	timeout time.Duration,
) (response Response) {
	repeat(func(at node) (err error) {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		response, err = method(at, ctx, request)
		return err
	})
	return response
}

// repeat tries one endpoint after the other, starting with the last that worked. Any other error,
// such as the end of the session, ends the program.
func repeat(attempt func(node) error) {
	for at := current.Load(); ; at = (at + 1) % int32(len(nodes)) {
		err := attempt(nodes[at])
		if err == nil {
			current.Store(at)
			return
		}
		if !isRepeatable(status.Convert(err)) {
			log.Fatal(err)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func isRepeatable(failure *status.Status) bool {
	switch failure.Code() {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Unknown:
		return true
	case codes.ResourceExhausted:
		// Overload passes, and comes with a RetryInfo. A full quota or a large value does not.
		for _, detail := range failure.Details() {
			if _, ok := detail.(*errdetails.RetryInfo); ok {
				return true
			}
		}
	}
	return false
}
