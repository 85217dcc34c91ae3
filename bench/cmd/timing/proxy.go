package main

import (
	"sync/atomic"
	"time"

	"troupe/bench/relay"
)

// proxy delays the data between the clients and a server, and counts round trips.
type proxy struct {
	*relay.Server
	// roundTrips is the length of the longest chain of requests of which each was sent after the reply to the one before. So
	// pipelined requests count as one, unless replies overtake them, as they may without a delay.
	roundTrips atomic.Int64
}

func startProxy(server string, roundTrip time.Duration) (p *proxy, err error) {
	p = new(proxy)
	p.Server, err = relay.Start(server, func() relay.Route {
		var atServer atomic.Int64
		return relay.Route{
			Out:  stamped(roundTrip/2, func() int64 { return p.roundTrips.Load() + 1 }, &atServer),
			Back: stamped(roundTrip/2, atServer.Load, &p.roundTrips),
		}
	})
	if err != nil {
		return nil, err
	}
	return p, nil
}

// stamped returns one direction of a connection. Like a Lamport clock, each chunk gets a stamp when it leaves, and raises
// the receiver's clock when it arrives.
func stamped(delay time.Duration, stamp func() int64, clock *atomic.Int64) relay.Direction {
	return relay.Direction{
		Depart: func() (arrive func()) {
			sent := stamp()
			return func() { clock.Store(max(clock.Load(), sent)) }
		},
		Delay: func() time.Duration { return delay },
	}
}
