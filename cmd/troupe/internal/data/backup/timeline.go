package backup

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/wire/schema"
)

// timelinesDir holds every timeline but the first, each in a subdirectory that is named by its number.
const timelinesDir = "timelines"

func timelineDir(number int) string { return timelinesDir + "/" + strconv.Itoa(number) }

// timeline is the backup of one linear history.
type timeline struct {
	number int
	dir    *Store
	m      *Manifest
}

// timelineStore returns the Store of one timeline, which need not exist.
func (s *Store) timelineStore(number int) *Store {
	one := &Store{storage: s.storage, Progress: s.Progress, selected: number}
	if number > 1 {
		one.storage = s.sub(timelineDir(number))
	}
	return one
}

// timelineNumbers returns the numbers that the names of subdirectories of timelinesDir stand for, in ascending order.
func timelineNumbers(names []string) (numbers []int) {
	for _, name := range names {
		if n, err := strconv.Atoi(name); err == nil && n > 1 && strconv.Itoa(n) == name {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// timelines reads the manifests of all timelines, including pending and expired ones, in the order of their numbers. One
// that cannot be read is listed with its error, and does not affect the others.
func (s *Store) timelines() (all []timeline, err error) {
	numbers, unlisted := s.laterTimelines()
	if isStoreUnreachable(s, unlisted) {
		return nil, unlisted
	}
	for _, n := range append([]int{1}, numbers...) {
		dir := s.timelineStore(n)
		m, err := load(dir)
		switch {
		case errors.Is(err, errNoBackup):
		case err != nil:
			all = append(all, timeline{number: n, dir: dir, m: &Manifest{State: stateUnreadable, readErr: err}})
		default:
			all = append(all, timeline{number: n, dir: dir, m: m})
		}
	}
	if unlisted != nil && len(numbers) == 0 {
		all = append(all, timeline{number: 2, dir: s.timelineStore(2), m: &Manifest{State: stateUnreadable, readErr: unlisted}})
	}
	return all, nil
}

func withData(all []timeline) []timeline {
	return keep(all, func(l timeline) bool { return l.m.State == stateActive })
}

func unreadable(all []timeline) []timeline {
	return keep(all, func(l timeline) bool { return l.m.readErr != nil })
}

// restorableTimelines returns the timelines that have data or may have some, and among them the one that Store.Timeline
// names, or else all. At least one of all can be read.
func (s *Store) restorableTimelines() (chosen, all []timeline, err error) {
	if s.selected != 0 {
		m, err := read(s)
		return []timeline{{number: s.selected, dir: s, m: m}}, nil, err
	}
	all, err = s.timelines()
	if err != nil {
		return nil, nil, err
	}
	if len(all) == 1 && all[0].number == 1 && all[0].m.readErr == nil && s.Timeline != 1 {
		if err := s.checkOnlyTimeline(); err != nil {
			return nil, nil, err
		}
	}
	for i, l := range all {
		if l.m.State == statePending && l.m.rebuiltBecause != "" { // it may have lost its data, which no other timeline stands in for
			all[i].m.readErr = errMissingBackup(l.dir)
		}
	}
	all = keep(all, func(l timeline) bool { return l.m.State == stateActive || l.m.readErr != nil })
	switch {
	case len(all) == 0:
		return nil, nil, errMissingBackup(s)
	case len(withData(all)) == 0:
		return nil, nil, all[0].m.readErr
	case s.Timeline == 0:
		return all, all, nil
	}
	number := int(s.Timeline)
	if s.Timeline == LatestTimeline {
		number = all[len(all)-1].number
	}
	if i := slices.IndexFunc(all, func(l timeline) bool { return l.number == number }); i >= 0 {
		return all[i : i+1], all, all[i].m.readErr
	}
	return nil, nil, fmt.Errorf("backup %s has no timeline %d. It has:%s", s, number, describeTimelines(all))
}

// firstTime returns the time of the oldest state in a timeline.
func (m *Manifest) firstTime() time.Time { return m.Snapshots[0].lastWriteTime() }

// earliestAliveAt returns the earliest time at which a timeline's ensemble is known to have served.
func (m *Manifest) earliestAliveAt() time.Time {
	if m.Began.IsZero() {
		return m.firstTime()
	}
	return m.Began
}

// keep returns the timelines for which the function is true, in order.
func keep(lines []timeline, wanted func(timeline) bool) []timeline {
	return slices.DeleteFunc(slices.Clone(lines), func(l timeline) bool { return !wanted(l) })
}

func describeTimelines(lines []timeline) string {
	var b strings.Builder
	for _, l := range lines {
		if l.m.readErr != nil {
			fmt.Fprintf(&b, "\n  timeline %d cannot be read: %v", l.number, l.m.readErr)
		} else {
			fmt.Fprintf(&b, "\n  --timeline %d: %s", l.number, l.summary())
			if last := l.lastWrite(); last != nil {
				fmt.Fprintf(&b, ", last write at %s", formatTime(time.UnixMilli(last.Time)))
			}
		}
	}
	return b.String()
}

// lastWrite returns the timeline's last client write, or nil if its readable logs do not show which that is.
func (l timeline) lastWrite() (found *TxnID) {
	end := l.m.Zxid
	for _, log := range slices.Backward(l.m.Logs) {
		if log.LastZxid != end {
			return nil
		}
		err := log.forEachRecord(l.dir, 0, func(r *schema.Record) error {
			if r.IsClientWrite() {
				found = &TxnID{Zxid(r.Zxid), r.Time}
			}
			return nil
		})
		if err != nil {
			return nil
		}
		if found != nil {
			return found
		}
		end = log.AfterZxid
	}
	return nil
}

// TimelineSummary describes a timeline, so that an operator can tell it from the others.
type TimelineSummary struct {
	Number    int    `json:"timeline"`
	ClusterID string `json:"cluster_id"` // "" if an earlier release has written the timeline
	Parent    int    `json:"parent,omitempty"`
	// RestoredZxid is the zxid in the parent from which the ensemble was restored; 0 if that is not known.
	RestoredZxid Zxid         `json:"restored_zxid,omitempty"`
	Servers      []string     `json:"servers"` // the voters' addresses
	From         RestorePoint `json:"from"`
	To           RestorePoint `json:"to"`
}

func (l timeline) summary() TimelineSummary {
	s := TimelineSummary{Number: l.number, ClusterID: l.m.ClusterID, Parent: l.m.Parent, Servers: []string{},
		From: RestorePoint{l.m.Snapshots[0].Zxid, l.m.firstTime().UTC()}, To: RestorePoint{l.m.Zxid, l.m.Time}}
	for _, address := range l.m.Voters {
		s.Servers = append(s.Servers, address)
	}
	slices.Sort(s.Servers)
	if origin := l.m.Origin; origin != nil && origin.Timeline == l.m.Parent {
		s.RestoredZxid = origin.Zxid
	}
	return s
}

func (s TimelineSummary) String() string {
	text := fmt.Sprintf("%s to %s, zxid %v to %v", formatTime(s.From.Time), formatTime(s.To.Time), s.From.Zxid, s.To.Zxid)
	if s.Parent != 0 {
		text += fmt.Sprintf(", descends from timeline %d", s.Parent)
	}
	if s.RestoredZxid != 0 {
		text += fmt.Sprintf(" at zxid %v", s.RestoredZxid)
	}
	if len(s.Servers) > 0 {
		text += ", servers " + strings.Join(s.Servers, " ")
	}
	if s.ClusterID != "" {
		text += ", cluster id " + s.ClusterID
	}
	return text
}
