//go:build integration

package recovery

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/datatest"
	"troupe/actors/ensemble/logreplay"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/wire"
	"troupe/wire/peermsg"
)

type (
	ids   = []wire.ServerID
	steps = []func(*datatest.Disk)
)

func build(t *testing.T, history steps) *datatest.Disk {
	d := datatest.New(t)
	for _, step := range history {
		step(d)
	}
	return d
}

func standalone(d *datatest.Disk) { d.Write(3) }

func crashed(d *datatest.Disk) { d.WriteUncommitted(2) }

// memberOf serves as server 1, and stores the members as a static member does.
func memberOf(voters ...wire.ServerID) func(*datatest.Disk) {
	return func(d *datatest.Disk) {
		d.Join("former", voters...)
		d.Write(3)
		d.Must(metadata.SetMembership(d.Config.DataDir, nil, metadata.Membership{ServerID: 1, Config: d.Lines(voters...)}))
	}
}

func listing(voters ...wire.ServerID) func(*datatest.Disk) {
	return func(d *datatest.Disk) { d.Configure(d.Lines(voters...)) }
}

func rulesOf(d *datatest.Disk, each ...ids) (rules []string) {
	for _, voters := range each {
		rules = append(rules, d.Members(voters...).QuorumConfig().QuorumRuleText())
	}
	return rules
}

func storedRules(each ...ids) func(*datatest.Disk) {
	return func(d *datatest.Disk) {
		d.Must(os.MkdirAll(d.Config.StateDir(), 0o700))
		d.Must(metadata.SetQuorumRules(d.Config.DataDir, nil, rulesOf(d, each...)))
	}
}

// command returns a command that the operator confirms, and its output.
func command(d *datatest.Disk) (*Command, *bytes.Buffer) {
	out := new(bytes.Buffer)
	return &Command{Config: d.Config, Out: out, Errs: out, Confirm: func() error { return nil }}, out
}

func recovered(t *testing.T) func(*datatest.Disk) {
	return func(d *datatest.Disk) {
		c, _ := command(d)
		d.Must(c.Recover(t.Context()))
	}
}

func elected(d *datatest.Disk) { d.Join("successor", d.Config.Voters()...) }

func read(d *datatest.Disk) *logreplay.OfflineData {
	data, err := logreplay.ReadOfflineData(d.Config, unlocked.New().Options(), zerolog.Nop())
	d.Must(err)
	return data
}

func recordOf(d *datatest.Disk) metadata.RestoreRecord {
	record, err := metadata.LoadRestoreRecord(d.Config.DataDir, nil)
	d.Must(err)
	return record
}

