package backup

import (
	"fmt"
	"slices"
	"time"
)

// maxClockSteps is how many ClockSteps a manifest keeps.
const maxClockSteps = 1000

// recordClockStep compares the clocks with those at the previous backup. A process knows its own previous barrier
// precisely. The manifest has only a large difference, which may be that of another machine.
func (t *run) recordClockStep() {
	m, now := t.manifest, t.firstBarrier
	if now.Unconfirmed != "" || Zxid(now.Zxid) == 0 || m.State != stateActive {
		return
	}
	m.ClockSteps = slices.DeleteFunc(m.ClockSteps, func(s ClockStep) bool { return s.LastZxid < m.Snapshots[0].Zxid })
	for i := range m.ClockSteps {
		if s := &m.ClockSteps[i]; s.OffAfter && s.AgreedAt == 0 && !s.explains(now.skew) {
			s.AgreedAt = Zxid(now.Zxid)
		}
	}
	step := ClockStep{AfterZxid: m.Zxid, LastZxid: Zxid(now.Zxid)}
	if own := t.Store.writer.lastBarrier; own != nil && own.ClusterID == now.ClusterID {
		step.AfterZxid, step.Millis = Zxid(own.Zxid), stepBetween(own, now)
		step.OffBefore, step.OffAfter = step.explains(own.skew), step.explains(now.skew)
	} else if change := now.leaderAhead.Milliseconds() - m.LeaderAheadMillis; change > 0 && canHide(now.TimeMillis-m.Time.UnixMilli(), change) {
		step.Millis = change // or the writer's clock has stepped back, so this casts no doubt beyond the pause
	}
	if max(step.Millis, -step.Millis) > toleratedStep {
		m.ClockSteps = append(m.ClockSteps[max(0, len(m.ClockSteps)-maxClockSteps+1):], step)
	}
}

// stepBetween returns the smallest step of the leader's clock that explains two barriers of this process, whose
// monotonic clock does not step.
func stepBetween(first, second *barrier) int64 {
	advanced := second.TimeMillis - first.TimeMillis
	shortest, longest := second.requested.Sub(first.received).Milliseconds(), second.received.Sub(first.requested).Milliseconds()
	return advanced - min(max(advanced, shortest), longest)
}

// DoubtfulPeriod is a period around a step of the leader's clock. The times in it are uncertain.
type DoubtfulPeriod struct {
	// From and To have the ambiguous times, and the zxids between which the timestamps may be wrong.
	From       RestorePoint `json:"from"`
	To         RestorePoint `json:"to"`
	StepAfter  Zxid         `json:"step_after"`
	StepMillis int64        `json:"step_ms"` // negative for a step backwards
	Timeline   int          `json:"timeline"`
	// NeedsZxid means that the step is too large for a restore to a time in the period.
	NeedsZxid bool `json:"needs_zxid"`
}

func (p DoubtfulPeriod) String() string {
	effect := "may miss it by that much"
	if p.NeedsZxid {
		effect = "needs --zxid"
	}
	return fmt.Sprintf("the leader's clock %s after zxid %v, so the timestamps between zxids %v and %v may be wrong. "+
		"A restore to a time from %s to %s %s",
		describeStep(p.StepMillis), p.StepAfter, p.From.Zxid, p.To.Zxid, formatTime(p.From.Time), formatTime(p.To.Time), effect)
}

// doubtfulPeriods returns the periods in which a time does not identify a restore point.
func (m *Manifest) doubtfulPeriods(dir storage) (all []DoubtfulPeriod, err error) {
	s, err := m.searchTime(dir, time.UnixMilli(0), nil)
	if err != nil {
		return nil, err
	}
	for _, d := range s.doubts() {
		all = append(all, DoubtfulPeriod{
			From:      RestorePoint{s.points[d.first].zxid, time.UnixMilli(d.from).UTC()},
			To:        RestorePoint{s.points[d.last].zxid, time.UnixMilli(d.to).UTC()},
			StepAfter: s.points[d.at].zxid, StepMillis: d.step, NeedsZxid: d.uncertainty() > maxUncertainty})
	}
	return all, nil
}

// maxBackupInterval is the longest gap between two backups that counts toward a snapshot's age, unless Options.Retention is
// longer. A longer gap may be a clock jump.
const maxBackupInterval = 7 * 24 * time.Hour

// snapshotAges returns the age of each snapshot. Retention deletes by age, so a clock jump must never increase it: timestamps
// out of order, and very long gaps, do not count.
func (m *Manifest) snapshotAges(now time.Time, keep time.Duration) []time.Duration {
	ages := make([]time.Duration, len(m.Snapshots))
	age, log := time.Duration(0), len(m.Logs)-1
	back := func(to time.Time) {
		gap := now.Sub(to)
		if gap <= 0 {
			return
		}
		now = to
		if gap <= max(keep, maxBackupInterval) {
			age += gap
		}
	}
	for i := len(m.Snapshots) - 1; i >= 0; i-- {
		for ; log >= 0 && m.Logs[log].LastZxid >= m.Snapshots[i].Zxid; log-- {
			back(m.Logs[log].Time)
		}
		back(m.Snapshots[i].Time)
		ages[i] = age
	}
	return ages
}
