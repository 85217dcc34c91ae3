//go:build integration

package quorum

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/servers/alarms"
	"troupe/bench/tests/servertest"
	"troupe/cluster/health"
	"troupe/persistence"
	"troupe/persistence/unlocked"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/schema"
)

// run runs a command line that the product or the manual has printed, and returns its output.
func (e *ensemble) run(line string) string {
	e.Helper()
	out, err := e.troupe(strings.Fields(line)[1:]...)
	if err != nil {
		e.Fatalf("%s: %v: %s", line, err, out)
	}
	return out
}

// awaitMatch waits until a server's health has a problem or a warning that matches a pattern, and returns the submatches.
func (e *ensemble) awaitMatch(server int, pattern string) (match []string) {
	e.Helper()
	e.awaitReport(server, pattern, func(h health.Report) bool {
		match = regexp.MustCompile(pattern).FindStringSubmatch(strings.Join(append(h.Problems, h.Warnings...), "\n"))
		return match != nil
	})
	return match
}

// wantValues checks the data of znodes below a path.
func (e *ensemble) wantValues(root string, want map[string]string) {
	e.Helper()
	tree := e.wantEqualTrees()
	for name, value := range want {
		if got := tree[root+name].Data; got != value {
			e.Errorf("%s = %q, want %q", root+name, got, value)
		}
	}
}

// loss is what server 0 has acknowledged, and the ensemble lacks.
type loss struct {
	first, last wire.Zxid
	values      map[string]string // by the path below /app
}

// loseWrites has servers 1 and 2 serve from old disks. Server 0 stays stopped, with a trimmed log, and with a checkpoint among
// the lost writes.
func (e *ensemble) loseWrites(logDir string) loss {
	e.Helper()
	e.up()
	e.puts(0, "/app", 30)
	e.wantEqualTrees()
	e.stop(0, 1, 2)
	yesterday := e.TempDir()
	require.NoError(e.T, os.CopyFS(filepath.Join(yesterday, "data"), os.DirFS(e.data(2))))
	e.up(0, 2)

	l := loss{values: make(map[string]string)}
	c := e.session(0, waitTimeout)
	note := func(path, value string, err error) {
		require.NoError(e.T, err)
		l.values[strings.TrimPrefix(path, "/app")] = value
		l.last = c.LastZxid()
		if l.first == 0 {
			l.first = l.last
		}
	}
	for i := range 20 {
		value := fmt.Sprint("lost-", i)
		_, err := c.Set(e.ctx, fmt.Sprint("/app/", i), []byte(value+"-set"), -1)
		note(fmt.Sprint("/app/", i), value+"-set", err)
		path, err := c.Create(e.ctx, "/app/job-", []byte(value+"-job"), wire.OpenACL, wire.ModePersistentSequential)
		note(path, value+"-job", err)
	}
	wait.NoError(e.T, func() error {
		state, log, _, err := persistence.Open(e.data(0), filepath.Join(e.data(0), logDir), unlocked.New().Options())
		if err != nil {
			return err
		}
		if checkpoint, _ := state.ZxidAndDigest(); checkpoint <= l.first {
			err = fmt.Errorf("the checkpoint at %v precedes the lost writes, which begin at %v", checkpoint, l.first)
		}
		return errors.Join(err, log.Close(), state.Close())
	})
	e.stop(0, 2) // before the session ends, so that the last record is a write
	c.Abandon()

	state, log, _, err := persistence.Open(e.data(0), filepath.Join(e.data(0), logDir), persistence.Options{})
	require.NoError(e.T, err)
	require.NoError(e.T, errors.Join(log.Trim(wire.MakeZxid(l.first.Epoch(), 1)), log.Close(), state.Close()))

	e.replaceData(2, yesterday)
	e.up(1, 2)
	e.put(1, "/later")
	return l
}

// commandsOfLostWrites returns the commands in the section "Lost writes" of the manual.
func commandsOfLostWrites(t *testing.T) (commands []string) {
	page, err := os.ReadFile("../../../cmd/troupe/manual/recovery.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "\n## Lost writes\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, match := range regexp.MustCompile(`(?m)^ +(?:\$ )?(troupe .*)$`).FindAllStringSubmatch(section, -1) {
		commands = append(commands, match[1])
	}
	return commands
}

func TestLostWrites_ThePageGetsEveryValueBack(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	for name, logDir := range map[string]string{"one directory": "", "dataLogDir": "wal"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			servertest.ExpectAlarms(t, append(alarms.OfReplacedLog, "writes_lost")...)
			e := plan(t, mesh.Spec{AdjustSpec: func(_ int, spec *servers.ServerSpec) {
				spec.Config = slices.Concat(spec.Config, []string{"snapCount=8", "dataLogDir=" + filepath.Join(spec.Dir, "data", logDir)})
			}})
			lost := e.loseWrites(logDir)
			e.up(0)
			report := e.awaitMatch(1, "from zxid (\\w+) up to zxid (\\w+),.* `(troupe log .* --data (\\S+) .*?)`.* `(troupe restore .* --diverged-at (\\w+) .*?)`")
			if report[2] != lost.last.String() {
				t.Errorf("the report ends at %s, want %v", report[2], lost.last)
			}
			fillIn := strings.NewReplacer("0x20000000f", report[1], "0x200000036", report[2],
				"/var/lib/troupe/troupe.before-20261228T071500Z", report[4], "/etc/troupe", e.Dir(1), "0x20000000e", report[6])
			page := commandsOfLostWrites(t)
			if len(page) != 4 || fillIn.Replace(page[0]) != report[3] || fillIn.Replace(page[1]) != report[5] {
				t.Fatalf("the page has the commands %q, want four, and first %q and %q", page, report[3], report[5])
			}

			listing := e.run(report[3])
			if got := len(regexp.MustCompile(`(?m)^\d.* /\S*`).FindAllString(listing, -1)); got != len(lost.values) || strings.Contains(listing, "*") {
				t.Errorf("%d writes are listed, want %d committed ones:\n%s", got, len(lost.values), listing)
			}
			for name, value := range lost.values {
				// The log was trimmed without a kept checkpoint, so the requests before the last checkpoint have no result.
				replayed := fmt.Sprintf(` ok +/app%s .*\n(    old: .*\n)?    new: %q`, name, value)
				requested := fmt.Sprintf(` - +/app(%s|/job-\?{10}) .*\n    requested: %q`, name, value)
				if !regexp.MustCompile(replayed + "|" + requested).MatchString(listing) {
					t.Errorf("the listing lacks %s = %s:\n%s", name, value, listing)
				}
			}
			if out, _ := e.troupe("compare", report[4], e.Addr(1), "--most", "0"); !strings.Contains(out, `"/app/19": data:`) {
				t.Errorf("compare does not find a lost value: %s", out)
			}

			e.run(report[5])
			e.wantValues("/app", lost.values)
			e.run(fillIn.Replace(page[2]))
			e.wantValues("/app-lost", lost.values)
			e.run(fillIn.Replace(page[3]))
			e.awaitReport(1, "no report is left", func(h health.Report) bool { return h.Status == health.Healthy && !warnsOfCopy(h) })
		})
	}
}

