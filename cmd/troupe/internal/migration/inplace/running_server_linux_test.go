//go:build integration

package inplace

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/persistence/metadata"
	"troupe/wire"
)

// The flags of fakeZooKeeper.
const (
	notServingFlag = "-Dnot.serving"
	admitsFlag     = "-Dadmits.anonymous"
	hangsUpFlag    = "-Dhangs.up"
	versionFlag    = "-Dfake.version="
)

// fakeZooKeeper answers srvr and a client's requests until it is killed. The tests of the manual have real servers.
func fakeZooKeeper() {
	l, err := net.Listen("tcp", os.Getenv("ADDRESS"))
	fmt.Println(err)
	var version string
	for _, flag := range os.Args {
		if v, is := strings.CutPrefix(flag, versionFlag); is {
			version = v
		}
	}
	for {
		conn, err := l.Accept()
		if err != nil {
			panic(err)
		}
		var head [4]byte
		switch _, err := io.ReadFull(conn, head[:]); {
		case err != nil, slices.Contains(os.Args, notServingFlag):
		case string(head[:]) == "srvr":
			fmt.Fprintf(conn, "Zookeeper version: %s-abc\nMode: leader\nNode count: 5\n", cmp.Or(version, "3.9.6"))
		case !slices.Contains(os.Args, hangsUpFlag):
			serveFakeSession(conn, head)
		}
		conn.Close()
	}
}

// serveFakeSession refuses every request, for a lack of either permissions or authentication.
func serveFakeSession(conn net.Conn, head [4]byte) {
	code := wire.SessionClosedSasl
	if slices.Contains(os.Args, admitsFlag) {
		code = wire.NoAuth
	}
	for isFirst := true; ; isFirst = false {
		frame := make([]byte, binary.BigEndian.Uint32(head[:]))
		if _, err := io.ReadFull(conn, frame); err != nil {
			return
		}
		var e wire.Encoder
		if isFirst {
			e.ConnectResponseFrame(&wire.ConnectResponse{Timeout: 30_000, Session: 1, Password: make([]byte, 16)})
		} else {
			e.Int32(wire.ReplyHeaderSize)
			e.Int32(int32(binary.BigEndian.Uint32(frame)))
			e.Int64(0)
			e.Int32(int32(code))
		}
		if _, err := conn.Write(e.Bytes()); err != nil {
			return
		}
		if _, err := io.ReadFull(conn, head[:]); err != nil {
			return
		}
	}
}

func TestPrepare_RestrictsOnlyWhatTheRunningServerRestricts(t *testing.T) {
	const sasl = "-Dzookeeper.sessionRequireClientSASLAuth="
	for name, c := range map[string]struct {
		lines      string
		flags      []string
		restricts  bool
		wantOutput string
	}{
		"enforced":                 {flags: []string{sasl + "true"}, restricts: true},
		"unknown to the release":   {flags: []string{sasl + "true", admitsFlag}, wantOutput: "admits clients without authentication"},
		"the value yes":            {flags: []string{sasl + "yes"}, wantOutput: "ignores sessionRequireClientSASLAuth=yes"},
		"no answer":                {flags: []string{sasl + "true", hangsUpFlag}, restricts: true, wantOutput: "cannot tell whether ZooKeeper enforces"},
		"a scheme, not enforced":   {lines: "enforce.auth.enabled=true\nenforce.auth.schemes=digest", flags: []string{admitsFlag}, wantOutput: "in spite of"},
		"a scheme that all have":   {lines: "enforce.auth.enabled=true\nenforce.auth.schemes=digest, ip", flags: []string{admitsFlag}, restricts: true},
		"quotas":                   {lines: "enforceQuota=true", restricts: true},
		"quotas before they exist": {lines: "enforceQuota=true", flags: []string{versionFlag + "3.6.4"}, wantOutput: "3.6.4 ignores enforceQuota"},
	} {
		m := newMachine(t, c.lines)
		m.write("jaas.conf", `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="b"; };`)
		m.start("-Djava.security.auth.login.config=jaas.conf", c.flags...)
		out := m.prepare()
		cfg, _, err := config.Load(m.Config)
		require.NoError(t, err)
		if got := len(cfg.Secure.Login.Required) > 0 || cfg.EnforceQuota; got != c.restricts || !strings.Contains(out, c.wantOutput) {
			t.Errorf("%s: Troupe restricts clients: %t, want %t, and %q in\n%s", name, got, c.restricts, c.wantOutput, out)
		}
	}
}

