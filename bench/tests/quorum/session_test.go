//go:build integration

package quorum

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

const ephemeral = "/ephemeral"

// ephemeralOwner opens a session with an ephemeral znode. After a connection loss it opens another, and removes what
// the previous one may have left.
func (e *ensemble) ephemeralOwner(server int, path string, timeout time.Duration) (conn *client.Conn) {
	e.Helper()
	e.retryOnConnectionLoss(func() error {
		conn = e.session(server, timeout)
		if err := conn.Delete(wait.WithTimeout(e.T, waitTimeout), path, client.AnyVersion); err != nil && !errors.Is(err, wire.NoNode) {
			return err
		}
		_, err := conn.Create(wait.WithTimeout(e.T, waitTimeout), path, nil, wire.OpenACL, wire.ModeEphemeral)
		return err
	})
	return conn
}

// exists reports whether a znode exists on a server, after a sync.
func (e *ensemble) exists(server int, path string) (there bool) {
	e.Helper()
	e.use(server, func(conn *client.Conn) error {
		err := conn.Sync(wait.WithTimeout(e.T, waitTimeout), path)
		if err == nil {
			_, err = conn.Exists(wait.WithTimeout(e.T, waitTimeout), path, false)
		}
		there = err == nil
		if errors.Is(err, wire.NoNode) {
			return nil
		}
		return err
	})
	return there
}

// TestSession_ResumesOnAnotherServer: a session resumes on another server with the right password, but not with a wrong
// one. Its previous connection is closed.
func TestSession_ResumesOnAnotherServer(t *testing.T) {
	t.Parallel()
	e := start(t, mesh.Spec{})
	leader := e.leader()
	at, to := e.others(leader)[0], e.others(leader)[1]
	conn := e.ephemeralOwner(at, ephemeral, 2*waitTimeout)
	moved, err := e.resume(conn, to)
	require.NoError(e.T, err)
	if moved.SessionID() != conn.SessionID() {
		t.Errorf("resuming session %v gave session %v", conn.SessionID(), moved.SessionID())
	}
	select {
	case <-conn.Done():
	case <-time.After(waitTimeout / 2): // shorter than the client's ping interval
		t.Error("the old connection is not closed")
	}
	paths, err := moved.Ephemerals(wait.WithTimeout(e.T, waitTimeout), "/")
	if err != nil || !slices.Equal(paths, []string{ephemeral}) {
		t.Errorf("ephemerals = %q, %v; want %s", paths, err, ephemeral)
	}
	_, err = e.dial(leader, client.Options{Session: conn.SessionID(), Password: make([]byte, wire.PasswordSize)})
	if !errors.Is(err, client.ErrSessionExpired) {
		t.Errorf("resuming with a wrong password = %v, want ErrSessionExpired", err)
	}
	require.NoError(e.T, moved.Close(wait.WithTimeout(e.T, waitTimeout)))
	for i := range e.Servers {
		if e.exists(i, ephemeral) {
			t.Errorf("the ephemeral of a closed session is there on server.%d", i+1)
		}
	}
	if _, err := e.resume(conn, leader); !errors.Is(err, client.ErrSessionExpired) {
		t.Errorf("resuming a closed session = %v, want ErrSessionExpired", err)
	}
}

// TestSession_PartitionedServerDisconnectsClients: a partitioned server disconnects its idle clients after syncLimit, however
// long their session timeout is, and they resume elsewhere.
func TestSession_PartitionedServerDisconnectsClients(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	spec := mesh.Spec{Partitionable: true,
		Config: []string{"syncLimit=2"}}
	e := start(t, withDefaultPeerTimeout(spec))
	leader := e.leader()
	cut := []int{leader}
	if servertest.LongTestsEnabled() {
		cut = []int{e.others(leader)[0], leader}
	}
	for _, server := range cut {
		conn := e.ephemeralOwner(server, fmt.Sprint(ephemeral, server), 2*waitTimeout)
		e.Isolate(server)
		began := time.Now()
		select {
		case <-conn.Done():
			t.Logf("server.%d sends its clients away %v after it was cut off", server+1, time.Since(began).Round(time.Millisecond))
		case <-time.After(waitTimeout / 2): // shorter than the client's ping interval
			t.Fatalf("the partitioned server.%d has not disconnected its client", server+1)
		}
		if _, err := e.resume(conn, e.others(leader)[1]); err != nil {
			t.Errorf("resuming the session on another server failed: %v", err)
		}
		e.Heal()
		e.up()
	}
}

