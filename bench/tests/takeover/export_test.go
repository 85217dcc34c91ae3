//go:build integration

package takeover

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// lost is the warning of 'troupe export' about sessions that cannot be resumed.
const lost = "sessions will not continue there"

// export runs 'troupe export' on a stopped server, into the directory of another site.
func (s *site) export(to *site) string {
	s.Helper()
	data := filepath.Join(to.dir, "data")
	out, err := exec.Command(servertest.TroupeBinary(s.T), "export", filepath.Join(s.dir, "zoo.cfg"), "--to", data).CombinedOutput()
	if err != nil {
		s.Fatalf("got %v\n%s, want no error", err, out)
	}
	return string(out)
}

// checkRollback checks that ZooKeeper continues from Troupe's export with the same tree, the next zxid, its own earlier
// sessions, and the sessions that Troupe created with ZooKeeper-compatible passwords.
func (f *fixture) checkRollback(version string, id wire.SessionID) {
	f.Helper()
	s, newer := f.site, version != "3.4.14"
	s.put("/new")
	if f.session() != id {
		f.Fatal("the session did not survive the takeover")
	}
	begun := s.dial(client.Options{SessionTimeout: 40 * time.Second})
	_, err := begun.Create(wait.WithTimeout(s.T, waitTimeout), "/begun", nil, wire.OpenACL, wire.ModeEphemeral)
	require.NoError(s.T, err)
	was := s.dump()
	require.NoError(s.T, s.Stop(wait.WithTimeout(s.T, waitTimeout)))

	back := newSite(s.T, s.config...)
	out := s.export(back)
	if !strings.Contains(out, "znodes and") || strings.Contains(out, lost) || newer != strings.Contains(out, "extendedTypesEnabled") {
		f.Errorf("unexpected output of troupe export: %s", out)
	}
	back.config = s.config // ZooKeeper uses Troupe's client port, so that clients reconnect to it
	back.apache(version, saslProvider)
	f.site = back
	f.checkImported(was, id)
	again := back.dial(client.Options{Session: begun.SessionID(), Password: begun.Password()})
	if _, err := again.Set(wait.WithTimeout(back.T, waitTimeout), "/begun", []byte("mine"), -1); err != nil || again.SessionID() != begun.SessionID() {
		f.Errorf("write after the export: error %v, session %v; want session %v", err, again.SessionID(), begun.SessionID())
	}
	if !servertest.LongTestsEnabled() {
		return
	}
	require.NoError(back.T, back.Kill())
	back.apache(version, saslProvider) // restart ZooKeeper, now from a snapshot and a log that it has written itself
	if got := back.dump(); got["/new"].data != "/new" {
		f.Errorf("/new after the rollback = %+v, want the data \"/new\"", got["/new"])
	}
}

// TestExport_ReportsSessionsThatCannotResume: sessions with Troupe's random passwords cannot be resumed on ZooKeeper, and the command
// reports how many there are.
func TestExport_ReportsSessionsThatCannotResume(t *testing.T) {
	realServers(t)
	s, back := newSite(t, settings...), newSite(t, settings...)
	s.troupe()
	c := s.dial(client.Options{SessionTimeout: 30 * time.Second})
	_, err := c.Create(wait.WithTimeout(s.T, waitTimeout), "/e", nil, wire.OpenACL, wire.ModeEphemeral)
	require.NoError(s.T, err)
	if out, err := exec.Command(servertest.TroupeBinary(t), "export", filepath.Join(s.dir, "zoo.cfg"), "--to", back.dir).CombinedOutput(); err == nil ||
		!strings.Contains(string(out), "stop it first") {
		t.Errorf("export of a running server = %v, %s; want a refusal", err, out)
	}
	require.NoError(s.T, s.Kill())
	if out := s.export(back); !strings.Contains(out, "1 "+lost) || strings.Contains(out, "myid") {
		t.Errorf("troupe export printed %s, want 1 %s and no mention of myid", out, lost)
	}
}

// TestExport_WarnsOfMissingMyID: a ZooKeeper member needs a myid file next to the export, and the command says so.
func TestExport_WarnsOfMissingMyID(t *testing.T) {
	realServers(t)
	s := newSite(t, settings...)
	s.troupe()
	require.NoError(s.T, s.Stop(wait.WithTimeout(s.T, waitTimeout)))
	f, err := os.OpenFile(filepath.Join(s.dir, "zoo.cfg"), os.O_APPEND|os.O_WRONLY, 0)
	require.NoError(s.T, err)
	_, err = f.WriteString("\ninitLimit=10\nsyncLimit=5\nserver.1=127.0.0.1:2888:3888\nserver.2=127.0.0.1:2889:3889\nserver.3=127.0.0.1:2890:3890\n")
	require.NoError(s.T, errors.Join(err, f.Close(), os.WriteFile(filepath.Join(s.dir, "data", "myid"), []byte("1\n"), 0o600)))
	for _, there := range []bool{false, true} {
		back := newSite(t, settings...)
		data := filepath.Join(back.dir, "data")
		require.NoError(s.T, os.MkdirAll(data, 0o700))
		if there {
			require.NoError(s.T, os.WriteFile(filepath.Join(data, "myid"), []byte("1\n"), 0o600))
		}
		if out := s.export(back); strings.Contains(out, filepath.Join(data, "myid")) == there {
			t.Errorf("myid exists = %v, output: %s; want a warning only if it is missing", there, out)
		}
	}
}
