package members

import (
	"errors"

	"troupe/cluster/membership"
	"troupe/persistence/durable"
	"troupe/persistence/metadata"
)

// readBaseline returns the recorded baseline, and the record itself.
func readBaseline(dataDir string, files durable.FileSystem) (membership.Baseline, metadata.Baseline, error) {
	record, unreadable := metadata.BaselineOf(dataDir, files)
	lines, invalid := membership.Parse(record.Lines)
	return membership.Baseline{Self: record.ServerID, Lines: lines}, record, errors.Join(unreadable, invalid)
}

// baselineAtStart returns the recorded baseline, or else what the files of an earlier release tell of it.
func baselineAtStart(f membership.Facts, dataDir string, files durable.FileSystem) (membership.Baseline, error) {
	if recorded, _, err := readBaseline(dataDir, files); recorded.IsKnown() || err != nil {
		return recorded, err
	}
	member, err := metadata.MembershipOf(dataDir, files)
	if err != nil {
		return membership.Baseline{}, err
	}
	if member.Config != "" && member.ServerID != f.Self {
		last, err := membership.Parse(member.Config)
		return membership.Baseline{Self: member.ServerID, Lines: last}, err
	}
	rules, err := metadata.QuorumRules(dataDir, files)
	return f.AssumedBaseline(rules), err
}

// loadBaseline returns the baseline for the first view, and notes changed ids.
func (v *activeView) loadBaseline(s membership.Start) membership.Baseline {
	if s.SelfManaged {
		return membership.Baseline{}
	}
	// After a restart of the replica, the record may be newer than the lines with which the process runs.
	if previous := v.o.State.Membership.Load(); previous != nil && previous.FileOf(s.Self).WasInEffect {
		return membership.Baseline{Self: s.Self, Lines: s.File}
	}
	baseline, err := baselineAtStart(s.Facts, v.o.Config.DataDir, v.o.Persistence.Files)
	v.logBaselineError(err)
	v.changedIDs.Store(new(baseline.DescribeChangedIDs(s.Self, s.File)))
	return baseline
}

// ChangedIDs implements peer.Ensemble.
func (v *activeView) ChangedIDs() string {
	if text := v.changedIDs.Load(); text != nil {
		return *text
	}
	return ""
}

func (v *activeView) logBaselineError(err error) {
	if err != nil {
		v.o.Log.Warn().Str("code", "server_lines_not_recorded").Err(err).
			Msg("cannot keep a copy of the server.N lines in dataDir, so health may not tell an edited file from an outdated one")
	}
}

// updateBaseline records the baseline of a server that has served. After a command, operators update the files without a
// restart, so the latest lines count. Otherwise a later edit back to the first lines would look like none.
func (a *membersActor) updateBaseline() {
	view := a.active.Load()
	if view.SelfManaged || a.servingSince.IsZero() {
		return
	}
	lines := view.File
	if view.Source == membership.FromLog && a.latestLines != nil {
		lines = *a.latestLines
	}
	a.write(func() { a.logBaselineError(a.storeBaseline(view, lines)) })
}

// storeBaseline must run within membersActor.write.
func (v *activeView) storeBaseline(view *membership.View, lines membership.Membership) error {
	recorded, old, err := readBaseline(v.o.Config.DataDir, v.o.Persistence.Files)
	if err != nil {
		return err
	}
	next := view.NextBaseline(recorded, lines)
	if view.FileOf(view.Self).WasInEffect {
		v.changedIDs.Store(nil)
	}
	record := metadata.Baseline{ServerID: next.Self, Lines: next.Lines.String(), Logged: view.Logged.String(), Version: view.Version}
	if record == old {
		return nil
	}
	return metadata.SetBaseline(v.o.Config.DataDir, v.o.Persistence.Files, record)
}
