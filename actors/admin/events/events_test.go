package events

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/wire"
)

var start = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

// record returns the events of a server that logs the given lines, a second apart.
func record(self wire.ServerID, lines ...string) []Event {
	r := NewRecorder(self, nil)
	for i, line := range lines {
		r.OnLogLine(start.Add(time.Duration(i)*time.Second), []byte(line))
	}
	return r.Events()
}

func serving(mode string, leader, epoch int) string {
	return fmt.Sprintf(`{"code":"serving","mode":%q,"leader":%d,"epoch":%d}`, mode, leader, epoch)
}

func roleEnded(why string) string { return fmt.Sprintf(`{"code":"role_ended","why":%q}`, why) }

func ofKind(all []Event, kind Kind) []Event {
	return slices.DeleteFunc(all, func(e Event) bool { return e.Kind != kind })
}

func TestMerge_NamesTheCauseOfAnElection(t *testing.T) {
	followsThree, leads := serving("follower", 3, 1), serving("leader", 1, 2)
	for _, c := range []struct {
		name      string
		histories [][]Event
		want      Cause
	}{
		{"the leader is killed",
			[][]Event{record(1, followsThree, roleEnded("the leader cannot be reached"), roleEnded("no quorum gathered"), leads)}, CauseLeaderUnreachable},
		{"the leader is stopped", [][]Event{
			record(1, followsThree, roleEnded("the leader says: handed over"), leads),
			record(3, serving("leader", 3, 1), `{"code":"stopping"}`)}, CauseLeaderStopped},
		{"an operator asks a third server", [][]Event{
			record(1, followsThree, roleEnded("the leader says: handed over"), leads),
			record(2, `{"code":"leadership_transfer_requested"}`)}, CauseOperator},
		{"the leader is removed", [][]Event{
			record(1, followsThree, roleEnded("the leader says: handed over"), leads),
			{{Time: start, Code: "membership_changed", Detail: "-server.3; -server.30"}}}, CauseLeaderRemoved},
		{"the partitioned leader knows best", [][]Event{
			record(1, followsThree, roleEnded("the leader cannot be reached"), leads),
			record(3, serving("leader", 3, 1), roleEnded("a quorum cannot be reached"), serving("follower", 1, 2))}, CauseLeaderLostQuorum},
		{"the new leader has just started", [][]Event{
			record(1, leads),
			record(2, followsThree, roleEnded("the leader cannot be reached"), serving("follower", 1, 2))}, CauseLeaderUnreachable},
	} {
		elections := slices.DeleteFunc(Merge(c.histories...), func(e Event) bool { return e.Epoch != 2 })
		if len(elections) != 1 || elections[0].Cause != c.want || elections[0].Server != 1 || elections[0].PreviousLeader != 3 {
			t.Errorf("%s: elections = %+v, want one from server 3 to server 1 with the cause %s", c.name, elections, c.want)
		}
	}
}

func TestRecorder_KeepsEachOfSeveralQuickMembershipChanges(t *testing.T) {
	const added = `{"code":"membership_changed","change":"+server.5=e:1:participant","membership_version":"0x100000005"}`
	got := record(1, added, `{"code":"membership_changed","change":"-server.4; -server.5","membership_version":"0x100000007"}`, added)
	if len(got) != 2 || got[0].Detail != "+server.5=e:1:participant" || got[1].Detail != "-server.4; -server.5" {
		t.Errorf("events = %+v, want the addition and the removal, once each", got)
	}
}

func TestRecorder_JoiningALeaderIsNoElection(t *testing.T) {
	if got := record(1, serving("follower", 3, 5), roleEnded("the leader cannot be reached"), serving("follower", 3, 5)); len(got) != 0 {
		t.Errorf("events = %+v, want none", got)
	}
}

func TestRecorder_FlappingLinkDisplacesNoElection(t *testing.T) {
	flaps := slices.Repeat([]string{`{"code":"link_down","peer":2}`, `{"code":"link_up","peer":2}`}, 5*maxPerKind)
	got := record(1, append([]string{serving("leader", 1, 1)}, flaps...)...)
	if len(got) != maxPerKind+1 || got[0].Code != codeLeaderElected {
		t.Errorf("got %d events that begin with %+v, want the election and %d others", len(got), got[0], maxPerKind)
	}
}

func TestRecorder_CountsMassExpiriesAndOverload(t *testing.T) {
	const expired = `{"code":"session_expired"}`
	if got := record(1, slices.Repeat([]string{expired}, massExpirySessions-1)...); len(got) != 0 {
		t.Errorf("a few expiries gave %+v, want no event", got)
	}
	got := record(1, append(slices.Repeat([]string{expired, `{"code":"slow_fsync"}`}, 12), `{"code":"sessions_expired","sessions":500}`)...)
	if len(got) != 2 || got[0].Count != 12 || got[1].Count != 512 {
		t.Errorf("events = %+v, want 12 slow syncs and 512 expired sessions", got)
	}
}

func TestHistory_SurvivesARestartAndADamagedFile(t *testing.T) {
	dir := t.TempDir()
	run := func(version string) []Event {
		h := Open(Options{Self: 1, DataDir: dir, Observe: func() Observation { return Observation{} }, Log: zerolog.Nop()})
		h.OnLogLine(start, fmt.Appendf(nil, `{"code":"starting","version":%q}`, version))
		h.Close()
		<-h.done
		return h.Events()
	}
	run("1.0")
	got := run("2.0")
	if len(got) != 3 || got[2].Code != codeStartedUnclean || ofKind(slices.Clone(got), Upgrade)[0].Detail != "1.0 → 2.0" {
		t.Errorf("events = %+v, want a start, an upgrade, and a start after a crash", got)
	}
	if err := os.WriteFile(filepath.Join(dir, fileName), []byte(`[{"time":`), 0o644); err != nil {
		t.Fatal(err)
	}
	if got := run("2.0"); len(got) != 1 {
		t.Errorf("events after damage = %+v, want only the new start", got)
	}
}

func TestRecorder_NamesAServerThatGetsItsIDAfterItsStart(t *testing.T) {
	got := NewRecorder(4, record(0, `{"code":"starting","version":"1.0"}`)).Events()
	if want := "server 4 started (1.0)"; len(got) != 1 || got[0].Text != want {
		t.Errorf("events = %+v, want only %q", got, want)
	}
}