func TestPrepare_NamesAnotherMethodIfRestartsCannotHelp(t *testing.T) {
	const generated = "agent/process/17-zookeeper-server/zoo.cfg"
	for name, c := range map[string]struct{ class, runsWith, given, want string }{
		"the agent's file":    {class: "a.QuorumPeerMain", runsWith: generated, given: generated, want: "an agent writes a new file"},
		"the package's file":  {class: "a.QuorumPeerMain", runsWith: generated, given: "old/zoo.cfg", want: "an agent writes a new file"},
		"merely another file": {class: "a.QuorumPeerMain", runsWith: "other/zoo.cfg", given: "old/zoo.cfg", want: "give that file"},
		"embedded":            {class: "org.apache.nifi.NiFi", runsWith: "other/zoo.cfg", given: "old/zoo.cfg", want: "embedded in another program, such as NiFi"},
	} {
		m := newMachine(t, "")
		m.startWithCopy(c.class, c.runsWith)
		m.OldConfig = m.dir + "/" + c.given
		before := m.files()
		_, err := Prepare(t.Context(), m.Options, io.Discard)
		if text := fmt.Sprint(err); !strings.Contains(text, c.want) || !strings.Contains(text, "migrate offline") || strings.Contains(text, "restart") {
			t.Errorf("%s: got %v, want %q, another method, and no restart", name, err, c.want)
		}
		m.wantFiles(name, before)
	}
}

func (m *machine) startWithCopy(class, path string) {
	m.write(path, m.files()["old/zoo.cfg"])
	m.startFake([]string{"java", "-server", class, path}, "ADDRESS="+address("127.0.0.1", m.clientPort))
}

func TestSurvey_NoticesARestartWithAnotherFile(t *testing.T) {
	m := newMachine(t, "")
	t.Run("first process", func(first *testing.T) {
		m.T = first
		m.start("")
		m.prepare()
	})
	m.T = t
	m.startWithCopy("a.QuorumPeerMain", "second/zoo.cfg")
	r, err := Survey(t.Context(), m.Config)
	require.NoError(t, err)
	if len(r.Problems) != 1 || !strings.Contains(r.Problems[0], "second/zoo.cfg") || !strings.Contains(r.Problems[0], "migrate offline") {
		t.Errorf("got %+v, want a problem that names the new file and another method", r)
	}
	var out strings.Builder
	require.NoError(t, Undo(t.Context(), m.Config, &out))
	if !strings.Contains(out.String(), "needs no restart") {
		t.Errorf("the undo prints %q, want no restart", &out)
	}
}

// The test follows the advice of the first refusal.
func TestPrepare_CanBeginAgainAfterARollback(t *testing.T) {
	for _, undoes := range []bool{true, false} {
		m := newMachine(t, "")
		m.start("")
		m.prepare()
		data := m.dir + "/data-troupe"
		require.NoError(t, os.Mkdir(data+"/troupe", 0o755))
		require.NoError(t, metadata.SaveMigrationState(data, nil, metadata.MigrationState{CutoverZxid: 5}))
		m.write("data-troupe/troupe_takeover.answer", `{"Number":1,"Zxid":5}`)
		require.NoError(t, os.Rename(m.OldConfig+originalSuffix, m.OldConfig))
		if _, err := Prepare(t.Context(), m.Options, io.Discard); !strings.Contains(fmt.Sprint(err), "move "+data+"/troupe to a safe place") {
			t.Fatalf("got %v, want the steps of a second attempt", err)
		}
		require.NoError(t, os.Rename(data+"/troupe", data+"/aside"))
		if undoes {
			require.NoError(t, Undo(t.Context(), m.Config, io.Discard))
		}
		m.prepare()
		if zxid, err := apache.TakeoverResult(data); err != apache.ErrNotRequested {
			t.Errorf("the second attempt begins with the result %v, %v; want none", zxid, err)
		}
	}
}

func TestUndo_KeepsOwnersAndModes(t *testing.T) {
	m := newMachine(t, "")
	m.start("")
	original := m.files()["old/zoo.cfg"]
	m.prepare()
	want := access{uid: os.Getuid(), gid: os.Getgid(), mode: 0o640}
	if want.uid == 0 {
		want.uid, want.gid = 4711, 4712
	}
	require.NoError(t, want.write(m.OldConfig, original)) // as a configuration management does
	m.prepare()
	m.write("old/zoo.cfg", m.files()["old/zoo.cfg"]+"maxCnxns=5\n")
	require.NoError(t, Undo(t.Context(), m.Config, io.Discard))
	for _, path := range []string{m.OldConfig, m.OldConfig + ".undone"} {
		if got, err := accessOf(path); got != want {
			t.Errorf("%s has %+v (%v), want %+v", path, got, err, want)
		}
	}
}

func TestSurvey_AsksForAPreparationAfterAnUndo(t *testing.T) {
	m := newMachine(t, "")
	m.write("new/zoo.cfg", "dataDir="+m.dir+"/own")
	m.start("")
	m.prepare()
	require.NoError(t, Undo(t.Context(), m.Config, io.Discard))
	if _, err := Survey(t.Context(), m.Config); !strings.Contains(fmt.Sprint(err), "--prepare") {
		t.Errorf("got %v, want the advice to prepare", err)
	}
}
