package events

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/wait"
	"troupe/actors/telemetry/event"
	"troupe/wire"
)

var start = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

// record returns the history of a server that emits the given events, a second apart.
func record(self wire.ServerID, all ...event.Event) []Event {
	return recordEvery(time.Second, self, all...)
}

func recordEvery(interval time.Duration, self wire.ServerID, all ...event.Event) []Event {
	r := NewRecorder(self, nil)
	for i, e := range all {
		e.Time = start.Add(time.Duration(i) * interval)
		r.Record(e)
	}
	return r.Events()
}

func serving(leader wire.ServerID, epoch wire.Epoch) event.Event {
	return event.Event{Type: event.Serving, Server: leader, Epoch: epoch}
}

func roleEnded(cause event.Cause) event.Event {
	return event.Event{Type: event.RoleEnded, Cause: cause, Detail: "any words"}
}

func flaps(peer wire.ServerID, n int) []event.Event {
	return slices.Repeat([]event.Event{{Type: event.LinkDown, Server: peer, Detail: "EOF"}, {Type: event.LinkUp, Server: peer}}, n)
}

// summary lists each event as code/server, with its count.
func summary(all []Event) string {
	var parts []string
	for _, e := range all {
		parts = append(parts, fmt.Sprintf("%s/%d*%d", e.Code, e.Server, e.occurrences()))
	}
	return strings.Join(parts, " ")
}

func TestMerge_NamesTheCauseOfAnElection(t *testing.T) {
	followsThree, leads, unreachable := serving(3, 1), serving(1, 2), roleEnded(event.CauseLeaderUnreachable)
	for _, c := range []struct {
		name      string
		histories [][]Event
		want      event.Cause
	}{
		{"the leader is killed", [][]Event{record(1, followsThree, unreachable, roleEnded(event.CauseOther), leads)}, event.CauseLeaderUnreachable},
		{"the leader is removed", [][]Event{record(1, followsThree, roleEnded(event.CauseLeaderRemoved), leads)}, event.CauseLeaderRemoved},
		{"the partitioned leader knows best", [][]Event{
			record(1, followsThree, unreachable, leads),
			record(3, serving(3, 1), roleEnded(event.CauseLeaderLostQuorum), leads)}, event.CauseLeaderLostQuorum},
		{"the new leader has just started", [][]Event{record(1, leads), record(2, followsThree, unreachable, leads)}, event.CauseLeaderUnreachable},
	} {
		elections := slices.DeleteFunc(Merge(c.histories...), func(e Event) bool { return e.Epoch != 2 })
		if len(elections) != 1 || elections[0].Cause != c.want || elections[0].Server != 1 || elections[0].PreviousLeader != 3 {
			t.Errorf("%s: elections = %+v, want one from server 3 to server 1 with the cause %s", c.name, elections, c.want)
		}
	}
}

func TestMerge_NamesALeadersFailureAndWhoHasLostAConnection(t *testing.T) {
	lost := func(peer wire.ServerID) event.Event { return event.Event{Type: event.LinkDown, Server: peer} }
	follower := []event.Event{serving(3, 1), lost(3), roleEnded(event.CauseLeaderUnreachable), serving(1, 2)}
	var texts []string
	for _, e := range Merge(record(1, follower...), record(2, follower...), record(3, serving(3, 1), event.Event{Type: event.ActorFailed}, lost(1),
		roleEnded(event.CauseLeaderLostQuorum), event.Event{Type: event.ReplicaRestarting, Detail: "actor tree"}, serving(1, 2))) {
		texts = append(texts, e.Text)
	}
	for _, want := range []string{"server 3 lost the connection to server 1", "2 lost the connection to server 3",
		"the previous leader, server 3, had an internal failure (actor tree)"} {
		if got := strings.Join(texts, "\n"); !strings.Contains(got, want) {
			t.Errorf("events:\n%s\nwant %q", got, want)
		}
	}
}

