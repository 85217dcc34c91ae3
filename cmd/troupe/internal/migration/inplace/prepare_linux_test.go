//go:build integration

package inplace

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/apache"
	"troupe/bench/servers"
	"troupe/persistence/metadata"
)

func TestMain(m *testing.M) {
	switch os.Args[0] {
	case "java":
		fakeZooKeeper()
	case "troupe":
		fakeTroupe()
	}
	os.Exit(m.Run())
}

// fakeTroupe only locks its dataDir until it is killed, like a server that waits for its client port.
func fakeTroupe() {
	held, err := datadir.LockDataDir("data-troupe")
	fmt.Println(err)
	time.Sleep(time.Hour)
	panic(held.Release())
}

// machine has the files of an ensemble of one.
type machine struct {
	*testing.T
	Options
	dir        string
	clientPort int
}

func newMachine(t *testing.T, lines string) *machine {
	ports, err := servers.ReserveFreePorts(4)
	require.NoError(t, err)
	m := &machine{T: t, dir: t.TempDir(), clientPort: ports[0]}
	m.Options = Options{OldConfig: m.dir + "/old/zoo.cfg", Config: m.dir + "/new/zoo.cfg", QuorumPort: ports[1]}
	m.write("data/myid", "1\n")
	m.write("old/zoo.cfg", fmt.Sprintf("# caf\xe9\r\ndataDir : data\r\nstandaloneEnabled=false\nadmin.enableServer=false\n"+
		"server.1=127.0.0.1:%d:%d;\\\n  127.0.0.1:%d\n%s", ports[2], ports[3], ports[0], lines))
	return m
}

func (m *machine) write(name, content string) {
	path := filepath.Join(m.dir, name)
	require.NoError(m.T, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(m.T, os.WriteFile(path, []byte(content), 0o644))
}

func (m *machine) start(toolOptions string, flags ...string) {
	m.startFake(slices.Concat([]string{"java"}, flags, []string{"org.apache.zookeeper.server.quorum.QuorumPeerMain", "old/zoo.cfg"}),
		"ADDRESS="+address("127.0.0.1", m.clientPort), "JAVA_TOOL_OPTIONS="+toolOptions)
}

func (m *machine) startTroupe() { m.startFake([]string{"troupe"}) }

func (m *machine) startFake(args []string, environment ...string) {
	cmd := exec.CommandContext(m.Context(), "/proc/self/exe")
	cmd.Args = args
	cmd.Dir = m.dir
	cmd.Env = environment
	out, err := cmd.StdoutPipe()
	require.NoError(m.T, err)
	require.NoError(m.T, cmd.Start())
	m.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "<nil>\n" {
		m.Fatalf("the fake server does not start: %s%v", line, err)
	}
}

func (m *machine) files() map[string]string {
	all := map[string]string{}
	require.NoError(m.T, fs.WalkDir(os.DirFS(m.dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			all[path], _, err = readIfExists(filepath.Join(m.dir, path))
		}
		return err
	}))
	return all
}

func (m *machine) wantFiles(when string, want map[string]string) {
	m.Helper()
	if got := m.files(); !maps.Equal(got, want) {
		m.Errorf("%s, the files are\n%q\nwant\n%q", when, got, want)
	}
}

func (m *machine) prepare() string {
	m.Helper()
	var out strings.Builder
	_, err := Prepare(m.Context(), m.Options, &out)
	require.NoError(m.T, err)
	return out.String()
}

