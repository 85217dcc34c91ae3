package lan

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// LinkQuality describes the packet loss and delay from one host to another.
type LinkQuality struct {
	Loss          float64       // the share of packets that is lost; 1 loses all
	Delay, Jitter time.Duration // each packet is delayed by Delay plus a random time up to Jitter, in order
	bitsPerSecond int           // 0 for no limit; see LAN.LimitRate
}

// Blackhole is a link quality that drops all packets.
var Blackhole = LinkQuality{Loss: 1}

// LAN is a set of network namespaces and the user-space switch between them.
type LAN struct {
	hosts         []*host
	mu            sync.Mutex      // guards paths and healed
	linkQualities [][]LinkQuality // indexed by source and destination host
	healed        chan struct{}   // closed and replaced by Heal, which releases all delayed packets
	queues        [][]*queue      // indexed by source and destination host
	goroutines    sync.WaitGroup
	filter        atomic.Pointer[func(packet []byte) bool]
	tap           atomic.Pointer[func(packet []byte)]
}

// host is a network namespace with one interface.
type host struct {
	tun       *os.File
	namespace *os.File // nil for host 0
}

// queue has the delayed packets from one host to another.
type queue struct {
	packets chan delayedPacket
	// When the last queued packet is due, and the channel whose closing releases it early.
	due    time.Time
	healed <-chan struct{}
}

// maxBacklog is the buffer of a link with a limited rate. A packet that would wait for longer is dropped.
const maxBacklog = 100 * time.Millisecond

// delayedPacket is a queued packet. It is delivered at its due time, or as soon as LAN.Heal is called.
type delayedPacket struct {
	packet []byte
	due    time.Time
	healed <-chan struct{}
}

// queueLength is how many packets can be delayed between two hosts. Further packets are dropped.
const queueLength = 4096

// New creates a network with hosts 1 to n. Host 0 is this process, which must run in its own network namespace (see
// Private). The seed decides which packets are lost, and how long the others are delayed.
func New(n int, seed uint64) (*LAN, error) {
	if n < 1 || n > 200 {
		return nil, fmt.Errorf("a network of %d hosts", n)
	}
	l := &LAN{linkQualities: make([][]LinkQuality, n+1), healed: make(chan struct{}), queues: make([][]*queue, n+1)}
	for i := range n + 1 {
		h, err := newHost(i)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("network for server.%d: %w", i, err), l.Close())
		}
		l.hosts = append(l.hosts, h)
		l.linkQualities[i], l.queues[i] = make([]LinkQuality, n+1), make([]*queue, n+1)
	}
	for i := range n + 1 {
		for to := range n + 1 {
			l.queues[i][to] = &queue{packets: make(chan delayedPacket, queueLength)}
			l.goroutines.Go(func() { l.deliver(l.queues[i][to], l.hosts[to]) })
		}
	}
	for i := range n + 1 {
		l.goroutines.Go(func() { l.forward(i, rand.New(rand.NewPCG(seed, uint64(i)))) })
	}
	return l, nil
}

// IP is a host's address.
func IP(host int) string { return fmt.Sprintf("10.77.0.%d", host+1) }

// SetQuality sets the packet loss and delay from one host to another.
func (l *LAN) SetQuality(from, to int, p LinkQuality) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.linkQualities[from][to] = p
}

// LimitRate limits the bandwidth from one host to another, until lift is called, which also heals the network. Meanwhile
// the sender has Ethernet's MTU, because one large packet would occupy the link for half a second.
func (l *LAN) LimitRate(from, to, bitsPerSecond int) (lift func() error, err error) {
	const ethernetMTU = 1500
	if err := l.setMTU(from, ethernetMTU); err != nil {
		return nil, err
	}
	l.SetQuality(from, to, LinkQuality{bitsPerSecond: bitsPerSecond})
	return func() error {
		l.Heal()
		return l.setMTU(from, mtu)
	}, nil
}

// SetTap sets a function that sees every IPv4 packet between the hosts. It is called concurrently, and must not keep the
// packet.
func (l *LAN) SetTap(see func(packet []byte)) { l.tap.Store(&see) }

// SetFilter sets a firewall, which reports whether an IPv4 packet is dropped. It is called like the tap. nil removes it.
func (l *LAN) SetFilter(drops func(packet []byte) bool) { l.filter.Store(&drops) }

// Heal ends all loss and delay. It also delivers the packets that are delayed at that moment.
func (l *LAN) Heal() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, row := range l.linkQualities {
		clear(row)
	}
	close(l.healed)
	l.healed = make(chan struct{})
}

// Close closes the network. All processes on its hosts must have ended.
func (l *LAN) Close() error {
	l.Heal() // ends the wait for delayed packets
	var err error
	for _, h := range l.hosts {
		err = errors.Join(err, h.close())
	}
	l.goroutines.Wait()
	return err
}

// forward passes on a host's packets until Close.
func (l *LAN) forward(from int, rnd *rand.Rand) {
	defer func() {
		for _, q := range l.queues[from] {
			close(q.packets)
		}
	}()
	const source, destination, version4 = 15, 19, 4 // offsets of the addresses' last bytes in an IPv4 packet
	buf := make([]byte, mtu)
	for {
		n, err := l.hosts[from].tun.Read(buf)
		if err != nil {
			return // the LAN is closed
		}
		if n <= destination || buf[0]>>4 != version4 {
			continue
		}
		if to := int(buf[destination]) - 1; to >= 0 && to < len(l.hosts) && int(buf[source])-1 == from {
			if see := l.tap.Load(); see != nil {
				(*see)(buf[:n])
			}
			if drops := l.filter.Load(); drops == nil || *drops == nil || !(*drops)(buf[:n]) {
				l.routePacket(from, to, buf[:n], rnd)
			}
		}
	}
}

// routePacket delivers, delays or drops a packet, according to its LinkQuality.
func (l *LAN) routePacket(from, to int, packet []byte, rnd *rand.Rand) {
	l.mu.Lock()
	p, healed := l.linkQualities[from][to], l.healed
	l.mu.Unlock()
	if p.Loss > 0 && rnd.Float64() < p.Loss {
		return
	}
	q := l.queues[from][to]
	due := time.Now().Add(p.Delay)
	if p.Jitter > 0 {
		due = due.Add(time.Duration(rnd.Int64N(int64(p.Jitter))))
	}
	if p.Delay == 0 && p.Jitter == 0 && p.bitsPerSecond == 0 && len(q.packets) == 0 {
		l.hosts[to].deliver(packet)
		return
	}
	if due.Before(q.due) && q.healed == healed { // the packet before this one is still delayed
		due = q.due
	}
	if p.bitsPerSecond > 0 {
		if time.Until(due) > maxBacklog {
			return
		}
		due = due.Add(time.Duration(8*len(packet)) * time.Second / time.Duration(p.bitsPerSecond))
	}
	q.due, q.healed = due, healed
	select {
	case q.packets <- delayedPacket{append([]byte(nil), packet...), due, healed}:
	default: // the queue is full, so the packet is lost
	}
}

// deliver delivers the packets of a queue when they are due.
func (l *LAN) deliver(q *queue, to *host) {
	for p := range q.packets {
		select {
		case <-time.After(time.Until(p.due)):
		case <-p.healed:
		}
		to.deliver(p.packet)
	}
}

// deliver delivers a packet to the host. It is lost if the host cannot receive it.
func (h *host) deliver(packet []byte) { _, _ = h.tun.Write(packet) }
