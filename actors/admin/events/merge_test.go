package events

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/telemetry/event"
	"troupe/wire"
)

// crash is a server's loss of all its links, for 100 ms.
type crash struct {
	server wire.ServerID
	at     time.Duration
}

// linkReport is what a server has really reported.
type linkReport struct {
	by wire.ServerID
	event.Event
}

// mergeCrashes returns the history of an ensemble after some crashes, and the reports behind it.
func mergeCrashes(size wire.ServerID, crashes []crash) (merged []Event, reports []linkReport) {
	for _, c := range crashes {
		for i, change := range []*event.Type{event.LinkDown, event.LinkUp} {
			for peer := wire.ServerID(1); peer <= size; peer++ {
				at := start.Add(c.at + time.Duration(i)*100*time.Millisecond + time.Duration(peer)*time.Millisecond)
				if peer != c.server {
					reports = append(reports, linkReport{by: peer, Type: change, Server: c.server, Time: at},
						linkReport{by: c.server, Type: change, Server: peer, Time: at})
				}
			}
		}
	}
	var histories [][]Event
	for id := wire.ServerID(1); id <= size; id++ {
		r := NewRecorder(id, nil)
		for _, report := range reports {
			if report.by == id {
				r.Record(report.Event)
			}
		}
		histories = append(histories, r.Events())
	}
	return Merge(histories...), reports
}

func TestMerge_DatesEachLossOfALinkToItsOwnCrash(t *testing.T) {
	merged, _ := mergeCrashes(3, []crash{{server: 3}, {server: 1, at: 10 * time.Second}, {server: 2, at: 13 * time.Second}})
	var got []string
	for _, e := range merged {
		if e.Code == codeDisconnected {
			got = append(got, fmt.Sprintf("%.0fs: %v lost %d", e.Time.Sub(start).Seconds(), e.ReportedBy, e.Server))
		}
	}
	slices.Sort(got)
	want := []string{"0s: [1 2] lost 3", "0s: [3] lost 1", "0s: [3] lost 2", "10s: [1] lost 2", "10s: [1] lost 3", "10s: [2 3] lost 1",
		"13s: [1 3] lost 2", "13s: [2] lost 1", "13s: [2] lost 3"}
	if !slices.Equal(got, want) {
		t.Errorf("the losses are:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// Each server that a line names must have reported that much, in the crashes to which the line is dated.
func TestMerge_ShowsOnlyWhatWasReported(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		size := wire.ServerID(3 + random.IntN(3))
		crashes := make([]crash, 1+random.IntN(8))
		var at time.Duration
		for i := range crashes {
			at += 200 * time.Millisecond << random.IntN(7)
			crashes[i] = crash{server: wire.ServerID(1 + random.IntN(int(size))), at: at}
		}
		merged, reports := mergeCrashes(size, crashes)
		shown := 0
		for _, e := range merged {
			for _, by := range e.ReportedBy {
				const slack = 10 * time.Millisecond
				var times []time.Time
				for _, r := range reports {
					isSame := r.by == by && r.Server == e.Server && (r.Type == event.LinkDown) == (e.Code == codeDisconnected)
					if isSame && r.Time.After(e.firstTime().Add(-slack)) && r.Time.Before(e.Time.Add(slack)) {
						times = append(times, r.Time)
					}
				}
				if len(times) != e.occurrences() {
					t.Fatalf("seed %d: %q at %v, but server %d has reported that at %v", seed, e.Text, e.Time, by, times)
				}
				shown += len(times)
			}
		}
		if shown != len(reports) {
			t.Fatalf("seed %d: the history has %d of %d reports", seed, shown, len(reports))
		}
	}
}

func TestMerge_KeepsLossesApartThatAreSecondsApart(t *testing.T) {
	first := Event{Time: start, Kind: event.KindMember, Code: codeDisconnected, Server: 2, ReportedBy: []wire.ServerID{1}}
	second := first
	second.ReportedBy = []wire.ServerID{3}
	second.Time = start.Add(5 * time.Second)
	if got := Merge([]Event{first}, []Event{second}); len(got) != 2 {
		t.Errorf("events = %+v, want one at each time", got)
	}
}
