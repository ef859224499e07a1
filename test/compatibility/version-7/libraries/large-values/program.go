// A program written for the Go library of 0.6.0. Do not adapt it to later libraries: its
// output is recorded in the fixture.
package main

import (
	"context"
	"crypto/sha1"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	meridian "meridian.invalid/meridian.git/packages/go"
)

var (
	ctx  = context.Background()
	root = os.Args[1]
	seen = map[string][]any{}
)

func main() {
	config := meridian.Config{Region: "us-west", Timeout: time.Minute, SessionTimeout: time.Minute}
	client := must(meridian.New(config))
	readLargeValues(client)
	learnFromRefusal(client)
	followLeader(client)
	check(client.Close())
	check(json.NewEncoder(os.Stdout).Encode(seen))
}

func readLargeValues(client *meridian.Client) {
	for _, name := range []string{"kept", "overwritten"} {
		stored := must(client.Get(ctx, "/global/large/"+name, meridian.Strict))
		seen[name] = []any{fmt.Sprintf("%x", sha1.Sum(stored.Data)), stored.Stat.Version}
	}
}

func learnFromRefusal(client *meridian.Client) {
	must(client.Create(ctx, root, nil))
	client.Forget()
	_, err := client.Create(ctx, root, nil)
	var code meridian.Code
	seen["refusal"] = []any{errors.As(err, &code), code, client.Token() != ""}
}

func followLeader(client *meridian.Client) {
	path := root + "/election"
	held := must(client.Campaign(ctx, path, []byte("first")))
	names, _, err := client.Children(ctx, path, meridian.Strict)
	check(err)
	for leader, err := range client.Leaders(ctx, path) {
		check(err)
		seen["leaders"] = append(seen["leaders"], string(leader.Data))
		if len(seen["leaders"]) == 2 {
			break
		}
		must(client.Set(ctx, path+"/"+names[0], []byte("second"), meridian.AnyVersion))
	}
	check(held.Release())
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
