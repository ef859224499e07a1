// Puts Meridian's doors behind the members of etcd's test framework. suite.ts copies this file into
// the framework, and makes the functions that need a server call the ones here.
package integration

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/testutil"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
)

// The address of door-host.ts. Without it, the framework starts etcd.
var doorHost = os.Getenv("MERIDIAN_DOOR_HOST")

// The cluster of each member.
var doorClusters sync.Map

// A cluster lives as long as its connection to the host.
type doorCluster struct {
	sync.Mutex
	conn  net.Conn
	lines *bufio.Reader
}

type doorOrder map[string]any

type doorState struct {
	Address    string
	ID, Leader uint64 `json:",string"`
}

func (m *Member) tell(order doorOrder) (state doorState) {
	found, _ := doorClusters.Load(m)
	if found == nil {
		panic("the member belongs to no cluster of doors")
	}
	c := found.(*doorCluster)
	c.Lock()
	defer c.Unlock()
	order["member"] = m.MemberNumber
	err := json.NewEncoder(c.conn).Encode(order)
	line, readErr := c.lines.ReadBytes('\n')
	if err = errors.Join(err, readErr, json.Unmarshal(line, &state)); err != nil {
		panic(err)
	}
	return state
}

func (c *Cluster) launchDoors(t testutil.TB) {
	conn, err := net.Dial("tcp", doorHost)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	own := &doorCluster{conn: conn, lines: bufio.NewReader(conn)}
	for _, m := range c.Members {
		doorClusters.Store(m, own)
	}
	c.Members[0].tell(doorOrder{"kind": "found", "voters": len(c.Members)})
	for _, m := range c.Members {
		if err := m.Launch(); err != nil {
			t.Fatal(err)
		}
	}
	c.Members[0].tell(doorOrder{"kind": "settle"})
}

func (m *Member) launchDoor() (err error) {
	progress := m.WatchProgressNotifyInterval
	if progress == 0 {
		progress = v3rpc.GetProgressReportInterval()
	}
	order := doorOrder{"kind": "start", "progressMs": progress.Milliseconds()}
	listeners := append([]net.Listener{m.GRPCListener}, m.ClientListeners...)
	if info := m.ClientTLSInfo; info != nil && info.ClientCertAuth {
		order["files"] = []string{info.CertFile, info.KeyFile, info.TrustedCAFile}
	} else if info != nil {
		// A door with TLS requires a client's certificate, so this kind of TLS ends here.
		config, err := info.ServerConfig()
		if err != nil {
			return err
		}
		listeners[0] = tls.NewListener(listeners[0], config)
	}
	address := m.tell(order).Address
	for _, listener := range listeners {
		go forward(listener, address)
	}
	listeners = append(listeners, m.PeerListeners...)
	m.ServerClosers = append(m.ServerClosers, sync.OnceFunc(func() {
		for _, listener := range listeners {
			listener.Close()
		}
		m.tell(doorOrder{"kind": "stop"})
	}))
	// The framework would verify etcd's files when it closes the member.
	m.Closed = true
	if m.Client == nil {
		m.Client, err = NewClientV3(m)
	}
	return err
}

// The framework's members listen on Unix sockets, and doors on TCP.
func forward(listener net.Listener, address string) {
	pass := func(to, from net.Conn) {
		// A plain copy: the pipes of splice(2) have finalizers, which etcd's leak check reports.
		io.Copy(struct{ io.Writer }{to}, struct{ io.Reader }{from})
		to.Close()
		from.Close()
	}
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		door, err := net.Dial("tcp", address)
		if err != nil {
			client.Close()
			continue
		}
		go pass(door, client)
		go pass(client, door)
	}
}

func (m *Member) doorID() types.ID { return types.ID(m.tell(doorOrder{"kind": "look"}).ID) }

// Cuts or mends the links to some members, or to all if none is given.
func (m *Member) cutDoor(isCut bool, others []*Member) {
	numbers := []int{}
	for _, other := range others {
		numbers = append(numbers, other.MemberNumber)
	}
	m.tell(doorOrder{"kind": "link", "isCut": isCut, "others": numbers})
}

// The leaders that the running members follow; 0 stands for none.
func doorLeaders(members []*Member) map[uint64]bool {
	time.Sleep(10 * time.Millisecond)
	leaders := map[uint64]bool{}
	for _, m := range members {
		if state := m.tell(doorOrder{"kind": "look"}); state.Address != "" {
			leaders[state.Leader] = true
		}
	}
	return leaders
}

// Waits for a member that all others follow, and returns its place, or -1.
func doorLeader(ctx context.Context, members []*Member) int {
	for ctx.Err() == nil {
		leaders := doorLeaders(members)
		for place, m := range members {
			state := m.tell(doorOrder{"kind": "look"})
			if len(leaders) == 1 && leaders[state.ID] && state.Address != "" {
				return place
			}
		}
	}
	return -1
}

func awaitDoorLeaders(members []*Member, isLed bool) {
	for {
		if leaders := doorLeaders(members); len(leaders) <= 1 && leaders[0] != isLed {
			return
		}
	}
}
