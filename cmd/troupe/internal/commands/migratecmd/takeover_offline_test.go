//go:build integration

package migratecmd

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf16"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestOffline_ReadsTheFileHoweverItWasSaved(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	plain := m.read(m.oldConfig)
	m.offline(0, "Copied")
	want := m.files()
	delete(want, m.cfg+".takeover")
	replace := func(old, with string) string { return strings.ReplaceAll(plain, old, with) }
	var wide bytes.Buffer
	require.NoError(t, binary.Write(&wide, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+plain))))
	for name, content := range map[string]string{
		"CRLF":             replace("\n", "\r\n"),
		"CR":               replace("\n", "\r"),
		"trailing spaces":  replace("\n", " \t\n"),
		"indented":         replace("\n", "\n   "),
		"colons":           replace("=", " : "),
		"no separator":     replace("=", " "),
		"a second dataDir": "dataDir=/nowhere\n" + plain,
		"a final slash":    replace(m.oldData, m.oldData+"/"),
		"a continued line": replace("/data", "/\\\n  data"),
		"the same log dir": plain + "dataLogDir=" + m.oldData + "/.\n",
		"byte order mark":  "\ufeff" + plain,
		"Latin-1":          "# caf\xe9\n" + plain,
		"UTF-16":           wide.String(),
		"no final newline": strings.TrimSpace(plain),
	} {
		t.Log(name)
		cmdtest.Expect(t, 0, "Undone", "takeover", m.cfg, "--undo")
		m.write(m.oldConfig, content)
		m.offline(0, "Copied")
		want[m.oldConfig] = content
		want[m.cfg+".takeover"] = m.read(m.cfg + ".takeover")
		m.wantFiles(want)
	}
	m.wantServed("/old")
}

func TestOffline_ChangesNothingIfItRefuses(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	plain := m.read(m.oldConfig)
	for want, content := range map[string]string{
		"sets no dataDir":     "clientPort=2181\n",
		"nothing to copy":     plain + "dataLogDir=" + m.dir + "/unmounted\n",
		"would not start":     plain + "tickTime=soon\n",
		"myid":                plain + "server.1=a:1:2\nserver.2=b:1:2\n",
		"no such file":        plain + "dynamicConfigFile=" + m.dir + "/missing\n",
		"make that path abso": plain + "dataDir=elsewhere\n",
	} {
		m.write(m.oldConfig, content)
		before := m.files()
		m.offline(1, want)
		m.wantFiles(before)
	}
	m.write(m.oldConfig, plain)
	before := m.files()
	m.offline(0, "Nothing has changed", "--dry-run")
	m.offline(1, "is ZooKeeper's directory", "--data-dir", m.oldData)
	old := answerLikeZooKeeper(t, m.address, "")
	m.offline(1, "is in use")
	require.NoError(t, old.Close())
	m.wantFiles(before)
}

func TestOffline_CopiesAMembersFilesAndUndoesThat(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	logDir, ownLogDir := m.dir+"/txlog", m.dir+"/new/txlog"
	require.NoError(t, os.Rename(m.oldData, logDir))
	m.write(m.oldData+"/version-2/currentEpoch", "0")
	m.write(m.oldData+"/myid", "2\r\n")
	const module = "org.apache.zookeeper.server.auth.DigestLoginModule required"
	m.write(m.dir+"/conf/jaas.conf", fmt.Sprintf(`Server { %s user_app="a"; }; QuorumLearner { %[1]s username="peer" password="b"; };`, module))
	m.write(m.dir+"/conf/members", "server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n")
	m.write(m.oldConfig, m.read(m.oldConfig)+"initLimit=5\nsyncLimit=2\nquorum.auth.enableSasl=true\ndataLogDir="+logDir+"\ndynamicConfigFile="+m.dir+"/conf/members\n")
	before := m.files()
	m.offline(0, "Copied", "--data-log-dir", ownLogDir, "--jvm-flags", "-Djava.security.auth.login.config="+m.dir+"/conf/jaas.conf")
	m.offlineAsPrinted(0, "Copied") // it keeps the directories and the flags
	require.NoError(t, os.Rename(m.dir+"/conf", m.dir+"/removed"))
	c, _, err := config.Load(m.cfg)
	require.NoError(t, err)
	if c.MyID != 2 || len(c.Servers) != 3 || len(c.CredentialFiles) != 1 || m.read(ownLogDir+"/version-2/log.1") != before[logDir+"/version-2/log.1"] {
		t.Errorf("got the id %d, %d servers, the credentials %q; want 2, 3, a JAAS file, and ZooKeeper's log", c.MyID, len(c.Servers), c.CredentialFiles)
	}
	require.NoError(t, os.Rename(m.dir+"/removed", m.dir+"/conf"))
	cmdtest.Expect(t, 0, "Undone", "takeover", m.cfg, "--undo")
	m.wantFiles(before)
}

