package session

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// poller waits for data on all idle connections with a single goroutine. It owns an epoll instance, which is itself
// registered with Go's netpoller, so no thread blocks. Registrations are one-shot.
type poller struct {
	epoll   int
	file    *os.File // keeps the epoll descriptor open
	stopped atomic.Bool

	mu     sync.Mutex
	parked []*reader // parked readers, indexed by file descriptor
}

// sharedPoller holds the single epoll poller that all servers in the process share.
var sharedPoller struct {
	mu sync.Mutex
	*poller
	off bool
}

// KeepPoller enables or disables the process-wide poller. Disable it after the last server of the process has stopped.
func KeepPoller(keep bool) {
	sharedPoller.mu.Lock()
	defer sharedPoller.mu.Unlock()
	sharedPoller.off = !keep
	if p := sharedPoller.poller; p != nil && !keep {
		sharedPoller.poller = nil
		p.stopped.Store(true)
		_ = p.file.Close() // closing the epoll file ends the poller goroutine
	}
}

// idlePoller returns the process-wide poller, or nil if it is disabled or epoll is unavailable.
func idlePoller() *poller {
	sharedPoller.mu.Lock()
	defer sharedPoller.mu.Unlock()
	if sharedPoller.poller == nil && !sharedPoller.off {
		sharedPoller.poller = newPoller()
	}
	return sharedPoller.poller
}

func newPoller() *poller {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil
	}
	p := &poller{epoll: fd}
	if err := unix.SetNonblock(fd, true); err != nil {
		_ = unix.Close(fd) // nothing was registered with this epoll instance
		return nil
	}
	p.file = os.NewFile(uintptr(fd), "idle connections")
	raw, err := p.file.SyscallConn()
	// setting a deadline fails if Go's netpoller cannot wait on the epoll descriptor
	if err := errors.Join(err, p.file.SetReadDeadline(time.Time{})); err != nil {
		_ = p.file.Close() // nothing was registered with this epoll instance
		return nil
	}
	go p.run(raw)
	return p
}

// run wakes the reader of each connection on which data has arrived.
func (p *poller) run(raw syscall.RawConn) {
	events := make([]unix.EpollEvent, 128)
	for {
		var n int
		var failed error
		err := raw.Read(func(fd uintptr) bool {
			for n, failed = unix.EpollWait(int(fd), events, 0); errors.Is(failed, unix.EINTR); {
				n, failed = unix.EpollWait(int(fd), events, 0)
			}
			return n != 0
		})
		if p.stopped.Load() {
			return
		}
		if err = errors.Join(err, failed); err != nil {
			panic(fmt.Sprintf("waiting for idle connections: %v", err)) // otherwise no idle client would ever be served again
		}
		for _, e := range events[:n] {
			if r := p.unpark(int(e.Fd)); r != nil {
				go r.wake()
			}
		}
		runtime.Gosched() // let the woken readers run before waking more, to limit how many run at once
	}
}

// unpark removes and returns the reader that is parked on a file descriptor, or nil if there is none.
func (p *poller) unpark(fd int) *reader {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.parked[fd]
	p.parked[fd] = nil
	return r
}

// register registers an idle connection with epoll, so that its reader is woken when data arrives. It returns false if the
// connection has ended, or the registration fails.
func (p *poller) register(r *reader, fd int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.ended {
		return false
	}
	e := unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLRDHUP | unix.EPOLLONESHOT, Fd: int32(fd)}
	err := unix.EpollCtl(p.epoll, unix.EPOLL_CTL_MOD, fd, &e)
	if errors.Is(err, unix.ENOENT) {
		err = unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, fd, &e)
	}
	if err != nil {
		return false
	}
	if more := fd + 1 - len(p.parked); more > 0 {
		p.parked = append(p.parked, make([]*reader, more)...)
	}
	p.parked[fd], r.fd = r, fd
	return true
}

// leaveToPoller parks the reader in the epoll poller, which wakes it when data arrives. If it returns true, the calling
// goroutine must not use the reader any more.
func (r *reader) leaveToPoller() bool {
	p, admitted := idlePoller(), false
	if p == nil || r.raw == nil || r.tlsConn != nil && !r.tlsConn.HasNoBufferedData() {
		return false
	}
	err := r.raw.Control(func(fd uintptr) { admitted = p.register(r, int(fd)) })
	return err == nil && admitted
}

// end permanently removes r from the poller. Call it before closing the connection, since the kernel may reuse the
// descriptor.
func (r *reader) end() {
	p := idlePoller()
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	r.ended = true
	if r.fd < len(p.parked) && p.parked[r.fd] == r {
		p.parked[r.fd] = nil
	}
}
