package tlsserver

import (
	"context"
	"crypto"
	"io"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"sync"
)

// signQueue limits concurrent private key operations, which dominate the CPU cost of a handshake. It is a fair queue:
// the address with the fewest requests goes next.
type signQueue struct {
	mu        sync.Mutex
	freeSlots int
	waiting   []*signTurn        // waiting handshakes, in arrival order
	requests  map[netip.Addr]int // requests per address since the queue was last empty
}

// maxAddresses bounds the per-address counts. During a flood from many addresses the queue never empties, so they would
// never be reset.
const maxAddresses = 10_000

type signTurn struct {
	address netip.Addr
	granted chan struct{} // closed when it is this handshake's turn
}

func newSignQueue() *signQueue {
	return &signQueue{freeSlots: max(1, runtime.GOMAXPROCS(0)/2), requests: make(map[netip.Addr]int)}
}

// acquire waits for a slot, which done releases. It returns an error if the handshake ends first.
func (t *signQueue) acquire(handshake context.Context, address netip.Addr) error {
	t.mu.Lock()
	if len(t.requests) > maxAddresses {
		t.pruneCounts()
	}
	t.requests[address]++
	if t.freeSlots > 0 {
		t.freeSlots--
		t.mu.Unlock()
		return nil
	}
	own := &signTurn{address, make(chan struct{})}
	t.waiting = append(t.waiting, own)
	t.mu.Unlock()
	select {
	case <-own.granted:
		return nil
	case <-handshake.Done():
	}
	if !t.dequeue(own) {
		t.done() // a slot was granted concurrently, and must be released
	}
	return handshake.Err()
}

// pruneCounts drops the request counts of all addresses that have no waiting handshake.
func (t *signQueue) pruneCounts() {
	kept := make(map[netip.Addr]int)
	for _, w := range t.waiting {
		kept[w.address] = t.requests[w.address]
	}
	t.requests = kept
}

// dequeue removes a handshake from the queue. It returns false if the handshake has already been granted a slot.
func (t *signQueue) dequeue(own *signTurn) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := slices.Index(t.waiting, own)
	if i >= 0 {
		t.waiting = slices.Delete(t.waiting, i, i+1)
	}
	return i >= 0
}

// done releases a slot.
func (t *signQueue) done() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.waiting) == 0 {
		t.freeSlots++
		clear(t.requests)
		return
	}
	next := 0
	for i, w := range t.waiting {
		if t.requests[w.address] < t.requests[t.waiting[next].address] {
			next = i
		}
	}
	close(t.waiting[next].granted)
	t.waiting = append(t.waiting[:next], t.waiting[next+1:]...)
}

// wrap returns a private key that waits for a slot before each operation, until the handshake ends.
func (t *signQueue) wrap(handshake context.Context, key crypto.PrivateKey, address netip.Addr) crypto.PrivateKey {
	signer, ok := key.(crypto.Signer)
	if !ok {
		return key
	}
	p := &queuedSigner{Signer: signer, acquireSlot: func() error { return t.acquire(handshake, address) }, done: t.done}
	if d, ok := key.(crypto.Decrypter); ok {
		return &decrypter{p, d}
	}
	return p
}

// queuedSigner is a private key that waits for a slot before each use.
type queuedSigner struct {
	crypto.Signer
	acquireSlot func() error
	done        func()
}

// Sign implements crypto.Signer.
func (p *queuedSigner) Sign(rand io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	if err := p.acquireSlot(); err != nil {
		return nil, err
	}
	defer p.done()
	return p.Signer.Sign(rand, digest, opts)
}

// decrypter is a key that can also decrypt, for cipher suites whose names begin with TLS_RSA.
type decrypter struct {
	*queuedSigner
	key crypto.Decrypter
}

// Decrypt implements crypto.Decrypter.
func (d *decrypter) Decrypt(rand io.Reader, msg []byte, opts crypto.DecrypterOpts) ([]byte, error) {
	if err := d.acquireSlot(); err != nil {
		return nil, err
	}
	defer d.done()
	return d.key.Decrypt(rand, msg, opts)
}

// addressOf returns the client address by which handshakes are counted for rate limiting. For IPv6 it is the /64
// prefix, since one client usually controls the whole prefix.
func addressOf(c net.Conn) netip.Addr {
	tcp, ok := c.RemoteAddr().(*net.TCPAddr)
	if !ok {
		return netip.Addr{}
	}
	a := tcp.AddrPort().Addr().Unmap().WithZone("")
	if a.Is6() {
		return netip.PrefixFrom(a, 64).Masked().Addr()
	}
	return a
}