// TestSession_SurvivesLeaderChange: idle sessions keep their ephemerals, watches and connections across a leader
// change. Abandoned sessions expire, but not early.
func TestSession_SurvivesLeaderChange(t *testing.T) {
	t.Parallel()
	e := start(t, mesh.Spec{})
	leader := e.leader()
	const sessionTimeout = 2 * time.Second
	at := e.others(leader)[0]
	events := make(chan wire.WatchEvent, 10)
	stays, err := e.dial(at, client.Options{OnEvent: func(w wire.WatchEvent) { events <- w }})
	require.NoError(e.T, err)
	_, err = stays.Create(wait.WithTimeout(e.T, waitTimeout), "/stays", nil, wire.OpenACL, wire.ModeEphemeral)
	require.NoError(e.T, err)
	if _, err := stays.Exists(wait.WithTimeout(e.T, waitTimeout), "/news", true); !errors.Is(err, wire.NoNode) {
		t.Fatalf("got %v, want NoNode", err)
	}
	abandoned := time.Now() // both sessions' last heartbeats are later than this
	goes := e.ephemeralOwner(at, "/goes", sessionTimeout)
	orphan := e.ephemeralOwner(leader, "/orphan", sessionTimeout) // this session's server is the one that gets killed
	goes.Abandon()
	e.kill(leader)
	require.NoError(e.T, stays.Sync(wait.WithTimeout(e.T, waitTimeout), "/"))
	if _, err := stays.Create(wait.WithTimeout(e.T, waitTimeout), "/news", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatalf("a create on the same connection failed after the leader change: %v", err)
	}
	select {
	case w := <-events:
		if w.Type != wire.EventNodeCreated || w.Path != "/news" {
			t.Errorf("got event %+v, want NodeCreated for /news", w)
		}
	case <-time.After(waitTimeout):
		t.Error("the watch did not fire after the leader change")
	}
	for _, path := range []string{"/stays", "/goes", "/orphan"} {
		if there, early := e.exists(at, path), time.Since(abandoned) < sessionTimeout; !there && early {
			t.Errorf("the ephemeral %s was deleted before its session timeout", path)
		}
	}
	<-orphan.Done()
	wait.Within(e.T, waitTimeout, "the abandoned sessions have expired", func() bool { return !e.exists(at, "/goes") && !e.exists(at, "/orphan") })
	if took := time.Since(abandoned); took < sessionTimeout {
		t.Errorf("the abandoned session expired after %v, want at least its timeout", took)
	}
	if _, err := e.resume(orphan, at); !errors.Is(err, client.ErrSessionExpired) {
		t.Errorf("resuming an expired session = %v, want ErrSessionExpired", err)
	}
	if !e.exists(at, "/stays") || stays.Err() != nil {
		t.Errorf("the connected session lost its ephemeral or its connection (error %v)", stays.Err())
	}
}

