//go:build integration

package quorum

import (
	"errors"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// TestReadOnly_PartitionedServerServesReads: a partitioned server serves reads to read-only clients, in local sessions only. A client that knows
// other servers moves to a read-write one by itself.
func TestReadOnly_PartitionedServerServesReads(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	spec := mesh.Spec{Partitionable: true,
		Config: []string{"readonlymode.enabled=true", "syncLimit=2"}}
	e := start(t, withDefaultPeerTimeout(spec))
	cut := e.others(e.leader())[0]
	lasting := e.session(cut, waitTimeout)
	e.put(cut, "/a")
	e.Isolate(cut)
	wait.Within(e.T, waitTimeout, "the server is read-only", func() bool { return e.mode(cut) == "read-only" })

	if _, err := e.dial(cut, client.Options{}); err == nil {
		t.Error("a read-only server accepted a client that did not allow read-only mode")
	}
	reader, err := e.dial(cut, client.Options{ReadOnly: true})
	require.NoError(e.T, err)
	if data, _, err := reader.Get(wait.WithTimeout(e.T, waitTimeout), "/a", false); !reader.ReadOnly() || err != nil || string(data) != "/a" {
		t.Errorf("ReadOnly() = %v, Get = %q, %v; want true and /a", reader.ReadOnly(), data, err)
	}
	if _, err := reader.Set(wait.WithTimeout(e.T, waitTimeout), "/a", nil, client.AnyVersion); !errors.Is(err, wire.NotReadOnly) {
		t.Errorf("write on a read-only server = %v, want NotReadOnly", err)
	}
	if _, err := e.dial(cut, client.Options{ReadOnly: true, Session: lasting.SessionID(), Password: lasting.Password()}); err == nil {
		t.Error("a global session was resumed on a server without a leader")
	}
	if _, err := e.resume(reader, e.leader()); !errors.Is(err, client.ErrSessionExpired) {
		t.Errorf("resuming a read-only session on the leader = %v, want ErrSessionExpired", err)
	}

	states := make(chan client.State, 10)
	moving, err := client.Open(client.Options{Servers: e.Addrs(cut), ReadOnly: true, SessionTimeout: waitTimeout, ConnectTimeout: waitTimeout / 2},
		func(s client.State) { states <- s })
	require.NoError(e.T, err)
	for _, want := range []client.State{client.ConnectedReadOnly, client.Connecting, client.Connected} {
		if got := <-states; got != want {
			t.Fatalf("the session is %v, not %v", got, want)
		}
	}
	moving.Abandon()

	e.Heal()
	select {
	case <-reader.Done():
	case <-time.After(waitTimeout):
		t.Error("a read-only connection stayed open after the server had a leader again")
	}
	e.writable(cut)
}
