//go:build linux

package main

import (
	"io"
	"math/rand/v2"
	"sync"
	"time"
)

// bufferTime is how much a link of limited rate queues before it drops packets.
const bufferTime = 200 * time.Millisecond

// A shape is what a link does to its packets. The zero value passes all of them at once.
type shape struct {
	DelayMs, LossPercent, RateMbit float64
	IsCut                          bool
}

type packet struct {
	due  time.Time
	data []byte
}

// A link carries packets in one direction, in order.
type link struct {
	inFlight chan packet

	mutex  sync.Mutex
	shape  shape
	freeAt time.Time // When the rate allows the next packet to start.
	bytes  int64
}

func newLink(destination io.Writer) *link {
	l := &link{inFlight: make(chan packet, 1<<16)}
	go func() {
		for next := range l.inFlight {
			time.Sleep(time.Until(next.due))
			l.deliver(destination, next.data)
		}
	}()
	return l
}

func (l *link) set(next shape) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.shape = next
}

func (l *link) delivered() int64 {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.bytes
}

func (l *link) send(data []byte) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.shape.IsCut || rand.Float64()*100 < l.shape.LossPercent {
		return
	}
	sent := time.Now()
	if l.shape.RateMbit > 0 {
		wait := max(0, l.freeAt.Sub(sent))
		if wait > bufferTime {
			return
		}
		// One Mbit/s is one bit in a microsecond.
		microseconds := float64(8*len(data)) / l.shape.RateMbit
		sent = sent.Add(wait + time.Duration(microseconds*float64(time.Microsecond)))
		l.freeAt = sent
	}
	due := sent.Add(time.Duration(l.shape.DelayMs * float64(time.Millisecond)))
	select {
	case l.inFlight <- packet{due, data}:
	default: // A full link drops the packet, and does not hold up the site's other links.
	}
}

// deliver drops a packet that a cut caught in flight, so nothing arrives once set has returned.
func (l *link) deliver(destination io.Writer, data []byte) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.shape.IsCut {
		return
	}
	// The write fails if the site has taken its device down. Then the packet is lost.
	size, _ := destination.Write(data)
	l.bytes += int64(size)
}