func TestOffline_StartIsRefusedOnlyAfterAClientsWrite(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	m.write(m.oldConfig, m.read(m.oldConfig)+"initLimit=5\nsyncLimit=2\nserver.1=127.0.0.1:2888:3888\n") // it is still standalone
	m.write(m.oldData+"/myid", "replace this text")
	m.log(txn{op: wire.OpCreate, session: 7, path: "/container"})
	m.offline(0, "Copied")
	m.wantServed("/old")
	m.offline(1, "already migrated")

	m.write(m.oldData+"/version-2/acceptedEpoch", "3")
	m.log(txn{op: wire.OpCloseSession, session: 7}, txn{op: wire.OpDeleteContainer, path: "/container"}, txn{op: wire.OpCreateSession, session: 8})
	cmdtest.Expect(t, 0, "", "takeover", m.cfg, "--check-start")
	m.wantServed("/old")

	m.log(txn{op: wire.OpCreate, session: 8, path: "/later"})
	for _, command := range [][]string{{"start"}, {"check"}, {"status"}, {"takeover", "--check-start"}, {"takeover", "--dry-run"}, {"takeover", "--finish"}} {
		cmdtest.Expect(t, 1, "To keep Troupe's", append(command, m.cfg)...)
	}
	m.offline(0, "before-migration-")
	if kept, _ := filepath.Glob(m.dataDir + "/before-migration-*/troupe"); len(kept) != 1 {
		t.Errorf("got %q, want Troupe's former data", kept)
	}
	cmdtest.Expect(t, 0, "", "start", m.cfg)
	cmdtest.Expect(t, 0, "value", "cli", "--server", m.address, "get", "/later")
	cmdtest.Expect(t, 0, m.oldData+"/version-2 is now a plain file", "takeover", m.cfg, "--finish")
	cmdtest.Expect(t, 0, "This machine is finished", "takeover", m.cfg, "--dry-run")
	m.offline(1, "--unfinish")
}

func TestOffline_PurgedLogsMayHaveHadWrites(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	m.offline(0, "Copied")
	m.write(m.oldData+"/version-2/snapshot.100000000", "")
	cmdtest.Expect(t, 0, "", "takeover", m.cfg, "--check-start")
	m.log(txn{op: wire.OpCreateSession, session: 8})
	cmdtest.Expect(t, 0, "", "takeover", m.cfg, "--check-start")
	require.NoError(t, os.Remove(m.oldData+"/version-2/log.1"))
	cmdtest.Expect(t, 1, "two trees", "takeover", m.cfg, "--check-start")
	require.NoError(t, os.RemoveAll(m.dir))
	cmdtest.Expect(t, 0, "", "takeover", m.cfg, "--check-start")
}

func TestOffline_InterruptedRunKeepsTheServerDownUntilItIsRepeated(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	m.write(m.dataDir+"/.version-2.copying/log.1", "torn")
	m.offline(0, "Copied")
	record := m.cfg + ".takeover"
	m.write(record, strings.Replace(m.read(record), `"offline": {`, `"offline": {"incomplete": true,`, 1))
	require.NoError(t, os.Rename(m.dataDir+"/version-2", m.dataDir+"/.version-2.copying"))
	cmdtest.Expect(t, 1, "was interrupted", "start", m.cfg)
	m.offline(0, "Copied")
	m.wantServed("/old")
	cmdtest.Expect(t, 0, "before-migration-", "takeover", m.cfg, "--undo")
}

// leaveOnlyFirstSnapshot replaces ZooKeeper's log by a snapshot.0 with these znodes.
func (m *offlineMachine) leaveOnlyFirstSnapshot(paths ...string) {
	require.NoError(m.T, os.Remove(m.oldData+"/version-2/log.1"))
	var snapshot strings.Builder
	require.NoError(m.T, zookeeper.WriteSnapshot(&snapshot, &zookeeper.SnapshotContent{Nodes: func(yield func(string, *schema.Znode) bool) {
		for _, path := range paths {
			if !yield(path, &schema.Znode{ACL: &wire.OpenACL}) {
				return
			}
		}
	}}))
	m.write(m.oldData+"/version-2/snapshot.0", snapshot.String())
}

func TestOffline_DoesNotTakeARenamedSnapshotForAnEmptyTree(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	m.leaveOnlyFirstSnapshot("/", "/zookeeper", "/restored")
	m.offline(1, "has no transaction log")
}

