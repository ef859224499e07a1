// Runs one go-zookeeper or clientv3 session that executes requests from driver.ts.
// Arguments: "zookeeper" or "etcd", addresses, session timeout in ms.
package main

import (
	"encoding/json"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

type object = map[string]any

// A request has the fields of all operations. Each operation in a transaction is a request too.
type request struct {
	ID, Revision, Lease, Seconds, Version, WatchID int64
	Op, Kind, Path, Target                         string
	Data                                           *string
	Watch, IsEphemeral, IsPrefix, IsBrief          bool
	IsSerializable                                 bool
	Parts                                          []request
}

func (r request) bytes() []byte {
	if r.Data == nil {
		return nil
	}
	return append([]byte{}, *r.Data...)
}

type client interface {
	do(request) (any, error)
	// codeOf returns the code of an error that proves the request had no effect, or "UNKNOWN".
	codeOf(error) string
}

var (
	output     = json.NewEncoder(os.Stdout)
	outputLock sync.Mutex
)

func send(message object) {
	outputLock.Lock()
	defer outputLock.Unlock()
	must(output.Encode(message))
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	addresses := strings.Split(os.Args[2], ",")
	timeoutMs, err := strconv.Atoi(os.Args[3])
	must(err)
	open := map[string]func([]string, time.Duration) client{"zookeeper": openZooKeeper, "etcd": openEtcd}
	own := open[os.Args[1]](addresses, time.Duration(timeoutMs)*time.Millisecond)
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var r request
		must(input.Decode(&r))
		go func() {
			if result, err := own.do(r); err != nil {
				send(object{"id": r.ID, "error": own.codeOf(err), "message": err.Error()})
			} else {
				send(object{"id": r.ID, "result": result})
			}
		}()
	}
}
