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
	epoll int
	file  *os.File // keeps the epoll descriptor open
	over  atomic.Bool

	mu      sync.Mutex
	waiting []*reader // parked readers, indexed by file descriptor
}

// common holds the single epoll poller that all servers in the process share.
var common struct {
	mu sync.Mutex
	*poller
	off bool
}

// KeepPoller enables or disables the process-wide poller. Disable it after the last server of the process has stopped.
func KeepPoller(keep bool) {
	common.mu.Lock()
	defer common.mu.Unlock()
	common.off = !keep
	if p := common.poller; p != nil && !keep {
		common.poller = nil
		p.over.Store(true)
		_ = p.file.Close() // closing the epoll file ends the poller goroutine
	}
}

// idlePoller returns the process-wide poller, or nil if it is disabled or epoll is unavailable.
func idlePoller() *poller {
	common.mu.Lock()
	defer common.mu.Unlock()
	if common.poller == nil && !common.off {
		common.poller = newPoller()
	}
	return common.poller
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
	if err := errors.Join(err, p.file.SetReadDeadline(time.Time{})); err != nil { // setting a deadline fails if Go's netpoller cannot wait on the epoll descriptor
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
		if p.over.Load() {
			return
		}
		if err = errors.Join(err, failed); err != nil {
			panic(fmt.Sprintf("waiting for idle connections: %v", err)) // otherwise no idle client would ever be served again
		}
		for _, e := range events[:n] {
			if r := p.take(int(e.Fd)); r != nil {
				go r.wake()
			}
		}
		runtime.Gosched() // let the woken readers run before waking more, to limit how many run at once
	}
}

// take removes and returns the reader that is parked on a file descriptor, or nil if there is none.
func (p *poller) take(fd int) *reader {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.waiting[fd]
	p.waiting[fd] = nil
	return r
}

// admit registers an idle connection with epoll, so that its reader is woken when data arrives. It returns false if the
// connection has ended, or the registration fails.
func (p *poller) admit(r *reader, fd int) bool {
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
	if more := fd + 1 - len(p.waiting); more > 0 {
		p.waiting = append(p.waiting, make([]*reader, more)...)
	}
	p.waiting[fd], r.fd = r, fd
	return true
}

// leaveToPoller parks the reader in the epoll poller, which wakes it when data arrives. If it returns true, the calling
// goroutine must not use the reader any more.
func (r *reader) leaveToPoller() bool {
	p, admitted := idlePoller(), false
	if p == nil || r.raw == nil || r.secure != nil && !r.secure.HasNoBufferedData() {
		return false
	}
	err := r.raw.Control(func(fd uintptr) { admitted = p.admit(r, int(fd)) })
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
	if r.fd < len(p.waiting) && p.waiting[r.fd] == r {
		p.waiting[r.fd] = nil
	}
}
