package library

import (
	"fmt"
	"path/filepath"
	"time"
)

// Lock is a process in which one client holds a lock, and a second one waits for it. The holder never releases the lock,
// so the waiter gets it only if the holder's session expires. Both are in one process, so that no clocks are compared,
// and a stall delays both. The process prints:
//
//	held     the holder has the lock, or has reconnected to the session that has it
//	waiting  the waiter has queued for the lock
//	told     the library has told the holder that its connection or its session is lost
//	granted  the waiter has the lock
type Lock struct {
	program
	state  LockState
	isHeld bool
}

// LockState is what the clients of a Lock have seen so far.
type LockState struct {
	Waiting    bool // the lock has been acquired, and the waiter has queued for it
	Told       bool
	Granted    bool
	TwoHolders bool // at some time, both clients had the lock for all they knew
}

// StartLock starts a Lock on a znode. The holder connects only to holderServer, and the waiter to o.Servers.
func StartLock(kind Kind, o Options, znode, holderServer string, sessionTimeout time.Duration) (*Lock, error) {
	l := &Lock{Kind: kind, logPath: filepath.Join(o.Dir, string(kind)+"-lock.log")}
	cmd := command(kind, o, "kazoo_lock.py", "CuratorLock", znode)
	cmd.Args = append(cmd.Args, holderServer, fmt.Sprint(sessionTimeout.Milliseconds()))
	if err := l.start(cmd, l.checkLine); err != nil {
		return nil, err
	}
	return l, nil
}

func (l *Lock) checkLine(line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch line {
	case "held":
		l.isHeld = true
	case "waiting":
		l.state.Waiting = true
	case "told":
		l.isHeld = false
		l.state.Told = true
	case "granted":
		l.state.Granted = true
	default:
		l.fail("has printed %q", line)
	}
	if l.isHeld && l.state.Granted {
		l.state.TwoHolders = true
	}
}

// State returns what the clients have seen, and the first failure of the process.
func (l *Lock) State() (LockState, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state, l.err
}
