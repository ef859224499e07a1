// The server of etcd, in the version that go.mod names: the control of the tests of the etcd door.
package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() {
	etcdmain.Main(os.Args)
}
