package logreplay

import (
	"errors"
	"io/fs"
	"maps"
	"testing"

	"troupe/actors/actortest/datatest"
	"troupe/persistence"
	"troupe/persistence/metadata"
)

func TestCheckStandaloneData_RefusesDataThatOtherServersMayServe(t *testing.T) {
	for name, c := range map[string]struct {
		history steps
		want    string
	}{
		"no data":                          {},
		"a standalone server":              {history: steps{servedAlone}},
		"an import":                        {history: steps{imported}},
		"only ZooKeeper's files":           {history: steps{servedAlone, wiped, besideZooKeeper}},
		"standalone data need no recovery": {history: steps{servedAlone, checkpointed, (*datatest.Disk).DamageSnapshot}},
		"a sole voter":                     {history: steps{memberOf(1)}},
		"a member":                         {history: steps{memberOf(1, 2, 3)}, want: "with the voters 1 2 3"},
		"a member with its lines":          {history: steps{memberOf(1, 2, 3), listing(1, 2, 3)}},
		"a member of an earlier release":   {history: steps{memberOf()}, want: "of several servers"},
		"another server's sole voter":      {history: steps{memberOf(2)}, want: "with the voters 2"},
		"it has grown by a command":        {history: steps{memberOf(1), reconfigured(true, ids{1}, ids{1, 2})}, want: "server.2="},
		"that is in the checkpoint":        {history: steps{memberOf(1), reconfigured(true, ids{1}, ids{1, 2}), trimmed}, want: "server.2="},
		"that may be committed":            {history: steps{memberOf(1), reconfigured(false, ids{1}, ids{1, 2})}, want: "server.2="},
		"it has shrunk by a command":       {history: steps{memberOf(1, 2), reconfigured(true, ids{1, 2}, ids{1})}},
		"it has stopped right after that":  {history: steps{memberOf(1, 2), reconfigured(false, ids{1, 2}, ids{1})}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, c.history)
			before := d.Files()
			err := CheckStandaloneData(d.Config)
			datatest.WantError(t, err, c.want)
			if IsEnsembleData(err) != (c.want != "") {
				t.Errorf("IsEnsembleData(%v) = %t", err, IsEnsembleData(err))
			}
			if !maps.Equal(before, d.Files()) {
				t.Error("the check has changed files")
			}
		})
	}
}

func TestCheckStandaloneData_ReportsDamage(t *testing.T) {
	for name, damage := range map[string]func(*datatest.Disk){
		"the log":      (*datatest.Disk).DamageLog,
		"the snapshot": (*datatest.Disk).DamageSnapshot,
		"the voters":   func(d *datatest.Disk) { d.Must(metadata.SetQuorumRules(d.Config.DataDir, nil, []string{"server.x\n"})) },
	} {
		if err := CheckStandaloneData(build(t, steps{memberOf(1), checkpointed, damage}).Config); !errors.Is(err, persistence.ErrDamaged) {
			t.Errorf("%s: got %v, want damage", name, err)
		}
	}
}

func TestCheckSoleVoterData_RefusesAFileThatLeavesOutTheStoredVoters(t *testing.T) {
	alone := func(lines ...string) func(*datatest.Disk) {
		return func(d *datatest.Disk) {
			d.Configure(append(lines, d.Lines(1), "standaloneEnabled=false", "reconfigEnabled=true")...)
		}
	}
	for name, c := range map[string]struct {
		history steps
		want    string
	}{
		"a new server":       {history: steps{alone()}},
		"a sole voter":       {history: steps{memberOf(1), alone()}},
		"a member":           {history: steps{memberOf(1, 2, 3), alone()}, want: "with the voters 1 2 3"},
		"it lists another":   {history: steps{memberOf(1, 2, 3), listing(1, 2)}},
		"it is standalone":   {history: steps{memberOf(1, 2, 3)}},
		"it is self-managed": {history: steps{memberOf(1, 2, 3), selfManaged}},
		"trustEmptyServers":  {history: steps{memberOf(1, 2, 3), alone("trustEmptyServers=true")}, want: "with the voters 1 2 3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			datatest.WantError(t, CheckSoleVoterData(build(t, c.history).Config), c.want)
		})
	}
}

func TestCheckSoleCopyIntact_RefusesAnIncompleteLogThatNoLeaderCanComplete(t *testing.T) {
	for name, c := range map[string]struct {
		history steps
		refused bool
	}{
		"no data":                   {},
		"an intact log":             {history: steps{servedAlone}},
		"an import":                 {history: steps{imported}},
		"an incomplete log":         {history: steps{servedAlone, incomplete("")}, refused: true},
		"that of a sole voter":      {history: steps{memberOf(1), incomplete("ours")}, refused: true},
		"other members have a copy": {history: steps{memberOf(1, 2, 3), incomplete("ours")}},
		"an incomplete import":      {history: steps{imported, corruptTail}, refused: true},
		"ZooKeeper completes that":  {history: steps{imported, corruptTail, following}},
		"but not a log of its own":  {history: steps{servedAlone, corruptTail, following}, refused: true},
		"it has peers":              {history: steps{servedAlone, incomplete(""), listing(1, 2, 3)}},
		"the operator accepts it":   {history: steps{servedAlone, incomplete(""), configured("trustEmptyServers=true")}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, c.history)
			data := open(t, d)
			if err := data.CheckSoleCopyIntact(d.Config, persistence.Options{}); errors.Is(err, persistence.ErrLogIncomplete) != c.refused || !c.refused && err != nil {
				t.Errorf("got %v, want a refusal: %t", err, c.refused)
			}
			// The quick check of large data builds no tree, and so leaves a member's data to CheckStandaloneData.
			data.Tree = nil
			want := c.refused && data.Log().ClusterID() == ""
			if err := data.CheckSoleCopyIntact(d.Config, persistence.Options{}); (err != nil) != want {
				t.Errorf("without a tree: got %v, want a refusal: %t", err, want)
			}
		})
	}
}

func TestCheckStandaloneData_RetriesOnlyWhatARunningServerCanCause(t *testing.T) {
	for failure, want := range map[error]int{persistence.ErrDamaged: readAttempts, fs.ErrNotExist: readAttempts, fs.ErrPermission: 1, nil: 1} {
		attempts := 0
		if err := retryWhileCorrupt(func() error { attempts++; return failure }); err != failure || attempts != want {
			t.Errorf("got %v after %d attempts, want %v after %d", err, attempts, failure, want)
		}
	}
}