func TestRecorder_KnowsServerZero(t *testing.T) {
	got := record(1, serving(0, 1), flaps(0, 1)[0], roleEnded(event.CauseLeaderUnreachable), serving(2, 2))
	if summary(got) != "member_disconnected/0*1 leader_elected/2*1" || got[1].Cause != event.CauseLeaderUnreachable {
		t.Errorf("events = %+v, want the loss of server 0, and the election that it caused", got)
	}
}

func TestRecorder_KeepsEachOfSeveralQuickMembershipChanges(t *testing.T) {
	added := event.Event{Type: event.MembershipChanged, Detail: "+server.5=e:1:participant", Key: event.MembershipKey(5)}
	got := record(1, added, event.Event{Type: event.MembershipChanged, Detail: "-server.4; -server.5", Key: event.MembershipKey(7)}, added)
	if len(got) != 2 || got[0].Detail != "+server.5=e:1:participant" || got[1].Detail != "-server.4; -server.5" {
		t.Errorf("events = %+v, want the addition and the removal, once each", got)
	}
}

func TestRecorder_JoiningALeaderIsNoElection(t *testing.T) {
	if got := record(1, serving(3, 5), roleEnded(event.CauseLeaderUnreachable), serving(3, 5)); len(got) != 0 {
		t.Errorf("events = %+v, want none", got)
	}
}

func TestRecorder_CountsRepetitionsAndEndsWithThePresentState(t *testing.T) {
	got := summary(record(1, slices.Concat(flaps(3, 1), flaps(2, 110), flaps(2, 1)[:1])...))
	want := "member_disconnected/3*1 member_reconnected/3*1 member_disconnected/2*1 member_reconnected/2*1 " +
		"member_reconnected/2*109 member_disconnected/2*110"
	if got != want {
		t.Errorf("events = %s\nwant %s", got, want)
	}
}

func TestRecorder_KeepsRareEventsWhenAKindIsFull(t *testing.T) {
	got := recordEvery(repeatWindow, 1, slices.Concat(flaps(3, 1), flaps(2, 2*maxPerKind))...)
	if len(got) != maxPerKind || summary(got[:2]) != "member_disconnected/3*1 member_reconnected/3*1" {
		t.Errorf("got %d events that begin with %s, want %d that begin with those of server 3", len(got), summary(got[:2]), maxPerKind)
	}
}

// Each member that comes and goes has a new id, so none of its events is frequent.
func TestRecorder_KeepsNewEventsAfterManyMembersHaveLeft(t *testing.T) {
	var all []event.Event
	for id := range wire.ServerID(maxPerKind) {
		all = append(all, flaps(10+id, 1)...)
	}
	const changes = 5
	for zxid := range wire.Zxid(changes) {
		all = append(all, event.Event{Type: event.MembershipChanged, Key: event.MembershipKey(zxid + 1)})
	}
	got := recordEvery(repeatWindow, 1, slices.Concat(all, flaps(2, 3))...)
	want := strings.Repeat(" membership_changed/1*1", changes) + strings.Repeat(" member_disconnected/2*1 member_reconnected/2*1", 3)
	if len(got) != maxPerKind || !strings.HasSuffix(summary(got), want) {
		t.Errorf("got %d events that end with %s, want %d that end with%s", len(got), summary(got[len(got)-11:]), maxPerKind, want)
	}
}

func TestRecorder_KeepsTheActionsOfDifferentOperatorsApart(t *testing.T) {
	by := func(user, path string) event.Event {
		return event.Event{Type: event.SubtreeRestored, By: event.Operator{Users: []string{user}}, Path: path}
	}
	got := record(1, by("ann", "/a"), by("ann", "/a"), by("bob", "/a"), by("ann", "/b"))
	if len(got) != 4 || strings.Contains(got[3].Text, "ann") || !strings.HasSuffix(got[3].Attributed(), ": /b, by ann") {
		t.Errorf("events = %+v, want four, with names only in their own fields", got)
	}
}

func TestMerge_CountsARepetitionOnceHoweverManyReportIt(t *testing.T) {
	var uncounted []Event
	for i := range 20 {
		uncounted = append(uncounted,
			Event{Time: start.Add(time.Duration(2*i) * time.Second), Kind: event.KindMember, Code: codeDisconnected, Server: 2, ReportedBy: []wire.ServerID{4}})
	}
	got := summary(Merge(record(1, flaps(2, 20)...), record(3, flaps(2, 20)...), uncounted))
	if want := "member_disconnected/2*1 member_reconnected/2*1 member_disconnected/2*19 member_reconnected/2*19"; got != want {
		t.Errorf("events = %s\nwant %s", got, want)
	}
}