// TestSession_SurvivesServerPauses: a session does not expire because the leader, or all servers, were paused for
// longer than its timeout.
func TestSession_SurvivesServerPauses(t *testing.T) {
	servertest.SkipUnlessLong(t)
	const sessionTimeout = 6 * time.Second // long enough for the client to keep the session alive on a busy machine
	const pause = sessionTimeout + time.Second
	for _, c := range []struct {
		name  string
		which func(e *ensemble, leader int) []int
	}{
		{"leader", func(_ *ensemble, leader int) []int { return []int{leader} }},
		{"all", func(e *ensemble, _ int) []int { return e.others() }},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			e := start(t, withDefaultPeerTimeout(mesh.Spec{}))
			leader := e.leader()
			at := e.others(leader)[0]
			session, err := client.Open(client.Options{Servers: []string{e.Addr(at)}, SessionTimeout: sessionTimeout, RetryPause: interval}, nil)
			require.NoError(e.T, err)
			defer session.Abandon()
			create := e.creating(ephemeral, wire.ModeEphemeral)
			e.retryOnConnectionLoss(func() error { return create(session.API) })
			paused := c.which(e, leader)
			e.signal(syscall.SIGSTOP, paused...)
			<-time.After(pause) // stay paused for longer than the session timeout
			e.signal(syscall.SIGCONT, paused...)
			e.writable(at)
			e.never("the session expires after the pause", sessionTimeout, func() bool { return session.State() == client.Expired })
			if !e.exists(at, ephemeral) {
				t.Error("the session's ephemeral was deleted after the pause")
			}
		})
	}
}

// TestSync_ReadSeesEarlierWrites: a read after a sync sees what another session wrote on another server before, every
// time, also while leaders change.
func TestSync_ReadSeesEarlierWrites(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{})
	const rounds = 300
	e.put(0, mark)
	var conns []*client.Session
	for i := range e.Servers {
		s, err := client.Open(client.Options{Servers: e.Addrs(i), SessionTimeout: waitTimeout, RetryPause: interval}, nil)
		require.NoError(e.T, err)
		defer s.Close(context.WithoutCancel(e.ctx))
		conns = append(conns, s)
	}
	for n := range rounds {
		if n == rounds/2 {
			e.kill(e.leader())
		}
		writer, reader := conns[n%len(conns)], conns[(n+1)%len(conns)]
		want := fmt.Sprint(n)
		e.retryOnConnectionLoss(func() error {
			_, err := writer.Set(wait.WithTimeout(e.T, waitTimeout), mark, []byte(want), client.AnyVersion)
			return err
		})
		var got []byte
		e.retryOnConnectionLoss(func() (err error) {
			if err = reader.Sync(wait.WithTimeout(e.T, waitTimeout), mark); err == nil {
				got, _, err = reader.Get(wait.WithTimeout(e.T, waitTimeout), mark, false)
			}
			return err
		})
		if string(got) != want {
			t.Fatalf("%q was written before the sync, and %q is read after it", want, got)
		}
	}
}

// TestReads_AreMonotonicAcrossServers: a server never serves a client older data than the client has already seen.
func TestReads_AreMonotonicAcrossServers(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{EnsembleSpec: servers.EnsembleSpec{}, Partitionable: true})
	leader := e.leader()
	behind := e.others(leader)[0]
	e.put(leader, mark)
	conn := e.session(leader, waitTimeout)
	e.Isolate(behind)
	var stat wire.Stat
	var err error
	for range 20 {
		stat, err = conn.Set(wait.WithTimeout(e.T, waitTimeout), mark, []byte("new"), client.AnyVersion)
		require.NoError(e.T, err)
	}
	ctx, cancel := context.WithTimeout(e.ctx, 700*time.Millisecond)
	defer cancel()
	old, err := client.Dial(ctx, client.Options{Servers: []string{e.Addr(behind)}, LastZxidSeen: stat.Mzxid, ConnectTimeout: 500 * time.Millisecond})
	if err == nil {
		if data, _, err := old.Get(ctx, mark, false); err == nil && string(data) != "new" {
			t.Errorf("a client that had seen zxid %v read %q, want \"new\"", stat.Mzxid, data)
		}
		old.Abandon()
	}
	e.Heal()
	e.up()
	if tree := e.wantEqualTrees(); !strings.HasPrefix(tree[mark].Data, "new") {
		t.Errorf("%s = %+v, want the newer data", mark, tree[mark])
	}
}
