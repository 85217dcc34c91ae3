package mesh

import (
	"fmt"
	"time"

	"troupe/bench/servers/lan"
)

// startProxies starts the proxies between all servers.
func (e *Ensemble) startProxies() error {
	n := len(e.members)
	for range n {
		row := make([]*partitionGate, n)
		for to := range row {
			row[to] = newGate()
			row[to].delay.Store(int64(e.spec.RoundTrip / 2))
		}
		e.gates = append(e.gates, row)
	}
	isDelaying := e.spec.RoundTrip > 0 || e.spec.VariableDelay
	for from := range n {
		e.links = append(e.links, make([][2]*proxyLink, n))
		for to := range n {
			for k, port := range []int{e.members[to].QuorumPort, e.members[to].ElectionPort} {
				if from == to {
					continue
				}
				l, err := newLink(fmt.Sprintf("127.0.0.1:%d", port), e.spec.ProxySourceAddr, e.gates[from][to], e.gates[to][from], isDelaying)
				if err != nil {
					return err
				}
				e.links[from][to][k] = l
			}
		}
	}
	return nil
}

// PeerConnections returns how many connections the servers have opened to each other so far. It needs proxies.
func (e *Ensemble) PeerConnections() (count int64) {
	for from, row := range e.links {
		for to, pair := range row {
			if from != to {
				count += pair[0].accepted.Load() + pair[1].accepted.Load()
			}
		}
	}
	return count
}

// BlockTraffic blocks the traffic from one server to another. With proxies, the data are held back until Heal; on a LAN, the
// packets are dropped.
func (e *Ensemble) BlockTraffic(from, to int) {
	if e.spec.LAN != nil {
		e.spec.LAN.SetQuality(e.spec.hostOf(from), e.spec.hostOf(to), lan.Blackhole)
		return
	}
	e.gates[from][to].set(false)
}

// SetExtraDelay delays the data from one server to another, until it is called with 0. It needs proxies and
// Spec.VariableDelay.
func (e *Ensemble) SetExtraDelay(from, to int, delay time.Duration) {
	e.gates[from][to].delay.Store(int64(e.spec.RoundTrip/2 + delay))
}

// SetLinkQuality sets the packet loss and delay from one server to another. It needs a LAN.
func (e *Ensemble) SetLinkQuality(from, to int, p lan.LinkQuality) {
	e.spec.LAN.SetQuality(e.spec.hostOf(from), e.spec.hostOf(to), p)
}

// LimitRate limits the bandwidth from one server to another, until lift is called. It needs a LAN.
func (e *Ensemble) LimitRate(from, to, bitsPerSecond int) (lift func() error, err error) {
	return e.spec.LAN.LimitRate(e.spec.hostOf(from), e.spec.hostOf(to), bitsPerSecond)
}

// Isolate partitions a server from all others, in both directions.
func (e *Ensemble) Isolate(server int) {
	for other := range e.Servers {
		e.BlockTraffic(server, other)
		e.BlockTraffic(other, server)
	}
}

// Heal ends all partitions, packet loss and delays.
func (e *Ensemble) Heal() {
	if e.spec.LAN != nil {
		e.spec.LAN.Heal()
		return
	}
	for _, row := range e.gates {
		for _, g := range row {
			g.set(true)
		}
	}
}