func TestRecover_KeepsEveryLoggedWriteAndKnowsTheFormerQuorum(t *testing.T) {
	const noQuorum = "are no quorum of the old voters"
	three := memberOf(1, 2, 3)
	grown := func(commit bool) func(*datatest.Disk) {
		return func(d *datatest.Disk) { d.Reconfigure(commit, ids{1, 2, 3}, ids{1, 2, 3, 4, 5}) }
	}
	renumbered := func(d *datatest.Disk) {
		d.Must(os.WriteFile(filepath.Join(d.Config.DataDir, "myid"), []byte("7"), 0o600))
	}
	for name, c := range map[string]struct {
		history      steps
		former       []ids
		formerID     wire.ServerID
		says, unsaid string
	}{
		"a standalone server": {history: steps{standalone, crashed, listing(1, 2)}, former: []ids{{1}}, formerID: 1, says: "none are stored", unsaid: "Left out"},
		"a quorum is left":    {history: steps{three, crashed, listing(1, 2)}, former: []ids{{1, 2, 3}}, formerID: 1, says: "Left out: server 3", unsaid: noQuorum},
		"a trimmed log": {history: steps{three, (*datatest.Disk).Trim, listing(1, 2, 3)}, former: []ids{{1, 2, 3}}, formerID: 1,
			says: "last written at 1970-01-01T00:00:04Z", unsaid: "Left out"},
		"it goes on alone": {history: steps{three, crashed}, former: []ids{{1, 2, 3}}, formerID: 1, says: noQuorum, unsaid: "Left out: servers 1"},
		"it has a new id":  {history: steps{three, renumbered, listing(7, 8)}, former: []ids{{1, 2, 3}}, formerID: 1, says: "Left out: servers 2 and 3"},
		"during an edit": {history: steps{three, storedRules(ids{1, 2, 3}, ids{1, 4, 5}), listing(1, 2)},
			former: []ids{{1, 2, 3}, {1, 4, 5}}, formerID: 1, says: noQuorum},
		"the rules are outdated": {history: steps{three, storedRules(ids{1}), listing(1, 2)}, former: []ids{{1, 2, 3}}, formerID: 1},
		"after a reconfig":       {history: steps{three, grown(true), standalone, listing(1, 2)}, former: []ids{{1, 2, 3, 4, 5}}, formerID: 1, says: noQuorum},
		"during a reconfig":      {history: steps{three, grown(false), listing(1, 2)}, former: []ids{{1, 2, 3}, {1, 2, 3, 4, 5}}, formerID: 1},
		"a lost membership file": {history: steps{three, func(d *datatest.Disk) { d.DamageFile(metadata.MembershipFile) }, listing(1, 2)},
			former: []ids{{1, 2, 3}}, formerID: 1},
		"only a snapshot": {history: steps{three, func(d *datatest.Disk) { d.ReceiveSnapshot("former") }, listing(1, 2)},
			former: []ids{{1, 2, 3}}, formerID: wire.Nobody, says: "log is incomplete"},
		"corrected voters": {history: steps{three, listing(1, 2), recovered(t), listing(1, 3)}, former: []ids{{1, 2, 3}}, formerID: 1, says: "Left out: server 2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, c.history)
			run, out := command(d)
			d.Must(run.Recover(t.Context()))
			if missing := d.Missing(read(d).Tree); len(missing) > 0 || !run.Result.Changed {
				t.Errorf("got %+v, and the data lack %v", run.Result, missing)
			}
			r := recordOf(d).Recovery
			if r.Zxid != d.LastZxid() || r.FormerID != c.formerID || !slices.Equal(r.FormerRules, rulesOf(d, c.former...)) {
				t.Errorf("got %+v, want server %d of %v, up to %v", r, c.formerID, c.former, d.LastZxid())
			}
			if !strings.Contains(out.String(), c.says) || c.unsaid != "" && strings.Contains(out.String(), c.unsaid) {
				t.Errorf("got %q, want %q and not %q", out, c.says, c.unsaid)
			}
			d.Must(run.Undo())
			if data := read(d); len(d.Missing(data.Tree)) > 0 || data.Tree.AppliedZxid() != d.LastZxid() || recordOf(d).Recovery != nil {
				t.Errorf("the undo has left %+v at %v, without %v", recordOf(d), data.Tree.AppliedZxid(), d.Missing(data.Tree))
			}
		})
	}
}

