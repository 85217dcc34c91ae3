//go:build integration

package backup

import (
	"errors"
	"testing"
	"time"
)

func atMinute(minute int) time.Time { return time.Date(2026, 3, 1, 0, minute, 0, 0, time.UTC) }

func TestRetention_OtherTimelineExpiresByTheLongerPeriod(t *testing.T) {
	const day = 24 * time.Hour
	now := atMinute(0)
	for name, c := range map[string]struct {
		ownKeep, ownAge, otherKeep, otherEnded time.Duration
		want                                   bool
	}{
		"both periods have passed":         {2 * day, 9 * day, 3 * day, 4 * day, true},
		"a drill with a short retention":   {time.Hour, 9 * day, 30 * day, 4 * day, false},
		"a drill from an old backup":       {2 * day, time.Hour, 2 * day, 90 * day, false},
		"the other one keeps everything":   {2 * day, 90 * day, 0, 90 * day, false},
		"this one keeps everything":        {0, 90 * day, 2 * day, 90 * day, false},
		"the other one has ended recently": {2 * day, 90 * day, 2 * day, day, false},
	} {
		k := &run{Retention: c.ownKeep, manifest: &Manifest{Began: now.Add(-c.ownAge)}}
		other := &Manifest{ClusterID: "other", Time: now.Add(-c.otherEnded), RetentionMillis: c.otherKeep.Milliseconds(), IntervalMillis: 20_000}
		if got := k.hasExpired(other, now); got != c.want {
			t.Errorf("%s: expired = %t, want %t", name, got, c.want)
		}
	}
}

// The sample has a timeline that has expired, two with data, and one whose first snapshot was never completed.
func TestTimelines_SampleIsRead(t *testing.T) {
	store := &Store{storage: dirStorage("testdata/format4")}
	r, err := store.Verify()
	if err != nil || len(r.Timelines) != 2 || r.Timelines[1].Parent != 2 || len(r.DamagedFiles) > 0 || r.Replay.MatchedDigests != r.Snapshots+r.Logs {
		t.Fatalf("got %+v, %v; want timelines 2 and 3 with matching digests", r, err)
	}
	if _, err := store.selectTimeline(nil); !errors.Is(err, ErrAmbiguousTimeline) {
		t.Errorf("choosing the latest state = %v, want a question", err)
	}
	for text, want := range map[string]int{"2": 2, "3": 3, "latest": 3} { // timeline 4 has no snapshot yet
		if err := store.Timeline.Set(text); err != nil {
			t.Fatal(err)
		}
		if line, err := store.selectTimeline(nil); err != nil || line.selected != want {
			t.Errorf("--timeline %s selects %v, %v; want timeline %d", text, line, err, want)
		}
	}
}
