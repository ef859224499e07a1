// A program written for the Go library of 0.6.0. Do not adapt it to later libraries: its
// output is recorded in the fixture.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path"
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
	readAndWrite(client)
	watch(client)
	coordinate(client)
	check(client.Close())
	check(json.NewEncoder(os.Stdout).Encode(seen))
}

func readAndWrite(client *meridian.Client) {
	stored := must(client.Get(ctx, "/global/kept/motto", meridian.Strict))
	seen["stored"] = []any{string(stored.Data), stored.Stat.Czxid, stored.Receipt.Level.String()}
	value := must(client.Create(ctx, root+"/value", []byte("one"), meridian.Parents)).Path
	set := must(client.Set(ctx, value, []byte("two"), 0))
	token := client.Token()
	client.Forget()
	check(client.Observe(token))
	got := must(client.Get(ctx, value, meridian.Regional, meridian.MaxStaleness(time.Minute)))
	seen["value"] = []any{set.Stat.Version, string(got.Data), got.Receipt.Provisional}
	parts := must(client.Multi(ctx,
		meridian.OpCheck(value, 1),
		meridian.OpCreate(root+"/job-", nil, meridian.Sequential),
		meridian.OpSet(value, nil, meridian.AnyVersion),
		meridian.OpDelete(value, 2),
	))
	seen["multi"] = []any{len(parts), path.Base(parts[1].Path)}
	names, receipt, err := client.Children(ctx, root)
	check(err)
	seen["children"] = []any{names, receipt.Mixed}
	seen["counter"] = []any{must(client.Add(ctx, root+"/sum", 5)), must(client.Counter(ctx, root+"/sum"))}
	seen["refusals"] = []any{
		codeOf(client.Get(ctx, value)),
		codeOf(client.Create(ctx, root, nil)),
		codeOf(client.Set(ctx, root, nil, 7)),
		errors.Is(client.Delete(ctx, root, meridian.AnyVersion), meridian.ErrNotEmpty),
	}
}

func watch(client *meridian.Client) {
	created := must(client.Create(ctx, root+"/watched", nil))
	must(client.Set(ctx, created.Path, []byte("new"), 0))
	check(client.Delete(ctx, created.Path, 1))
	options := meridian.WatchOptions{Recursive: true, From: created.Receipt.Token}
	changes := must(client.Watch(ctx, created.Path, options))
	defer changes.Close()
	for event, err := range changes.Events() {
		check(err)
		seen["events"] = append(seen["events"], event.Kind.String(), string(event.Data))
		if event.Kind == meridian.Deleted {
			break
		}
	}
}

func coordinate(client *meridian.Client) {
	seen["storedLock"] = []any{codeOf(client.TryLock(ctx, "/global/kept/lock"))}
	held := must(client.Lock(ctx, root+"/lock"))
	must(client.Multi(ctx, held.Check))
	check(held.Err())
	check(held.Release())
	<-held.Context().Done()
	next := must(client.Campaign(ctx, root+"/lock", []byte("me")))
	seen["lock"] = []any{codeOf(client.Multi(ctx, held.Check)), next.FencingToken > held.FencingToken}
	for leader, err := range client.Leaders(ctx, root+"/lock") {
		check(err)
		seen["leader"] = []any{string(leader.Data), string(must(client.Leader(ctx, root+"/lock")).Data)}
		break
	}
	session := must(client.NewSession(ctx, root))
	own := must(session.Create(ctx, root+"/own", nil, meridian.Ephemeral))
	check(session.Close())
	stat, _, err := client.Exists(ctx, own.Path, meridian.Strict)
	check(err)
	seen["ephemeral"] = []any{own.Stat.EphemeralOwner != 0, stat == nil}
}

func codeOf(_ any, err error) (code meridian.Code) {
	if !errors.As(err, &code) {
		check(err)
	}
	return code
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
