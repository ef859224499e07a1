package meridian

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"maps"
	"slices"

	"meridian.invalid/meridian.git/packages/go/internal/pb"
)

// Token returns the causal token of all that the client has written and seen.
func (c *Client) Token() string {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	var positions []*pb.Position
	for _, name := range slices.Sorted(maps.Keys(c.seen)) {
		positions = append(positions, c.seen[name])
	}
	return encodeToken(positions)
}

// Observe makes later reads reflect at least the state that another client's causal token covers.
func (c *Client) Observe(token string) error {
	positions, err := decodeToken(token)
	c.advance(positions...)
	return err
}

func encodeToken(positions []*pb.Position) string {
	if len(positions) == 0 {
		return ""
	}
	raw := []byte{1}
	for _, at := range positions {
		raw = append(binary.AppendUvarint(raw, uint64(len(at.Cluster))), at.Cluster...)
		raw = binary.AppendUvarint(raw, at.Incarnation)
		raw = binary.AppendUvarint(raw, at.Index)
	}
	return base64.RawURLEncoding.EncodeToString(raw)
}

func decodeToken(token string) ([]*pb.Position, error) {
	raw, err := base64.RawURLEncoding.DecodeString(token)
	rest := bytes.NewBuffer(raw)
	number := func() uint64 {
		value, failure := binary.ReadUvarint(rest)
		err = cmp.Or(err, failure)
		return value
	}
	isKnown := token == "" || slices.Contains([]uint64{1, 2}, number())
	var positions []*pb.Position
	for rest.Len() > 0 {
		name := string(rest.Next(int(min(number(), uint64(len(raw))))))
		positions = append(positions, &pb.Position{Cluster: name, Incarnation: number(), Index: number()})
	}
	if err != nil || !isKnown {
		return nil, &Error{Code: ErrBadArguments, Message: "the causal token is malformed or truncated"}
	}
	return positions, nil
}

// advance merges positions. Keeping only the last token would lose those of concurrent calls.
func (c *Client) advance(positions ...*pb.Position) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for _, next := range positions {
		if isAfter(next, c.seen[next.GetCluster()]) {
			c.seen[next.Cluster] = next
		}
	}
}

func isAfter(one, other *pb.Position) bool {
	order := cmp.Compare(one.GetIncarnation(), other.GetIncarnation())
	return order > 0 || order == 0 && one.GetIndex() > other.GetIndex()
}

// raised advances a resume token, in its own clusters only, to what a client has seen.
func raised(token string, seen map[string]*pb.Position) (string, error) {
	positions, err := decodeToken(token)
	for place, at := range positions {
		if isAfter(seen[at.Cluster], at) {
			positions[place] = seen[at.Cluster]
		}
	}
	return encodeToken(positions), err
}

// withOverhang notes in a resume token that an event beyond it was reported, so that a server marks
// its repeat. The note is a position in incarnation 0. It comes last, or first if the token lacks
// the event's cluster: see encodeWatchToken in the SDK.
func withOverhang(token string, event *pb.Position) (string, error) {
	positions, err := decodeToken(token)
	if len(positions) == 0 || event == nil {
		return token, err
	}
	// The events of a resync have no index.
	note := &pb.Position{Cluster: event.Cluster, Index: cmp.Or(event.Index, 1<<53-1)}
	var last *pb.Position
	for _, at := range positions {
		if at.Cluster == event.Cluster {
			last = at
		}
	}
	if known := cmp.Or(last, positions[0]); known.Incarnation == 0 {
		known.Index = max(known.Index, note.Index)
	} else if last != nil {
		positions = append(positions, note)
	} else {
		note.Cluster = known.Cluster
		positions = slices.Insert(positions, 0, note)
	}
	return encodeToken(positions), nil
}

// Forget empties the causal token, so that reads go on after CAUSALITY_LOST.
func (c *Client) Forget() {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	clear(c.seen)
}
