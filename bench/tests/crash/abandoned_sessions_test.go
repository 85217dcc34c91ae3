//go:build integration

package crash

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"troupe/bench/clients"
	"troupe/bench/tests/internal/replay"
	"troupe/wire"
	"troupe/wire/client"
)

// Before each kill, the test abandons two sessions: each creates an ephemeral and drops its connection without closing.
// The session with a long timeout must still be alive several kills later. The session with a short timeout must
// eventually expire, and lose its ephemeral.
const (
	shortTimeout = 500 * time.Millisecond
	abandonedFor = 2 // number of kills after which a session with a long timeout is resumed
)

// abandoned is a session without a connection, and its ephemeral.
type abandoned struct {
	round    int
	path     string
	czxid    wire.Zxid
	id       wire.SessionID
	password []byte
	long     bool // the session has a long timeout
	gone     bool // the ephemeral was seen to be gone
}

// abandon opens a session, creates its ephemeral, and drops the connection. On a busy machine a short session may
// expire before the reply arrives. It then retries with a new session, and the first session's ephemeral is deleted on
// expiry.
func abandon(ctx context.Context, addr string, round int, long bool) (*abandoned, error) {
	for {
		a, err := abandonOne(ctx, addr, round, long)
		if lost := errors.Is(err, client.ErrConnectionLost) || errors.Is(err, client.ErrSessionExpired) || errors.Is(err, wire.SessionExpired); long || !lost {
			return a, err
		}
	}
}

func abandonOne(ctx context.Context, addr string, round int, long bool) (*abandoned, error) {
	timeout := shortTimeout
	if long {
		timeout = longTimeout
	}
	conn, err := client.Dial(ctx, client.Options{Servers: []string{addr}, SessionTimeout: timeout, ConnectTimeout: stepTimeout})
	if err != nil {
		return nil, err
	}
	defer conn.Abandon()
	a := &abandoned{round: round, long: long, id: conn.SessionID(), password: conn.Password(),
		path: fmt.Sprintf("%s/%d-%v-long=%v", replay.AbandonedEphemeralsRoot, round, conn.SessionID(), long)}
	_, stat, err := conn.Create2(ctx, a.path, []byte(a.path), wire.OpenACL, wire.ModeEphemeral)
	a.czxid = stat.Czxid
	return a, err
}

// check looks for the ephemeral in the tree. It must not have changed, and may be gone only if the timeout is short.
func (a *abandoned) check(o *replay.TreeSnapshot) error {
	n, found := o.Tree[a.path]
	switch {
	case !found && a.long:
		return fmt.Errorf("the ephemeral %s is missing before its session could expire", a.path)
	case !found:
		a.gone = true
	case a.gone:
		return fmt.Errorf("the ephemeral %s has reappeared after its deletion", a.path)
	case n.Stat.EphemeralOwner != a.id || n.Stat.Czxid != a.czxid || n.Stat.Version != 0 || n.Data != a.path:
		return fmt.Errorf("%s has data %q and stat %+v, but was created at %v by session %v", a.path, n.Data, n.Stat, a.czxid, a.id)
	}
	return nil
}

// close resumes the session, which must fail with a wrong password, and closes it.
func (a *abandoned) close(ctx context.Context, addr string) error {
	o := client.Options{Servers: []string{addr}, SessionTimeout: longTimeout,
		Session: a.id, Password: make([]byte, wire.PasswordSize)}
	if conn, err := client.Dial(ctx, o); !errors.Is(err, client.ErrSessionExpired) {
		if err == nil {
			conn.Abandon()
		}
		return fmt.Errorf("session %v resumed with a wrong password: %v, want %v", a.id, err, client.ErrSessionExpired)
	}
	o.Password = a.password
	conn, err := client.Dial(ctx, o)
	if err != nil {
		return fmt.Errorf("resume session %v of %s: %w", a.id, a.path, err)
	}
	own, err := conn.Ephemerals(ctx, "/")
	if err == nil && (len(own) != 1 || own[0] != a.path) {
		err = fmt.Errorf("session %v has the ephemerals %q, want %q", a.id, own, a.path)
	}
	return errors.Join(err, conn.Close(ctx))
}

// TestAbandonedSession_CheckerDetectsLostOrChangedEphemerals tests the harness: its check must report an abandoned
// session's ephemeral that is in a wrong state.
func TestAbandonedSession_CheckerDetectsLostOrChangedEphemerals(t *testing.T) {
	there := clients.Node{Data: "/abandoned/a", Stat: wire.Stat{Czxid: 7, EphemeralOwner: 3}}
	for name, c := range map[string]struct {
		long, gone bool
		change     func(n *clients.Node)
		absent, ok bool
	}{
		"as it was":          {long: true, ok: true},
		"short, there":       {ok: true},
		"short, gone":        {absent: true, ok: true},
		"long, gone":         {long: true, absent: true},
		"there again":        {gone: true},
		"of another session": {long: true, change: func(n *clients.Node) { n.Stat.EphemeralOwner++ }},
		"created again":      {long: true, change: func(n *clients.Node) { n.Stat.Czxid++ }},
		"written to":         {long: true, change: func(n *clients.Node) { n.Stat.Version++ }},
		"other data":         {long: true, change: func(n *clients.Node) { n.Data = "" }},
	} {
		a := &abandoned{path: "/abandoned/a", czxid: 7, id: 3, long: c.long, gone: c.gone}
		o := &replay.TreeSnapshot{Tree: clients.Tree{}}
		if n := there; !c.absent {
			if c.change != nil {
				c.change(&n)
			}
			o.Tree[a.path] = n
		}
		if err := a.check(o); (err == nil) != c.ok {
			t.Errorf("%s: check = %v, want success = %v", name, err, c.ok)
		}
	}
}