func TestPrepare_CarriesOverWhatZooKeeperApplies(t *testing.T) {
	const superDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="
	m := newMachine(t, "maxClientCnxns=7\njute.maxbuffer=5000000\nzookeeper.skipACL=yes\nmaxCnxns=11\n")
	m.write("my jaas.conf", `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="b"; };`)
	m.write("args", "# -Dzookeeper.skipACL=yes\n# Java also ends a comment at a carriage return\r-Djava.security.auth.login.config='my jaas.conf'\n")
	m.start("-Dzookeeper.sessionRequireClientSASLAuth=true -Djute.maxbuffer=1000000", "@args", "-Djute.maxbuffer=2000000", "-Dzookeeper.maxCnxns=12",
		"-Dzookeeper.tickTime=5", "-Dzookeeper.DigestAuthenticationProvider.superDigest="+superDigest)
	if out := m.prepare(); strings.Contains(out, superDigest) {
		t.Errorf("the output has a secret:\n%s", out)
	}
	c, _, err := config.Load(m.Config)
	require.NoError(t, err)
	a, err := accessOf(m.Config)
	require.NoError(t, err)
	got := fmt.Sprintln(c.ClientPort, c.MaxClientCnxns, c.MaxCnxns, c.JuteMaxBuffer, c.TickTime, c.SkipACL, c.Secure.Login.Required, c.SuperDigest, c.FourLetterWords, a.mode)
	if want := fmt.Sprintln(m.clientPort, "7 11 2000000 3s false [sasl]", superDigest, "map[srvr:true] -rw-r-----"); got != want {
		t.Errorf("got  %swant %s", got, want)
	}
	if old := m.files()["old/zoo.cfg"]; strings.Contains(old, fmt.Sprint(m.clientPort)) || !strings.Contains(old, "caf\xe9") {
		t.Errorf("ZooKeeper's file still has the client port, or has lost its comment:\n%s", old)
	}
}

func TestPrepare_CanBeRepeatedAndUndone(t *testing.T) {
	for _, hasConfig := range []bool{false, true} {
		m := newMachine(t, "")
		if hasConfig {
			m.write("new/zoo.cfg", "clientPort=1\ndataDir="+m.dir+"/own")
		}
		m.start("")
		before := m.files()
		m.DryRun = true
		m.prepare()
		m.wantFiles("after a dry run", before)
		m.DryRun = false
		m.prepare()
		prepared := m.files()
		m.prepare()
		m.wantFiles("after a repetition", prepared)
		m.write("old/zoo.cfg", before["old/zoo.cfg"])
		if r, err := Survey(t.Context(), m.Config); err != nil || r.Local().Stage != NotReady {
			t.Errorf("with ZooKeeper's file put back, the survey is %+v, %v; want a machine that is not ready", r, err)
		}
		m.prepare()
		m.wantFiles("after ZooKeeper's file was put back, and a repetition", prepared)
		for range 2 {
			require.NoError(t, Undo(t.Context(), m.Config, io.Discard))
			m.wantFiles("after an undo", before)
		}
	}
}

func TestPrepare_KeepsTheOperatorsEdits(t *testing.T) {
	m := newMachine(t, "")
	m.start("")
	want := m.files()
	m.prepare()
	for _, name := range []string{"new/zoo.cfg", "old/zoo.cfg"} {
		want[name+".undone"] = m.files()[name] + "maxCnxns=5\n"
		m.write(name, want[name+".undone"])
		edited := m.files()
		_, err := Prepare(t.Context(), m.Options, io.Discard)
		m.wantFiles(fmt.Sprintf("after an edit of %s and a repetition (%v)", name, err), edited)
	}
	require.NoError(t, Undo(t.Context(), m.Config, io.Discard))
	m.wantFiles("after an undo", want)
}

