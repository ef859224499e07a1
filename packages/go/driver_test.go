package meridian

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

type command struct {
	ID, Ms, SessionMs                  int
	Op, Path, Data, Name, Token        string
	Authority, Certificate, Key, Level string
	Version                            int32
}

type driver struct {
	*Client
	things    sync.Map
	suspended atomic.Int64
}

// TestMain carries out the commands of test/system/libraries/driver.ts, each in a goroutine.
func TestMain(*testing.M) {
	var d driver
	for input := json.NewDecoder(os.Stdin); input.More(); {
		it := command{Version: -1}
		must(0, input.Decode(&it))
		go func() {
			value, err := d.run(it)
			var code Code
			if err != nil && !errors.As(err, &code) {
				panic(err)
			}
			answer := map[string]any{"id": it.ID, "value": value, "code": code, "message": fmt.Sprint(err)}
			fmt.Println(string(must(json.Marshal(answer))))
		}()
	}
}

func (d *driver) run(it command) (any, error) {
	ctx, data := context.Background(), []byte(it.Data)
	thing, _ := d.things.Load(it.Name)
	level := map[string]Level{"regional": Regional, "strict": Strict, "quorum": Quorum}[it.Level]
	switch it.Op {
	case "connect":
		return nil, d.connect(it)
	case "close":
		return nil, d.Close()
	case "suspend":
		return d.suspended.Add(int64(time.Hour)), nil
	case "observe":
		err := d.Observe(it.Token)
		return d.Token(), err
	case "create":
		created, err := d.Create(ctx, it.Path, data, Parents)
		return created.Receipt.Token, err
	case "get":
		got, err := d.Get(ctx, it.Path, level)
		return []any{string(got.Data), got.Receipt.Level == Strict, got.Receipt.ServedBy}, err
	case "age":
		got, err := d.Get(ctx, it.Path, Regional)
		return got.Receipt.Staleness.Milliseconds(), err
	case "multi":
		_, err := d.Multi(ctx, OpCheck(it.Path, AnyVersion), OpSet(it.Path, data, AnyVersion))
		return nil, err
	case "omitted":
		return thing.(*Watch).Omitted(), nil
	case "forget":
		d.Forget()
		return nil, nil
	case "exists":
		stat, _, err := d.Exists(ctx, it.Path)
		return stat != nil, err
	case "children":
		names, _, err := d.Children(ctx, it.Path)
		return names, err
	case "list":
		names, receipt, err := d.Children(ctx, it.Path)
		return []any{len(names), receipt.Mixed}, err
	case "set":
		_, err := d.Set(ctx, it.Path, data, uint32(it.Version))
		return nil, err
	case "delete":
		return nil, d.Delete(ctx, it.Path, uint32(it.Version))
	case "add":
		return d.Add(ctx, it.Path, 1)
	case "counter":
		return d.Counter(ctx, it.Path)
	case "guarded":
		results, err := d.Multi(ctx, thing.(*Held).Check, OpCreate(it.Path, data, Sequential))
		return len(results), err
	case "session":
		session, err := d.NewSession(ctx, it.Path)
		d.things.Store(it.Name, &Held{Session: session})
		return nil, err
	case "ephemeral":
		_, err := thing.(*Held).Create(ctx, it.Path, data, Ephemeral)
		return nil, err
	case "lock", "try":
		return d.lock(it)
	case "cancel":
		thing.(context.CancelFunc)()
		return nil, nil
	case "lost":
		<-thing.(*Held).Done()
		fallthrough
	case "ensure":
		return nil, thing.(*Held).Err()
	case "release":
		return nil, thing.(*Held).Release()
	case "leaders":
		for leader, err := range d.Leaders(ctx, it.Path) {
			if err != nil || string(leader.Data) == it.Data {
				return leader.FencingToken, err
			}
		}
	case "watch":
		watch, err := d.Watch(ctx, it.Path, WatchOptions{From: it.Token, Recursive: true, Level: level})
		d.things.Store(it.Name, watch)
		return nil, err
	case "next":
		for event, err := range thing.(*Watch).Events() {
			return []any{event.GetStat().GetVersion(), len(event.GetData()), thing.(*Watch).Token(), event.GetMaybeSeen()}, err
		}
	case "turn":
		return d.turn(it)
	}
	panic("unknown command " + it.Op)
}

func (d *driver) connect(it command) (err error) {
	config := Config{Endpoints: strings.Split(it.Data, ",")}
	config.Timeout = time.Duration(it.Ms) * time.Millisecond
	config.SessionTimeout = time.Duration(it.SessionMs) * time.Millisecond
	if it.Authority != "" {
		config.TLS = &tls.Config{RootCAs: x509.NewCertPool()}
		config.TLS.RootCAs.AppendCertsFromPEM(must(os.ReadFile(it.Authority)))
	}
	if it.Key != "" {
		config.TLS.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(it.Certificate, it.Key))}
	}
	if it.Token != "" {
		var calls atomic.Int64
		config.BearerToken = func() (string, error) {
			if calls.Add(1)%2 == 0 {
				return "", errors.New("the token's file is being replaced")
			}
			return it.Token, nil
		}
	}
	if d.Client, err = New(config); err == nil {
		d.wall = func() time.Time { return time.Now().Round(0).Add(time.Duration(d.suspended.Load())) }
	}
	return err
}

func (d *driver) lock(it command) (_ any, err error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	d.things.Store(it.Name, cancel)
	if it.Ms > 0 {
		ctx, cancel = context.WithTimeout(ctx, time.Duration(it.Ms)*time.Millisecond)
		defer cancel()
	}
	var held *Held
	if it.Op == "try" {
		held, err = d.TryLock(ctx, it.Path)
	} else {
		held, err = d.Campaign(ctx, it.Path, []byte(it.Data))
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return nil, ErrLocked
	case errors.Is(err, context.Canceled):
		return nil, ErrClosed
	case err != nil:
		return nil, err
	}
	d.things.Store(it.Name, held)
	return held.FencingToken, nil
}

// turn holds a lock for a moment, and on while the file Name exists. It appends to the file Data.
func (d *driver) turn(it command) (any, error) {
	held, err := d.Lock(context.Background(), it.Path)
	if err != nil {
		return nil, err
	}
	log := must(os.OpenFile(it.Data, os.O_APPEND|os.O_WRONLY, 0))
	defer log.Close()
	fmt.Fprintln(log, "go holds", held.FencingToken)
	for work := held.Context(); err == nil && sleep(work, 50*time.Millisecond); {
		_, err = os.Stat(it.Name)
	}
	fmt.Fprintln(log, "go", map[bool]string{true: "releases", false: "lost"}[held.Err() == nil], held.FencingToken)
	return nil, held.Release()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
