// Takes turns at a lock and counts them, until the configuration says "stop".
package main

import (
	"context"
	"fmt"
	"log"
	"sync/atomic"
	"time"

	meridian "meridian.invalid/meridian.git/packages/go"
)

const (
	config  = "/global/example/config"
	lock    = "/global/example/lock"
	counter = "/global/example/turns"
)

var stopped atomic.Bool

func main() {
	ctx := context.Background()
	client := must(meridian.New(meridian.Config{SessionTimeout: 30 * time.Second}))
	defer client.Close()
	go followConfig(ctx, client)
	for !stopped.Load() {
		held := must(client.Lock(ctx, lock))
		// Do the work here, and pass the token to whatever the lock protects.
		fmt.Println("go holds", held.FencingToken)
		select {
		case <-time.After(50 * time.Millisecond):
		case <-held.Done():
		}
		fmt.Println("go releases", held.FencingToken)
		if err := held.Release(); err != nil {
			log.Fatal(err)
		}
		fmt.Println("go counted", must(client.Add(ctx, counter, 1)))
	}
}

func followConfig(ctx context.Context, client *meridian.Client) {
	first := must(client.Get(ctx, config))
	if configure(first.Data) {
		return
	}
	watch := must(client.Watch(ctx, config, meridian.WatchOptions{From: first.Receipt.Token}))
	for event, err := range watch.Events() {
		if configure(must(event, err).Data) {
			return
		}
	}
}

// configure reports whether the program stops.
func configure(data []byte) bool {
	fmt.Println("go config", string(data))
	stopped.Store(string(data) == "stop")
	return stopped.Load()
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