func TestPrepare_RefusesBeforeItChangesAnything(t *testing.T) {
	taken, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	defer taken.Close()
	port := taken.Addr().(*net.TCPAddr).Port
	for want, c := range map[string]struct {
		lines, flag, file string
		isStopped         bool
		quorumPort        int
	}{
		"cannot read ZooKeeper's JVM flags": {isStopped: true},
		"cannot read the JVM flags":         {flag: "@missing"},
		"authProvider.1":                    {flag: "-Dzookeeper.authProvider.1=com.example.Provider"},
		"oraclePath":                        {lines: "oraclePath=/oracle"},
		"standalone":                        {lines: "standaloneEnabled=true"},
		"has not saved its membership":      {lines: "reconfigEnabled=true"},
		"metrics port":                      {lines: fmt.Sprint("metricsProvider.className=PrometheusMetricsProvider\nmetricsProvider.httpPort=", port)},
		"--quorum-port":                     {quorumPort: port},
		"has run here before":               {file: "data-troupe/troupe/file"},
		"has ZooKeeper's data":              {file: "data-troupe/version-2/file"},
		"does not serve":                    {flag: notServingFlag},
		"left from another migration":       {file: "old/zoo.cfg.before-troupe"},
	} {
		m := newMachine(t, c.lines)
		if !c.isStopped {
			m.start("", c.flag)
		}
		if c.file != "" {
			m.write(c.file, "")
		}
		if c.quorumPort != 0 {
			m.QuorumPort = c.quorumPort
		}
		before := m.files()
		if _, err := Prepare(t.Context(), m.Options, io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
		m.wantFiles(want, before)
	}
}

func TestUndo_IsRefusedAfterTheCutover(t *testing.T) {
	m := newMachine(t, "")
	m.start("")
	m.prepare()
	require.NoError(t, os.Mkdir(m.dir+"/data-troupe/troupe", 0o755))
	require.NoError(t, metadata.SaveMigrationState(m.dir+"/data-troupe", nil, metadata.MigrationState{CutoverZxid: 5}))
	before := m.files()
	if err := Undo(t.Context(), m.Config, io.Discard); err == nil {
		t.Error("the undo has succeeded")
	}
	m.write("old/zoo.cfg", "")
	before["old/zoo.cfg"] = ""
	if _, err := Prepare(t.Context(), m.Options, io.Discard); !errors.Is(err, errAfterCutover) {
		t.Errorf("with ZooKeeper retired, a preparation fails with %v, want %v", err, errAfterCutover)
	}
	m.wantFiles("after the refusal", before)
}

func TestPrepare_KeepsAnInlineQuorumSecret(t *testing.T) {
	const secret = "0123456789abcdef0123"
	m := newMachine(t, "")
	m.write("new/zoo.cfg", "quorumSecret="+secret+"\n")
	m.start("")
	if out := m.prepare(); strings.Contains(out, secret) {
		t.Errorf("the output has the secret:\n%s", out)
	}
	if got := m.files()["new/zoo.cfg"]; !strings.Contains(got, secret) {
		t.Errorf("Troupe's file has lost the secret:\n%s", got)
	}
}

func TestUndo_WarnsOnlyOfPeersThatMayHaveCutOver(t *testing.T) {
	for cause, want := range map[error]bool{nil: false, context.DeadlineExceeded: true} {
		var out strings.Builder
		warnOfSilentPeers(t.Context(), new(config.Config), []apache.Peer{{Err: cause}}, &out)
		if got := out.Len() > 0; got != want {
			t.Errorf("with the error %v: got %q, want a warning: %t", cause, &out, want)
		}
	}
}

func TestPrepare_TurnsOffOnlyTheProtectionsThatZooKeeperHasTurnedOff(t *testing.T) {
	for flags, wantOff := range map[string]bool{
		"-Dzookeeper.skipACL=yes -Dzookeeper.forceSync=no -Dzookeeper.allowSaslFailedClients=True":    true,
		"-Dzookeeper.skipACL=true -Dzookeeper.forceSync=false -Dzookeeper.allowSaslFailedClients=yes": false,
		"-Dzookeeper.skipACL=YES -Dzookeeper.forceSync=No":                                            false,
	} {
		asLines := strings.ReplaceAll(flags, "-Dzookeeper.", "\n")
		for lines, flags := range map[string]string{"": flags, asLines: ""} {
			m := newMachine(t, lines)
			m.start(flags)
			m.prepare()
			c, _, err := config.Load(m.Config)
			require.NoError(t, err)
			if off := []bool{c.SkipACL, !c.ForceSync, c.Secure.Login.AllowFailed}; slices.Contains(off, !wantOff) {
				t.Errorf("with %q, the protections are off: %v, want all %t", lines+flags, off, wantOff)
			}
		}
	}
}

// An undo that succeeds is followed by ZooKeeper's restart, which would leave the machine without a client port.
func TestUndoAndSurvey_RefuseZooKeepersPreparedFile(t *testing.T) {
	m := newMachine(t, "")
	m.start("")
	m.prepare()
	_, surveyErr := Survey(t.Context(), m.OldConfig)
	for _, err := range []error{surveyErr, Undo(t.Context(), m.OldConfig, io.Discard)} {
		if err == nil || !strings.Contains(err.Error(), "is ZooKeeper's zoo.cfg") {
			t.Errorf("got %v, want an error that asks for Troupe's file", err)
		}
	}
}

func TestSurvey_NamesAFollowLineThatWasRemovedBeforeTheCutover(t *testing.T) {
	m := newMachine(t, "")
	m.start("")
	m.prepare()
	content := m.files()["new/zoo.cfg"]
	line := regexp.MustCompile(`follow=.+`).FindString(content)
	m.write("new/zoo.cfg", strings.Replace(content, line, "", 1))
	r, err := Survey(t.Context(), m.Config)
	require.NoError(t, err)
	if len(r.Problems) != 1 || !strings.Contains(r.Problems[0], line) {
		t.Errorf("got %+v, want a problem that names %s", r, line)
	}
}

func TestPrepare_WarnsOfServicesThatStopWithZooKeeper(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(dir+"/systemctl", []byte("#!/bin/sh\necho kafka.service all.target; echo; echo kafka.service\n"), 0o755))
	t.Setenv("PATH", dir)
	p := &plan{record: record{OldUnit: "zookeeper"}}
	p.warnOfDependentServices(t.Context())
	if len(p.warnings) != 1 || !strings.Contains(p.warnings[0], "stops kafka.service") {
		t.Errorf("got %q, want one warning of kafka.service", p.warnings)
	}
}

