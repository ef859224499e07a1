package meridian

import (
	"context"
	"time"

	"meridian.invalid/meridian.git/packages/go/internal/pb"
)

// Level is the consistency of a read. The default is strict or, in an eventual zone, eventual.
type Level int32

const (
	Strict   = Level(pb.Consistency_CONSISTENCY_STRICT)
	Regional = Level(pb.Consistency_CONSISTENCY_REGIONAL)
	Eventual = Level(pb.Consistency_CONSISTENCY_EVENTUAL)
	Quorum   = Level(pb.Consistency_CONSISTENCY_QUORUM)
)

func (l Level) String() string { return pb.Consistency(l).String() }

// MaxStaleness makes a read refuse older data.
type MaxStaleness time.Duration

// ReadOption is a [Level] or a [MaxStaleness].
type ReadOption interface{ apply(*pb.CallOptions) }

func (l Level) apply(to *pb.CallOptions)        { to.Consistency = pb.Consistency(l) }
func (m MaxStaleness) apply(to *pb.CallOptions) { to.MaxStalenessMs = milliseconds(time.Duration(m)) }

// Stat is the metadata of a znode, such as Version, NumChildren and MtimeMs.
type Stat = pb.Stat

// Receipt says how a call was served. A watch from its Token reports every later change.
type Receipt struct {
	Level                   Level
	Staleness               time.Duration
	Provisional             bool
	ServedBy, Region, Token string
	// Mixed marks a list that took several reads and kept changing, so that it is no snapshot. It
	// still has every child that existed throughout.
	Mixed bool
}

// Node is the result of a read or a write. Only Get fills in Data.
type Node struct {
	Path    string
	Data    []byte
	Stat    *Stat
	Receipt Receipt
}

// Get reads a znode, or fails with [ErrNoNode].
func (c *Client) Get(ctx context.Context, path string, options ...ReadOption) (Node, error) {
	request := &pb.Request{Operation: &pb.Request_Get{Get: &pb.Get{Path: path}}}
	response, receipt, err := c.execute(ctx, request, c.options(options...))
	return nodeOf(response.GetNode(), receipt), err
}

// Exists returns a znode's Stat, or nil if there is no such znode.
func (c *Client) Exists(ctx context.Context, path string, options ...ReadOption) (*Stat, Receipt, error) {
	request := &pb.Request{Operation: &pb.Request_Exists{Exists: &pb.Exists{Path: path}}}
	response, receipt, err := c.execute(ctx, request, c.options(options...))
	return response.GetExists().GetStat(), receipt, err
}

// Children returns all names in order. A long list takes several reads; the receipt is the first's.
// If the list changes between them, it is read once more, and then marked as [Receipt.Mixed].
func (c *Client) Children(ctx context.Context, path string, options ...ReadOption) (names []string, first Receipt, _ error) {
	page := &pb.Children{Path: path}
	request := &pb.Request{Operation: &pb.Request_Children{Children: page}}
	var parent *Stat
	for isRepeated := false; ; {
		response, receipt, err := c.execute(ctx, request, c.options(options...))
		if err != nil {
			return nil, Receipt{}, err
		}
		if stat := response.GetChildren().GetStat(); names == nil {
			first, parent = receipt, stat
		} else if stat.GetPzxid() != parent.GetPzxid() || stat.GetCversion() != parent.GetCversion() {
			if !isRepeated {
				names, page.After, isRepeated = nil, "", true
				continue
			}
			first.Mixed = true
		}
		for _, child := range response.GetChildren().GetChildren() {
			names, page.After = append(names, child.Path), child.Path
		}
		if !response.GetChildren().GetMore() {
			return names, first, nil
		}
	}
}

// Counter reads a counter. A missing one is 0.
func (c *Client) Counter(ctx context.Context, path string, options ...ReadOption) (int64, error) {
	request := &pb.GetCounterRequest{Path: path, Options: c.options(options...)}
	answer, err := call(ctx, c, policy{}, node.GetCounter, request)
	return answer.GetValue(), err
}

func (c *Client) options(given ...ReadOption) *pb.CallOptions {
	options := &pb.CallOptions{Region: c.config.Region, Token: c.Token()}
	for _, option := range given {
		option.apply(options)
	}
	return options
}

func (c *Client) execute(ctx context.Context, request *pb.Request, options *pb.CallOptions) (*pb.Response, Receipt, error) {
	how := policy{isWrite: options.RequestId != ""}
	answer, err := call(ctx, c, how, node.Execute, &pb.ExecuteRequest{Request: request, Options: options})
	response, by := answer.GetResponse(), answer.GetServedBy()
	return response, Receipt{
		Level(response.GetConsistency()), time.Duration(response.GetStalenessMs()) * time.Millisecond,
		response.GetProvisional(), by.GetNode(), by.GetRegion(), answer.GetToken(), false,
	}, err
}

func nodeOf(given *pb.Node, receipt Receipt) Node {
	return Node{given.GetPath(), given.GetData(), given.GetStat(), receipt}
}
