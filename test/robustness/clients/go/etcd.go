package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

type etcd struct {
	*clientv3.Client
	timeout time.Duration
	// Lease IDs do not fit in a JavaScript number, so a lease is identified by its request.
	leases, watches sync.Map
	// The client contends for one lock at a time.
	session   *concurrency.Session
	mutex     *concurrency.Mutex
	refreshed time.Time
}

var errCompare = errors.New("the comparison failed")

func openEtcd(addresses []string, timeout time.Duration) client {
	soon := backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, MaxDelay: time.Second}
	dial := grpc.WithConnectParams(grpc.ConnectParams{Backoff: soon, MinConnectTimeout: timeout})
	config := clientv3.Config{Endpoints: addresses, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{dial}}
	// Without pings, a connection waits out TCP's backoff after a cut.
	config.DialKeepAliveTime, config.DialKeepAliveTimeout = timeout, timeout/2
	config.TLS = certificates()
	own, err := clientv3.New(config)
	must(err)
	return &etcd{Client: own, timeout: timeout}
}

// certificates reads the files that DRIVER_TLS may name: authority,certificate,key.
func certificates() *tls.Config {
	files := strings.Split(os.Getenv("DRIVER_TLS"), ",")
	if files[0] == "" {
		return nil
	}
	authority, err := os.ReadFile(files[0])
	must(err)
	own, err := tls.LoadX509KeyPair(files[1], files[2])
	must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{own}}
}

func (e *etcd) codeOf(err error) string {
	switch err {
	case errCompare:
		return "BAD_VERSION"
	case rpctypes.ErrCompacted:
		return "COMPACTED"
	case rpctypes.ErrLeaseNotFound:
		return "SESSION_EXPIRED"
	}
	return "UNKNOWN"
}

// No call has a deadline: the test itself reports calls that hang.
func (e *etcd) do(r request) (any, error) {
	ctx := context.Background()
	switch r.Op {
	case "get", "put", "delete":
		answer, err := e.Do(ctx, e.operationOf(r.Op, r))
		if err != nil {
			return nil, err
		}
		return resultOf(answer), nil
	case "txn":
		return e.txn(ctx, r)
	case "compact":
		_, err := e.Compact(ctx, r.Revision)
		return nil, err
	case "watch":
		e.watch(ctx, r)
		return r.ID, nil
	case "unwatch":
		cancel, _ := e.watches.LoadAndDelete(r.WatchID)
		cancel.(context.CancelFunc)()
		return nil, nil
	case "progress":
		return nil, e.RequestProgress(ctx)
	case "grant":
		answer, err := e.Grant(ctx, r.Seconds)
		if err == nil {
			e.leases.Store(r.ID, answer.ID)
		}
		return r.ID, err
	case "keepAlive":
		_, err := e.KeepAliveOnce(ctx, e.leaseOf(r))
		return nil, err
	case "revoke":
		_, err := e.Revoke(ctx, e.leaseOf(r))
		return nil, err
	case "lock":
		return e.lock(ctx, r.Path)
	case "unlock":
		return nil, e.mutex.Unlock(ctx)
	case "renew":
		old := e.session
		if e.session = nil; old == nil {
			return nil, nil
		}
		return nil, old.Close()
	}
	panic(r.Op)
}

func (e *etcd) leaseOf(r request) clientv3.LeaseID {
	stored, _ := e.leases.Load(r.Lease)
	lease, _ := stored.(clientv3.LeaseID)
	return lease
}

func (e *etcd) operationOf(kind string, r request) clientv3.Op {
	var options []clientv3.OpOption
	if r.IsSerializable {
		options = append(options, clientv3.WithSerializable())
	}
	if r.IsPrefix {
		options = append(options, clientv3.WithPrefix())
	}
	if kind == "get" {
		if r.IsBrief {
			options = append(options, clientv3.WithCountOnly())
		}
		return clientv3.OpGet(r.Path, append(options, clientv3.WithRev(r.Revision))...)
	}
	if !r.IsBrief {
		options = append(options, clientv3.WithPrevKV())
	}
	if kind == "delete" {
		return clientv3.OpDelete(r.Path, options...)
	}
	return clientv3.OpPut(r.Path, string(r.bytes()), append(options, clientv3.WithLease(e.leaseOf(r)))...)
}

func (e *etcd) txn(ctx context.Context, r request) (any, error) {
	txn := e.Txn(ctx)
	switch r.Target {
	case "version":
		txn = txn.If(clientv3.Compare(clientv3.Version(r.Path), "=", r.Version))
	case "revision":
		txn = txn.If(clientv3.Compare(clientv3.ModRevision(r.Path), "=", r.Revision))
	}
	var operations []clientv3.Op
	for _, part := range r.Parts {
		operations = append(operations, e.operationOf(part.Kind, part))
	}
	answer, err := txn.Then(operations...).Commit()
	if err != nil {
		return nil, err
	}
	if !answer.Succeeded {
		return nil, errCompare
	}
	return answerOf(answer.Header.Revision, 0), nil
}

func (e *etcd) watch(ctx context.Context, r request) {
	ctx, cancel := context.WithCancel(ctx)
	e.watches.Store(r.ID, cancel)
	answers := e.Watch(ctx, r.Path, clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithRev(r.Revision))
	go func() {
		for answer := range answers {
			events := []object{}
			for _, event := range answer.Events {
				told := object{"isDeletion": event.Type == mvccpb.DELETE, "pair": pairOf(event.Kv)}
				if event.PrevKv != nil {
					told["before"] = pairOf(event.PrevKv)
				}
				events = append(events, told)
			}
			note := object{"events": events, "revision": answer.Header.Revision}
			if err := answer.Err(); err != nil {
				note["end"] = e.codeOf(err) + ": " + err.Error()
			}
			send(object{"id": r.ID, "note": note})
		}
	}()
}

// lock first confirms that most of its lease's TTL remains, because the holder relies on that.
func (e *etcd) lock(ctx context.Context, path string) (token any, err error) {
	if e.session == nil {
		e.session, err = concurrency.NewSession(e.Client, concurrency.WithTTL(int(e.timeout.Seconds())))
		if err != nil {
			return nil, err
		}
	}
	if now := time.Now(); now.Sub(e.refreshed) > e.timeout/4 {
		if _, err = e.KeepAliveOnce(ctx, e.session.Lease()); err != nil {
			return nil, err
		}
		e.refreshed = now
	}
	e.mutex = concurrency.NewMutex(e.session, path)
	if err = e.mutex.Lock(ctx); err != nil {
		return nil, err
	}
	return e.mutex.Header().Revision, nil
}

func resultOf(answer clientv3.OpResponse) object {
	if got := answer.Get(); got != nil {
		return answerOf(got.Header.Revision, got.Count, got.Kvs...)
	}
	if deleted := answer.Del(); deleted != nil {
		return answerOf(deleted.Header.Revision, deleted.Deleted, deleted.PrevKvs...)
	}
	if put := answer.Put(); put.PrevKv != nil {
		return answerOf(put.Header.Revision, 1, put.PrevKv)
	}
	return answerOf(answer.Put().Header.Revision, 0)
}

func answerOf(revision, count int64, all ...*mvccpb.KeyValue) object {
	pairs := []object{}
	for _, pair := range all {
		pairs = append(pairs, pairOf(pair))
	}
	return object{"revision": revision, "count": count, "pairs": pairs}
}

func pairOf(pair *mvccpb.KeyValue) object {
	return object{
		"path": string(pair.Key), "data": string(pair.Value),
		"created": pair.CreateRevision, "modified": pair.ModRevision, "version": pair.Version,
	}
}
