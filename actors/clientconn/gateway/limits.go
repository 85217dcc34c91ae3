package gateway

import (
	"errors"
	"net/netip"
	"sync"
	"syscall"

	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/telemetry/event"
)

// connLimits counts connections, for each client address and in total. The accepting goroutine and the actor
// use it.
type connLimits struct {
	maxByDescriptors int // maximum connections that the file descriptor limit allows; 0 means unlimited

	mu           sync.Mutex
	perIP, total int // maximum connections per address and in total; 0 means unlimited
	open         int
	byIP         map[netip.Addr]int
}

// maxEvicting is by how many connections the file descriptor budget may be exceeded while evicted connections are still
// closing.
const maxEvicting = 8

func newLimits(perIP, total, sockets int) *connLimits {
	return &connLimits{perIP: perIP, total: total, maxByDescriptors: sockets, byIP: make(map[netip.Addr]int)}
}

func (l *connLimits) set(perIP, total int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.perIP, l.total = perIP, total
}

// admit counts a new connection, or returns an error that names the exceeded limit. When file descriptors run out, a
// connection from an address with few connections is still admitted; admit then returns the address with the most, and
// the caller must close one of its connections.
func (l *connLimits) admit(ip netip.Addr) (evict netip.Addr, refusal *disconnects.Error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	refusal = l.exceeded(ip)
	if refusal != nil {
		if refusal.Reason != reasonNoDescriptors {
			return netip.Addr{}, refusal
		}
		evict = l.busiestAddress()
		if l.byIP[evict] < l.byIP[ip]+2 || l.open >= l.maxByDescriptors+maxEvicting {
			return netip.Addr{}, refusal
		}
	}
	l.open++
	l.byIP[ip]++
	return evict, nil
}

// takeFreeSlot counts a new connection if that exceeds no limit. Otherwise it returns an error that names the limit.
func (l *connLimits) takeFreeSlot(ip netip.Addr) *disconnects.Error {
	l.mu.Lock()
	defer l.mu.Unlock()
	refusal := l.exceeded(ip)
	if refusal == nil {
		l.open++
		l.byIP[ip]++
	}
	return refusal
}

// exceeded returns the limit that one more connection from an address would exceed, or nil.
func (l *connLimits) exceeded(ip netip.Addr) *disconnects.Error {
	switch {
	case l.perIP > 0 && l.byIP[ip] >= l.perIP:
		return disconnects.NewError(reasonMaxClientCnxns, "maxClientCnxns", l.perIP)
	case l.total > 0 && l.open >= l.total:
		return disconnects.NewError(reasonMaxCnxns, "maxCnxns", l.total)
	case l.maxByDescriptors > 0 && l.open >= l.maxByDescriptors:
		return disconnects.NewError(reasonNoDescriptors, "code", event.DescriptorsRefused, "connections", l.byIP[ip], "max_connections", l.maxByDescriptors)
	}
	return nil
}

// busiestAddress returns the address with the most connections.
func (l *connLimits) busiestAddress() (ip netip.Addr) {
	most := 0
	for at, n := range l.byIP {
		if n > most {
			ip, most = at, n
		}
	}
	return ip
}

// release subtracts a connection that has ended.
func (l *connLimits) release(ip netip.Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open--
	l.byIP[ip]--
	if l.byIP[ip] == 0 {
		delete(l.byIP, ip)
	}
}

// isRetryable reports whether accepting may work again later.
func isRetryable(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) ||
		errors.Is(err, syscall.ECONNABORTED) || errors.Is(err, syscall.ENOBUFS) || errors.Is(err, syscall.ENOMEM) ||
		errors.Is(err, syscall.ENOSPC) // epoll accepts no more connections: fs.epoll.max_user_watches
}
