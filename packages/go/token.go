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
	if len(c.seen) == 0 {
		return ""
	}
	raw := []byte{1}
	for _, name := range slices.Sorted(maps.Keys(c.seen)) {
		raw = append(binary.AppendUvarint(raw, uint64(len(name))), name...)
		raw = binary.AppendUvarint(raw, c.seen[name].Incarnation)
		raw = binary.AppendUvarint(raw, c.seen[name].Index)
	}
	return base64.RawURLEncoding.EncodeToString(raw)
}

// Observe makes later reads reflect at least the state that another client's token covers.
func (c *Client) Observe(token string) error {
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
		return &Error{Code: ErrBadArguments, Message: "the causal token is malformed or truncated"}
	}
	c.advance(positions...)
	return nil
}

// advance merges positions. Keeping only the last token would lose those of concurrent calls.
func (c *Client) advance(positions ...*pb.Position) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for _, next := range positions {
		known := c.seen[next.GetCluster()]
		order := cmp.Compare(next.GetIncarnation(), known.GetIncarnation())
		if order > 0 || order == 0 && next.GetIndex() > known.GetIndex() {
			c.seen[next.Cluster] = next
		}
	}
}

// Forget empties the causal token, so that reads go on after CAUSALITY_LOST.
func (c *Client) Forget() {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	clear(c.seen)
}