func TestMerge_CountsRepeatedElections(t *testing.T) {
	var all []event.Event
	for epoch := range wire.Epoch(50) {
		all = append(all, serving(1, epoch+1), roleEnded(event.CauseLeaderLostQuorum))
	}
	if got, want := summary(Merge(record(1, all...), record(2, all...))), "leader_elected/1*1 leader_elected/1*1 leader_elected/1*48"; got != want {
		t.Errorf("events = %s\nwant %s", got, want)
	}
}

func TestRecorder_CountsMassExpiries(t *testing.T) {
	expired := []event.Event{{Type: event.SessionExpired}}
	if got := record(1, slices.Repeat(expired, massExpirySessions-1)...); len(got) != 0 {
		t.Errorf("a few expiries gave %+v, want no event", got)
	}
	got := summary(record(1, append(slices.Repeat(expired, 12), event.Event{Type: event.SessionsExpired, Count: 500})...))
	if got != "sessions_expired/1*512" {
		t.Errorf("events = %s, want 512 expired sessions", got)
	}
}

// runServer returns the history and the log of a server that starts with a release, and is killed.
func runServer(dir, release string) (_ []Event, logged string) {
	var out bytes.Buffer
	log := zerolog.New(zerolog.SyncWriter(&out)).Level(zerolog.WarnLevel)
	events := new(event.Bus)
	event.Event{Type: event.Starting, Detail: release}.Emit(events, log).Msg("any words")
	h := Open(Options{Self: 1, DataDir: dir, Observe: func() Observation { return Observation{} }, Log: log, Events: events})
	h.Close()
	<-h.done
	return h.Events(), out.String()
}

func TestHistory_SurvivesRestartsAndADamagedFile(t *testing.T) {
	dir := t.TempDir()
	runServer(dir, "1.0")
	for range 4 {
		runServer(dir, "2.0")
	}
	got, _ := runServer(dir, "2.0")
	want := "server_started/1*1 server_version_changed/1*1 server_started_after_crash/1*1 server_started_after_crash/1*4"
	if summary(got) != want || got[1].Detail != "1.0 → 2.0" {
		t.Errorf("events = %+v, want %s", got, want)
	}
	if err := os.WriteFile(filepath.Join(dir, fileName), []byte(`[{"time":`), 0o644); err != nil {
		t.Fatal(err)
	}
	if got, _ := runServer(dir, "2.0"); len(got) != 1 {
		t.Errorf("events after damage = %+v, want only the new start", got)
	}
}

func TestHistory_TakesWhatACommandHasLeftOnce(t *testing.T) {
	dir := t.TempDir()
	if err := event.RecordOffline(dir, event.BackupRestored, "7 writes were discarded"); err != nil {
		t.Fatal(err)
	}
	recorded := time.Now().UnixMilli()
	wait.Until(t, "the next millisecond, by which the history orders events", func() bool { return time.Now().UnixMilli() > recorded })
	if _, logged := runServer(dir, "1.0"); !strings.Contains(logged, `"code":"backup_restored"`) {
		t.Errorf("log = %s, want the restore", logged)
	}
	got, logged := runServer(dir, "1.0")
	if summary(got) != "backup_restored/1*1 server_started/1*1 server_started_after_crash/1*1" || got[0].OSUser == "" || logged != "" {
		t.Errorf("events = %+v and log = %s, want one restore with its user, and no more lines", got, logged)
	}
}

func TestRecorder_NamesAServerThatGetsItsIDAfterItsStart(t *testing.T) {
	got := NewRecorder(4, record(0, event.Event{Type: event.Starting, Detail: "1.0"})).Events()
	if want := "server 4 started (1.0)"; len(got) != 1 || got[0].Text != want {
		t.Errorf("events = %+v, want only %q", got, want)
	}
}
