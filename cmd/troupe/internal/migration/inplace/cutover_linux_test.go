//go:build integration

package inplace

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/apache"
	"troupe/actors/ensemble/importer"
	"troupe/bench/servers"
	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func newPreparedMachine(t *testing.T) *machine {
	m := newMachine(t, "")
	m.start("")
	m.prepare()
	return m
}

func (m *machine) config() *config.Config {
	c, _, err := config.Load(m.Config)
	require.NoError(m.T, err)
	return &c
}

func (m *machine) addLine(line string) { m.write("new/zoo.cfg", m.files()["new/zoo.cfg"]+line+"\n") }

// storeCopy leaves the files of a server that has followed ZooKeeper, and knows of no cutover.
func (m *machine) storeCopy() {
	tree := znode.NewRestorerOf(znode.New(), nil).TreeAt(wire.MakeZxid(1, 5))
	require.NoError(m.T, importer.StoreReplicatedTree(m.config(), persistence.Options{NoSync: true}, tree, 1))
}

// addPeer lists a new server whose quorum port reports a phase.
func (m *machine) addPeer(id wire.ServerID, phase peermsg.MigrationPhase) {
	quorumPort := m.reportProgress("127.0.0.1:0", &peermsg.Migration{Server: id, Phase: phase})
	m.addLine(fmt.Sprintf("server.%d=%s:%[1]d", id, quorumPort))
}

// reportProgress acts as a quorum port.
func (m *machine) reportProgress(address string, progress *peermsg.Migration) net.Addr {
	l, err := net.Listen("tcp", address)
	require.NoError(m.T, err)
	m.Cleanup(func() { l.Close() })
	answer := peermsg.NodeInfo{Migration: progress}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			if _, err := peermsg.ReadNodeInfo(conn); err == nil {
				_, _ = conn.Write(answer.Pack()) // the test notices a missing answer
			}
			conn.Close()
		}
	}()
	return l.Addr()
}

// serveWithoutFollow runs a real server, which elects itself.
func (m *machine) serveWithoutFollow(trustsCopy bool) (stop func()) {
	c := m.config()
	c.Follow = nil
	c.TrustCopied = trustsCopy
	c.ClientPort = 0 // ZooKeeper has that port
	c.ForceSync = false
	s, err := actors.Start(c, actors.Options{Log: zerolog.Nop()})
	require.NoError(m.T, err)
	select {
	case <-s.Serving():
	case <-s.Done():
		m.Fatal(s.Err())
	}
	return func() {
		s.Stop()
		<-s.Done()
	}
}

func (m *machine) wantUndoRefused(reason string) {
	m.Helper()
	before := m.files()
	if err := Undo(m.Context(), m.Config, io.Discard); err == nil || !strings.Contains(err.Error(), reason) {
		m.Fatalf("got %v, want a refusal with %q", err, reason)
	}
	m.wantFiles("after the refusal", before)
}

func TestUndo_IsRefusedIfOnlyAPeerHasSeenTheCutover(t *testing.T) {
	for _, phase := range []peermsg.MigrationPhase{peermsg.MigrationHandedOver, peermsg.MigrationTakenOver} {
		m := newPreparedMachine(t)
		m.storeCopy()
		m.addPeer(2, peermsg.MigrationFollowing)
		m.addPeer(3, phase)
		m.wantUndoRefused(errAfterCutover.Error())
		if _, err := Prepare(t.Context(), m.Options, io.Discard); !errors.Is(err, errAfterCutover) {
			t.Errorf("a preparation fails with %v, want %v", err, errAfterCutover)
		}
		m.addLine("tickTime=soon")
		m.wantUndoRefused("cannot ask the other machines")
		require.NoError(t, os.Remove(m.Config))
		m.wantUndoRefused("cannot ask the other machines")
	}
}

func TestUndo_RemovesTheCopyWhileThePeersFollowZooKeeper(t *testing.T) {
	m := newPreparedMachine(t)
	m.storeCopy()
	m.addPeer(2, peermsg.MigrationFollowing)
	data := m.config().StateDir()
	require.NoError(t, Undo(t.Context(), m.Config, io.Discard))
	if exists(data) {
		t.Errorf("%s still exists", data)
	}
}

func TestUndo_RevertsAnInterruptedPreparation(t *testing.T) {
	m := newMachine(t, "")
	m.start("")
	before := m.files()
	m.prepare()
	require.NoError(t, os.Remove(m.Config))
	require.NoError(t, Undo(t.Context(), m.Config, io.Discard))
	m.wantFiles("after an undo", before)
}