func warnsOfCopy(h health.Report) bool {
	return slices.ContainsFunc(h.Problems, func(w string) bool { return strings.Contains(w, "may have data that the ensemble lacks") })
}

// giveZooKeeperFiles gives a server the files of a ZooKeeper that has created znodes with the given zxids.
func (e *ensemble) giveZooKeeperFiles(server int, zxids ...wire.Zxid) {
	e.Helper()
	tree := znode.New()
	for _, z := range zxids {
		create := &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprint("/", z), Data: []byte("imported"), ACL: wire.OpenACL}
		r := &schema.Record{Zxid: z, ClusterVersion: schema.ClusterVersionFirst, Op: create.Op(), Request: create}
		txn, _ := znode.Evaluate(tree, r)
		tree.ApplyTxn(r, &txn, nil)
	}
	epoch := tree.AppliedZxid().Epoch()
	require.NoError(e.T, os.MkdirAll(e.data(server), 0o700))
	_, err := importer.Export(e.data(server), tree, epoch, epoch)
	require.NoError(e.T, err)
}

func TestImport_LongerImportDegradesTheHealthUntilAcknowledgedOrDeleted(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	shared := wire.MakeZxid(1, 5)
	for name, c := range map[string]struct{ collides, deletes bool }{
		"the same epoch":                   {},
		"a zxid that the ensemble has too": {collides: true, deletes: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := plan(t, withShortInitLimit(mesh.Spec{}))
			e.giveZooKeeperFiles(1, shared)
			e.giveZooKeeperFiles(2, shared)
			e.up(1, 2)
			e.puts(1, "/later", 5)
			further := shared + 1
			if c.collides {
				e.use(1, func(conn *client.Conn) error {
					_, stat, err := conn.Get(e.ctx, "/later", false)
					further = stat.Czxid
					return err
				})
			}
			e.giveZooKeeperFiles(0, shared, further)
			e.up(0)
			e.wantEqualTrees()
			warning := e.awaitMatch(2, fmt.Sprintf("server 1 may have data .* %v, .* %v.*version-2.*`(troupe compare (\\S+) .*)`", further, shared))
			e.awaitReport(2, "the health is degraded", func(h health.Report) bool { return h.Status == health.Degraded && warnsOfCopy(h) })
			path := fmt.Sprint("/", further)
			if out, _ := e.troupe(strings.Fields(warning[1])[1:]...); !strings.Contains(out, fmt.Sprintf("%q: znode: there, and missing", path)) {
				t.Errorf("%s does not find the further write: %s", warning[1], out)
			}
			plan := e.run(fmt.Sprintf("troupe restore %s/zoo.cfg --from %s --zxid %v --path %s --apply", e.Dir(0), warning[2], further, path))
			if !strings.Contains(plan, fmt.Sprintf("as of zxid %v (time unknown)", further)) {
				t.Errorf("the plan gives a time for imported data: %s", plan)
			}
			e.wantValues("", map[string]string{path: "imported"})

			e.stop(0, 1, 2)
			e.up()
			for i := range e.Servers {
				e.awaitReport(i, "the warning outlives a restart", warnsOfCopy)
			}
			if c.deletes {
				require.NoError(t, os.RemoveAll(warning[2]))
			} else {
				e.awaitCommand(0, "acknowledged: server 1 keeps a copy", "ensemble", "acknowledge")
				e.stop(0, 1, 2)
				e.up()
			}
			for i := range e.Servers {
				e.awaitReport(i, "the warning has ended", func(h health.Report) bool { return h.Status == health.Healthy && !warnsOfCopy(h) })
			}
		})
	}
}

func TestImport_WaitsForTheNewestFiles(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := plan(t, mesh.Spec{Config: []string{tick, waiting}})
	early, late := wire.MakeZxid(1, 5), wire.MakeZxid(1, 6)
	e.giveZooKeeperFiles(0, early, late)
	e.giveZooKeeperFiles(1, early)
	e.giveZooKeeperFiles(2, early)
	e.startWithoutWaiting(1, 2)
	e.awaitCommand(2, "Code: bootstrap_waiting", "status")
	e.up()
	e.wantValues("", map[string]string{fmt.Sprint("/", late): "imported"})
	e.awaitReport(2, "no copy is kept", func(h health.Report) bool { return h.Status == health.Healthy && !warnsOfCopy(h) })
}