func TestRecover_ChangesNothingIfItRefusesOrIsRepeated(t *testing.T) {
	member := memberOf(1, 2, 3)
	two := listing(1, 2)
	restored := func(d *datatest.Disk) {
		d.Must(metadata.SaveRestoreRecord(d.Config.DataDir, nil, metadata.RestoreRecord{ID: "backup"}))
	}
	laterFormat := func(d *datatest.Disk) {
		d.Must(os.WriteFile(filepath.Join(d.Config.StateDir(), metadata.MembershipFile.Name), []byte("troupe membership 2\n"), 0o600))
	}
	declines := func(c *Command) { c.Confirm = func() error { return errors.New("declined") } }
	for name, c := range map[string]struct {
		history       steps
		flags         func(*Command)
		undo          bool
		refusal, says string
	}{
		"the operator declines":   {history: steps{member, two}, flags: declines, refusal: "declined"},
		"a restore is accepted":   {history: steps{standalone, (*datatest.Disk).Import, restored, two}, flags: declines, refusal: "declined"},
		"a copy of a ZooKeeper":   {history: steps{standalone, (*datatest.Disk).Import, two}, refusal: "copied from Apache ZooKeeper"},
		"ensemble.servers":        {history: steps{member, (*datatest.Disk).SelfManage}, refusal: "This server had the id 1"},
		"a copy dials the others": {history: steps{member, two}, flags: func(c *Command) { c.Copy = true }, refusal: "would dial the original"},
		"damage":                  {history: steps{member, two, (*datatest.Disk).DamageLog}, refusal: "Run 'troupe repair' first"},
		"a later release's files": {history: steps{member, two, laterFormat}, refusal: "later version"},
		"it is pending":           {history: steps{member, two, recovered(t)}, says: "recovered for these voters already"},
		"a start script":          {history: steps{member, two, recovered(t), elected, listing(1, 2, 4)}, says: "add --again"},
		"that script and damage":  {history: steps{member, two, recovered(t), elected, (*datatest.Disk).DamageLog}, says: "add --again"},
		"nothing to undo":         {history: steps{member, two}, undo: true, says: "nothing to undo"},
		"too late to undo":        {history: steps{member, two, recovered(t), elected}, undo: true, refusal: "cannot be undone"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, c.history)
			before := d.Files()
			run, out := command(d)
			if c.flags != nil {
				c.flags(run)
			}
			if c.undo {
				datatest.WantError(t, run.Undo(), c.refusal)
			} else {
				datatest.WantError(t, run.Recover(t.Context()), c.refusal)
			}
			if !strings.Contains(out.String(), c.says) || run.Result.Changed || !maps.Equal(before, d.Files()) {
				t.Errorf("got %q and %+v, want %q and the same files", out, run.Result, c.says)
			}
		})
	}
}

func TestRecover_OnlyTheSuccessorInheritsLosses(t *testing.T) {
	for _, isCopy := range []bool{false, true} {
		d := build(t, steps{memberOf(1, 2, 3), listing(1, 4)})
		d.Must(metadata.SetLostWrites(d.Config.DataDir, nil, []peermsg.LostWrites{{Server: 2, Zxid: 9}}))
		d.Must(metadata.SaveRestoreRecord(d.Config.DataDir, nil, metadata.RestoreRecord{Ancestors: []string{"first"}}))
		run, _ := command(d)
		run.Copy = isCopy
		d.Must(run.Recover(t.Context()))
		losses, err := metadata.LostWrites(d.Config.DataDir, nil)
		d.Must(err)
		record := recordOf(d)
		lineage := []string{"first", "former"}
		if !slices.Equal(record.Ancestors, lineage) {
			t.Errorf("copy %t: got the ancestors %v, want %v", isCopy, record.Ancestors, lineage)
		}
		if (len(losses) == 0) != isCopy {
			t.Errorf("copy %t: got the losses %v", isCopy, losses)
		}
	}
}

func TestRecover_MakesAnEmptyServerJoinByItsFile(t *testing.T) {
	opened := func(d *datatest.Disk) { d.Join("") }
	for name, c := range map[string]struct {
		history  steps
		mustJoin bool
		rules    []ids
	}{
		"a new server":            {history: steps{listing(1, 2)}, mustJoin: true},
		"the original is lost":    {history: steps{opened, storedRules(ids{3}), listing(1, 2)}, mustJoin: true},
		"it was adding the two":   {history: steps{opened, storedRules(ids{3}, ids{1, 2, 3}), listing(1, 2, 3)}, mustJoin: true},
		"it has the file's rule":  {history: steps{opened, storedRules(ids{1, 2}), listing(1, 2)}, mustJoin: true, rules: []ids{{1, 2}}},
		"a template lists nobody": {history: steps{opened, storedRules(ids{1, 2})}, rules: []ids{{1, 2}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, c.history)
			mustJoin := func() bool {
				stored, err := metadata.MembershipOf(d.Config.DataDir, nil)
				d.Must(err)
				return stored.EnsembleExists
			}
			run, _ := command(d)
			d.Must(run.Recover(t.Context()))
			rules, err := metadata.QuorumRules(d.Config.DataDir, nil)
			d.Must(err)
			if mustJoin() != c.mustJoin || !slices.Equal(rules, rulesOf(d, c.rules...)) {
				t.Errorf("must join: %t, with the rules %q; want %+v", mustJoin(), rules, c)
			}
			if d.Must(run.Undo()); mustJoin() {
				t.Error("the server cannot bootstrap after the undo")
			}
		})
	}
}