func TestOffline_MigratesAZooKeeperThatHasNeverHadAClient(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	m.leaveOnlyFirstSnapshot("/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota")
	m.offline(0, "Copied")
	cmdtest.Expect(t, 0, "", "start", m.cfg)
	cmdtest.Expect(t, 0, "", "cli", "--server", m.address, "create", "/new", "value")
	cmdtest.Expect(t, 0, "", "stop", m.cfg)
	m.offline(1, "already migrated")
	cmdtest.Expect(t, 0, "", "start", m.cfg)
	cmdtest.Expect(t, 0, m.oldData+"/version-2 is now a plain file", "takeover", m.cfg, "--finish")
	cmdtest.Expect(t, 0, "This machine is finished", "takeover", m.cfg, "--dry-run")
}

func TestOffline_IsRepeatedAfterAFailedImport(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	missing := m.oldData + "/version-2/log.3"
	m.log(txn{op: wire.OpCreate, session: 7, path: "/middle"})
	m.log(txn{op: wire.OpCreate, session: 7, path: "/last"})
	require.NoError(t, os.Rename(missing, m.dir+"/backup"))
	m.offline(0, "Copied")
	cmdtest.Expect(t, 1, "log.4", "start", m.cfg)
	require.NoError(t, os.Rename(m.dir+"/backup", missing))
	m.offline(0, "Copied")
	m.wantServed("/middle")
}

const requireSASL = "sessionRequireClientSASLAuth=true"

// runZooKeeper starts a process that looks like ZooKeeper's in /proc, and returns a function that ends it.
func (m *offlineMachine) runZooKeeper(flags ...string) (stop func()) {
	if runtime.GOOS != "linux" {
		m.Skip("only Linux has /proc")
	}
	logs, err := filepath.Glob(m.oldData + "/version-2/log.*")
	require.NoError(m.T, err)
	log, err := os.OpenFile(logs[len(logs)-1], os.O_WRONLY, 0)
	require.NoError(m.T, err)
	defer log.Close()
	cmd := exec.Command("sh")
	cmd.Args = slices.Concat([]string{"java", "-c", "read line"}, flags, []string{"org.apache.zookeeper.server.quorum.QuorumPeerMain", m.oldConfig})
	cmd.Dir = m.dir
	cmd.ExtraFiles = []*os.File{log}
	stdin, err := cmd.StdinPipe()
	require.NoError(m.T, err)
	require.NoError(m.T, cmd.Start())
	stop = sync.OnceFunc(func() {
		_, err := fmt.Fprintln(stdin)
		require.NoError(m.T, errors.Join(err, cmd.Wait()))
	})
	m.Cleanup(stop)
	return stop
}

func (m *offlineMachine) wantLines(lines ...string) {
	m.Helper()
	for _, line := range lines {
		if content := m.read(m.cfg); !slices.Contains(strings.Split(content, "\n"), line) {
			m.Errorf("the zoo.cfg lacks %s:\n%s", line, content)
		}
	}
}

func TestOffline_TakesTheFlagsThatTheDryRunHasRecorded(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	m.write(m.dir+"/conf/java.env", "JVMFLAGS=-Dzookeeper.skipACL=yes") // the process does not have it
	m.offlineAsPrinted(1, "are not recorded")
	m.offlineAsPrinted(1, "are not recorded", "--jvm-flags", "recorded")
	m.offlineAsPrinted(1, "must begin with a hyphen", "--jvm-flags", requireSASL)
	m.write(m.oldConfig, m.read(m.oldConfig)+"dataDir=data\n") // relative to the process's directory
	stop := m.runZooKeeper("-Djute.maxbuffer=7654321")
	m.offlineAsPrinted(0, "are recorded in", "--dry-run")
	stop()
	if info, err := os.Stat(m.cfg + ".jvm-flags"); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the record: %v, %v; want a private file", info, err)
	}
	m.offlineAsPrinted(0, "Copied")
	m.wantLines("jute.maxbuffer=7654321")
	if strings.Contains(m.read(m.cfg), "skipACL") {
		t.Error("the zoo.cfg has a flag that ZooKeeper did not run with")
	}

	m.log(txn{op: wire.OpCreateSession, session: 8})
	m.offlineAsPrinted(1, "has restarted")
	m.offlineAsPrinted(0, "Copied", "--jvm-flags", "recorded")
	m.wantLines("jute.maxbuffer=7654321")
}

func TestOffline_KeepsTheOperatorsLines(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	own := m.read(m.cfg)
	m.write(m.oldConfig, m.read(m.oldConfig)+"maxClientCnxns=60\n")
	m.write(m.cfg, own+"\nsessionRequireClientSASLAuth=false\n")
	m.offline(1, "remove that line", "--jvm-flags", "-Dzookeeper."+requireSASL)
	m.write(m.cfg, own+"\nmaxClientCnxns=77\njute.maxbuffer=7654321\n")
	m.offline(0, "keeps its own value of maxClientCnxns")
	m.write(m.cfg, m.read(m.cfg)+"maxCnxns=99\n")
	for range 2 {
		m.offline(0, "Copied", "--jvm-flags", "-Dzookeeper.enforceQuota=true")
		m.wantLines("maxClientCnxns=77", "jute.maxbuffer=7654321", "maxCnxns=99", "enforceQuota=true")
	}
}

