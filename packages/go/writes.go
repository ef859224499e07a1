package meridian

import (
	"context"
	"crypto/rand"
	"math"

	"meridian.invalid/meridian.git/packages/go/internal/pb"
)

// AnyVersion matches every version of a znode. It is -1 in the protocol.
const AnyVersion uint32 = math.MaxUint32

// Flag changes how a znode is created.
type Flag int

const (
	Parents    Flag = 1 << iota // Creates missing ancestors.
	Sequential                  // Appends ten digits to the name.
	Ephemeral                   // Deletes the node with its session. Only for writes of a Session.
)

// Op is one operation of a Multi.
type Op = *pb.MultiOperation

// OpCreate creates a znode.
func OpCreate(path string, data []byte, flags ...Flag) Op {
	var all Flag
	for _, flag := range flags {
		all |= flag
	}
	mode := map[Flag]pb.CreateMode{
		Sequential:             pb.CreateMode_CREATE_MODE_PERSISTENT_SEQUENTIAL,
		Ephemeral:              pb.CreateMode_CREATE_MODE_EPHEMERAL,
		Ephemeral | Sequential: pb.CreateMode_CREATE_MODE_EPHEMERAL_SEQUENTIAL,
	}[all&^Parents]
	create := &pb.Create{Path: path, Data: data, Mode: mode, Parents: all&Parents != 0}
	return &pb.MultiOperation{Operation: &pb.MultiOperation_Create{Create: create}}
}

// OpSet replaces the data of a znode that has the version.
func OpSet(path string, data []byte, version uint32) Op {
	set := &pb.SetData{Path: path, Data: data, Version: int32(version)}
	return &pb.MultiOperation{Operation: &pb.MultiOperation_Set{Set: set}}
}

// OpDelete deletes a znode that has the version and no children.
func OpDelete(path string, version uint32) Op {
	deletion := &pb.Delete{Path: path, Version: int32(version)}
	return &pb.MultiOperation{Operation: &pb.MultiOperation_Delete{Delete: deletion}}
}

// OpCheck fails unless the znode exists with the version.
func OpCheck(path string, version uint32) Op {
	check := &pb.Check{Path: path, Version: int32(version)}
	return &pb.MultiOperation{Operation: &pb.MultiOperation_Check{Check: check}}
}

// writer has the writes of a client, or those of one of its sessions.
type writer struct {
	client  *Client
	session string
}

// Create creates a znode, or fails with [ErrNodeExists].
func (w writer) Create(ctx context.Context, path string, data []byte, flags ...Flag) (Node, error) {
	create := &pb.Request_Create{Create: OpCreate(path, data, flags...).GetCreate()}
	response, receipt, err := w.client.execute(ctx, &pb.Request{Operation: create}, w.once())
	return nodeOf(response.GetNode(), receipt), err
}

// Set replaces a znode's data. The version is a Stat.Version or [AnyVersion].
func (w writer) Set(ctx context.Context, path string, data []byte, version uint32) (Node, error) {
	set := &pb.Request_Set{Set: OpSet(path, data, version).GetSet()}
	response, receipt, err := w.client.execute(ctx, &pb.Request{Operation: set}, w.once())
	return nodeOf(response.GetNode(), receipt), err
}

// Delete deletes a znode without children. The version is a Stat.Version or [AnyVersion].
func (w writer) Delete(ctx context.Context, path string, version uint32) error {
	deletion := &pb.Request_Delete{Delete: OpDelete(path, version).GetDelete()}
	_, _, err := w.client.execute(ctx, &pb.Request{Operation: deletion}, w.once())
	return err
}

// Multi applies all operations or none. Each has a result, which is empty for a check or deletion.
func (w writer) Multi(ctx context.Context, operations ...Op) (results []Node, _ error) {
	multi := &pb.Request_Multi{Multi: &pb.Multi{Operations: operations}}
	response, receipt, err := w.client.execute(ctx, &pb.Request{Operation: multi}, w.once())
	for _, part := range response.GetMulti().GetParts() {
		results = append(results, nodeOf(part.Node, receipt))
	}
	return results, err
}

// Add adds to a counter, and returns the new value.
func (w writer) Add(ctx context.Context, path string, amount int64) (int64, error) {
	request := &pb.AddRequest{Path: path, Amount: amount, Options: w.once()}
	answer, err := call(ctx, w.client, policy{isWrite: true}, node.Add, request)
	return answer.GetValue(), err
}

func (w writer) once() *pb.CallOptions {
	options := w.client.options()
	options.RequestId, options.Session = rand.Text(), w.session
	return options
}