func TestRecover_LeavesAnEpochThatNoClientHasSeen(t *testing.T) {
	for role, skips := range map[string]bool{"participant": true, "observer": false} {
		d := build(t, steps{memberOf(1, 2, 3)})
		d.Configure(strings.Replace(d.Lines(1, 2, 3), "participant", role, 1))
		recovered(t)(d)
		if got := read(d).AcceptedEpoch; got < 1 || (got > 1000) != skips {
			t.Errorf("%s: got the accepted epoch %d, want it far ahead: %t", role, got, skips)
		}
	}
}

// listen answers each connection with a text, and returns its address.
func listen(t *testing.T, answer string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = io.ReadFull(conn, make([]byte, len("srvr"))) // the command may close the connection at once
			_, _ = io.WriteString(conn, answer)
			conn.Close()
		}
	}()
	return l.Addr().String()
}

// A former member with another quorum secret rejects the health check, so only its client port can tell.
func TestRecover_RefusesWhileAFormerMemberLeads(t *testing.T) {
	for name, c := range map[string]struct{ srvr, refusal string }{
		"leader":    {srvr: "Zxid: 0x1\nMode: leader\n", refusal: "still has a leader, says server 2"},
		"follower":  {srvr: "Zxid: 0x1\nMode: follower\n", refusal: "still has a leader, says server 2"},
		"no answer": {refusal: "does not say whether it has a leader"},
		"no leader": {srvr: "This ZooKeeper instance is not currently serving requests\n"},
	} {
		t.Run(name, func(t *testing.T) {
			d := build(t, steps{memberOf(1, 2)})
			_, clientPort, _ := net.SplitHostPort(listen(t, c.srvr))
			line := "server.2=" + listen(t, "") + ":12:participant;" + clientPort + "\n"
			d.Must(metadata.SetMembership(d.Config.DataDir, nil, metadata.Membership{ServerID: 1, Config: line + d.Lines(1)}))
			run, out := command(d)
			datatest.WantError(t, run.Recover(t.Context()), c.refusal)
			held, err := persistence.InspectDataDirs(d.Config.DataDir, d.Config.DataLogDir, persistence.Options{})
			d.Must(err)
			if isRecovered := held.ImportedZxid != 0; isRecovered != (c.refusal == "") {
				t.Errorf("recovered: %t, with the output %q; want %+v", isRecovered, out, c)
			}
		})
	}
}

func TestRecover_TakesAProxyThatHangsUpForAServerThatIsDown(t *testing.T) {
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	go func() {
		for conn, err := proxy.Accept(); err == nil; conn, err = proxy.Accept() {
			conn.Close()
		}
	}()
	d := build(t, steps{memberOf(1, 2)})
	_, clientPort, _ := net.SplitHostPort(listen(t, ""))
	line := "server.2=" + proxy.Addr().String() + ":12:participant;" + clientPort + "\n"
	d.Must(metadata.SetMembership(d.Config.DataDir, nil, metadata.Membership{ServerID: 1, Config: line + d.Lines(1)}))
	run, _ := command(d)
	d.Must(run.Recover(t.Context()))
}