func TestSurvey_DoesNotTakeZooKeeperForTroupe(t *testing.T) {
	m := newMachine(t, "")
	m.start("")
	m.prepare()
	m.startTroupe()
	r, err := Survey(t.Context(), m.Config)
	require.NoError(t, err)
	if r.Local().Stage != Prepared {
		t.Errorf("got %+v, want a machine that is only prepared", r)
	}
}

func TestUndo_IsRefusedWhileTroupeRuns(t *testing.T) {
	m := newMachine(t, "")
	m.start("")
	m.prepare()
	m.startTroupe()
	before := m.files()
	if err := Undo(t.Context(), m.Config, io.Discard); err == nil || !strings.Contains(err.Error(), "Troupe is running") {
		t.Errorf("got %v, want a refusal", err)
	}
	m.wantFiles("after the refusal", before)
}

func TestUndo_IsRefusedWhileACutoverMayBeUnderWay(t *testing.T) {
	m := newMachine(t, "")
	m.start("")
	m.prepare()
	for request, want := range map[string]error{`{"Until":"9999-01-01T00:00:00Z"}`: apache.ErrTakeoverInProgress, "{": apache.ErrOutcomeUnknown} {
		m.write("data-troupe/troupe_takeover.request", request)
		if err := Undo(t.Context(), m.Config, io.Discard); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestPrepare_WarnsOfRemoteJMX(t *testing.T) {
	m := newMachine(t, "")
	m.start("", "-Dcom.sun.management.jmxremote.port=9999")
	if out := m.prepare(); !strings.Contains(out, "monitors that use JMX") {
		t.Errorf("got no warning of JMX:\n%s", out)
	}
}
