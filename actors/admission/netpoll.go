package admission

import (
	"errors"
	"os"
	"runtime"
	"syscall"
)

// pollGate calls a function after the Go runtime has next polled the network.
//
// The runtime polls only when a P has nothing to run, and otherwise every 10 ms. A backlogged CPU lane always has
// something to run, so each message of a light client or of a peer would lie in its socket for up to 10 ms. The lane
// therefore pauses regularly, and continues through this gate: a pipe, which is reported ready together with the sockets.
type pollGate struct{ asked chan struct{} }

// newPollGate starts a goroutine that calls then after each call of await, until close.
func newPollGate(then func()) (*pollGate, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	raw, err := r.SyscallConn()
	if err != nil {
		return nil, errors.Join(err, r.Close(), w.Close())
	}
	g := &pollGate{make(chan struct{}, 1)}
	go func() {
		defer r.Close()
		defer w.Close()
		b, written := make([]byte, 1), false
		pass := func(fd uintptr) (done bool) { // called before the wait, and after it
			if written = !written; written {
				_, err := w.Write(b)
				return err != nil
			}
			_, _ = syscall.Read(int(fd), b) // the byte is there, and the descriptor does not block
			return true
		}
		for range g.asked {
			written = false
			_ = raw.Read(pass) // after an error, the lane just continues early
			runtime.Gosched()  // the goroutines that the same poll has woken run first
			then()
		}
	}()
	return g, nil
}

// await asks for a call of the gate's function. It must not be called again before that.
func (g *pollGate) await() { g.asked <- struct{}{} }

func (g *pollGate) close() { close(g.asked) }