func TestUndo_IsRefusedAfterAForcedCutover(t *testing.T) {
	m := newPreparedMachine(t)
	m.storeCopy()
	stop := m.serveWithoutFollow(true)
	wait.Until(t, "the server reports migrated data", func() bool { return CheckHasMigrated(t.Context(), m.config()) == nil })
	stop()
	m.wantUndoRefused(errAfterCutover.Error())
}

func TestUndo_KeepsDataThatAreNoCopy(t *testing.T) {
	m := newPreparedMachine(t)
	stop := m.serveWithoutFollow(false)
	stop()
	m.wantUndoRefused("cannot tell whether")
}

func TestUndo_IsRefusedIfItsEvidenceIsDamaged(t *testing.T) {
	for _, c := range []struct{ file, content, want string }{
		{file: "new/zoo.cfg.takeover", content: "{}", want: "is damaged"},
		{file: "data-troupe/troupe/followed", content: "cut ?\n", want: "followed"},
		{file: "data-troupe/troupe/adopted", content: "?", want: "adopted"},
	} {
		m := newPreparedMachine(t)
		m.storeCopy()
		m.write(c.file, c.content)
		m.wantUndoRefused(c.want)
	}
}

func TestUndo_KeepsTheDataIfZooKeepersOriginalFileIsMissing(t *testing.T) {
	m := newPreparedMachine(t)
	m.storeCopy()
	require.NoError(t, os.Remove(m.OldConfig+originalSuffix))
	m.wantUndoRefused("is missing")
}

func TestUndo_KeepsDataThatItCannotRead(t *testing.T) {
	m := newPreparedMachine(t)
	m.storeCopy()
	for name := range m.files() {
		if strings.Contains(name, "/CURRENT") {
			m.write(name, "?")
		}
	}
	m.wantUndoRefused("cannot tell whether")
}

func TestUndo_WarnsOfAStoppedPeerUnlessItsZooKeeperHasTheClientPort(t *testing.T) {
	m := newPreparedMachine(t)
	m.storeCopy()
	ports, err := servers.ReserveFreePorts(4)
	require.NoError(t, err)
	m.addLine(fmt.Sprintf("server.2=127.0.0.1:%d:2;%d", ports[0], ports[1]))
	m.addLine(fmt.Sprintf("server.3=127.0.0.1:%d:3;%d", ports[2], ports[3]))
	m.startFake([]string{"java"}, "ADDRESS="+address("127.0.0.1", ports[1]))
	var out strings.Builder
	require.NoError(t, Undo(t.Context(), m.Config, &out))
	if strings.Contains(out.String(), "server 2 does not say") || !strings.Contains(out.String(), "server 3 does not say") {
		t.Errorf("got %q, want a warning of server 3 alone", &out)
	}
}

func TestCheckHasMigrated_NeedsAPeersWordIfTheOwnQuorumPortIsSilent(t *testing.T) {
	for phase, want := range map[peermsg.MigrationPhase]error{
		peermsg.MigrationNone:      apache.ErrOutcomeUnknown,
		peermsg.MigrationFollowing: apache.ErrOutcomeUnknown,
		peermsg.MigrationTakenOver: nil,
	} {
		m := newPreparedMachine(t)
		m.addPeer(2, phase)
		if err := CheckHasMigrated(t.Context(), m.config()); !errors.Is(err, want) {
			t.Errorf("with a peer in the phase %q: got %v, want %v", phase, err, want)
		}
	}
}

func TestCheckHasMigrated_PrefersTheServersOwnAnswer(t *testing.T) {
	for name, c := range map[string]struct {
		own         *peermsg.Migration
		peer        peermsg.MigrationPhase
		hasMigrated bool
	}{
		"migrated data": {own: &peermsg.Migration{Phase: peermsg.MigrationTakenOver}, peer: peermsg.MigrationNone, hasMigrated: true},
		"other data":    {own: &peermsg.Migration{Phase: peermsg.MigrationNone}, peer: peermsg.MigrationTakenOver},
	} {
		m := newPreparedMachine(t)
		m.addPeer(2, c.peer)
		m.reportProgress(m.config().Self().QuorumAddress(), c.own)
		if err := CheckHasMigrated(t.Context(), m.config()); (err == nil) != c.hasMigrated {
			t.Errorf("%s: got %v, want success: %t", name, err, c.hasMigrated)
		}
	}
}