func TestOffline_ReplacesClientWritesOnlyOnRequest(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	m.offline(0, "Copied")
	cmdtest.Expect(t, 0, "", "start", m.cfg)
	cmdtest.Expect(t, 0, "", "cli", "--server", m.address, "create", "/new", "value")
	cmdtest.Expect(t, 0, "", "stop", m.cfg)
	m.log(txn{op: wire.OpCloseSession, session: 7}) // ZooKeeper was started by mistake
	m.offline(1, "that ZooKeeper lacks", "--dry-run")
	m.offline(1, "that ZooKeeper lacks")
	m.wantServed("/new")

	// After a rollback with an export, ZooKeeper has those writes.
	mistaken := m.read(m.oldConfig)
	cmdtest.Expect(t, 0, "", "export", m.cfg, "--to", m.dir+"/export")
	m.write(m.oldConfig, mistaken+"dataDir="+m.dir+"/export\n")
	m.offline(0, "Nothing has changed", "--dry-run")

	m.write(m.oldConfig, mistaken)
	m.offline(0, "before-migration-", "--accept-data-loss")
	cmdtest.Expect(t, 0, "", "start", m.cfg)
	cmdtest.Expect(t, 1, "", "cli", "--server", m.address, "get", "/new")
}

func TestOffline_KilledFirstCopyKeepsTheServerDown(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	endless := m.oldData + "/version-2/log.0"
	m.write(endless, "")
	require.NoError(t, os.Truncate(endless, 900<<30))
	cmd := exec.CommandContext(t.Context(), cmdtest.Binary(t), "takeover", m.cfg, "--offline", m.oldConfig, "--jvm-flags", "none")
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	for lines := bufio.NewScanner(out); lines.Scan() && lines.Text() != "Copying."; {
	}
	require.NoError(t, cmd.Process.Kill())
	_ = cmd.Wait() // it was killed
	cmdtest.Expect(t, 1, "was interrupted", "start", m.cfg)
	require.NoError(t, os.Remove(endless))
	m.offlineAsPrinted(0, "Copied")
	m.wantServed("/old")
}

func TestOffline_DryRunFindsADifferingDigest(t *testing.T) {
	m := newOfflineMachine(t)
	m.log(txn{op: wire.OpCreate, session: 7, path: "/new", digest: 1})
	m.offline(1, "digest mismatch", "--dry-run")
	m.write(m.cfg, m.read(m.cfg)+"trustCopiedData=true\n")
	m.offline(0, "Nothing has changed", "--dry-run")
	m.offline(0, "Copied")
	m.wantServed("/new")
}

func TestOffline_TakesEveryFlagOfAFileOrNone(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	const flags = "-Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes=digest"
	file := m.dir + "/flags"
	m.write(file, "# java.env\nSERVER_JVMFLAGS=\""+flags+"\"\n")
	m.offline(1, file+", line 2", "--jvm-flags", "@"+file)
	m.write(file, "\ufeff"+flags+"\r\n")
	const keys = "JVM flags: enforce.auth.enabled, enforce.auth.schemes."
	m.offline(0, keys, "--jvm-flags", "@"+file, "--dry-run")
	m.offlineAsPrinted(0, keys)
	m.wantLines("enforce.auth.enabled=true")
	m.offline(0, "ignores enforce.auth.schemes without", "--jvm-flags", "-Dzookeeper.enforce.auth.schemes=digest")
}

func TestOffline_KeepsTheDataOfATrialAside(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	cmdtest.Expect(t, 0, "", "start", m.cfg)
	cmdtest.Expect(t, 0, "", "cli", "--server", m.address, "create", "/trial", "value")
	cmdtest.Expect(t, 0, "", "stop", m.cfg)
	m.offline(0, "will be kept aside", "--dry-run")
	m.offline(0, "before-migration-")
	m.wantServed("/old")
}

func TestOffline_ReplacesAMigrationByHandOnlyOnRequest(t *testing.T) {
	t.Parallel()
	m := newOfflineMachine(t)
	require.NoError(t, os.CopyFS(m.dataDir, os.DirFS(m.oldData)))
	cmdtest.Expect(t, 0, "", "start", m.cfg)
	cmdtest.Expect(t, 0, "", "cli", "--server", m.address, "create", "/new", "value")
	cmdtest.Expect(t, 0, "", "stop", m.cfg)
	m.offline(1, "If they are from a trial, add --accept-data-loss")
}
